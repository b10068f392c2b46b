import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { type Command, commandKey, commandLine, revealInput } from '../../../source/remote/command.ts';
import {
  deleteBackups,
  fileUnchangedCodes,
  writeEnvironmentFile,
  writeUnit,
} from '../../../source/remote/edit-file.ts';
import { fence } from '../../../source/remote/lock/fence.ts';
import { EXIT_FENCED } from '../../../source/remote/lock/files.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

// test/system/host-scripts/edit-file.test.ts runs the scripts.
const peer = inventoryPeer({ environmentFile: `/etc/it's $(reboot)`, unit: 'weave' });
const base = 'a'.repeat(64);
const text = new Secret('PEERS="ä"\n');

describe('commands that edit files', () => {
  it.each<[Command<'changes'>, args: string, input: string]>([
    [
      writeEnvironmentFile(peer, 'missing', 'r1', text),
      `write-environment '/etc/it'\\''s $(reboot)' r1 600`,
      'missing\n11\nPEERS="ä"\n',
    ],
    [writeUnit(peer, base, 'r1', text), 'write-unit weave.service r1 644', `${base}\n11\nPEERS="ä"\n`],
  ])(
    '$name shows neither the content nor its digest, by which a password could be guessed',
    (command, args, input) => {
      const line = commandLine(command, { sudo: false });
      expect(line.endsWith(`' ${args}`)).toBe(true);
      for (const shown of [line, JSON.stringify(command), inspect(command, { depth: 9 })])
        expect(shown).not.toMatch(/aaaa|ä/);
      expect(revealInput(command)).toBe(input);
      const fenced = fence(command, { runtimeDir: '/r', stateDir: '/s' }, { token: 't', prefix: 'p' });
      expect(revealInput(fenced)).toBe(`t\np\n${input}`);
    },
  );

  it.each([
    () => writeEnvironmentFile(peer, 'abc', 'r', text),
    () => writeEnvironmentFile(peer, base, '../r', text),
    () => writeUnit(peer, base, 'r 1', text),
  ])('refuse invalid arguments', (make) => {
    expect(make).toThrow(RangeError);
  });

  it('never refuse with the exit code of the fence', () => {
    expect(fileUnchangedCodes).not.toContain(EXIT_FENCED);
  });

  it('name the files whose backups are deleted', () => {
    expect(deleteBackups(['/etc/weave', '/u'])).toMatchObject({
      name: 'delete-backups',
      args: ['/etc/weave', '/u'],
    });
  });

  it('differ if only their input differs', () => {
    const [one, other] = [base, 'b'.repeat(64)].map((each) => writeEnvironmentFile(peer, each, 'r1', text));
    if (one === undefined || other === undefined) throw new Error('no commands');
    const { input: _, ...without } = one;
    expect(commandKey({ ...one })).toBe(commandKey(one));
    for (const different of [other, without, { ...one, args: [...one.args, 'x'] }])
      expect(commandKey(different)).not.toBe(commandKey(one));
  });
});

it('never prints a secret', () => {
  const secret = new Secret('hunter2');
  const error = new Error('x', { cause: secret });
  const shown = [`${secret}`, JSON.stringify({ secret }), inspect(secret), inspect([secret]), inspect(error)];
  expect(shown.join()).not.toContain('hunter2');
  expect(Object.keys(secret)).toEqual([]);
  expect(secret.reveal()).toBe('hunter2');
});
