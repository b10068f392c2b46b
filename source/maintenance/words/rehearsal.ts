import type { JournalEntry } from '../../journal/entry.ts';
import { age, plural } from '../../text/words.ts';
import { recordOf } from '../record/record.ts';

/** How a rehearsed change went, by its log. */
export const rehearsalLines = (log: readonly JournalEntry[]): readonly string[] => {
  const record = recordOf(log);
  if (record === null) return [];
  const { title, result, opened, endedAt, accepted } = record;
  const took = age(Date.parse(endedAt) - Date.parse(opened.at));
  const count = log.filter((entry) => 'confirmed' in entry && entry.confirmed).length;
  const failures = log.flatMap((entry) =>
    entry.kind === 'not-verified' || entry.kind === 'uncertain' ? `Went wrong: ${entry.why}` : [],
  );
  return [
    `${title}: ${result}. It took ${took} and ${plural(count, 'confirmation')}.`,
    ...[...accepted, ...(failures.length > 0 ? failures : ['No step failed.'])].map((line) => `  ${line}`),
  ];
};
