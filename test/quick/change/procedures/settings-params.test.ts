import { describe, expect, it } from 'vitest';
import { Secret } from '../../../../source/base/text/secret.ts';
import type { Arguments, Lookups, StoredParams } from '../../../../source/change/params.ts';
import { createParams } from '../../../../source/change/procedures/params/create.ts';
import { passwordParams } from '../../../../source/change/procedures/params/password.ts';
import { restartParams } from '../../../../source/change/procedures/params/restart.ts';
import { setParams } from '../../../../source/change/procedures/params/set.ts';
import { boundedNotes } from '../../../../source/lock/record.ts';
import { nearestSetting } from '../../../../source/weave/settings.ts';
import { worldOf } from '../../../support/cluster/world.ts';
import { passwords } from '../../../support/plans/steps.ts';

const lookups = { passwords, view: worldOf({}).view } as Lookups;
const set = (args: Arguments) => {
  const { saved } = setParams.resolve(args, lookups) as StoredParams;
  return setParams.restore({ saved: boundedNotes(saved) });
};
const messageOf = (work: () => unknown): string => {
  try {
    work();
    return 'accepted';
  } catch (error) {
    return (error as Error).message;
  }
};

describe('the arguments of set', () => {
  it.each([
    ['a switch', ['WEAVE_DEBUG=1'], 'restart'],
    ['a variable of the site', ['RACK=7'], 'restart'],
    ['the port', ['WEAVE_PORT=7000', 'WEAVE_DEBUG=1'], 'together'],
    ['the MTU', ['WEAVE_PORT=7000', 'WEAVE_MTU=1300'], 'mtu'],
    ['the datapath', ['WEAVE_NO_FASTDP=1', 'WEAVE_DEBUG=1'], 'reboot'],
  ])('know what %s needs', (_, settings, rollout) => expect(set({ settings })?.rollout).toBe(rollout));

  it.each([
    'WEAVE_DOCKER_ARGS=-e GOGC=50',
    'WEAVE_DOCKER_ARGS=-e DOCKER_API_VERSION --restart=always',
    'WEAVE_DOCKER_ARGS=--memory 1g -v /etc/acme:/etc/acme:ro',
    'DOCKER_CLIENT_ARGS=-H unix:///var/run/docker.sock',
    'HTTP_PROXY=http://proxy.acme.example:3128',
    'DOCKER_BRIDGE=acme0',
  ])('take %s as harmless', (setting) => expect(set({ settings: [setting] })?.values.size).toBe(1));

  it('keep a value with quotes through the lock record, and take an assignment after --unset', () => {
    const value = `a "b" 'c' $d \`e\` \\ =ü`;
    const saved = { 'arg:settings': [], 'arg:unset': ['WEAVE_DEBUG', `NOTE=${value}`] };
    expect(setParams.restore({ saved: boundedNotes(saved) })?.values).toEqual(
      new Map([
        ['WEAVE_DEBUG', null],
        ['NOTE', value],
      ]),
    );
  });

  it.each<[string, Arguments, string]>([
    ['nothing', {}, 'Name a setting'],
    ['a name without a value', { settings: ['WEAVE_MTU', '1300'] }, 'has the form NAME=VALUE'],
    ['a name twice', { settings: ['WEAVE_DEBUG=1'], unset: ['WEAVE_DEBUG'] }, 'WEAVE_DEBUG is named twice'],
    ['a newline', { settings: ['A=1\nB=2'] }, 'The value of A has a line break'],
    ['a line break in an option', { unset: ['A\nB'] }, 'The value of --unset has a line break'],
    [
      'too long a value',
      { settings: [`A=${'x'.repeat(255)}`] },
      'The value of A has more than 255 characters',
    ],
    ['the password', { settings: ['WEAVE_PASSWORD=hunter2'] }, 'use weave-console password  For'],
    ['no password', { unset: ['WEAVE_PASSWORD'] }, 'use weave-console password --off.'],
    [
      'a secret in a value',
      { settings: ['WEAVE_DOCKER_ARGS=-e WEAVE_PASSWORD=hunter2'] },
      'may hold a secret',
    ],
    ['an account in a URL', { settings: ['HTTP_PROXY=http://me:hunter2@proxy'] }, 'may hold a secret'],
    [
      'a token for Docker',
      { settings: ['WEAVE_DOCKER_ARGS=-e API_TOKEN=hunter2'] },
      'not known to be harmless',
    ],
    [
      'a token of usual words',
      { settings: ['WEAVE_DOCKER_ARGS=--env=TOKEN=weave'] },
      'not known to be harmless',
    ],
    ['a value under any name', { settings: ['WEAVE_DOCKER_ARGS=-eDB=hunter2'] }, 'not known to be harmless'],
    ['a label', { settings: ['WEAVE_DOCKER_ARGS=--label a=hunter2'] }, 'not known to be harmless'],
    ['a variable of the site', { settings: ['DB=hunter2'] }, 'not known to be harmless'],
    ['a path in a URL', { settings: ['HOOK=https://example.com/hunter2'] }, 'not known to be harmless'],
    ['a value after --unset', { unset: ['A', 'DB=$hunter2'] }, 'not known to be harmless'],
    ['PEERS', { settings: ['PEERS=a b'] }, 'Use weave-console add (or remove, or replace)'],
    ['the range', { settings: ['IPALLOC_RANGE=10.1.0.0/16'] }, 'deletes its address data'],
    ['the version', { settings: ['WEAVE_VERSION=2.9.0'] }, 'Use weave-console upgrade'],
    ["one host's address", { settings: ['WEAVE_STATUS_ADDR=10.0.0.1:6782'] }, 'fits one host only'],
    ['an MTU that is no number', { settings: ['WEAVE_MTU=1300;reboot'] }, 'from 576 to 65535'],
    [
      'a second setting inside a switch',
      { settings: ['WEAVE_DEBUG=1 WEAVE_MTU=1300'] },
      'as in WEAVE_DEBUG=1',
    ],
    ['a switch that 0 would turn on', { settings: ['WEAVE_NO_FASTDP=0'] }, 'use --unset WEAVE_NO_FASTDP'],
    [
      'rollouts that exclude each other',
      { settings: ['WEAVE_NO_FASTDP=1', 'WEAVE_MTU=1300'] },
      'one after the other',
    ],
  ])('refuse %s, and repeat no secret', (_, args, expected) => {
    const message = messageOf(() => set(args));
    expect(message).toContain(expected);
    expect(message).not.toContain('hunter2');
  });

  it.each([
    ['WEAVE_MUT', 'WEAVE_MTU'],
    ['mtu', 'WEAVE_MTU'],
    ['weave_debug', 'WEAVE_DEBUG'],
    ['RACK', undefined],
  ])('suggest for %s: %s', (name, nearest) => expect(nearestSetting(name)).toBe(nearest));
});

describe('a line typed at the prompt of set', () => {
  const typed = (line: string) => setParams.prompt?.toArguments(line);

  it.each([
    ['nothing', ' ', []],
    ['two settings', 'WEAVE_DEBUG=1  WEAVE_MTU=1300 ', ['WEAVE_DEBUG=1', 'WEAVE_MTU=1300']],
    ['values in quotes', `A="b 'c'" D='-e "F"=1' G=`, [`A=b 'c'`, 'D=-e "F"=1', 'G=']],
    ['a value with blanks', 'WEAVE_DOCKER_ARGS=--memory 1g', ['WEAVE_DOCKER_ARGS=--memory 1g']],
    ['an option that takes an assignment', 'WEAVE_DOCKER_ARGS=-e A=1', ['WEAVE_DOCKER_ARGS=-e A=1']],
    ['quotes inside a value', `WEAVE_DOCKER_ARGS=--label a='b c'`, [`WEAVE_DOCKER_ARGS=--label a='b c'`]],
    ['quotes at the end of a value', 'NOTE=owner="ops"', ['NOTE=owner="ops"']],
    ['a comma in quotes, or at the end', 'A="b," C=d,', ['A=b,', 'C=d,']],
    ['a single quote', "NOTE=it's", ["NOTE=it's"]],
  ])('may have %s', (_, line, settings) => expect(typed(line)).toEqual({ settings }));

  it.each([
    ['a setting after a value with blanks', 'WEAVE_DOCKER_ARGS=--memory 1g WEAVE_MTU=1300'],
    ['a setting after an open quote', 'NOTE="a WEAVE_MTU=1300'],
    ['an open quote', 'WEAVE_DOCKER_ARGS="--memory 1g'],
    ['a comma between two settings', 'WEAVE_DEBUG=1, WEAVE_MTU=1300'],
    ['--unset after a setting', 'NOTE=a --unset WEAVE_MTU'],
  ])('is refused with %s', (_, line) =>
    expect(() => typed(line)).toThrow('It is not clear where a value ends.'),
  );
});

describe('a new password', () => {
  it.each([
    ['empty', '', 'is empty'],
    ['blank', '  ', 'is empty'],
    ['two lines', 'hunter2\nmore', 'more than one line'],
    ['with an escape', 'hunter2\u001b', 'control characters'],
    ['not UTF-8', 'hunter2\udcff', 'not UTF-8'],
    ['too long', 'hunter2'.repeat(200), 'more than 1024'],
  ])('is refused if it is %s', (_, passwordFile, expected) => {
    const message = messageOf(() => passwordParams.resolve({ passwordFile }, lookups));
    expect(message).toContain(expected);
    expect(message).not.toContain('hunter2');
  });

  it.each([
    ['generated', {}, 'generated-secret'],
    ['chosen', { passwordFile: ' a "b" ü ' }, ' a "b" ü '],
  ])('is saved only as %s', (source, args, text) => {
    const { saved, secret } = passwordParams.resolve(args, lookups);
    expect([saved, secret?.reveal()]).toEqual([{ 'password-source': [source] }, text]);
  });

  it('is asked for twice, and must be the same', () => {
    const once = passwordParams.openQuestion({ askPassword: true })?.toArguments('hunter2') ?? {};
    const again = passwordParams.openQuestion(once);
    expect(() => again?.toArguments('hunter3')).toThrow('The passwords do not match.');
    const args = again?.toArguments('hunter2') ?? {};
    expect(passwordParams.openQuestion(args)).toBeUndefined();
    expect(passwordParams.resolve(args, lookups).secret?.same(new Secret('hunter2'))).toBe(true);
  });
});

describe('the arguments of create', () => {
  it.each([
    ['no network', '10.50.0.0', 'must be an IPv4 network'],
    ['a further option', '10.50.0.0/16 --name x', 'must be an IPv4 network'],
    ['an address inside', '10.50.1.0/16', 'as in 10.50.0.0/16'],
    ['two addresses', '10.50.0.0/31', 'too small'],
    ['loopback', '127.1.0.0/16', 'no container can use'],
  ])('refuse a range that is %s', (_, range, expected) =>
    expect(messageOf(() => createParams.validate?.({ range }))).toContain(expected),
  );

  it('are asked for one after the other by the choice of the plan', () => {
    const answer = (args: Arguments, text: string) =>
      createParams.openQuestion?.(args)?.toArguments(text) ?? {};
    const range = '192.168.0.0/16';
    expect(['y', 'n'].map((word) => answer(answer({ ask: 'range' }, range), word))).toEqual([
      { range },
      { range, noEncrypt: true },
    ]);
  });
});

it.each([
  ['without options', { 'arg:maintenance': [] }, { pauseForReboot: false }],
  ['with --maintenance', { 'arg:maintenance': ['true'] }, { pauseForReboot: true }],
  ['whose arguments are lost', {}, undefined],
])('restores a restart %s', (_, saved, params) => expect(restartParams.restore({ saved })).toEqual(params));
