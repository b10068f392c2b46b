import {
  hostsIn,
  joinMessages,
  type Message,
  messageKey,
  replaceHost,
  uniqueMessages,
} from '../../base/text/message.ts';
import { type Confirmation, type JournalEntry, PUT_BACK } from '../../journal/entry.ts';
import { FINAL_CHECK_ID, WORK_STEP_ID } from '../steps/step.ts';
import type { LogReader } from './log-reader.ts';

// Turns the log of a change into the list of steps in its record; `loggedSteps`, at the end, is the entry point. A step
// with a command usually logs `arrived` when it begins, `intent` before the command, `outcome` after it, and `verified`
// once its checks prove the result.

/**
 * One step in the record of a change. The log has a step id for each host, such as `stop:10.0.0.1`. Consecutive ids
 * with the same title are merged into one recorded step.
 */
export type RecordedStep = {
  readonly title: string;
  /** The title with its hosts as data. */
  readonly heading: Message;
  readonly result: string;
  /** Its failures that `result` no longer tells, since the step was then retried, skipped or done by hand. */
  readonly earlierFailures: readonly { readonly at: string; readonly result: string }[];
  /** Whether the step succeeded, or was skipped on purpose. */
  readonly fine: boolean;
  /** Whether the log has more of it than that the change arrived there. */
  readonly hasBegun: boolean;
  /** Whether it was carried out and verified on at least one host, and every host that it reached has a result. */
  readonly wasDone: boolean;
  /** Whether it was skipped on at least one host. */
  readonly wasSkipped: boolean;
  /** Whether its result was once unknown, as after a command that another console has sent. */
  readonly wasUncertain: boolean;
  /** Whether it was work on a host, which may end without a confirmation. */
  readonly isHostWork: boolean;
  /** When the step got this result, as ISO. */
  readonly at: string;
  /** The hosts that its commands were sent to. */
  readonly hosts: readonly string[];
  /** Its confirmations, each with its time and who gave it. */
  readonly confirmed: readonly (Confirmation & { readonly at: string; readonly who: string })[];
  /** Its commands, as people would type them. */
  readonly commands: readonly string[];
  readonly output: readonly string[];
  /** The checks that showed its result. */
  readonly verified: readonly string[];
  /**
   * The short form of `verified` if all hosts had the same checks: each check once, with "each" in place of the host.
   */
  readonly verifiedOnEach?: readonly string[];
};

/** A log entry, and who was at the console when it was written. */
type AttributedEntry = JournalEntry & { readonly by: string };

const NO_CHANGE_NEEDED = 'no change needed';

/** Returns the result that a log entry reports for its step, or null if it reports none. */
const entryResult = (
  entry: JournalEntry,
  reader: LogReader,
): { readonly text: string; readonly fine: boolean } | null => {
  switch (entry.kind) {
    case 'verified':
      return { text: entry.already ? NO_CHANGE_NEEDED : 'done', fine: true };
    case 'skipped':
      if (entry.fellBack)
        return { text: `took another way after: ${reader.text(entry, 'reason')}`, fine: true };
      return { text: `${entry.leftOut ? 'left out' : 'skipped'}: ${entry.reason}`, fine: true };
    case 'not-verified':
      return { text: `failed: ${reader.text(entry, 'why')}`, fine: false };
    case 'uncertain':
      return { text: `result unknown: ${reader.text(entry, 'why')}`, fine: false };
    case 'intent':
      if (entry.hook === 'before-stop') return { text: 'drain begun, weave not stopped', fine: false };
      if (entry.hook !== undefined) return { text: 'called off after the drain', fine: false };
      return { text: 'started, result unknown', fine: false };
    // The operator said that they have done a manual step.
    case 'said':
      return { text: 'started by hand', fine: false };
    default:
      return null;
  }
};

/** If several hosts all had the same checks, returns them once, with `each` for the host. Otherwise undefined. */
const sameOnEachHost = (verified: readonly Message[], hosts: readonly string[]) => {
  const [first = [], ...others] = hosts.map((on) =>
    verified.filter((text) => hostsIn(text).includes(on)).map((text) => replaceHost(text, on, 'each')),
  );
  if (others.length === 0) return undefined;
  const isSame = others.every((checks) => messageKey(checks) === messageKey(first));
  const coversAllChecks = first.length * hosts.length === verified.length;
  return isSame && coversAllChecks ? first : undefined;
};

/** Returns the `intent` entries, which are logged before each command, except those of commands that were not sent. */
function sentIntents(entries: readonly AttributedEntry[]) {
  const events = entries.filter((entry) => entry.kind === 'intent' || entry.kind === 'outcome');
  const sent: Extract<JournalEntry, { kind: 'intent' }>[] = [];
  for (const [index, entry] of events.entries()) {
    if (entry.kind !== 'intent') continue;
    // Find this intent's outcome. Entries of other steps, and this attempt's intents for other hosts, may come first.
    // If another attempt comes first, no outcome was logged, and the command may have been sent.
    const ofSameStep = events.slice(index).filter(({ step }) => step === entry.step);
    const outcomeOrRetry = ofSameStep.find(
      (event) => event.kind === 'outcome' || event.attempt !== entry.attempt,
    );
    const isUnsent =
      outcomeOrRetry?.kind === 'outcome' &&
      outcomeOrRetry.attempt === entry.attempt &&
      outcomeOrRetry.how === 'unsent';
    if (!isUnsent) sent.push(entry);
  }
  return sent;
}

/** A result that a log entry reports for the step with the id `step`. */
type StepResult = {
  readonly text: string;
  readonly fine: boolean;
  readonly entry: JournalEntry;
  readonly step: string;
  readonly at: string;
};

/** A step begins with `arrived`, or after a resume with `uncertain`. */
const beginsStep = (entry: JournalEntry) => entry.kind === 'arrived' || entry.kind === 'uncertain';

/** Returns the results that these entries report, oldest first. */
const stepResults = (entries: readonly JournalEntry[], reader: LogReader): readonly StepResult[] => {
  const results: StepResult[] = [];
  for (const [index, entry] of entries.entries()) {
    // A host that a person has put back leaves its step as it was.
    const decision = entries.findLast(({ kind }, at) => at < index && kind !== 'intent');
    if (entry.kind === 'intent' && decision?.kind === 'acknowledged' && decision.check === PUT_BACK) continue;
    const result = entryResult(entry, reader);
    if (!result || !('step' in entry)) continue;
    // A drain tells how far the step has come for which it runs.
    const served =
      entry.kind === 'intent' && entry.hook ? entries.slice(0, index).findLast(beginsStep) : undefined;
    results.push({ ...result, entry, step: (served ?? entry).step, at: entry.at });
  }
  return results;
};

const isDone = ({ entry }: StepResult): boolean => entry.kind === 'verified' && !entry.already;
const neededNoChange = ({ entry }: StepResult): boolean => entry.kind === 'verified' && entry.already;

/** Joins the results of several hosts into one text, such as `partly done; failed: ...`. Empty if there are none. */
const summarizeResults = (results: readonly StepResult[], areAllFine: boolean): string => {
  // A host that needed no change is only mentioned if no other has a result.
  const withWork = results.filter((result) => !neededNoChange(result));
  const mentioned = withWork.length > 0 ? withWork : results;
  const texts = mentioned.map((result) => (isDone(result) && !areAllFine ? 'partly done' : result.text));
  return [...new Set(texts)].join('; ');
};

/** Returns the confirmations in these entries, with host names in place of addresses. */
const loggedConfirmations = (
  entries: readonly AttributedEntry[],
  { host }: LogReader,
): RecordedStep['confirmed'] => {
  const confirmations = [];
  for (const entry of entries) {
    if (!('confirmed' in entry) || entry.confirmed === undefined) continue;
    const { confirmed, at, by } = entry;
    const shown = confirmed.shown.map((effect) => ({ ...effect, hosts: effect.hosts.map(host) }));
    confirmations.push({ ...confirmed, shown, only: confirmed.only && host(confirmed.only), at, who: by });
  }
  return confirmations;
};

/** Merges the log entries that belong to one title into a step. The latest result of each step id counts. */
const buildRecordedStep = (
  heading: Message,
  entries: readonly AttributedEntry[],
  reader: LogReader,
): RecordedStep => {
  const { host, say } = reader;
  const results = stepResults(entries, reader);
  const latest = [...new Map(results.map((result) => [result.step, result])).values()];
  const isUnfinished = entries.some(
    (entry) => entry.kind === 'arrived' && !latest.some(({ step }) => step === entry.step),
  );
  const fine = !isUnfinished && latest.every((result) => result.fine);
  const isFinalCheck = entries.some((entry) => 'step' in entry && entry.step === FINAL_CHECK_ID);
  const textWithoutResults = isFinalCheck ? 'not passed' : 'not started';
  const sent = sentIntents(entries);
  const hosts = [...new Set(sent.map(({ on }) => on))];
  const verified = uniqueMessages(
    entries.flatMap((entry) =>
      entry.kind === 'verified' && !entry.already ? reader.messages(entry, 'because') : [],
    ),
  );
  return {
    title: say(heading),
    heading,
    result: summarizeResults(latest, fine) || textWithoutResults,
    earlierFailures: results
      .filter((result) => result.entry.kind === 'not-verified' && !latest.includes(result))
      .map(({ at, text }) => ({ at, result: text })),
    fine,
    hasBegun: results.length + sent.length > 0,
    wasDone: !isUnfinished && latest.some(isDone),
    wasSkipped: latest.some(({ entry }) => entry.kind === 'skipped' && !entry.leftOut && !entry.fellBack),
    isHostWork: latest.some(({ step }) => step.split(':')[0] === WORK_STEP_ID),
    wasUncertain: entries.some(({ kind }) => kind === 'uncertain'),
    at: (results.at(-1) ?? entries[0])?.at ?? '',
    hosts: hosts.map(host),
    confirmed: loggedConfirmations(entries, reader),
    commands: [...new Set(sent.flatMap(({ says }) => says ?? []))],
    output: entries.flatMap((entry) =>
      entry.kind === 'outcome' ? [entry.why, entry.output].filter((text) => text !== '') : [],
    ),
    verified: verified.map(say),
    verifiedOnEach: sameOnEachHost(verified, hosts)?.map(say),
  };
};

/** Returns the steps in a log, except those that needed no change. */
export const loggedSteps = (log: readonly JournalEntry[], reader: LogReader): readonly RecordedStep[] => {
  const steps: { readonly title: Message; readonly entries: AttributedEntry[] }[] = [];
  const continueWith = (title: Message) => {
    const last = steps.at(-1);
    if (!last || reader.say(title) !== reader.say(last.title)) steps.push({ title, entries: [] });
  };
  const titleOf = (entry: Parameters<LogReader['messages']>[0]) =>
    joinMessages(reader.messages(entry, 'title'));
  let by = '';
  let currentStepId = '';
  for (const entry of log) {
    if (entry.kind === 'opened') by = `${entry.who}@${entry.host}`;
    if (beginsStep(entry) && entry.step !== currentStepId) {
      currentStepId = entry.step;
      // A step without a title shows its id, with `stop:ADDRESS` as `stop:NAME`.
      const title = entry.title === undefined ? entry.step.replace(/(?<=:).*/, reader.host) : titleOf(entry);
      continueWith(title);
    }
    steps.at(-1)?.entries.push({ ...entry, by });
    if ((entry.kind === 'verified' || entry.kind === 'skipped') && entry.title !== undefined) {
      const entries = steps.pop()?.entries ?? [];
      continueWith(titleOf(entry));
      steps.at(-1)?.entries.push(...entries);
    }
  }
  // A step that has not begun is left out if the change got further, since another console may have run it.
  // The plan leaves out what needs no change, too.
  return steps
    .map(({ title, entries }) => buildRecordedStep(title, entries, reader))
    .filter(({ hasBegun }, index) => hasBegun || index === steps.length - 1)
    .filter(
      ({ result, hosts, earlierFailures }) =>
        result !== NO_CHANGE_NEEDED || hosts.length > 0 || earlierFailures.length > 0,
    );
};
