import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../../checks/check.ts';
import { unitResetsWeave } from '../../checks/network/containers.ts';
import { isMaintenance, restartedHosts, type Turn, wipedHosts } from '../../steps/turn.ts';
import { type Additions, countAdditions, findAdditions, mergeAdditions } from './additions.ts';
import { findLeftovers } from './leftovers.ts';

// Finds which additions a change would lose. A restart of weave loses the names, and a reboot or reset the
// addresses, too.

/** Returns what each host would lose in these turns. */
export const findAtRisk = (
  turns: readonly Turn[],
  context: CheckContext,
): ReadonlyMap<HostAddress, Additions> => {
  const mayLoseBridge = turns.some(isMaintenance) || wipedHosts(turns).length > 0;
  const atRisk = new Map<HostAddress, Additions>();
  for (const id of restartedHosts(turns)) {
    const found = findAdditions(context, id);
    const losesBridge = mayLoseBridge || unitResetsWeave(context, id);
    // What an earlier change has left on the host counts, too.
    const additions = mergeAdditions(
      { ...found, exposed: losesBridge ? found.exposed : [] },
      findLeftovers(context, id).wanted,
    );
    if (countAdditions(additions) > 0) atRisk.set(id, additions);
  }
  return atRisk;
};
