import { PRE_CHECK_ID } from '../steps/step.ts';
import type { ProblemKind } from './endings.ts';
import { createLogReader } from './log-reader.ts';
import { foreignHandovers, type Log } from './sessions.ts';

const WENT_ON = 'A person decided to go on before everything was back.';
const FAILED_BEFORE = 'The traffic test did not pass before the change either.';

/** Returns what is left to say of a check's accepted result, if the problems at the end have its details. */
function withoutDetails(check: string, problem: ProblemKind): string | undefined {
  if (check === 'applications-back' || check === 'containers-back') return WENT_ON;
  const isAboutTraffic = problem === 'traffic' || problem === 'untested';
  return check === 'traffic-before' && isAboutTraffic ? FAILED_BEFORE : undefined;
}

/**
 * Returns the accepted warnings and overridden checks of a change as sentences, including those from handovers. Given
 * the `problem` with which the change has ended, they don't repeat what its lines say.
 */
export const loggedAcceptances = (log: Log, problem?: ProblemKind): readonly string[] => {
  const { host: hostName, text } = createLogReader(log);
  const inThisLog: string[] = [];
  for (const entry of log) {
    if (entry.kind === 'acknowledged')
      inThisLog.push((problem && withoutDetails(entry.check, problem)) ?? text(entry, 'reason'));
    if (entry.kind === 'override') {
      const isRepeated = entry.check === 'traffic' && problem === 'traffic';
      const said =
        entry.problem === undefined || isRepeated ? '' : ` (The check said: ${text(entry, 'problem')})`;
      // `CHECK:ADDRESS` becomes `CHECK:NAME`.
      const check = entry.check.replace(/(?<=:).*/, hostName);
      inThisLog.push(`Overridden: ${check}. Reason: ${entry.reason}${said}`);
    }
  }
  return [...new Set([...foreignHandovers(log).flatMap(({ accepted }) => accepted), ...inThisLog])];
};

/** Returns the warnings that were accepted before the change began. They foretell what is past by its end. */
export function planWarnings(log: Log): readonly string[] {
  const { text } = createLogReader(log);
  const texts = log.flatMap((entry) =>
    entry.kind === 'acknowledged' && entry.step === PRE_CHECK_ID ? text(entry, 'reason') : [],
  );
  return [...new Set(texts)];
}
