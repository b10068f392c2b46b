import type { ClusterView } from '../cluster/cluster-view.ts';
import { gapsWithLock, type LockSummary, listGaps } from '../cluster/gaps.ts';
import { isInMaintenance, withoutMaintenance } from '../cluster/maintenance.ts';
import { isFailedReading } from '../host/facts/fact-gaps.ts';
import { collectFindings } from './index.ts';

/**
 * The state of a cluster in one word, worst first. A missing quorum ranks above a cluster that doesn't answer.
 * Login and config problems rank low, so that among several clusters they never hide a real fault.
 */
export const verdicts = [
  'no-quorum',
  'no-answer',
  'degraded',
  'no-login',
  'bad-config',
  'not-checked',
  'healthy',
] as const;

/** The state of a cluster in one word. Each has its exit code of `status`. */
export type Verdict = (typeof verdicts)[number];

/** Whether the verdict rests on answers of the peers. Otherwise nothing is known about the cluster itself. */
export const isKnownVerdict = (verdict: Verdict): boolean =>
  ['no-quorum', 'degraded', 'not-checked', 'healthy'].includes(verdict);

const hasProblems = (view: ClusterView): boolean =>
  collectFindings(view).some(({ severity }) => severity !== 'info');

/** Whether planned work goes on, and nothing else is wrong or has failed to be read. */
export const isOnlyMaintenance = (view: ClusterView): boolean =>
  view.maintenance !== undefined &&
  !hasProblems(view) &&
  !listGaps(view).some((gap) => isFailedReading(gap) && !isInMaintenance(view, gap.host));

/**
 * Returns the verdict for this cluster view and lock state. Planned work counts by its effects, and an
 * abandoned or unreadable lock as degraded. `not-checked`: no fault shows, but a reading has failed.
 */
export const judgeCluster = (view: ClusterView, lock?: LockSummary): Verdict => {
  const polls = view.peers.map(({ host }) => host.poll);
  const isAnswered = view.peers.some(({ host: { poll, reading } }) => {
    if (reading?.kind === 'facts') return true;
    if (poll === null) return false;
    // If only weave is silent, the host has still answered over SSH.
    return poll.kind !== 'silent' || poll.why.layer === 'weave';
  });
  const isShutOut = polls.every(
    (poll) => poll?.kind === 'silent' && (poll.why.kind === 'auth' || poll.why.kind === 'host-key'),
  );
  if (!isAnswered) return isShutOut ? 'no-login' : 'no-answer';
  const { ipam, mesh } = view.quorum;
  if (ipam.phase === 'awaiting-consensus' || mesh.connected < mesh.majority) return 'no-quorum';
  const isUnfinished = lock === 'left-behind' || lock === 'unreadable';
  const isUnready = view.peers.some(({ state }) => state !== 'ready');
  if (isUnfinished || isUnready || hasProblems(withoutMaintenance(view))) return 'degraded';
  return gapsWithLock(view, lock).some(isFailedReading) ? 'not-checked' : 'healthy';
};
