import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../../checks/check.ts';
import { unitResetsWeave } from '../../checks/network/containers.ts';
import { commandOf, type Step, startsWeave, stepHosts, stopsWeave } from '../../steps/step.ts';
import { type Additions, countAdditions, findAdditions, mergeAdditions } from './additions.ts';
import { findLeftovers } from './leftovers.ts';

// Finds which additions the steps of a change would lose. A restart of weave loses the names, and a reboot or reset the
// addresses, too.

/** Returns the hosts on which these steps stop weave and start it again. */
export const restartedHosts = (steps: readonly Step[]): readonly HostAddress[] => {
  const started = new Set(steps.filter(startsWeave).flatMap(stepHosts));
  return [...new Set(steps.filter(stopsWeave).flatMap(stepHosts))].filter((id) => started.has(id));
};

/** Whether these steps may delete weave's bridge: by a reset, or by manual work (a reboot) after a stop. */
const mayLoseBridge = (steps: readonly Step[]): boolean =>
  steps.some((step, index) => {
    const followsStop = commandOf(steps[index - 1])?.weave === 'stops';
    return commandOf(step)?.weave === 'resets' || (step.action.kind === 'human' && followsStop);
  });

/** Returns what each host would lose by these steps. */
export const findAtRisk = (
  steps: readonly Step[],
  context: CheckContext,
): ReadonlyMap<HostAddress, Additions> => {
  const stepsLoseBridge = mayLoseBridge(steps);
  const atRisk = new Map<HostAddress, Additions>();
  for (const id of restartedHosts(steps)) {
    const { names, exposed } = findAdditions(context, id);
    const losesBridge = stepsLoseBridge || unitResetsWeave(context, id);
    // What an earlier change has left on the host counts, too.
    const additions = mergeAdditions(
      { names, exposed: losesBridge ? exposed : [] },
      findLeftovers(context, id).wanted,
    );
    if (countAdditions(additions) > 0) atRisk.set(id, additions);
  }
  return atRisk;
};
