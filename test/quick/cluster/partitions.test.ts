import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ReportedLinks } from '../../../source/cluster/link-states.ts';
import { findConnectedGroups } from '../../../source/cluster/partitions.ts';

/** A row for each peer: `x` for a peer that it sees, `-` without a report, `s` if weave is stopped there. */
const groups = (rows: string): string => {
  const peers = rows.split(' ');
  const ids = peers.map((_, index) => String(index));
  const reports = peers.flatMap((row, index): (readonly [string, Pick<ReportedLinks, 'sees'>])[] => {
    const sees = ids.filter((_, to) => row[to] === 'x' || to === index);
    return /^[x.]/.test(row) ? [[String(index), { sees: new Set(sees) }]] : [];
  });
  return findConnectedGroups(ids, new Map(reports), new Set(ids.filter((_, index) => peers[index] === 's')))
    .map((group) => group.join(''))
    .join(' ');
};

it.each([
  ['all see all', 'xxx xxx xxx', '012'],
  ['nobody sees anybody', 'x.. .x. ..x', '0 1 2'],
  ['two halves', 'xx.. xx.. ..xx ..xx', '01 23'],
  ['largest first', 'x... .xxx .xxx .xxx', '123 0'],
  ['one that sees nobody', 'xxx xxx ..x', '01 2'],
  ['a silent one that all see', 'xxx xxx -', '012'],
  ['a silent one that most see', 'xxxx xxxx xxx. -', '0123'],
  ['a silent one that few see', 'xxx. xxx. xxxx -', '012'],
  ['silent ones on both sides', 'xx.. - ..xx -', '01 23'],
  ['a stopped one that others still see', 'xxx xxx s', '01'],
  ['no reports', '- -', ''],
])('groups peers that see each other: %s', (_, rows, expected) => {
  expect(groups(rows)).toBe(expected);
});

it('puts each reporting peer into one group, in which all see each other', () => {
  const row = (count: number) =>
    fc
      .array(fc.constantFrom('x', '.'), { minLength: count, maxLength: count })
      .map((marks) => marks.join(''));
  const rows = fc.integer({ min: 1, max: 8 }).chain((count) =>
    fc.array(fc.oneof({ arbitrary: row(count), weight: 4 }, fc.constant('-')), {
      minLength: count,
      maxLength: count,
    }),
  );
  fc.assert(
    fc.property(rows, (given) => {
      const found = groups(given.join(' ')).split(' ');
      const reporting = given.flatMap((marks, index) => (marks === '-' ? [] : String(index)));
      expect([...found.join('')].filter((id) => reporting.includes(id)).sort()).toEqual(reporting);
      for (const group of found)
        for (const from of group)
          for (const to of group)
            if (from !== to && given[Number(from)] !== '-' && given[Number(to)] !== '-')
              expect(given[Number(from)]?.[Number(to)]).toBe('x');
    }),
  );
});
