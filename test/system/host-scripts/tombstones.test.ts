import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readTombstone } from '../../../source/host/tombstone.ts';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';
import { writeEnvironmentFile } from '../../../source/remote/edit-file.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import {
  addTombstone,
  removeTombstones,
  thenRemoveTombstones,
  tombstonesUnchangedCodes,
  weaveRmpeer,
} from '../../../source/remote/tombstones.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

/** The awk of this machine, and that of busybox, which exits with 0 even if it couldn't write. */
const awks = ['/usr/bin/awk', 'busybox awk'].filter(
  (awk) => spawnSync('sh', ['-c', `command -v ${awk.split(' ')[0]}`]).status === 0,
);

const NAME = '82:93:65:46:db:ca';
const OTHER = '02:00:00:00:00:01';
const given = { name: NAME, address: '10.0.0.15', nickname: 'h5', run: 'run1', executor: '10.0.0.11' };

let folder: ReturnType<typeof temporaryFolder>;
beforeEach(() => {
  folder = temporaryFolder();
});
afterEach(() => folder.remove());

const state = () => join(folder.path, 'var/state');
const peer = () => inventoryPeer({ stateDir: state(), environmentFile: join(folder.path, 'weave') });
const run = (command: Command, line = commandLine(command, { sudo: false }), env = process.env) =>
  spawnSync('dash', ['-c', line], { encoding: 'utf8', input: revealInput(command), env });
const file = () => readFileSync(join(state(), 'reclaimed'), 'utf8');
const write = (text: string) => {
  mkdirSync(state(), { recursive: true });
  writeFileSync(join(state(), 'reclaimed'), text);
};
const marksRead = () => {
  const read = readHostFacts(run(readHostCommand(peer())).stdout);
  return read.kind === 'facts' ? read.facts.reclaimed : null;
};

describe('a mark', () => {
  it('is written once per name and run, for root only, and is read back', () => {
    for (const one of [given, given, { ...given, run: 'run2' }, { ...given, name: OTHER }])
      expect(run(addTombstone(peer(), one))).toMatchObject({ status: 0, stdout: '', stderr: '' });
    expect(statSync(join(state(), 'reclaimed')).mode & 0o777).toBe(0o600);
    expect(statSync(state()).mode & 0o777).toBe(0o700);
    expect(readdirSync(state())).toEqual(['reclaimed']);
    const mark = { ...given, at: expect.any(Number), begun: false };
    expect(marksRead()).toEqual({
      known: true,
      value: [mark, { ...mark, run: 'run2' }, { ...mark, name: OTHER }],
    });
  });

  it.each([
    ['is written beside one of another change', 'run0 10.0.0.12 marked', 0],
    ['is refused if another change ran rmpeer', 'run0 10.0.0.12 begun', 78],
    ['is refused if another change may have run rmpeer', 'run0', 78],
    ['is refused if this change has one for another host', 'run1 10.0.0.12 marked', 78],
  ])('%s', (_, rest, status) => {
    const line = `${NAME} 10.0.0.15 h5 1 ${rest}\n`;
    write(line);
    expect(run(addTombstone(peer(), given)).status).toBe(status);
    expect(file().startsWith(line)).toBe(true);
    expect(file() === line).toBe(status !== 0);
  });

  it('is removed with all others of its name, and only with those', () => {
    expect(run(removeTombstones(peer(), [NAME]))).toMatchObject({ status: 0, stderr: '' });
    expect(existsSync(state())).toBe(false);
    // The last line has no line end.
    write(`${NAME} 10.0.0.15 h5 1 a 10.0.0.12 marked\n${OTHER} 10.0.0.9 - 0 b`);
    expect(run(addTombstone(peer(), given)).status).toBe(0);
    expect(run(removeTombstones(peer(), [NAME])).status).toBe(0);
    expect(file()).toBe(`${OTHER} 10.0.0.9 - 0 b\n`);
  });

  it('is removed together with an edit of PEERS, if that succeeds', () => {
    run(addTombstone(peer(), given));
    writeFileSync(peer().environmentFile, 'PEERS="10.0.0.11"\n');
    const sum = spawnSync('sha256sum', [peer().environmentFile], { encoding: 'utf8' }).stdout.slice(0, 64);
    const edit = (base: string) =>
      run(
        thenRemoveTombstones(writeEnvironmentFile(peer(), base, 'r', new Secret('PEERS=a\n')), peer(), [
          NAME,
        ]),
      );
    expect(edit('a'.repeat(64)).status).toBe(65);
    expect(file()).toContain(NAME);
    expect(edit(sum)).toMatchObject({ status: 0, stderr: '' });
    expect([readFileSync(peer().environmentFile, 'utf8'), file()]).toEqual(['PEERS=a\n', '']);
  });

  it.each(awks)('is neither lost nor begun on a full disk, with %s', (awk) => {
    const line = `${NAME} 10.0.0.15 h5 1 run0 10.0.0.11 marked\n`;
    write(line);
    const tool = (name: string, script: string) =>
      writeFileSync(join(folder.path, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    tool('awk', `exec ${awk} "$@"`);
    tool('weave', `case $1 in status) echo '12:e0:96:5c:ff:26(h1)' ;; *) mkdir '${folder.path}/ran' ;; esac`);
    const host = { ...peer(), weave: join(folder.path, 'weave') };
    for (const command of [
      addTombstone(host, given),
      removeTombstones(host, [OTHER]),
      weaveRmpeer(host, { name: NAME, run: 'run0' }),
    ]) {
      const full = `trap '' XFSZ; ulimit -f 0; ${commandLine(command, { sudo: false })}`;
      const { status, stderr } = run(command, full, { PATH: `${folder.path}:${process.env.PATH}` });
      expect(stderr).toContain('marks-unwritten');
      expect(status).toBe(78);
      expect(file()).toBe(line);
    }
    expect(tombstonesUnchangedCodes).toContain(78);
    expect([readdirSync(state()), existsSync(join(folder.path, 'ran'))]).toEqual([['reclaimed'], false]);
  });

  it('takes only valid names, and cleans the nickname', () => {
    expect(addTombstone(peer(), { ...given, nickname: 'h 5;$(x)é' }).args[3]).toBe('h5x');
    expect(addTombstone(peer(), { ...given, nickname: '' }).args[3]).toBe('-');
    for (const invalid of [{ name: 'h5' }, { address: 'a b' }, { executor: 'a b' }, { run: '../x' }])
      expect(() => addTombstone(peer(), { ...given, ...invalid })).toThrow(RangeError);
    for (const names of [[], ['* ']]) expect(() => removeTombstones(peer(), names)).toThrow(RangeError);
  });
});

describe('reading marks', () => {
  it.each([
    ['too short', `${NAME} 10.0.0.15 h5 1`],
    ['too long', `${NAME} 10.0.0.15 h5 1 run 10.0.0.11 begun more`],
    ['without its state', `${NAME} 10.0.0.15 h5 1 run 10.0.0.11`],
    ['with an unknown state', `${NAME} 10.0.0.15 h5 1 run 10.0.0.11 perhaps`],
    ['without a peer name', 'h5 10.0.0.15 h5 1 run'],
    ['without a time', `${NAME} 10.0.0.15 h5 soon run`],
    ['with a hostile nickname', `${NAME} 10.0.0.15 h\u001b[2J 1 run`],
  ])('ignores a line %s', (_, line) => {
    expect(readTombstone(line)).toBeNull();
  });

  it('allows a missing nickname and time, and takes an old mark as begun', () => {
    const mark = { ...given, nickname: '', at: null, run: 'run' };
    expect(readTombstone(`${NAME} 10.0.0.15 - 0 run 10.0.0.11 marked`)).toEqual({ ...mark, begun: false });
    expect(readTombstone(`${NAME} 10.0.0.15 h5 1 run`)).toMatchObject({ executor: null, begun: true });
  });

  it('knows nothing if one line can’t be read', () => {
    write(`${NAME} 10.0.0.15 h5 1 a\n???\n`);
    const because = 'the file of reclaimed peers there has a line that can not be read';
    expect(marksRead()).toMatchObject({ known: false, because });
  });

  it('knows nothing if the folder can’t be opened', needs('an ordinary account'), () => {
    write(`${NAME} 10.0.0.15 h5 1 a\n`);
    chmodSync(state(), 0o000);
    expect(marksRead()).toMatchObject({ known: false, because: `this user may not read ${state()}` });
    chmodSync(state(), 0o700);
  });
});
