import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostsIn, type Message, messageKey, msg, replaceHost } from '../../base/text/message.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { describeDowntimes } from '../applications/downtimes.ts';
import { loggedAcceptances } from '../history/acceptances.ts';
import { loggedDowntimes, loggedOutages } from '../history/log-reader.ts';
import { readLoggedUndo } from '../history/logged-text.ts';
import type { ChangeRecord } from '../history/record.ts';
import { describeOutages } from '../outages/describe.ts';
import { type LabeledValue, recordFacts, warningFacts, withoutEmptyValues } from './record.ts';

// The rows of a change's last screen, which people copy into a ticket. Unlike the full record, they say each thing
// once, and leave out what did not happen.

/** Writes a message with the short names that hosts have on the screen. */
type Say = (text: Message) => string;

/** Lists the titles of steps. Those that differ only in their host are one: "Restart weave on h1 h2 h3". */
function listSteps(say: Say, titles: readonly Message[]): string {
  const withHost = titles.map((title) => ({ title, host: hostsIn(title)[0] }));
  return groupsBy(withHost, ({ title, host }) => messageKey(title, host))
    .map((alike) => {
      const [{ title, host }] = alike;
      const hosts = listHosts([...new Set(alike.flatMap((step) => step.host ?? []))]);
      return say(host ? replaceHost(title, host, hosts) : title);
    })
    .join(', ');
}

/** Returns the rows of a finished change that say which steps ran, and which a person skipped. */
function stepFacts(record: ChangeRecord, say: Say): readonly LabeledValue[] {
  const ran = record.steps.filter(({ hosts, confirmed, wasDone, wasSkipped, wasUncertain }) => {
    const wasSent = hosts.length > 0;
    // A step that only checks is done, too, but has changed nothing.
    if (wasDone) return wasSent || confirmed.length > 0 || wasUncertain;
    return wasSent && !wasSkipped;
  });
  const skipped = record.steps
    .filter(({ wasSkipped }) => wasSkipped)
    .map(({ heading, wasDone }) => (wasDone ? msg`${heading} (in part)` : heading));
  const ifNoneRan = record.doneElsewhere.length > 0 ? '' : 'none was needed';
  return withoutEmptyValues([
    [
      'Steps run',
      listSteps(
        say,
        ran.map(({ heading }) => heading),
      ) || ifNoneRan,
    ],
    ['Skipped', listSteps(say, skipped)],
  ]);
}

/** Returns the rows of the last screen, without the log and the undo. */
export function noteFacts(
  record: ChangeRecord,
  log: readonly JournalEntry[],
  say: Say,
): readonly LabeledValue[] {
  const { problems, end, endedBy } = record;
  // The problems name what was not seen back.
  const downtimes = loggedDowntimes(log).filter(({ seconds }) => seconds !== null || !problems);
  const brief = {
    ...record,
    outages: describeOutages(loggedOutages(log)).map(say),
    downtimes: describeDowntimes(downtimes).map(say),
  };
  const isFinishedHere = end === 'finished' && endedBy === undefined;
  return [
    ...recordFacts(brief, { isBrief: true }),
    ...(isFinishedHere ? stepFacts(record, say) : []),
    ...warningFacts(loggedAcceptances(log, problems?.kind)),
  ];
}

/** Whether the undo of a change says more than that there is nothing to undo. */
export const hasUndoToTell = ({ undo, names }: ChangeRecord): boolean =>
  undo.some(({ text }) => readLoggedUndo(names, text).kind !== 'none');
