import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { acceptedAbsentPeers, lookUpHost } from '../checks/host-lookup.ts';
import { hasPassedTest } from '../checks/network/traffic.ts';
import { type Step, trafficOf } from '../steps/step.ts';
import type { Retest, Run } from './run.ts';
import { type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { readHostsEffect } from './step-readings.ts';

// A host that was away may return at any moment of the final check. The check is then repeated before the change ends,
// so that its last traffic test covers that host.

/** How often the test is repeated for one host and cause. Two pauses outlast the backoff of a failed SSH connection. */
const MAX_RETESTS = 2;

/** Returns why the last test is not yet the last word on a host; null if it is. */
function causeOfRetest(context: CheckContext, id: HostAddress): Retest['cause'] | null {
  const { traffic, view, saved } = context;
  if (!traffic) return null;
  if (traffic.test.hosts.some((host) => host.id === id))
    return acceptedAbsentPeers(context).includes(id) && !hasPassedTest(traffic.test, id, saved)
      ? 'failed'
      : null;
  if (lookUpHost(context, id).report !== null) return 'missed';
  return view.peers.some((peer) => peer.id === id && peer.seenBy.length > 0) ? 'only-linked' : null;
}

/** Begins a final check anew that would otherwise pass, if a host needs another test. Returns null if none does. */
export function retestReturnedHosts(
  run: Run,
  step: Step,
  context: CheckContext,
  now: Millis,
): RunUpdate | null {
  const traffic = trafficOf(step);
  if (!traffic?.isFinal) return null;
  const { retests = [] } = run;
  const due = traffic.hosts.flatMap((host): readonly Retest[] => {
    const cause = causeOfRetest(context, host);
    const earlier = retests.filter((one) => one.host === host && one.cause === cause);
    return cause !== null && earlier.length < MAX_RETESTS ? [{ host, cause, since: now }] : [];
  });
  if (due.length === 0) return null;
  const again = withPhase({ ...run, retests: [...retests, ...due] }, { phase: 'checking', since: now });
  // The other causes need time, so their test is left to the periodic renewal of the step's readings.
  const isDueNow = due.some(({ cause }) => cause === 'missed');
  return isDueNow ? withEffects(again, readHostsEffect(step)) : withEffects(again);
}
