import { groupsBy } from '../../base/majority.ts';
import { listHosts, plural } from '../../base/text/formatting.ts';
import { hostsIn, type Message, messageKey, msg, replaceHost } from '../../base/text/message.ts';
import { width } from '../../base/text/width.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { summarizeAddressChanges } from '../affected/address-changes.ts';
import { summarizeDowntimes } from '../applications/downtimes.ts';
import {
  acceptedWarnings,
  inheritedAcceptances,
  planWarnings,
  summarizeOverrides,
} from '../history/acceptances.ts';
import { loggedDowntimes, loggedJointOutages, loggedOutages } from '../history/log-reader.ts';
import { readLoggedUndo } from '../history/logged-text.ts';
import type { ChangeRecord } from '../history/record.ts';
import { finalClosedEntry, foreignHandovers } from '../history/sessions.ts';
import { describeJointOutages, summarizeOutages } from '../outages/describe.ts';
import { fitRow, type Summary } from '../row.ts';
import { type LabeledValue, recordFacts, warningFacts, withoutEmptyValues } from './record.ts';

// The rows of a change's last screen, which people copy into a ticket. Unlike the full record, they say each thing
// once, and leave out what did not happen.

/** Writes a message with the short names that hosts have on the screen. */
type Say = (text: Message) => string;

/** The room beside a label in a terminal of 80 columns. */
const VALUE_COLUMNS = 58;

/** Lists the titles of steps. Those that differ only in their host are one: "Restart weave on h1 h2 h3". */
function listSteps(say: Say, titles: readonly Message[]): string {
  const withHost = titles.map((title) => ({ title, host: hostsIn(title)[0] }));
  return groupsBy(withHost, ({ title, host }) => messageKey(title, host))
    .map((alike) => {
      const [{ title, host }] = alike;
      const ids = [...new Set(alike.flatMap((step) => step.host ?? []))];
      const isTooLong = ids.length > 1 && width(say(listHosts(ids))) > VALUE_COLUMNS;
      const hosts = isTooLong ? plural(ids.length, 'host') : listHosts(ids);
      return say(host ? replaceHost(title, host, hosts) : title);
    })
    .join(', ');
}

/** Returns the rows of a finished change that say which steps ran, and which a person skipped. */
function stepFacts(record: ChangeRecord, log: readonly JournalEntry[], say: Say): readonly LabeledValue[] {
  const ran = record.steps.filter(({ hosts, confirmed, wasDone, wasSkipped, wasUncertain, isHostWork }) => {
    const wasSent = hosts.length > 0;
    // A step that only checks is done, too, but has changed nothing.
    if (wasDone) return wasSent || confirmed.length > 0 || wasUncertain || isHostWork;
    return wasSent && !wasSkipped;
  });
  const skipped = record.steps
    .filter(({ wasSkipped }) => wasSkipped)
    .map(({ heading, wasDone }) => (wasDone ? msg`${heading} (in part)` : heading));
  const skippedElsewhere = foreignHandovers(log).flatMap((handover) => handover.skipped);
  const ifNoneRan = record.doneElsewhere.length > 0 ? '' : 'none was needed';
  return withoutEmptyValues([
    [
      'Steps run',
      listSteps(
        say,
        ran.map(({ heading }) => heading),
      ) || ifNoneRan,
    ],
    ['Skipped', [...new Set([...skippedElsewhere, listSteps(say, skipped)])].filter(Boolean).join(', ')],
  ]);
}

/**
 * Returns the rows about warnings. A finished change only counts those of its plan, and says what came of it instead. Those
 * from before a resume are only counted, since the hosts may have changed meanwhile.
 */
function acceptanceFacts(
  { end, problems }: ChangeRecord,
  log: readonly JournalEntry[],
): readonly LabeledValue[] {
  const past = end === 'finished' ? planWarnings(log) : [];
  const others = acceptedWarnings(log, problems?.kind).filter((text) => !past.includes(text));
  const inherited = inheritedAcceptances(log).length;
  const counts = [
    past.length > 0 && `${plural(past.length, 'warning')} of the plan`,
    inherited > 0 &&
      `${inherited === 1 ? '1 warning or override' : `${inherited} warnings or overrides`} before the resume`,
  ].filter(Boolean);
  return withoutEmptyValues([
    ...warningFacts(others),
    ...summarizeOverrides(log).map((text): LabeledValue => ['Overridden', text]),
    ['Accepted', counts.length > 0 ? `${counts.join(', ')}; see the log` : ''],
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
  const fitted = (summary: Summary, lines = 2) => say(fitRow(summary, say, VALUE_COLUMNS, lines));
  const brief = {
    ...record,
    outages: [
      ...describeJointOutages(loggedJointOutages(log)).map(say),
      ...summarizeOutages(loggedOutages(log)).map((summary) => fitted(summary, 1)),
    ],
    downtimes: summarizeDowntimes(downtimes).map((summary) => fitted(summary)),
    addressChanges: summarizeAddressChanges(finalClosedEntry(log)?.addressChanges ?? []).map((summary) =>
      fitted(summary, 3),
    ),
  };
  const isFinishedHere = end === 'finished' && endedBy === undefined;
  return [
    ...recordFacts(brief, { isBrief: true }),
    ...(isFinishedHere ? stepFacts(record, log, say) : []),
    ...acceptanceFacts(record, log),
  ];
}

/** Whether the undo of a change says more than that there is nothing to undo. */
export const hasUndoToTell = ({ undo, names }: ChangeRecord): boolean =>
  undo.some(({ text }) => readLoggedUndo(names, text).kind !== 'none');
