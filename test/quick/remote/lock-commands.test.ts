import { expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { type Command, commandLine, type Outcome, revealInput } from '../../../source/remote/command.ts';
import { fence, fenceRefusal } from '../../../source/remote/lock/fence.ts';
import { leasePaths } from '../../../source/remote/lock/files.ts';
import { leaseCommand } from '../../../source/remote/lock/lease.ts';
import { readLockCommand } from '../../../source/remote/lock/read.ts';
import { removeRecord, swapRequest } from '../../../source/remote/lock/swap.ts';

// test/system/host-scripts/lock-scripts.test.ts runs the scripts.
const folders = { runtimeDir: '/run/weave-console', stateDir: "it's $(reboot)" };
const [token, prefix, note] = ['TOKEN', 'PREFIX', 'NOTE'];
const inner: Command<'changes'> = {
  name: 'weave-reset',
  script: `"$1" reset; echo it's done`,
  args: ['/usr/local/bin/weave', '$(reboot)'],
  input: new Secret('its own'),
  effect: 'changes',
  timeout: 60_000,
  privileged: true,
};

it.each<[Command, args: string, input: string]>([
  [
    leaseCommand({ runtimeDir: '/run/w', stateDir: '/var/w' }, { token, leaseTimeout: 9_400 }),
    'lock-lease /run/w /var/w 10 /run/w/weave-console.lock',
    'TOKEN\n',
  ],
  [
    readLockCommand(folders, token),
    `lock-look /run/weave-console 'it'\\''s $(reboot)' /run/lock/weave-console.lock /run/weave-console/weave-console.lock`,
    'TOKEN\n',
  ],
  [
    removeRecord(folders, { expected: { kind: 'exact', sum: '12 34' }, note }),
    `lock-release 'it'\\''s $(reboot)' exact`,
    '12 34\nNOTE\n',
  ],
  [
    fence(inner, folders, { token, prefix }),
    `fenced-weave-reset /run/weave-console 'it'\\''s $(reboot)' weave-reset '"$1" reset; echo it'\\''s done' /usr/local/bin/weave '$(reboot)'`,
    'TOKEN\nPREFIX\nits own',
  ],
])(
  '$name has nothing about the lock on its command line, which every user can read',
  (command, args, input) => {
    const line = commandLine(command, { sudo: true });
    expect(line).toMatch(/^sudo -n sh -c '/);
    expect(line.endsWith(`' ${args}`)).toBe(true);
    expect(line).not.toMatch(/TOKEN|PREFIX|NOTE/);
    expect(revealInput(command)).toBe(input);
  },
);

it('asks for a write with its number, and the length of the record in bytes', () => {
  const request = swapRequest(7, { expected: { kind: 'own', prefix }, record: 'é😀', note });
  expect(request.reveal()).toBe('write 7 own 6\nPREFIX\nNOTE\né😀\n');
});

it('never writes a record of two lines', () => {
  const expected = { kind: 'absent' } as const;
  expect(() => swapRequest(1, { expected, record: 'a\nb', note })).toThrow(RangeError);
});

it.each<[code: number, stdout: string, why: ReturnType<typeof fenceRefusal>]>([
  [73, 'weave-console-fence lease\n', 'lease'],
  [73, 'Welcome to h1\nweave-console-fence record\n', 'record'],
  [73, '', null],
  [73, 'weave-console-fence lease\nand more\n', null],
  [0, 'weave-console-fence lease\n', null],
])('tells a command that the fence blocked from one that exits with 73: %i %j', (code, stdout, why) => {
  const outcome: Outcome = { kind: 'exited', code, stdout, stderr: '', took: 1 };
  expect(fenceRefusal(outcome)).toBe(why);
});

it.each([
  ['/run/lock', '/run/weave-console', '/run/lock/weave-console.lock /run/lock/lock'],
  [
    '/var/lock/',
    '/run/weave-console',
    '/run/lock/weave-console.lock /var/lock/weave-console.lock /var/lock/lock',
  ],
  ['/tmp', '/tmp/weave-console', '/tmp/weave-console.lock /tmp/lock'],
  ['/srv/mine', '/srv/mine', '/srv/mine/weave-console.lock'],
])('with runtimeDir %s the lease is in %s, and where other releases look', (runtimeDir, folder, others) => {
  expect(leasePaths(runtimeDir)).toEqual({ folder, others: others.split(' ') });
});
