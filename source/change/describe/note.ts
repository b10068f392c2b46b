import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostsIn, type Message, messageKey, msg, replaceHost } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { readLoggedUndo } from '../history/logged-text.ts';
import type { ChangeRecord } from '../history/record.ts';
import { type LabeledValue, recordFacts, withoutEmptyValues } from './record.ts';

// The rows of a change's last screen, which people copy into a ticket. Unlike the full record, they say each thing
// once, and leave out what did not happen.

/** Lists the titles of steps. Those that differ only in their host are one: "Restart weave on h1 h2 h3". */
function listSteps({ names }: ChangeRecord, titles: readonly Message[]): string {
  const withHost = titles.map((title) => ({ title, host: hostsIn(title)[0] }));
  return groupsBy(withHost, ({ title, host }) => messageKey(title, host))
    .map((alike) => {
      const [{ title, host }] = alike;
      const hosts = listHosts([...new Set(alike.flatMap((step) => step.host ?? []))]);
      return render(host ? replaceHost(title, host, hosts) : title, { host: (id) => names.get(id) ?? id });
    })
    .join(', ');
}

/** Returns the rows of a finished change that say which steps ran, and which a person skipped. */
function stepFacts(record: ChangeRecord): readonly LabeledValue[] {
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
        record,
        ran.map(({ heading }) => heading),
      ) || ifNoneRan,
    ],
    ['Skipped', listSteps(record, skipped)],
  ]);
}

/** Returns the rows of the last screen, without the log and the undo. */
export function noteFacts(record: ChangeRecord): readonly LabeledValue[] {
  const isFinishedHere = record.end === 'finished' && record.endedBy === undefined;
  return [
    ...recordFacts({ ...record, ...record.problems?.besides }, { isBrief: true }),
    ...(isFinishedHere ? stepFacts(record) : []),
  ];
}

/** Whether the undo of a change says more than that there is nothing to undo. */
export const hasUndoToTell = ({ undo, names }: ChangeRecord): boolean =>
  undo.some(({ text }) => readLoggedUndo(names, text).kind !== 'none');
