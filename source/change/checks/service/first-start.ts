import { endSentence } from '../../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../../base/text/message.ts';
import { describeElection } from '../../../cluster/describe/prime-progress.ts';
import { readElection } from '../../../cluster/ipam/election.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { isHalfStarted } from '../../../host/peer-state.ts';
import { unitAndWeaveRestart } from '../../../remote/weave.ts';
import { ipamPhase } from '../../../weave/peer-report.ts';
import { changeState, type SavedState } from '../../saved-state.ts';
import { amendResults, type Check, type CheckContext, passesIf } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { withCommands } from '../result.ts';
import { unitRuns } from './service.ts';

// A unit that ends with `weave prime` or `weave expose` primes a new cluster itself, and so can't finish its start alone.
// That is told by what weave does, since the call may be hidden in a script.

function waitsForQuorum(context: CheckContext, id: HostAddress): boolean {
  const { report } = lookUpHost(context, id);
  return report !== null && ipamPhase(report) === 'awaiting-consensus';
}

/** Returns, as saved state, whether the start of a host has begun the election. */
export function capturePriming(context: CheckContext, ids: readonly HostAddress[]): SavedState {
  const isPriming = ids.some((one) => waitsForQuorum(context, one));
  return isPriming ? changeState.write({ primedByUnits: true }) : {};
}

/** Checks that the unit has started, or only waits for the other peers. */
export const startsOrAwaitsQuorum = (id: HostAddress): Check =>
  passesIf(
    (context) => lookUpHost(context, id).unit?.active === 'activating' && waitsForQuorum(context, id),
    unitRuns(id),
    msg`Weave runs on ${hostRef(id)}, and its unit waits for the quorum`,
  );

/** Checks that the unit has started, and says for whom it waits if not. */
export function hasFinishedStart(host: HostConfig, context: CheckContext): Check {
  const id = host.address;
  return amendResults('block', unitRuns(id), (result) => {
    const election = waitsForQuorum(context, id) && readElection(context.view, id);
    if (election) {
      const lines = describeElection(context.view, election).map(({ text, short }) =>
        endSentence(short ?? text),
      );
      return { ...result, because: msg`The unit of ${hostRef(id)} needs a quorum. ${joinMessages(lines)}` };
    }
    const hasGivenUp = isHalfStarted(lookUpHost(context, id));
    return withCommands(result, id, hasGivenUp ? [`${unitAndWeaveRestart(host).says}`] : []);
  });
}
