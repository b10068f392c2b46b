import { hostsIn, type Message, messageKey, replaceHost, uniqueMessages } from '../../base/text/message.ts';
import type { Confirmation, JournalEntry } from '../../journal/entry.ts';
import { FINAL_CHECK_ID } from '../steps/step.ts';
import type { LogReader } from './log-reader.ts';

/** One step in the record of a change. The same work on several hosts is one step. */
export type RecordedStep = {
  readonly title: string;
  readonly result: string;
  /** Whether the step succeeded, or was skipped on purpose. */
  readonly fine: boolean;
  /** Whether it was carried out and verified on at least one host, and every host that it reached has a result. */
  readonly wasDone: boolean;
  /** Whether it was skipped on at least one host. */
  readonly wasSkipped: boolean;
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
  /** The same checks, once and with `each` for the host, if all of its several hosts had the same. */
  readonly verifiedOnEach?: readonly string[];
};

/** A log entry, and who was at the console when it was written. */
type AttributedEntry = JournalEntry & { readonly by: string };

const unchanged = 'no change needed';

/** Returns the result that a log entry reports for its step, or null if it reports none. */
const entryResult = (
  entry: JournalEntry,
  reader: LogReader,
): { readonly text: string; readonly fine: boolean } | null => {
  switch (entry.kind) {
    case 'verified':
      return { text: entry.already ? unchanged : 'done', fine: true };
    case 'skipped':
      if (entry.fellBack)
        return { text: `took another way after: ${reader.text(entry, 'reason')}`, fine: true };
      return { text: `${entry.leftOut ? 'left out' : 'skipped'}: ${entry.reason}`, fine: true };
    case 'not-verified':
      return { text: `failed: ${reader.text(entry, 'why')}`, fine: false };
    case 'uncertain':
      return { text: `result unknown: ${reader.text(entry, 'why')}`, fine: false };
    case 'intent':
      return { text: 'started, result unknown', fine: false };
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
  const isSame = others.every((checks) => messageKey(checks) === messageKey(first));
  return others.length > 0 && isSame && first.length * hosts.length === verified.length ? first : undefined;
};

/** Returns the `intent` entries, which are logged before each command, except those of commands that were not sent. */
function sentIntents(entries: readonly AttributedEntry[]) {
  const events = entries.filter((entry) => entry.kind === 'intent' || entry.kind === 'outcome');
  const sent: Extract<JournalEntry, { kind: 'intent' }>[] = [];
  for (const [index, entry] of events.entries()) {
    if (entry.kind !== 'intent') continue;
    // The intents of a parallel step share one outcome. Those of a batch each have their own.
    const ofSameStep = events.slice(index).filter(({ step }) => step === entry.step);
    const next = ofSameStep.find((event) => event.kind === 'outcome' || event.attempt !== entry.attempt);
    const isUnsent = next?.kind === 'outcome' && next.attempt === entry.attempt && next.how === 'unsent';
    if (!isUnsent) sent.push(entry);
  }
  return sent;
}

/** Merges the log entries that belong to one title into a step. The latest result of each step id counts. */
const buildRecordedStep = (
  title: string,
  entries: readonly AttributedEntry[],
  reader: LogReader,
): RecordedStep => {
  const { host, say } = reader;
  const results = entries.flatMap((entry) => {
    const result = entryResult(entry, reader);
    return result && 'step' in entry ? { ...result, entry, step: entry.step, at: entry.at } : [];
  });
  const latest = [...new Map(results.map((result) => [result.step, result])).values()];
  const isUnfinished = entries.some(
    (entry) => entry.kind === 'arrived' && !latest.some(({ step }) => step === entry.step),
  );
  const fine = !isUnfinished && latest.every((result) => result.fine);
  const isDone = ({ entry }: { entry: JournalEntry }) => entry.kind === 'verified' && !entry.already;
  // A host that needed no change is only mentioned if no other has a result.
  const withWork = latest.filter(({ entry }) => entry.kind !== 'verified' || !entry.already);
  const texts = (withWork.length > 0 ? withWork : latest).map((result) =>
    isDone(result) && !fine ? 'partly done' : result.text,
  );
  const isFinal = entries.some((entry) => 'step' in entry && entry.step === FINAL_CHECK_ID);
  const sent = sentIntents(entries);
  const hosts = [...new Set(sent.map(({ on }) => on))];
  const verified = uniqueMessages(
    entries.flatMap((entry) =>
      entry.kind === 'verified' && !entry.already ? reader.messages(entry, 'because') : [],
    ),
  );
  return {
    title,
    result: [...new Set(texts)].join('; ') || (isFinal ? 'not passed' : 'not started'),
    fine,
    wasDone: !isUnfinished && latest.some(isDone),
    wasSkipped: latest.some(({ entry }) => entry.kind === 'skipped' && !entry.leftOut && !entry.fellBack),
    at: (results.at(-1) ?? entries[0])?.at ?? '',
    hosts: hosts.map(host),
    confirmed: entries.flatMap((entry) => {
      if (!('confirmed' in entry) || entry.confirmed === undefined) return [];
      const { confirmed, at, by } = entry;
      const shown = confirmed.shown.map((effect) => ({ ...effect, hosts: effect.hosts.map(host) }));
      return { ...confirmed, shown, only: confirmed.only && host(confirmed.only), at, who: by };
    }),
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
  const steps: { readonly title: string; readonly entries: AttributedEntry[] }[] = [];
  let by = '';
  let current = '';
  for (const entry of log) {
    if (entry.kind === 'opened') by = `${entry.who}@${entry.host}`;
    if ((entry.kind === 'arrived' || entry.kind === 'uncertain') && entry.step !== current) {
      current = entry.step;
      const title =
        entry.title === undefined ? entry.step.replace(/(?<=:).*/, reader.host) : reader.text(entry, 'title');
      if (title !== steps.at(-1)?.title) steps.push({ title, entries: [] });
    }
    steps.at(-1)?.entries.push({ ...entry, by });
  }
  // The plan leaves out what needs no change, too.
  return steps
    .map(({ title, entries }) => buildRecordedStep(title, entries, reader))
    .filter(({ result, hosts }) => result !== unchanged || hosts.length > 0);
};
