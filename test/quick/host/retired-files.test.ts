import { describe, expect, it } from 'vitest';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import { withUnitFile } from '../../../source/host/predicted-facts.ts';
import {
  retiredEnvironmentText,
  retiredUnitText,
  withUnitPassword,
} from '../../../source/host/startup/retired-files.ts';
import { isSameFile, type StoredFile } from '../../../source/host/startup/stored-files.ts';
import { factsOf } from '../../support/cluster/world.ts';

const PASSWORD = 'hunter2-secret';
const unitWith = (...lines: string[]) => ['[Service]', ...lines, ''].join('\n');
const launching = (words: string): HostFacts =>
  withUnitFile(
    factsOf('h1'),
    '/etc/systemd/system/weave.service',
    unitWith(`ExecStart=/bin/weave launch ${words}`),
  );
const facts = launching('$OPTIONS $PEERS');

describe('the environment file of a host that leaves', () => {
  it.each([
    ['the list', 'PEERS="10.0.0.1 h2"\n', ''],
    ['an overridden list', 'PEERS=10.0.0.1\nPEERS=10.0.0.2\n', ''],
    ['the peers beside its own options', 'PEERS="--nickname h1 10.0.0.1"\n', 'PEERS="--nickname h1"\n'],
    ['the password', `WEAVE_PASSWORD=${PASSWORD}\r\nA=1\r\n`, 'A=1\r\n'],
    ['an exported password', 'export WEAVE_PASSWORD=x\n', ''],
    ['a password among options', "OPTIONS='--password x --no-dns'\n", "OPTIONS='--no-dns'\n"],
    ['a password for Docker', 'WEAVE_DOCKER_ARGS="-e WEAVE_PASSWORD=x -m1g"\n', 'WEAVE_DOCKER_ARGS="-m1g"\n'],
    ['an earlier password in a comment', '#WEAVE_PASSWORD=old\n# PEERS="--password old h1"\n', ''],
    ['a comment with the password', `# The key is ${PASSWORD}.\n`, ''],
  ])('loses %s', (_, text, rest) => {
    expect(retiredEnvironmentText(facts, text, [PASSWORD])).toBe(rest);
  });

  it.each([
    ['the secrets of other programs', 'REGISTRY_TOKEN=x\nDB_PASSWORD=y\nBACKUP="--password z"\n'],
    ['another variable with the same password', `DB_PASSWORD=${PASSWORD}\n`],
    ['its own values', 'WEAVE_EXPOSE_IP=10.32.0.9\nOPTIONS=--name=aa:bb:cc:dd:ee:ff\n'],
    ['comments', '# Set WEAVE_PASSWORD to encrypt.\n#PEERS="10.0.0.1"\n\n; restic --password x\n'],
    ['an empty password', 'WEAVE_PASSWORD=\n'],
  ])('keeps %s', (_, text) => {
    expect(retiredEnvironmentText(facts, text, [PASSWORD])).toBe(text);
  });

  it('loses the variable that its unit passes to --password', () => {
    expect(retiredEnvironmentText(launching('--password $KEY $PEERS'), 'KEY=x\nOTHER_KEY=y\n', [])).toBe(
      'OTHER_KEY=y\n',
    );
  });
});

describe('the unit of a host that leaves', () => {
  const launch = (words: string) => `ExecStartPre=/bin/weave launch ${words}`;
  const passwords = [
    ['on the launch line', [launch('--password x --no-dns $PEERS')], [launch('--no-dns $PEERS')]],
    ['in a directive of its own', ['Environment=WEAVE_PASSWORD=x'], []],
    ['beside another secret', ['Environment=API_TOKEN=y "WEAVE_PASSWORD=x"'], ['Environment=API_TOKEN=y']],
    ['among options', ['Environment="OPTIONS=--password x --no-dns"'], ['Environment="OPTIONS=--no-dns"']],
    [
      'in front of the script',
      ['ExecStart=env WEAVE_PASSWORD=x weave launch'],
      ['ExecStart=env weave launch'],
    ],
  ] as const;

  it.each([
    ...passwords,
    ['and the peers on the launch line', [launch('--password=x 10.0.0.1 h2')], [launch('').trim()]],
    ['and a list that a file overrides', ['Environment=PEERS=10.0.0.1 WEAVE_PASSWORD=x'], []],
    ['in a comment', ['#Environment=WEAVE_PASSWORD=old'], []],
  ] as const)('loses the password %s', (_, lines, rest) => {
    expect(retiredUnitText(facts, unitWith(...lines), [])).toBe(unitWith(...rest));
  });

  it('keeps the secrets of other programs, and a reference to the password', () => {
    const text = unitWith(
      'Environment=LOG_SECRET=y',
      'ExecStartPre=/bin/login --password z',
      launch('--password $KEY $PEERS'),
    );
    expect(retiredUnitText(facts, text, [])).toBe(text);
  });

  it.each(passwords)('gets the password back %s, and keeps its own lines', (_, lines, rest) => {
    const completed = withUnitPassword(facts, unitWith(...rest, 'Nice=5'), unitWith(...lines));
    expect(completed).toBe(unitWith(...lines, 'Nice=5'));
    expect(withUnitPassword(facts, completed, unitWith(...lines))).toBe(completed);
  });
});

describe('two hosts read the same file', () => {
  const file = (origin: Partial<StoredFile['origin']>, more: Partial<StoredFile> = {}): StoredFile => ({
    name: '/etc/weave.env',
    path: '/nfs/weave.env',
    digest: 'a',
    origin: { isMounted: true, inode: '7', changedAt: '1.5', ...origin },
    ...more,
  });
  const own = file({ isMounted: false }, { path: '/srv/export/weave.env' });
  const unplaced = file({}, { origin: undefined });
  it.each([
    ['both have mounted it', file({}), file({}), true],
    ['one exports it to the other', own, file({}), true],
    ['each numbers the inodes itself', file({}), file({ inode: '8' }), true],
    ['they are clones of one image', own, own, false],
    ['each has its own on a mounted disk', file({}), file({ changedAt: '1.6' }), false],
    [
      'two files were written in the same instant',
      file({}),
      file({ inode: '8' }, { path: '/nfs/h2.env' }),
      false,
    ],
    ['their content differs', file({}), file({}, { digest: 'b' }), false],
    ['the first does not say where it is stored', unplaced, own, null],
    ['the second does not say so', own, unplaced, null],
    ['one does not say so, and their content differs', unplaced, file({}, { digest: 'b' }), false],
    ['both lack it', { ...unplaced, digest: null }, { ...unplaced, digest: null }, false],
  ])('or not, if %s', (_, one, other, isSame) => {
    expect(isSameFile(one, other)).toBe(isSame);
  });
});
