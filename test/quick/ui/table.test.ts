import { expect, it } from 'vitest';
import { plainText, span } from '../../../source/ui/text/spans.ts';
import { type Column, drawRows, drawTable, layOutTable } from '../../../source/ui/text/table.ts';

const text: Column<string> = { cell: (row) => row };
const end: Column<string> = { cell: () => '|' };

it.each<[string, Partial<Column<string>>, string[]]>([
  ['is as wide as its widest cell', {}, ['a     |', '日本語|']],
  ['is filled up to its minimum', { minWidth: 7 }, ['a      |', '日本語 |']],
  ['is cut at its maximum', { maxWidth: 5 }, ['a    |', '日本…|']],
  ['keeps a fixed width', { width: 3 }, ['a  |', '日…|']],
  ['can be aligned to the right', { align: 'right' }, ['     a|', '日本語|']],
  ['has its padding outside its width', { width: 3, padding: [1, 2] }, [' a    |', ' 日…  |']],
])('a column %s', (_, options, lines) => {
  expect(drawRows([{ ...text, ...options }, end], ['a', '日本語']).map(plainText)).toEqual(lines);
});

it('fills the last column only if it has a fixed width', () => {
  expect(drawRows([text], ['a', 'bbb']).map(plainText)).toEqual(['a', 'bbb']);
  expect(drawTable([{ ...text, title: 'T', width: 3 }], ['a']).map(plainText)).toEqual(['T  ', 'a  ']);
});

it('lets a title run on over columns without one, and cuts it at the next title', () => {
  const columns = [{ ...text, title: 'FIRST', padding: [1, 0] } as const, text, { ...end, title: 'END' }];
  expect(drawTable(columns, ['abc']).map(plainText)).toEqual([' FIRST END', ' abcabc|']);
  expect(drawTable(columns, ['ab']).map(plainText)).toEqual([' FIR…END', ' abab|']);
});

it('gives padding the tone of its cell, and tells a cell that its row is selected', () => {
  const { drawRow } = layOutTable<string>(
    [{ cell: (row, isSelected) => span(row, isSelected ? 'strong' : 'good'), padding: [1, 1] }],
    ['a'],
  );
  expect([drawRow('a', true), drawRow('a')]).toEqual([[span(' a ', 'strong')], [span(' a ', 'good')]]);
});
