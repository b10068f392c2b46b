import type { ClusterView } from '../cluster/cluster-view.ts';
import { collectFindings } from '../findings/index.ts';
import type { StatusDocument } from '../findings/status-schema.ts';

/** The exit codes of the program. docs/reference.md lists them, too. */
export const exitCode = {
  done: 0,
  failed: 1,
  usage: 2,
  /** `status`: there are findings. `plan`: a check blocks the change. */
  degraded: 3,
  noQuorum: 4,
  noAnswer: 5,
  locked: 6,
  unfinished: 7,
  resultUnknown: 8,
} as const;

/** The table of exit codes for `--help`. */
export const exitCodeHelp = `
Exit codes:
  0  healthy, or done                 5  no peer answers
  1  failed, or not found             6  locked, or a change is unfinished
  2  wrong options, config or login   7  stopped before the end
  3  there are findings,              8  result unknown
     or a check blocks the plan
  4  no quorum, or prime is waiting`;

/**
 * Returns the exit code of `status` for this cluster view and lock state. The lock of a running change
 * doesn't affect the code, but an abandoned or unreadable lock counts as degraded.
 */
export const statusExitCode = (view: ClusterView, lock: StatusDocument['lock']['state']): number => {
  const polls = view.peers.map(({ host }) => host.poll);
  const isAnswered = view.peers.some(
    ({ host: { poll, reading } }) =>
      reading?.kind === 'facts' || (poll !== null && (poll.kind !== 'silent' || poll.why.layer === 'weave')),
  );
  const isShutOut = polls.every(
    (poll) => poll?.kind === 'silent' && (poll.why.kind === 'auth' || poll.why.kind === 'host-key'),
  );
  if (!isAnswered) return isShutOut ? exitCode.usage : exitCode.noAnswer;
  const { ipam, mesh } = view.quorum;
  if (ipam.phase === 'awaiting-consensus' || mesh.connected < mesh.majority) return exitCode.noQuorum;
  const isUnfinished = lock === 'left-behind' || lock === 'unreadable';
  const isUnready = view.peers.some(({ state }) => state !== 'ready');
  return isUnfinished || isUnready || collectFindings(view).some(({ severity }) => severity !== 'info')
    ? exitCode.degraded
    : exitCode.done;
};
