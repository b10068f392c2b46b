import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { parsePeerLock, parseSwapResult, parseWriteAnswer } from '../../../source/lock/answers.ts';
import { parseNotice } from '../../../source/lock/notice.ts';
import { type LockRecord, leaseToken, recordPrefix, serializeRecord } from '../../../source/lock/record.ts';
import type { LiveChannel } from '../../../source/ports.ts';
import { type Command, commandLine, type Outcome, revealInput } from '../../../source/remote/command.ts';
import { fence, fenceRefusal } from '../../../source/remote/lock/fence.ts';
import type { LockFolders } from '../../../source/remote/lock/files.ts';
import { leaseCommand } from '../../../source/remote/lock/lease.ts';
import { readLockCommand, readNoticeCommand } from '../../../source/remote/lock/read.ts';
import { removeRecord, type Swap, swapRequest } from '../../../source/remote/lock/swap.ts';
import { quote } from '../../../source/remote/quote.ts';
import { watchPeerLocks } from '../../../source/session/lock/watch-lock.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';
import { LocalLink } from '../../support/shell/local-shell.ts';
import { withoutSystemPath } from '../../support/shell/stub-host.ts';

const root = mkdtempSync(join(tmpdir(), "weave-console-it's $(a) lock-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const record: LockRecord = {
  id: 'ab12cd-lock',
  epoch: 3,
  session: 'session-1',
  cluster: 'prod',
  who: `anna "o'hara" \\ $(touch /tmp/never) éāłÁ\u0301@laptop`,
  user: 'ops',
  version: '1.0.0',
  procedure: 'add-peer',
  target: '10.0.0.16',
  step: null,
  reason: "100% sure; it's OPS-7\\n",
  startedAt: '2026-11-23T12:00:00Z',
  beat: 0,
  peers: ['10.0.0.11'],
  survivors: null,
};
const token = leaseToken(record);
const prefix = recordPrefix(record);

/** The shells that a host may have as `sh`, each as a folder to search first. */
const shells = ['dash', 'bash', 'busybox'].flatMap((name) => {
  const found = spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim();
  if (found === '') return [];
  const programs = join(root, `sh-${name}`);
  mkdirSync(programs);
  symlinkSync(found, join(programs, 'sh'));
  return [[name, programs] as const];
});

let folders: LockFolders;
let link: LocalLink;
let made = 0;
const openLink = (programs?: string) => {
  made += 1;
  link = new LocalLink(join(root, `peer-${made}`), programs);
  mkdirSync(join(root, `peer-${made}`));
  folders = link.ports.folders;
};

/** Makes a /run/lock that is open to all, as on Debian. Returns the lease of format 1 in it. */
const formerLease = (runtimeName = 'weave-console') => {
  const run = join(root, `peer-${made}`, 'run');
  mkdirSync(join(run, 'lock'), { recursive: true });
  chmodSync(join(run, 'lock'), 0o1777);
  folders = { ...folders, runtimeDir: join(run, runtimeName) };
  return join(run, 'lock/weave-console.lock');
};

beforeEach(() => openLink());
afterEach(() => link.cut());

const look = async (ours = '') => parsePeerLock(await link.ports.read.read(readLockCommand(folders, ours)));
const change = (command: Command<'changes'>, more = ''): Promise<Outcome> =>
  link.ports.change.change({ ...command, input: new Secret(`${revealInput(command)}${more}`) });

/** The last lease that was granted. */
let writer: Lease;
let writeCount = 0;
const request = (more: Partial<Swap> = {}) =>
  swapRequest(++writeCount, {
    expected: { kind: 'absent' },
    record: serializeRecord(record),
    note: '',
    ...more,
  }).reveal();
const swap = async (more: Partial<Swap> = {}) => {
  writer.channel.write(request(more));
  return parseWriteAnswer(await writer.said(`weave-console-lease wrote ${writeCount} `))?.result.kind;
};

type Lease = {
  readonly channel: LiveChannel;
  readonly lines: string[];
  said(start: string): Promise<string>;
};

/** Takes a lease. It gets no heartbeats, so by default it lasts longer than any test. */
const lease = async (mine = token, leaseTimeout = 600_000): Promise<Lease> => {
  const lines: string[] = [];
  const waiting = new Set<() => void>();
  const channel = link.ports.change.open(
    leaseCommand(folders, {
      token: mine,
      leaseTimeout,
      notice: `${record.procedure} ${record.startedAt}`,
    }),
    (line) => {
      lines.push(line);
      for (const check of waiting) check();
    },
  );
  const said = (start: string) =>
    new Promise<string>((resolve) => {
      const check = () => {
        const line = lines.find((one) => one.startsWith(start));
        if (line !== undefined) resolve(line);
      };
      waiting.add(check);
      check();
    });
  const taken = { channel, lines, said };
  if (typeof (await Promise.race([said('weave-console-lease held'), channel.ended])) === 'string')
    writer = taken;
  return taken;
};

const file = (name: string) => join(folders.stateDir, name);

describe.each(shells)('the scripts of the lock, run by %s', needs('flock'), (_, programs) => {
  beforeEach(() => openLink(programs));

  it('tells every user the kind and the start of a change, and only while its console lives', async () => {
    const path = `${folders.runtimeDir}.notice`;
    const notice = async () => parseNotice(await link.ports.read.read(readNoticeCommand(folders, 60_000)));
    expect(await notice()).toBeUndefined();
    const { channel } = await lease();
    expect(await notice()).toEqual({ procedure: 'add-peer', since: record.startedAt });
    expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual([
      'add-peer 2026-11-23T12:00:00Z\n',
      0o644,
    ]);
    utimesSync(path, 1, 1);
    expect(await notice()).toBeUndefined();
    channel.end();
    await vi.waitFor(() => expect(readFileSync(path, 'utf8')).toBe(''), 20_000);
  });

  it('tells every user that a change is unfinished, until its record is gone', async () => {
    const notice = async () => parseNotice(await link.ports.read.read(readNoticeCommand(folders, 60_000)));
    const { channel } = await lease();
    mkdirSync(folders.stateDir, { mode: 0o700 });
    writeFileSync(file('lock.json'), serializeRecord(record));
    channel.end();
    await vi.waitFor(async () => expect(await notice()).toBe('unfinished'), 20_000);
    utimesSync(`${folders.runtimeDir}.notice`, 1, 1);
    rmSync(file('lock.json'));
    expect(await notice()).toBeUndefined();
  });

  it('writes no notice where another user could put a link', async () => {
    chmodSync(dirname(folders.runtimeDir), 0o1777);
    expect((await lease()).lines).toContain('weave-console-lease held');
    expect(existsSync(`${folders.runtimeDir}.notice`)).toBe(false);
  });

  it('watches a free lock without root, and sees at the next look that it was taken', async () => {
    const read = vi.fn(link.ports.read.read);
    const viewer = watchPeerLocks(fakeClock().clock);
    const watch = () => viewer({ ...link.ports.read, read }, inventoryPeer(folders));
    mkdirSync(folders.stateDir, { mode: 0o700 });
    await watch();
    await watch();
    read.mockClear();
    expect(await watch()).toMatchObject({ record: { kind: 'absent' } });
    expect(read.mock.calls.map(([{ privileged }]) => privileged)).toEqual([false]);
    await lease();
    await swap();
    expect(await watch()).toMatchObject({ lease: { kind: 'busy' }, record: { record: { id: record.id } } });
  });

  it('finds nothing on a new host, and leaves nothing there by looking', async () => {
    expect(await look()).toMatchObject({
      kind: 'seen',
      lease: { kind: 'free', beatAge: null },
      record: { kind: 'absent' },
      running: null,
      clock: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/),
    });
    expect(existsSync(folders.stateDir)).toBe(false);
    expect(existsSync(folders.runtimeDir)).toBe(false);
  });

  it('holds the lease while beats come, answers them, and frees it at the end of input', async () => {
    const held = await lease();
    expect(await look()).toMatchObject({ lease: { kind: 'busy', token, beat: null } });
    held.channel.write('17\n');
    await held.said('weave-console-lease beat 17');
    expect(await look()).toMatchObject({
      lease: { kind: 'busy', token, beat: 17, beatAge: expect.any(Number) },
    });
    const other = await lease('other');
    expect(other.lines).toEqual([`weave-console-lease busy ${token}`]);
    expect(await other.channel.ended).toMatchObject({ kind: 'exited', code: 75 });
    held.channel.end();
    expect(await held.channel.ended).toMatchObject({ kind: 'exited', code: 0 });
    expect(await look()).toMatchObject({ lease: { kind: 'free', beatAge: expect.any(Number) } });
    expect((statSync(join(folders.runtimeDir, 'lock')).mode & 0o777).toString(8)).toBe('600');
  });

  it('ends a lease that hears nothing, also when its channel stays open', async () => {
    const silent = await lease(token, 1_000);
    expect(await silent.channel.ended).toMatchObject({ kind: 'exited', code: 0 });
    expect(silent.lines.at(-1)).toBe('weave-console-lease over');
    expect(await look()).toMatchObject({ lease: { kind: 'free' } });
  });

  it('frees the lease when its shell is killed, and leaves no child that keeps it', async () => {
    const held = await lease();
    link.cut();
    await held.channel.ended;
    link.fix();
    expect(await look()).toMatchObject({ lease: { kind: 'free' } });
  });

  it('ends the lease when its file was taken away or says another name', async () => {
    const held = await lease();
    writeFileSync(join(folders.runtimeDir, 'lock'), 'somebody else\n');
    held.channel.write('1\n');
    await held.channel.ended;
    expect(held.lines).toEqual(['weave-console-lease held', 'weave-console-lease over']);
  });

  it('takes no lease through a link that somebody planted', async () => {
    mkdirSync(folders.runtimeDir, { recursive: true, mode: 0o700 });
    writeFileSync(join(root, 'precious'), 'keep me');
    symlinkSync(join(root, 'precious'), join(folders.runtimeDir, 'lock'));
    const refused = await lease();
    expect(refused.lines).toEqual(['weave-console-lease foreign-file']);
    expect(readFileSync(join(root, 'precious'), 'utf8')).toBe('keep me');
  });

  it('says that it cannot where the runtime folder is no folder', async () => {
    mkdirSync(root, { recursive: true });
    writeFileSync(join(root, 'file'), '');
    folders = { ...folders, runtimeDir: join(root, 'file') };
    expect((await lease()).lines).toEqual(['weave-console-lease foreign-folder']);
  });

  it.each(['weave-console', 'lock'])(
    'and a console of format 1 exclude each other, with runtimeDir /run/%s',
    async (name) => {
      const former = formerLease(name);
      const holder = spawn('flock', [former, 'sh', '-c', 'echo theirs >"$0"; echo held; cat', former]);
      await once(holder.stdout, 'data');
      expect(await look()).toMatchObject({ lease: { kind: 'busy', token: 'theirs' } });
      expect((await lease()).lines).toEqual(['weave-console-lease busy theirs']);
      holder.stdin.end();
      await once(holder, 'close');
      const ours = await lease();
      ours.channel.write('7\n');
      await ours.said('weave-console-lease beat 7');
      expect(spawnSync('flock', ['-n', former, 'true']).status).toBe(1);
      expect(readFileSync(former, 'utf8')).toBe(`${token}\n7\n`);
      expect(statSync(join(former, '..')).mode & 0o7777).toBe(0o1777);
    },
  );

  it('takes no lease in a folder where every user could hold it', async () => {
    mkdirSync(folders.runtimeDir, { recursive: true });
    chmodSync(folders.runtimeDir, 0o1777);
    expect((await lease()).lines).toEqual(['weave-console-lease foreign-folder']);
    expect(await look()).toMatchObject({ kind: 'unknown' });
  });

  it.each([
    ['that others may list', 0o755, '700'],
    ['in which a hook lets others look for its debt', 0o711, '711'],
  ])('sets the mode of a state folder %s', async (_, mode, expected) => {
    mkdirSync(folders.stateDir, { recursive: true });
    chmodSync(folders.stateDir, mode);
    await lease();
    expect(await swap({})).toBe('swapped');
    expect((statSync(folders.stateDir).mode & 0o777).toString(8)).toBe(expected);
  });

  it('writes a record only under our own lease, and keeps it byte for byte', async () => {
    await lease();
    expect(await swap({ note: 'taken' })).toBe('swapped');
    expect(readFileSync(file('lock.json'), 'utf8')).toBe(`${serializeRecord(record)}\n`);
    expect(readFileSync(file('lock.log'), 'utf8')).toBe('taken\n');
    expect((statSync(file('lock.json')).mode & 0o777).toString(8)).toBe('600');
    expect((statSync(folders.stateDir).mode & 0o777).toString(8)).toBe('700');
    expect(existsSync(file('lock.new'))).toBe(false);
    expect(await look(token)).toMatchObject({ record: { kind: 'record', record, age: expect.any(Number) } });
    writeFileSync(join(folders.runtimeDir, 'lock'), 'somebody else\n');
    expect(await swap({ expected: { kind: 'own', prefix } })).toBe('no-lease');
  });

  it('writes long records of any text, also while an earlier write ends', async () => {
    const held = await lease();
    await swap();
    const long = `${prefix} ${'é😀ā\x7f\\ %s*\t'.repeat(4_300)} `;
    const rewrite = () => request({ expected: { kind: 'own', prefix }, record: long });
    held.channel.write(`${rewrite()}1\n${rewrite()}2\n${rewrite()}`);
    held.channel.end();
    await held.channel.ended;
    expect(held.lines).toContain('weave-console-lease beat 2');
    expect(held.lines).toContain(`weave-console-lease wrote ${writeCount - 2} swapped`);
    expect(readFileSync(file('lock.json'), 'utf8')).toBe(`${long}\n`);
  });

  it.each([
    ['ends in the record', -20, true],
    ['ends before the last newline', -1, true],
    ['falls silent in the record', -20, false],
    ['falls silent before the last newline', -1, false],
  ])('writes nothing if the input %s', async (_, end, isClosed) => {
    const held = await lease(token, isClosed ? 600_000 : 1_000);
    held.channel.write(request().slice(0, end));
    if (isClosed) held.channel.end();
    await held.channel.ended;
    expect(held.lines).toEqual(['weave-console-lease held', 'weave-console-lease over']);
    expect(existsSync(folders.stateDir)).toBe(false);
  });

  it('answers heartbeats while a write waits, and that write neither keeps the lease nor lands without it', async () => {
    const former = formerLease();
    const held = await lease();
    await swap();
    const guard = spawn('flock', [file('lock.guard'), 'sh', '-c', 'echo held; cat']);
    await once(guard.stdout, 'data');
    const late = swap({ expected: { kind: 'own', prefix }, record: 'late' });
    held.channel.write('5\n');
    await held.said('weave-console-lease beat 5');
    held.channel.end();
    await held.said('weave-console-lease over');
    for (const path of [former, join(folders.runtimeDir, 'lock')])
      expect(spawnSync('flock', ['-w', '2', path, 'true']).status).toBe(0);
    guard.stdin.end();
    expect(await late).toBe('no-lease');
    expect(readFileSync(file('lock.json'), 'utf8')).toBe(`${serializeRecord(record)}\n`);
  });

  it('lets no older write undo a newer one, and still logs its note', async () => {
    const held = await lease();
    await swap();
    const stalled = request({ expected: { kind: 'own', prefix }, record: `${prefix} older`, note: 'older' });
    await swap({ expected: { kind: 'own', prefix }, record: `${prefix} newer` });
    held.channel.write(stalled);
    await held.said(`weave-console-lease wrote ${writeCount - 1} `);
    expect(['lock.json', 'lock.log'].map((name) => readFileSync(file(name), 'utf8'))).toEqual([
      `${prefix} newer\n`,
      'older\n',
    ]);
  });

  it('lands no write of a lease that a later one with the same token has followed', async () => {
    const first = await lease();
    await swap();
    const guard = spawn('flock', [file('lock.guard'), 'sh', '-c', 'echo held; cat']);
    await once(guard.stdout, 'data');
    const late = swap({ expected: { kind: 'own', prefix }, record: `${prefix} late` });
    first.channel.end();
    await first.said('weave-console-lease over');
    spawnSync('flock', ['-w', '2', join(folders.runtimeDir, 'lock'), 'true']);
    await lease();
    guard.stdin.end();
    expect(await late).not.toBe('swapped');
    expect(await swap({ expected: { kind: 'own', prefix } })).toBe('swapped');
  });

  it('swaps what is expected and nothing else', async () => {
    await lease();
    expect(await swap({ expected: { kind: 'own', prefix } })).toBe('differs');
    expect(await swap({ expected: { kind: 'exact', sum: '1 2' } })).toBe('differs');
    expect(await swap()).toBe('swapped');
    expect(await swap({ expected: { kind: 'exact', sum: '' } })).toBe('differs');
    expect(await swap()).toBe('differs');
    expect(await swap({ expected: { kind: 'own', prefix: recordPrefix({ ...record, epoch: 4 }) } })).toBe(
      'differs',
    );
    const next = { ...record, beat: 9 };
    expect(await swap({ expected: { kind: 'own', prefix }, record: serializeRecord(next) })).toBe('swapped');
    const seen = await look(token);
    const sum = seen.kind === 'seen' && seen.record.kind === 'record' ? seen.record.sum : null;
    expect(await swap({ expected: { kind: 'exact', sum: sum ?? '' } })).toBe('swapped');
    expect(readFileSync(file('lock.before'), 'utf8')).toBe(`${serializeRecord(next)}\n`);
  });

  it.each([
    ['empty', ''],
    ['half written', serializeRecord(record).slice(0, 40)],
    ['bytes that are no text', Buffer.from([0x7b, 0, 0xff, 0xfe, 10, 10])],
    ['without a line end', serializeRecord({ ...record, epoch: 9 }).slice(0, -1)],
  ])('replaces a broken record (%s) by its sum only', async (_, bytes) => {
    mkdirSync(folders.stateDir, { recursive: true, mode: 0o700 });
    writeFileSync(file('lock.json'), bytes);
    await lease();
    expect(await swap()).toBe('differs');
    const seen = await look(token);
    expect(seen).toMatchObject({ record: { kind: 'broken' } });
    const sum = seen.kind === 'seen' && seen.record.kind === 'broken' ? seen.record.sum : null;
    expect(sum).toMatch(/^[\da-f]+ .+$/);
    writeFileSync(file('lock.json'), 'changed since');
    expect(await swap({ expected: { kind: 'exact', sum: sum ?? '' } })).toBe('differs');
    writeFileSync(file('lock.json'), bytes);
    expect(await swap({ expected: { kind: 'exact', sum: sum ?? '' } })).toBe('swapped');
  });

  it('touches nothing where a record is no file, or a folder is a link', async () => {
    await lease();
    mkdirSync(join(folders.stateDir, 'lock.json'), { recursive: true, mode: 0o700 });
    expect(await look()).toMatchObject({
      kind: 'unknown',
      why: expect.stringContaining('not a regular file'),
    });
    expect(await swap()).toBe('cannot');
    const linked = join(root, `linked-${made}`);
    symlinkSync(folders.stateDir, linked);
    const outcome = await change(
      removeRecord({ ...folders, stateDir: linked }, { expected: { kind: 'own', prefix }, note: '' }),
    );
    expect(parseSwapResult(outcome)).toMatchObject({
      kind: 'cannot',
      why: expect.stringContaining('is a link'),
    });
  });

  it('removes our record only', async () => {
    const remove = async (own: string) =>
      parseSwapResult(
        await change(removeRecord(folders, { expected: { kind: 'own', prefix: own }, note: 'released' })),
      ).kind;
    expect(await remove(prefix)).toBe('differs');
    expect(existsSync(folders.stateDir)).toBe(false);
    await lease();
    await swap();
    expect(await remove(recordPrefix({ ...record, session: 'session-2' }))).toBe('differs');
    expect(existsSync(file('lock.json'))).toBe(true);
    expect(await remove(prefix)).toBe('swapped');
    expect(existsSync(file('lock.json'))).toBe(false);
  });

  const command: Command<'changes'> = {
    name: `it's "a" $(command)`,
    script: 'cat; printf "|%s" "$0" "$@"; exit 5',
    args: ['a b', "it's", '$(touch never)', '', '\n', '-n'],
    effect: 'changes',
    timeout: 5_000,
    privileged: true,
  };
  const claim = { token, prefix };

  it('runs a fenced command as it is: input, arguments and exit code', async () => {
    await lease();
    await swap();
    const input = 'one\ntwo $(three)\nno end';
    const outcome = await change(fence(command, folders, claim), input);
    const args = [command.name, ...command.args].map((arg) => `|${arg}`).join('');
    expect(outcome).toMatchObject({ kind: 'exited', code: 5, stdout: `${input}${args}`, stderr: '' });
    expect(fenceRefusal(outcome)).toBeNull();
  });

  it('holds a command back when lease or record are another’s, or gone', async () => {
    const run = async (with_ = claim) => {
      const outcome = await change(
        fence({ ...command, script: 'touch "$1"', args: [file('ran')] }, folders, with_),
      );
      return [outcome.kind === 'exited' ? outcome.code : outcome.kind, fenceRefusal(outcome)];
    };
    expect(await run()).toEqual([73, 'record']);
    const held = await lease();
    await swap();
    expect(await run({ ...claim, token: 'other' })).toEqual([73, 'lease']);
    expect(await run({ ...claim, prefix: recordPrefix({ ...record, epoch: 4 }) })).toEqual([73, 'record']);
    held.channel.end();
    await held.channel.ended;
    expect(await run()).toEqual([73, 'lease']);
    expect(existsSync(file('ran'))).toBe(false);
    await lease();
    expect(await run()).toEqual([0, null]);
  });

  it('lets no record change hands while a fenced command runs, unless a person says so', async () => {
    const held = await lease();
    await swap();
    const long = { ...command, name: 'prime', script: 'echo begun; cat >/dev/null' };
    const lines: string[] = [];
    let begun = () => {};
    const began = new Promise<void>((resolve) => {
      begun = resolve;
    });
    const running = link.ports.change.open(fence(long, folders, claim), (line) => {
      lines.push(line);
      begun();
    });
    await began;
    expect(lines).toEqual(['begun']);
    expect(await look()).toMatchObject({ running: 'prime' });
    expect(await swap({ expected: { kind: 'own', prefix } })).toBe('swapped');
    held.channel.end();
    await held.channel.ended;
    const next = { ...record, epoch: 4, session: 'session-2' };
    const seen = await look();
    const sum = (seen.kind === 'seen' && seen.record.kind === 'record' && seen.record.sum) || '';
    const takeover = {
      expected: { kind: 'exact', sum } as const,
      record: serializeRecord(next),
    };
    const taken = await lease(leaseToken(next));
    expect(await swap(takeover)).toBe('running');
    running.end();
    await running.ended;
    expect(await look()).toMatchObject({ running: null });
    expect(await swap(takeover)).toBe('swapped');
    taken.channel.end();
  });

  it('lets a command that goes on printing after its link broke run to its end', async () => {
    await lease();
    await swap();
    const child = new Promise<ChildProcess>((resolve) => {
      link.onStart = resolve;
    });
    const chatty = {
      ...command,
      script: 'read -r go; echo more; echo more; touch "$1"',
      args: [file('done')],
    };
    const running = link.ports.change.open(fence(chatty, folders, claim), () => {});
    (await child).stdout?.destroy();
    running.write('go\n');
    await running.ended;
    expect(existsSync(file('done'))).toBe(true);
  });

  it('does not count what a command leaves in the background as the command', async () => {
    await lease();
    await swap();
    const daemon = { ...command, script: 'sleep 60 >/dev/null 2>&1 & echo $!' };
    const outcome = await change(fence(daemon, folders, claim));
    expect(await look()).toMatchObject({ running: null });
    if (outcome.kind === 'exited') process.kill(Number(outcome.stdout));
  });

  it("takes the lease without running the account's .bashrc", () => {
    const home = mkdtempSync(join(root, 'home-'));
    writeFileSync(join(home, '.bashrc'), 'exit 9\n');
    const command = leaseCommand(folders, { token, leaseTimeout: 1_000 });
    const { stdout } = spawnSync(
      join(programs, 'sh'),
      ['-c', command.script, command.name, ...command.args],
      {
        env: { PATH: process.env.PATH, HOME: home, SSH_CLIENT: '127.0.0.1 50000 22' },
        input: revealInput(command),
        encoding: 'utf8',
      },
    );
    expect(stdout).toContain('weave-console-lease held');
  });

  it('says so where the host has no flock', async () => {
    const bare = join(root, 'bare');
    mkdirSync(bare, { recursive: true });
    for (const tool of ['date', 'dirname', 'head', 'mkdir', 'stat', 'bash', 'ls']) {
      if (!existsSync(join(bare, tool))) symlinkSync(join('/usr/bin', tool), join(bare, tool));
    }
    const run = async (command: Command): Promise<string> => {
      const { script, name, args } = command;
      const child = spawn(join(programs, 'sh'), ['-c', withoutSystemPath(script), name, ...args], {
        env: { PATH: bare },
      });
      let stdout = '';
      child.stdout.on('data', (text) => {
        stdout += text;
      });
      child.stdin.on('error', () => {});
      child.stdin.end(revealInput(command));
      await once(child, 'close');
      return stdout;
    };
    expect(await run(leaseCommand(folders, { token, leaseTimeout: 1_000 }))).toBe(
      'weave-console-lease no-flock\n',
    );
    const stdout = await run(readLockCommand(folders));
    expect(parsePeerLock({ kind: 'exited', code: 0, stdout, stderr: '', took: 0 })).toMatchObject({
      kind: 'unknown',
      why: expect.stringContaining('util-linux'),
    });
    expect(await run(fence(command, folders, claim))).toBe('weave-console-fence no-flock\n');
  });
});

/** An account without rights, which knows all folders. */
const nobody = { uid: 65_534, gid: 65_534, cwd: '/' } as const;
const asNobody = (text: string, input = '') =>
  spawnSync('sh', ['-c', text], { ...nobody, encoding: 'utf8', input, timeout: 10_000 });

describe('another user of the host', needs('flock', 'root'), () => {
  beforeEach(() => {
    chmodSync(root, 0o755);
  });
  const mine = (command: Command) =>
    asNobody(commandLine(command, { sudo: false }), revealInput(command)).stdout;

  it('sees in the process list nothing by which the lock is known', () => {
    const commands = [
      readLockCommand(folders, token),
      leaseCommand(folders, { token, leaseTimeout: 1_000 }),
      removeRecord(folders, { expected: { kind: 'own', prefix }, note: 'N' }),
      fence({ name: 'x', script: 'x', args: [], effect: 'changes', timeout: 1, privileged: true }, folders, {
        token,
        prefix,
      }),
    ];
    for (const command of commands) {
      expect(commandLine(command, { sudo: true })).not.toContain(record.id);
      expect(commandLine(command, { sudo: true })).not.toContain(record.session);
    }
  });

  it('can neither see nor take the lock, and leaves nothing', async () => {
    const take = leaseCommand(folders, { token, leaseTimeout: 1_000 });
    const seen = () =>
      parsePeerLock({
        kind: 'exited',
        code: 0,
        stdout: mine(readLockCommand(folders)),
        stderr: '',
        took: 0,
      });
    const sudo = { kind: 'unknown', why: expect.stringContaining('needs root or sudo') };
    expect(seen()).toMatchObject(sudo);
    expect(mine(take)).toBe('weave-console-lease cannot\n');
    expect(existsSync(folders.runtimeDir)).toBe(false);
    await lease();
    await swap();
    expect(seen()).toMatchObject(sudo);
    expect(mine(take)).toBe('weave-console-lease cannot\n');
  });

  it('can not hold the file of the lease, which it could open before', async () => {
    const opens = () => asNobody(`: <${quote(join(folders.runtimeDir, 'lock'))}`).status === 0;
    mkdirSync(folders.runtimeDir, { recursive: true });
    writeFileSync(join(folders.runtimeDir, 'lock'), '');
    expect(opens()).toBe(true);
    await lease();
    expect(opens()).toBe(false);
  });

  /** Lets it do this in a folder that is open to all for that moment. */
  const plant = (folder: string, text: string, input = '') => {
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, 0o777);
    expect(asNobody(`cd ${quote(folder)} && ${text}`, input).status).toBe(0);
    chmodSync(folder, 0o755);
  };
  const runFenced = () =>
    change(
      fence(
        { name: 'x', script: 'echo ran', args: [], effect: 'changes', timeout: 5_000, privileged: true },
        folders,
        { token, prefix },
      ),
    );

  it.each([
    ['a record of its own', 'cat >lock.json'],
    ['a FIFO', 'mkfifo lock.running'],
    ['a link', 'ln -s ../made lock.running'],
  ])('gets nothing by %s in a folder of root that was open once', async (_, text) => {
    plant(folders.stateDir, text, `${serializeRecord(record)}\n`);
    await lease();
    expect(await look()).toMatchObject({
      kind: 'unknown',
      why: expect.stringContaining('not a regular file'),
    });
    expect(await swap()).toBe('cannot');
    expect(fenceRefusal(await runFenced())).toBe('record');
    expect(existsSync(join(folders.stateDir, '../made'))).toBe(false);
  });

  it.each([
    ['a file that it holds', 'exec 9>"$0"; flock 9'],
    ['a FIFO', 'mkfifo "$0"'],
    ['a link', 'ln -s "$0.made" "$0"'],
  ])('blocks nothing by %s in place of the lease of format 1', async (_, text) => {
    const former = formerLease();
    const holder = spawn('sh', ['-ec', `${text}; echo done; cat`, former], nobody);
    await once(holder.stdout, 'data');
    expect(await look()).toMatchObject({ lease: { kind: 'free' } });
    expect((await lease()).lines).toEqual(['weave-console-lease held']);
    expect(existsSync(`${former}.made`)).toBe(false);
    holder.stdin.end();
  });

  it('leads the lock by no link into another folder', async () => {
    const [open, other] = [join(root, `open-${made}`), join(root, `other-${made}`)];
    mkdirSync(other);
    plant(open, `ln -s ${quote(other)} run`);
    folders = { ...folders, runtimeDir: join(open, 'run') };
    expect((await lease()).lines).toEqual(['weave-console-lease foreign-folder']);
    expect(readdirSync(other)).toEqual([]);
  });

  it('lets no command run by a lease that it holds itself, with our token', async () => {
    await lease();
    await swap();
    const open = join(root, `open-${made}`);
    plant(open, 'mkdir run && cat >run/lock', `${token}\n`);
    folders = { ...folders, runtimeDir: join(open, 'run') };
    const holder = spawn('flock', [join(open, 'run/lock'), 'sh', '-c', 'echo held; cat'], nobody);
    await once(holder.stdout, 'data');
    expect(fenceRefusal(await runFenced())).toBe('lease');
    holder.stdin.end();
  });

  it.each([
    ['a file that says our token', `printf '%s\\n' ${token} >"$1/lock"; chmod 666 "$1/lock"`],
    ['a FIFO', 'mkfifo "$1/lock"; chmod 666 "$1/lock"'],
    ['a link', 'ln -s "$2/made" "$1/lock"'],
  ])('gets nothing by %s in a folder that was there first', async (_, text) => {
    const open = join(root, `open-${made}`);
    mkdirSync(open);
    chmodSync(open, 0o1777);
    const planted = join(open, 'run');
    expect(
      asNobody(
        `set -- '${planted.replaceAll("'", "'\\''")}' '${open.replaceAll("'", "'\\''")}'; mkdir "$1"; ${text}`,
      ).status,
    ).toBe(0);
    folders = { ...folders, runtimeDir: planted };
    expect((await lease()).lines).toEqual(['weave-console-lease foreign-folder']);
    expect(await look()).toMatchObject({
      kind: 'unknown',
      why: expect.stringContaining('not only root may write there'),
    });
    mkdirSync(folders.stateDir, { mode: 0o700 });
    expect(fenceRefusal(await runFenced())).toBe('lease');
    expect(existsSync(join(open, 'made'))).toBe(false);
  });
});
