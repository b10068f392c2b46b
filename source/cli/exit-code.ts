import type { ClusterView } from '../cluster/cluster-view.ts';
import type { StatusDocument } from '../findings/status-schema.ts';
import { judgeCluster, type Verdict } from '../findings/verdict.ts';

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

/** The exit code of `status` for each verdict. */
export const verdictExitCodes: Readonly<Record<Verdict, number>> = {
  'no-quorum': exitCode.noQuorum,
  'no-answer': exitCode.noAnswer,
  degraded: exitCode.degraded,
  'no-login': exitCode.usage,
  'bad-config': exitCode.usage,
  healthy: exitCode.done,
};

/** Returns the exit code of `status` for this cluster view and lock state. */
export const statusExitCode = (view: ClusterView, lock: StatusDocument['lock']['state']): number =>
  verdictExitCodes[judgeCluster(view, lock)];
