import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentReport, currentUnitHistory, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Finding } from '../index.ts';
import { traitsOf } from '../table.ts';
import { findLosses } from './contacts.ts';
import { findOutages } from './host-entries.ts';

// A problem (a finding) may be older than the moment at which the console first saw it. This file dates its start by
// logs: a host's own log tells when weave stopped, and that of another peer, a witness, when it lost contact.

/** How long after a witness was asked a finding may first be seen, and still be the loss that the witness told of. */
const SAME_MOMENT: Millis = 5000;

/** Returns since when weave has not run on a host; null if it runs, or if the host's history is out of date. */
function stoppedSince(host: HostState | undefined): number | null {
  if (!host || currentReport(host) !== null || !currentUnitHistory(host)?.events.length) return null;
  const outage = findOutages(host.history).at(-1);
  return outage?.to === null ? outage.from : null;
}

/**
 * Returns since when a finding has been true for all its peers, if the hosts prove that; otherwise null. They can for a
 * weave that doesn't run, and for peers that were lost before the console connected. `seenSince` is when the console
 * first saw the finding. Both are wall-clock times.
 */
export function provenOnset(view: ClusterView, finding: Finding, seenSince: number): number | null {
  const { peers } = finding;
  const { isUnreachable, isStop } = traitsOf(finding);
  const losses = isUnreachable ? findLosses(view) : [];
  const lostSince = (lost: HostAddress): number | null => {
    const ongoing = losses.filter(
      ({ peer, witness, to, readAt }) =>
        peer === lost && !peers.includes(witness) && to === null && seenSince <= readAt + SAME_MOMENT,
    );
    return ongoing.length === 0 ? null : Math.max(...ongoing.map(({ from }) => from));
  };
  const times = peers.map((peer) =>
    isStop ? stoppedSince(view.peers.find((member) => member.id === peer)?.host) : lostSince(peer),
  );
  return times.length > 0 && times.every((time) => time !== null) ? Math.max(...times) : null;
}
