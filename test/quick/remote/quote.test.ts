import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { escapeForCsh, quote } from '../../../source/remote/quote.ts';
import { skipWithout } from '../../support/runner/requirements.ts';

it.each([
  ['weave.service', 'weave.service'],
  ['127.0.0.1:6782', '127.0.0.1:6782'],
  ['', "''"],
  ['two words', "'two words'"],
  ["it's", `'it'\\''s'`],
  ['a\\nb', "'a\\nb'"],
  ['a\\\\nb', `'a'\\\\'\\nb'`],
  ["\\'", `''\\\\''\\'''`],
  ['end\\', `'end'\\\\''`],
  ['$(id)', "'$(id)'"],
  ['~root', "'~root'"],
])('quotes %j as %s', (text, word) => {
  expect(quote(text)).toBe(word);
});

it('refuses NUL, which no argument can contain', () => {
  expect(() => quote('a\0b')).toThrow(RangeError);
});

it.for([
  ['sh', quote],
  ['fish', quote],
  ['tcsh', (word: string) => escapeForCsh(quote(word))],
] as const)('a real %s reads back the same bytes', ([shell, written], context) => {
  if (shell !== 'sh') skipWithout(context, shell);
  const text = fc.string({ unit: 'binary' }).filter((made) => !/[\0\p{Cs}]/u.test(made));
  fc.assert(
    fc.property(fc.array(text, { minLength: 1, maxLength: 60, size: 'max' }), (words) => {
      const script = `printf '%s\\0' ${words.map(written).join(' ')}`;
      const said = execFileSync(shell, ['-c', script], { encoding: 'utf8' });
      expect(said.split('\0').slice(0, -1)).toEqual(words);
    }),
    { numRuns: 15 },
  );
});
