import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Command, commandLine, sudoModeFor } from '../../../source/remote/command.ts';
import { readHostCommand, readLogCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const command = (given: Partial<Command> = {}): Command => ({
  name: 'test',
  script: 'exit 0',
  args: [],
  effect: 'reads',
  timeout: 1000,
  privileged: true,
  ...given,
});

it('uses sudo only if the command needs root and the account isn’t root', () => {
  expect(commandLine(command(), { sudo: true })).toBe("sudo -n sh -c 'exit 0' test");
  expect(commandLine(command(), { sudo: false })).toBe("sh -c 'exit 0' test");
  expect(commandLine(command({ privileged: false }), { sudo: true })).toBe("sh -c 'exit 0' test");
  expect(sudoModeFor({ user: 'ops', sudo: 'passwordless' })).toBe(true);
  expect(sudoModeFor({ user: 'ops', sudo: 'prompt' })).toBe('password');
  expect(sudoModeFor({ user: 'ops', sudo: 'never' })).toBe(false);
  expect(sudoModeFor({ user: 'root', sudo: 'passwordless' })).toBe(false);
});

it('brings any arguments through a real shell', () => {
  const text = fc.string({ unit: 'binary' }).filter((made) => !/[\0\p{Cs}]/u.test(made));
  fc.assert(
    fc.property(fc.array(text, { maxLength: 6 }), (words) => {
      const args = ['mark', ...words];
      const line = commandLine(command({ script: `printf '%s\\0' "$@"`, args }), { sudo: false });
      expect(execFileSync('sh', ['-c', line], { encoding: 'utf8' }).split('\0').slice(0, -1)).toEqual(args);
    }),
    { numRuns: 40 },
  );
});

it('reads hosts and logs with the names in the config', () => {
  const peer = inventoryPeer({ unit: 'weave@blue.service', sudo: 'passwordless', user: 'ops' });
  expect(commandLine(readLogCommand(peer, 50), { sudo: true })).toBe(
    `sudo -n sh -c 'exec journalctl -u "$1" -n "$2" --no-pager -o short-iso' log weave@blue.service 50`,
  );
  // The script uses sudo itself, only where it needs it.
  expect(readHostCommand(peer, 'c0ffee')).toMatchObject({
    args: [
      'weave@blue.service',
      '/etc/sysconfig/weave',
      '/usr/local/bin/weave',
      '/etc/machine-id',
      '/proc/sys/kernel/random/boot_id',
      'sudo',
      '/var/lib/weave-console',
      'c0ffee',
    ],
    privileged: 'if-possible',
  });
});
