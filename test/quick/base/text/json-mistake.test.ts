import { expect, it } from 'vitest';
import { tryParseJson } from '../../../../source/base/text/json.ts';
import { findJsonMistake } from '../../../../source/base/text/json-mistake.ts';

it.each([
  ['a name twice', '{"prod": 1,\n"prod": 2}', 2, '"prod" occurs twice, first in line 1'],
  ['a name twice, once with an escape', '{"a": {"b": 1,\n"\\u0062": 2}}', 2, '"b" occurs twice'],
  ['a comment', '{\n// prod\n}', 2, 'JSON has no comments'],
  ['a comment after a value', '{\n"a": 1 # one\n}', 2, 'JSON has no comments'],
  ['a missing comma', '{"a": 1\n"b": 2}', 2, 'a comma or a closing bracket is missing'],
  ['a last comma', '[1,\n]', 2, 'no comma after the last entry'],
  ['typographic quotes', '{\n“a”: 1}', 2, 'straight double quotes'],
  ['a no-break space', '{\n\u00a0"a": 1}', 2, 'invisible character'],
  ['a bare word', '{"a":\nTrue}', 2, 'true or false'],
  ['a Windows path', '{"a":\n"C:\\Users"}', 2, 'backslash'],
  ['an open string', '{"a": "b,\n"c": 1}', 1, 'closing quote'],
  ['a conflict marker', '{\n<<<<<<< HEAD\n}', 2, 'conflict marker'],
  ['a wrong bracket', '{"a": [1\n}', 2, 'a closing bracket is missing'],
  ['a file that is cut off', '{\n"a": [1', 2, 'the file ends before'],
  ['a second document', '{}\n{}', 2, 'the end of the file is expected'],
  ['endless nesting', '['.repeat(100_000), 1, 'nested too deeply'],
])('names line and cause of %s', (_, text, line, why) => {
  expect(findJsonMistake(text)).toMatchObject({ line, why: expect.stringContaining(why) });
});

it('quotes no value', () =>
  expect(JSON.stringify(findJsonMistake('{"password": hunter2}'))).not.toContain('hunter2'));

it('agrees with JSON.parse on every change of one character', () => {
  const good = '{"a": [1, -2.5e3, {}, [], null], "bb": {"a": "x\\"/#", "ccc": true}}\r\n';
  for (let at = 0; at <= good.length; at++)
    for (const put of ['', ...'{}[]:,"\\/ 0\n\t'])
      for (const drop of [0, 1]) {
        const text = good.slice(0, at) + put + good.slice(at + drop);
        expect(findJsonMistake(text) === null, text).toBe(tryParseJson(text) !== undefined);
      }
});
