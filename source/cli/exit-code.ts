import type { ClusterView } from '../cluster/cluster-view.ts';
import type { StatusDocument } from '../findings/json/status-schema.ts';
import { judgeCluster, type Verdict } from '../findings/verdict.ts';

/** The exit codes of the program. scripts/reference/exit-codes.ts explains them for the manual. */
export const exitCode = {
  done: 0,
  failed: 1,
  usage: 2,
  /** `status`: there are findings. `plan`: a check blocks the change. `apply`: the plan no longer holds. */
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
  0  the cluster is healthy, or the command succeeded
  1  the command failed, or nothing was found
  2  wrong options, config or login
  3  there are findings, or a change is unfinished (status); a check blocks
     the change; the plan no longer holds (apply); traffic fails;
     a change has finished, but left a problem
  4  no quorum, or prime is waiting
  5  no peer answers
  6  locked, or a change is unfinished (lock, unlock, plan, resume, a change)
  7  stopped before the end, cancelled or rolled back
  8  result unknown, or a reading failed (status); a change has finished,
     but could not prove the traffic of a member`;

/** The exit code of `status` for each overall result of checking a cluster, such as healthy or without quorum. */
export const verdictExitCodes: Readonly<Record<Verdict, number>> = {
  'no-quorum': exitCode.noQuorum,
  'no-answer': exitCode.noAnswer,
  degraded: exitCode.degraded,
  'no-login': exitCode.usage,
  'bad-config': exitCode.usage,
  'not-checked': exitCode.resultUnknown,
  healthy: exitCode.done,
};

/** The exit code of `traffic` for each verdict of a test. */
export const testExitCodes = {
  ok: exitCode.done,
  failed: exitCode.degraded,
  unknown: exitCode.resultUnknown,
};

/**
 * Returns the exit code for a verdict that is printed as metrics. These tell of a failed reading themselves, and
 * export scripts discard them after a code that they don't know.
 */
export const metricsExitCode = (code: number): number =>
  code === exitCode.resultUnknown ? exitCode.done : code;

/** Returns the exit code of `status` for this cluster view and lock state. */
export const statusExitCode = (view: ClusterView, lock: StatusDocument['lock']['state']): number =>
  verdictExitCodes[judgeCluster(view, lock)];
