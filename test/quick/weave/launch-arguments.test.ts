import { expect, it } from 'vitest';
import {
  hasSpecialCharacters,
  mayHoldPassword,
  parseLaunchArguments,
  parsePeers,
} from '../../../source/weave/launch-arguments.ts';

it.each([
  '--log-level debug',
  '-H unix:///var/run/weave/weave.sock',
  '-H=tcp://0.0.0.0:12375',
  '--hostname-from-label hostname',
  `--hostname-match '^aws-[0-9]+-(.*)$' --hostname-replacement app-$1`,
  '--tlsverify --tlscacert /ca.pem --tlscert /cert.pem --tlskey /key.pem',
  '--no-detect-tls',
  '-iprange 10.2.0.0/16 --awsvpc',
])('takes nothing of %s for a peer or an obstacle', (options) => {
  for (const list of [`${options} a b`, `a ${options} b`, `a b ${options}`])
    expect([parsePeers(list), hasSpecialCharacters(list), mayHoldPassword(list)]).toEqual([
      ['a', 'b'],
      false,
      false,
    ]);
});

it('splits words as systemd does for $PEERS', () => {
  expect(parsePeers(` a  'b c'd "e" f"`)).toEqual(['a', 'b cd', 'e', 'f"']);
});

it.each([
  ['--port 1 -port 2 --port=3 a', 'port', '3'],
  ['--iprange 10.2.0.0/16', 'ipalloc-range', '10.2.0.0/16'],
  ['--ipalloc-init=consensus=3', 'ipalloc-init', 'consensus=3'],
  ['--nickname --port a', 'port', null],
])('finds in %s the value of %s', (list, name, value) => {
  expect(parseLaunchArguments(list ?? '').findLast(({ option }) => option === name)?.value ?? null).toBe(
    value,
  );
});

it.each(['--nickname $(hostname) a', '--hostname-match `id` a', `--hostname-match 'open a`, 'a;b'])(
  'sees special characters in %s',
  (list) => {
    expect(hasSpecialCharacters(list)).toBe(true);
  },
);
