import fc from 'fast-check';
import { expect, it } from 'vitest';
import { listValue, parseEnvironmentFile } from '../../../../source/host/files/environment-file.ts';
import { parsePeers } from '../../../../source/weave/launch-arguments.ts';

const entries = (text: string) =>
  parseEnvironmentFile(text).entries.map(({ name, value }) => `${name}=${value}`);

// Each expected value is as systemd reads it.
it.each<[string, string, ...string[]]>([
  ['the documented file', 'PEERS="10.0.0.1 10.0.0.2"\n', 'PEERS=10.0.0.1 10.0.0.2'],
  ['no final newline', 'A=1', 'A=1'],
  ['comments', '# A=1\n; B=2\n  #C=3\nD=4\n', 'D=4'],
  ['a comment that ends in a backslash', '# x \\\nA=1\n', 'A=1'],
  ['a # inside a value', 'A=1 # one\n', 'A=1 # one'],
  ['blanks around', '  A = 1  \n', 'A=1'],
  ['single quotes, which keep escapes', `A='a\\n"$b'\n`, 'A=a\\n"$b'],
  ['double quotes, which have some escapes', 'A="a\\"b\\\\c\\$d\\ne"\n', 'A=a"b\\c$d\\ne'],
  ['quotes over two lines', 'A="a\nb"\nB=1\n', 'A=a\nb', 'B=1'],
  ['a continued line', 'A=a \\\n b\n', 'A=a  b'],
  ['a continued line in quotes', 'A="a \\\nb"\n', 'A=a b'],
  ['quoted texts side by side', `A="a"'b'c\n`, 'A=abc'],
  ['quotes inside plain text', 'A=a"b"\n', 'A=a"b"'],
  ['escapes in plain text', 'A=a\\ b\\#\n', 'A=a b#'],
  ['CRLF', 'A=1\r\nB="2"\r\n', 'A=1', 'B=2'],
  ['a lone carriage return', 'A=1\rB=2\n', 'A=1', 'B=2'],
  ['lines without =', 'A\nexport\nB=2\n', 'B=2'],
  ['a line that starts with =', '=x\nB=2\n', 'B=2'],
  ['a name that is set twice', 'A=1\nA=2\n', 'A=1', 'A=2'],
  ['nothing', ''],
  ['an open quote', 'A="a\nB=2\n', 'A=a\nB=2\n'],
])('reads %s', (_, text, ...expected) => {
  expect(entries(text)).toEqual(expected);
});

it('knows the lines of each entry', () => {
  const { entries } = parseEnvironmentFile('# one\nA=1\n\nB="2\n3"\nC=4 \\\n5');
  expect(entries.map(({ name, firstLine, lastLine }) => `${name} ${firstLine}-${lastLine}`)).toEqual([
    'A 1-1',
    'B 3-4',
    'C 5-6',
  ]);
});

it.each([
  ['A=1\n', ''],
  ['PEERS=\n', ''],
  ['PEERS=a\nPEERS="b c"\n', 'b c'],
  ['PEERS="10.0.0.1 \\\n  10.0.0.2\n10.0.0.3"\n', '10.0.0.1 10.0.0.2 10.0.0.3'],
  ["PEERS='host1 10.0.0.2:6783 [fd00::1]:6783'\n", 'host1 10.0.0.2:6783 [fd00::1]:6783'],
  ['PEERS="--no-dns --ipalloc-range 10.2.0.0/16 --mtu=1400 a --nickname x b"\n', 'a b'],
])('finds the peers in %j', (text, peers) => {
  expect(parsePeers(listValue(text)).join(' ')).toBe(peers);
});

it('keeps every byte of any text, and never throws', () => {
  const parts = ['A', '=', '"', "'", '\\', '\n', '\r', ' ', '#', ';', 'PEERS=', 'x'];
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...parts)), (given) => {
      const text = given.join('');
      const { lines, entries } = parseEnvironmentFile(text);
      expect(lines.join('')).toBe(text);
      for (const { firstLine, lastLine } of entries) {
        expect(firstLine).toBeLessThanOrEqual(lastLine);
        expect(lastLine).toBeLessThanOrEqual(lines.length);
      }
    }),
  );
});

it('reads back any quoted value', () => {
  const value = fc.string().filter((text) => !/[\0\r]/.test(text));
  fc.assert(
    fc.property(value, (text) => {
      expect(entries(`A="${text.replace(/["\\`$]/g, '\\$&')}"\n`)).toEqual([`A=${text}`]);
    }),
  );
});
