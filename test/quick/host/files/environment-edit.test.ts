import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  applyListChange,
  copyEnvironmentFile,
  isSameList,
  withListChange,
  withPeerList,
} from '../../../../source/host/files/environment-edit.ts';
import { listValue, whyListNotEditable } from '../../../../source/host/files/environment-file.ts';

describe('a change of the list', () => {
  it.each([
    [['a', 'b'], { add: ['c'] }, ['a', 'b', 'c']],
    [['a', 'b'], { add: ['b'] }, ['a', 'b']],
    [['a', 'b', 'c'], { remove: ['b'] }, ['a', 'c']],
    [['a', 'b'], { add: ['c', 'a', 'd'], remove: ['b'] }, ['a', 'c', 'd']],
    [['a'], { remove: ['x'] }, ['a']],
  ])('of %j by %j', (words, change, wanted) => {
    expect(applyListChange(words, change)).toEqual(wanted);
  });

  it.each([
    ['A=1\nPEERS=a b', 'A=1\nPEERS="a b c"'],
    ["PEERS='a b'\r\n# x\r\n", "PEERS='a b c'\r\n# x\r\n"],
    ['PEERS="a \\\n  b"\nWEAVE_PASSWORD="x\ny"\n', 'PEERS="a b c"\nWEAVE_PASSWORD="x\ny"\n'],
    ["PEERS='a c'\n", "PEERS='a c'\n"],
    ['PEERS="--host c a"', 'PEERS="--host c a c"'],
    ['PEERS="a --tlscert /c.pem"', 'PEERS="a c --tlscert /c.pem"'],
    [
      String.raw`PEERS="--hostname-match '^a\.(.*)$' --hostname-replacement=x-$1 a"`,
      String.raw`PEERS="--hostname-match '^a\\.(.*)\$' --hostname-replacement=x-\$1 a c"`,
    ],
    ['PEERS="a $(x)"\n', null],
  ])('touches no other byte of %j', (text, wanted) => {
    expect(withListChange(text, { add: ['c'] })).toBe(wanted);
  });

  it('replaces the only peer in its place among the options', () => {
    expect(withListChange('PEERS="a --tlscert /c.pem"', { add: ['b', 'c'], remove: ['a'] })).toBe(
      'PEERS="b c --tlscert /c.pem"',
    );
  });

  it('keeps the value of an option that reads like the removed peer', () => {
    expect(withListChange('PEERS="--host b a b"', { remove: ['b'] })).toBe('PEERS="--host b a"');
  });

  it('compares lists as sets', () => {
    expect([isSameList(['a', 'b'], ['b', 'a']), isSameList(['a'], ['a', 'b']), isSameList([], [])]).toEqual([
      true,
      false,
      true,
    ]);
  });
});

describe('the file of another host with a new list', () => {
  it.each([
    ['', 'PEERS="a b"\n'],
    ['A=1', 'A=1\nPEERS="a b"\n'],
    ['A=1\r\n', 'A=1\r\nPEERS="a b"\r\n'],
    ['# x\nPEERS="--no-dns c"\nWEAVE_PASSWORD=y', '# x\nPEERS="--no-dns a b"\nWEAVE_PASSWORD=y'],
  ])('is made of %j', (text, wanted) => {
    expect(withPeerList(text, ['a', 'b'])).toBe(wanted);
  });

  it('always has the list, and all else as it was', () => {
    const line = fc.oneof(
      fc.constantFrom('# x', '', 'PEERS="c d"'),
      fc.stringMatching(/^[A-Z]{1,5}="[a-z0-9 .:#;-]{0,10}"$/).filter((one) => !one.startsWith('PEERS')),
    );
    fc.assert(
      fc.property(fc.array(line), (lines) => {
        const text = lines.map((one) => `${one}\n`).join('');
        if (whyListNotEditable(text) !== null) return;
        const made = withPeerList(text, ['a', 'b']) ?? '';
        expect(listValue(made)).toBe('a b');
        const rest = (of: string) => of.split('\n').filter((one) => one !== '' && !one.startsWith('PEERS'));
        expect(rest(made)).toEqual(rest(text));
      }),
    );
  });
});

it.each([
  ['PEERS=a\nX="', null],
  ['X="', 'ends inside a quotation or after a \\'],
  ['X=1\\', 'ends inside a quotation or after a \\'],
  ['PEERS=a\nPEERS=b\n', 'sets PEERS more than once'],
  ['PEERS=a\rX=1\n', 'has carriage returns inside its lines'],
  ['PEERS="a --x=$(y)"\n', 'has quotes or special characters in PEERS'],
])('a program does not edit %j', (text, why) => {
  expect(whyListNotEditable(text)).toBe(why);
});

it.each([
  ['WEAVE_PUBLIC_IP=1\nA=1\n', '', 'A=1\n'],
  ['WEAVE_PUBLIC_IP=1\nA=1\n', 'A=2\nWEAVE_PUBLIC_IP=2', 'WEAVE_PUBLIC_IP=2\nA=1\n'],
  ['A=1', 'WEAVE_PUBLIC_IP=2\n', 'A=1\nWEAVE_PUBLIC_IP=2\n'],
  ['PEERS="--no-dns --name x a"', 'PEERS="--nickname=y b"', 'PEERS="--no-dns --nickname=y a"'],
  ["PEERS='--host 0.0.0.0 a'", '', "PEERS='--host 0.0.0.0 a'"],
  ['PEERS=a', 'PEERS="--nickname $(hostname)"', null],
])('copies %j over %j without what belongs to one host', (source, own, wanted) => {
  expect(copyEnvironmentFile(source, own)).toBe(wanted);
});
