import { groupsBy } from '../../base/majority.ts';
import { plural } from '../../base/text/formatting.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { PRE_CHECK_ID } from '../steps/step.ts';
import type { ProblemKind } from './endings.ts';
import { createLogReader, type LogReader } from './log-reader.ts';
import { foreignHandovers, type Log } from './sessions.ts';

const WENT_ON = 'A person decided to go on before everything was back.';
const FAILED_BEFORE = 'The traffic test did not pass before the change either.';

/** Returns what is left to say of a check's accepted result, if the problems at the end have its details. */
function withoutDetails(check: string, problem: ProblemKind): string | undefined {
  if (check === 'applications-back' || check === 'containers-back') return WENT_ON;
  const isAboutTraffic = problem === 'traffic' || problem === 'untested';
  return check === 'traffic-before' && isAboutTraffic ? FAILED_BEFORE : undefined;
}

type Decision = Extract<JournalEntry, { check: string }>;

const decisionsOf = (log: Log, kind: 'acknowledged' | 'override'): readonly Decision[] =>
  log.flatMap((entry) => ('check' in entry && entry.kind === kind ? entry : []));

/** Returns an accepted warning. That of an absent peer foretells what it misses, which is wrong once it is back. */
function warningText(entry: Decision, { host, text }: LogReader): string {
  const absent = /^seen:(.+)/.exec(entry.check)?.[1];
  return absent === undefined
    ? text(entry, 'reason')
    : `Weave on ${host(absent)} did not answer at that time.`;
}

/** Returns the name of an overridden check: its statement, or else its id. */
const checkName = (entry: Decision, { host, text }: LogReader): string =>
  entry.title === undefined ? entry.check.replace(/(?<=:).*/, host) : `"${text(entry, 'title')}"`;

/** Returns what was accepted or overridden before a resume, by consoles with other logs. */
export const inheritedAcceptances = (log: Log): readonly string[] => [
  ...new Set(foreignHandovers(log).flatMap(({ accepted }) => accepted)),
];

/** Returns the accepted warnings and overridden checks of a change as sentences, including those from handovers. */
export const loggedAcceptances = (log: Log): readonly string[] => {
  const reader = createLogReader(log);
  const inThisLog = log.flatMap((entry) => {
    if (entry.kind === 'acknowledged') return warningText(entry, reader);
    if (entry.kind !== 'override') return [];
    const said = entry.problem === undefined ? '' : ` (The check said: ${reader.text(entry, 'problem')})`;
    return `Overridden: ${checkName(entry, reader)}. Reason: ${entry.reason}${said}`;
  });
  return [...new Set([...inheritedAcceptances(log), ...inThisLog])];
};

/**
 * Returns the warnings that were accepted in this log. Given the `problem` with which the change has ended, they don't
 * repeat what its lines say.
 */
export function acceptedWarnings(log: Log, problem?: ProblemKind): readonly string[] {
  const reader = createLogReader(log);
  const texts = decisionsOf(log, 'acknowledged').map(
    (entry) => (problem && withoutDetails(entry.check, problem)) ?? warningText(entry, reader),
  );
  return [...new Set(texts)];
}

/** Returns the warnings that were accepted before the change began. They foretell what is past by its end. */
export function planWarnings(log: Log): readonly string[] {
  const reader = createLogReader(log);
  const ofPlan = decisionsOf(log, 'acknowledged').filter(({ step }) => step === PRE_CHECK_ID);
  return [...new Set(ofPlan.map((entry) => warningText(entry, reader)))];
}

/** Returns a short sentence for each reason for which checks were overridden in this log. */
export function summarizeOverrides(log: Log): readonly string[] {
  const reader = createLogReader(log);
  return groupsBy(decisionsOf(log, 'override'), ({ reason }) => reason).map((alike) => {
    const [first] = alike;
    const count = new Set(alike.map(({ check }) => check)).size;
    const checks =
      count === 1 && first.title ? `The check ${checkName(first, reader)}` : plural(count, 'check');
    return `${checks}. Reason: ${first.reason}`;
  });
}
