import type { ClusterView } from '../cluster/cluster-view.ts';
import { collectFindings } from './index.ts';
import type { StatusDocument } from './json/status-schema.ts';

/**
 * The state of a cluster in one word, worst first. A missing quorum ranks above a cluster that doesn't answer.
 * Login and config problems rank low, so that among several clusters they never hide a real fault.
 */
export const verdicts = ['no-quorum', 'no-answer', 'degraded', 'no-login', 'bad-config', 'healthy'] as const;

/** The state of a cluster in one word. Each has its exit code of `status`. */
export type Verdict = (typeof verdicts)[number];

/** Whether the verdict rests on answers of the peers. Otherwise nothing is known about the cluster itself. */
export const isKnownVerdict = (verdict: Verdict): boolean =>
  verdict === 'no-quorum' || verdict === 'degraded' || verdict === 'healthy';

/**
 * Returns the verdict for this cluster view and lock state. The lock of a running change doesn't affect it, but an
 * abandoned or unreadable lock counts as degraded.
 */
export const judgeCluster = (view: ClusterView, lock: StatusDocument['lock']['state']): Verdict => {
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
  return isUnfinished || isUnready || collectFindings(view).some(({ severity }) => severity !== 'info')
    ? 'degraded'
    : 'healthy';
};
