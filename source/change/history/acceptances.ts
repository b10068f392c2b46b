import { createLogReader } from './log-reader.ts';
import { foreignHandovers, type Log } from './sessions.ts';

/** Returns the accepted warnings and overridden checks of a change as sentences, including those from handovers. */
export const loggedAcceptances = (log: Log): readonly string[] => {
  const { host: hostName, text } = createLogReader(log);
  const inThisLog: string[] = [];
  for (const entry of log) {
    if (entry.kind === 'acknowledged') inThisLog.push(text(entry, 'reason'));
    if (entry.kind === 'override') {
      const problem = entry.problem === undefined ? '' : ` (The check said: ${text(entry, 'problem')})`;
      // `CHECK:ADDRESS` becomes `CHECK:NAME`.
      const check = entry.check.replace(/(?<=:).*/, hostName);
      inThisLog.push(`Overridden: ${check}. Reason: ${entry.reason}${problem}`);
    }
  }
  return [...new Set([...foreignHandovers(log).flatMap(({ accepted }) => accepted), ...inThisLog])];
};
