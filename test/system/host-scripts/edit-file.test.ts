import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';
import {
  closeBackupsScript,
  deleteBackups,
  writeEnvironmentFile,
  writeUnit,
} from '../../../source/remote/edit-file.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';

const root = process.getuid?.() === 0;
const NOBODY = 65_534;
const folders: string[] = [];
let folder = '';
beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'weave-edit-')));
  chmodSync(folder, 0o755);
  folders.push(folder);
});
afterEach(() => spawnSync('chmod', ['-R', 'u+rwX', folder]));
afterAll(() => {
  for (const one of folders) rmSync(one, { recursive: true, force: true });
});

const digest = (text: string | Buffer): string => createHash('sha256').update(text).digest('hex');
const at = (name = 'weave') => join(folder, name);
const peer = (name = 'weave') => inventoryPeer({ environmentFile: at(name) });

const run = (
  command: Command,
  options: { input?: string; instead?: string; before?: string; uid?: number } = {},
) => {
  const line = commandLine(command, { sudo: false });
  // Behind a whole content nothing may come.
  const rest = /\n./s.test(revealInput(command)) ? '' : 'not to be read';
  const { status, stdout, stderr } = spawnSync('/bin/sh', ['-c', `${options.before ?? ''}${line}`], {
    encoding: 'utf8',
    input: options.instead ?? `${revealInput(command)}${options.input ?? rest}`,
    cwd: '/',
    ...(options.uid === undefined || !root ? {} : { uid: options.uid, gid: options.uid }),
  });
  return { status, stdout, stderr };
};

const OLD = 'PEERS=x\n';
const NEW = 'PEERS="10.0.0.1 10.0.0.2"\n';
const write = (one = peer(), base = digest(OLD), text = NEW) =>
  writeEnvironmentFile(one, base, 'r1', new Secret(text));

describe('what is kept of the old file', () => {
  it('is the oldest under one id', () => {
    writeFileSync(at(), OLD);
    run(write(peer(), digest(OLD), 'PEERS=y\n'));
    run(write(peer(), digest('PEERS=y\n')));
    expect(readFileSync(at('weave.weave-console-r1'), 'utf8')).toBe(OLD);
  });

  it('is nothing of an attempt that was killed', () => {
    writeFileSync(at(), OLD);
    writeFileSync(at('.weave.weave-console-r1'), 'half');
    expect(run(write()).status).toBe(0);
    expect(readdirSync(folder).sort()).toEqual(['weave', 'weave.weave-console-r1']);
  });
});

describe('what the file is besides its bytes', () => {
  it('keeps mode and owner', () => {
    writeFileSync(at(), 'PEERS=x\n');
    chmodSync(at(), 0o640);
    if (root) chownSync(at(), 7, 8);
    run(write());
    const { mode, uid, gid } = statSync(at());
    expect(mode & 0o777).toBe(0o640);
    if (root) expect([uid, gid]).toEqual([7, 8]);
    expect(statSync(at('weave.weave-console-r1')).mode & 0o777).toBe(0o600);
    if (root) expect(statSync(at('weave.weave-console-r1')).uid).toBe(0);
  });

  it.each(['600', 'private'] as const)('keeps its SELinux label with the mode %s', needs('root'), (mode) => {
    writeFileSync(at(), OLD);
    const label = 'system_u:object_r:etc_t:s0';
    // Stand-ins that keep a label in a file, since only some file systems take one.
    mkdirSync(at('bin'));
    const stat = `case "$*" in *%C*/weave) echo ${label} ;; *%C*) cat ${at('label')} ;; *) exec /usr/bin/stat "$@" ;; esac`;
    writeFileSync(at('bin/stat'), `#!/bin/sh\n${stat}\n`, { mode: 0o755 });
    writeFileSync(at('bin/chcon'), `#!/bin/sh\necho "$@" >${at('label')}\n`, { mode: 0o755 });
    const command = writeEnvironmentFile(peer(), digest(OLD), 'r1', new Secret(NEW), mode);
    expect(run(command, { before: `PATH=${at('bin')}:$PATH; ` }).status).toBe(0);
    expect(readFileSync(at('label'), 'utf8')).toBe(`${label} ${at('.weave.weave-console-r1')}\n`);
  });

  it('keeps a symlink, and replaces what it points to', () => {
    mkdirSync(at('real'));
    writeFileSync(at('real/env'), 'PEERS=x\n');
    symlinkSync('real/env', at());
    const { status } = run(write());
    expect(status).toBe(0);
    expect([lstatSync(at()).isSymbolicLink(), readFileSync(at('real/env'), 'utf8')]).toEqual([true, NEW]);
    expect(readdirSync(at('real')).sort()).toEqual(['env', 'env.weave-console-r1']);
  });

  it('takes blanks, quotes and a leading dash in its name', () => {
    const odd = inventoryPeer({ environmentFile: at("-a b'c $d") });
    writeFileSync(odd.environmentFile, 'PEERS=x\n');
    expect(run(write(odd)).status).toBe(0);
    expect(readFileSync(odd.environmentFile, 'utf8')).toBe(NEW);
  });
});

/** Expects that the script printed nothing but this reason, and exited with this code. */
const refused = (result: ReturnType<typeof run>, word: string) =>
  expect(result).toEqual({
    status: 65,
    stdout: '',
    stderr: expect.stringMatching(`^weave-console-reason ${word}( .*)?\n$`),
  });

const content = () => readdirSync(folder).map((name) => [name, readFileSync(at(name), 'utf8')]);

describe('a file that must not be replaced now', () => {
  it('has changed since it was looked at', () => {
    writeFileSync(at(), 'PEERS=y\n');
    const result = run(write());
    refused(result, 'file-changed');
    expect(content()).toEqual([['weave', 'PEERS=y\n']]);
  });

  it('was taken for missing, and is there; or the other way about', () => {
    writeFileSync(at(), '');
    refused(run(write(peer(), 'missing')), 'file-changed');
    rmSync(at());
    refused(run(write(peer(), digest(''))), 'file-changed');
    expect(content()).toEqual([]);
  });

  it('is a folder', () => {
    mkdirSync(at());
    refused(run(write(peer(), digest(''))), 'file-changed');
  });

  it('has no folder', () => {
    const gone = inventoryPeer({ environmentFile: at('none/weave') });
    const result = run(write(gone, digest('')));
    refused(result, 'no-folder');
  });

  it('is read only for this user', needs('root'), () => {
    chownSync(folder, NOBODY, NOBODY);
    writeFileSync(at(), 'PEERS=x\n');
    chmodSync(at(), 0o444);
    const result = run(write(), { uid: NOBODY });
    refused(result, 'read-only');
    expect(content()).toEqual([['weave', 'PEERS=x\n']]);
  });

  it('is in a folder that is read only for this user', needs('root'), () => {
    writeFileSync(at(), 'PEERS=x\n');
    chownSync(at(), NOBODY, NOBODY);
    const result = run(write(), { uid: NOBODY });
    refused(result, 'read-only');
    expect(content()).toEqual([['weave', 'PEERS=x\n']]);
  });

  const full = { before: 'ulimit -f 1; trap "" XFSZ; ' };

  it('can not be copied, for want of space', () => {
    const text = `PEERS=x\n# ${'long '.repeat(1_000)}\n`;
    writeFileSync(at(), text);
    refused(run(write(peer(), digest(text)), full), 'no-space');
    expect(content()).toEqual([['weave', text]]);
  });

  it('does not fit on the disk as a whole', () => {
    writeFileSync(at(), 'old');
    const text = new Secret('x'.repeat(5_000));
    const result = run(writeEnvironmentFile(peer(), digest('old'), 'r1', text), full);
    refused(result, 'no-space');
    expect(content()).toEqual([['weave', 'old']]);
  });
});

describe('a whole file by standard input', () => {
  const secret = 'PEERS="a b"\nWEAVE_PASSWORD="hunter2 ä"\n';
  const text = new Secret(secret);
  const input = `${Buffer.byteLength(secret)}\n${secret}`;

  it('writes exactly the bytes, for root alone', () => {
    const result = run(writeEnvironmentFile(peer(), 'missing', 'r1', text));
    expect(result).toEqual({ status: 0, stdout: '', stderr: '' });
    expect([readFileSync(at(), 'utf8'), statSync(at()).mode & 0o777]).toEqual([secret, 0o600]);
  });

  it('replaces a file and keeps its mode', () => {
    writeFileSync(at(), 'old');
    chmodSync(at(), 0o604);
    run(writeEnvironmentFile(peer(), digest('old'), 'r1', text));
    expect([readFileSync(at(), 'utf8'), statSync(at()).mode & 0o777]).toEqual([secret, 0o604]);
  });

  it.each([
    ['cut', input.slice(0, -5)],
    ['longer than it says', `${input}more`],
    ['without its length', 'PEERS="a"\n'],
    ['empty', ''],
  ])('leaves all as it is when what arrives is %s', (_, arriving) => {
    writeFileSync(at(), 'old');
    const result = run(writeEnvironmentFile(peer(), digest('old'), 'r1', text), {
      instead: `${digest('old')}\n${arriving}`,
    });
    refused(result, 'input-cut');
    expect(content()).toEqual([['weave', 'old']]);
  });

  it.each([
    ['nothing', ''],
    ['only the content', 'PEERS="a"\n'],
    ['something else', `${'z'.repeat(64)}\n${input}`],
  ])('changes nothing when %s arrives in place of the checksum', (_, instead) => {
    writeFileSync(at(), 'old');
    refused(run(writeEnvironmentFile(peer(), digest('old'), 'r1', text), { instead }), 'input-cut');
    expect(content()).toEqual([['weave', 'old']]);
  });

  it('does not touch a file that has these bytes already', () => {
    writeFileSync(at(), secret);
    const { ino, ctimeMs } = statSync(at());
    const result = run(writeEnvironmentFile(peer(), digest(secret), 'r1', text));
    expect(result).toEqual({ status: 0, stdout: '', stderr: '' });
    expect(statSync(at())).toMatchObject({ ino, ctimeMs });
    expect(readdirSync(folder)).toEqual(['weave']);
  });
});

/** The shells that are here. One that has tools of its own (busybox-static) can't be watched. */
const shells = ['sh', 'busybox sh'].filter(
  (shell) => spawnSync('sh', ['-c', `${shell} -c 'PATH=/nowhere; cat </dev/null || exit 9'`]).status === 9,
);

describe('a file with a password', () => {
  const [etc, watch] = ['etc', 'watch'];
  const TOOLS = ['cp', 'ln', 'mv', 'rm', 'chmod', 'cat', 'dd', 'sha256sum', 'wc', 'head', 'stat'];
  /** Tools that write down, whenever one is called, who may do what with each file; by a shell that would let everybody. */
  const watched = (broken: readonly string[]): string => {
    mkdirSync(at(watch));
    for (const tool of TOOLS) {
      const real = spawnSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' }).stdout.trim();
      const then = broken.includes(tool) ? 'exit 1' : `exec ${real} "$@"`;
      const look = `for f in ${at(etc)}/* ${at(etc)}/.w*; do [ ! -e "$f" ] || /usr/bin/stat -c '%a %u:%g %n' -- "$f" >>${at('seen')}; done`;
      writeFileSync(at(`${watch}/${tool}`), `#!/bin/sh\n${look}\n${then}\n`, { mode: 0o755 });
    }
    return `umask 000; PATH=${at(watch)}:$PATH; export PATH; `;
  };
  const seen = () =>
    readFileSync(at('seen'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => {
        const [mode = '', owner = '', name = ''] = line.split(' ');
        return { mode: Number.parseInt(mode, 8), owner, name: name.slice(at(etc).length + 1) };
      });

  it.each(
    [0o600, 0o640, 0o604].flatMap((mode) => shells.map((shell) => [mode.toString(8), shell, mode] as const)),
  )('of mode %s is opened to nobody, not even for a moment, by %s', (_, shell, mode) => {
    const before = watched([]);
    mkdirSync(at(etc));
    const file = at('etc/weave');
    const text = 'PEERS="a"\nWEAVE_PASSWORD="hunter2"\n';
    writeFileSync(file, text);
    chmodSync(file, mode);
    if (root) chownSync(file, 0, 8);
    const owner = `${statSync(file).uid}:${statSync(file).gid}`;
    const one = inventoryPeer({ environmentFile: file });
    const by = (command: Command) => ({
      ...command,
      script: `exec ${shell} -c "$0" edit "$@"`,
      name: command.script,
    });
    const write = by(writeEnvironmentFile(one, digest(text), 'r1', new Secret(`${text}A=1\n`)));
    expect(run(write, { before })).toMatchObject({ status: 0 });
    expect(readdirSync(at(etc)).sort()).toEqual(['weave', 'weave.weave-console-r1']);
    expect(new Set(seen().map(({ name }) => name))).toEqual(
      new Set(['weave', '.weave.weave-console-r1', '.weave.weave-console-r1.old', 'weave.weave-console-r1']),
    );
    for (const one of seen()) {
      expect(one.mode & ~mode).toBe(0);
      if (one.name === 'weave') expect(one).toMatchObject({ mode, owner });
      else if (one.name !== '.weave.weave-console-r1') expect(one.mode).toBe(0o600);
    }
    const retire = by(deleteBackups([one.environmentFile]));
    expect(run(retire, { before })).toMatchObject({ status: 0 });
    expect(readdirSync(at(etc))).toEqual(['weave']);
  });

  it.each(shells)('that is new is for root alone from its first moment on, by %s', (shell) => {
    const before = watched([]);
    mkdirSync(at(etc));
    const command = writeEnvironmentFile(
      inventoryPeer({ environmentFile: at('etc/weave') }),
      'missing',
      'r1',
      new Secret('WEAVE_PASSWORD="hunter2"\n'),
    );
    const made = { ...command, script: `exec ${shell} -c "$0" edit "$@"`, name: command.script };
    expect(run(made, { before })).toMatchObject({ status: 0 });
    expect(seen().length).toBeGreaterThan(3);
    expect(new Set(seen().map(({ mode }) => mode))).toEqual(new Set([0o600]));
  });

  it('is not replaced if its backup cannot be closed', () => {
    const before = watched(['chmod']);
    mkdirSync(at(etc));
    const file = at('etc/weave');
    writeFileSync(file, 'old');
    const one = inventoryPeer({ environmentFile: file });
    const result = run(writeEnvironmentFile(one, digest('old'), 'r1', new Secret('new')), { before });
    refused(result, 'no-space');
    expect(readdirSync(at(etc))).toEqual(['weave']);
  });
});

describe('the copies that earlier changes have left', () => {
  const COPIES = [
    'weave.weave-console-a',
    'weave.weave-console-a.retired',
    '.old.weave.weave-console-b',
    '.weave.weave-console-draft',
    'etc/systemd/system/weave.service.weave-console-a',
    'etc/systemd/system/weave.service.d/gone.conf.weave-console-a',
  ];
  const unit = () => at('etc/systemd/system/weave.service');
  beforeEach(() => {
    mkdirSync(`${unit()}.d`, { recursive: true });
    for (const name of [...COPIES, 'weave', 'network']) writeFileSync(at(name), OLD, { mode: 0o644 });
  });
  const left = () => [...COPIES, 'weave', 'network'].filter((name) => existsSync(at(name)));

  it('are closed before any command, and no other file is', () => {
    const layout = {
      hostname: 'h1',
      root: folder,
      hasUnit: true,
      environmentFiles: [],
      unitFiles: [],
      needs: [],
    };
    const script = closeBackupsScript({ ...peer(), layout });
    expect(spawnSync('sh', ['-c', `${script}echo "$1"`, 'sh', 'own'], { encoding: 'utf8' }).stdout).toBe(
      'own\n',
    );
    expect(left().filter((name) => statSync(at(name)).mode & 0o077)).toEqual(['weave', 'network']);
  });

  it('are deleted on a host that leaves, and their files stay', () => {
    const ended = run(deleteBackups([at('weave'), unit(), `${unit()}.d/gone.conf`]));
    expect([ended, left()]).toEqual([{ status: 0, stdout: '', stderr: '' }, ['weave', 'network']]);
  });

  it('stay if they are of another file in the same folder', () => {
    expect(run(deleteBackups([at('network')])).status).toBe(0);
    expect(left()).toHaveLength(COPIES.length + 2);
  });
});

describe('writing the unit', () => {
  const unit = 'etc/systemd/system/weave.service';
  const own = () => at(unit);
  const theirs = '[Service]\nEnvironment="WEAVE_PASSWORD=hun ter2"\nExecStart=/bin/true\n';
  const systemctl = (fragment: string) => {
    mkdirSync(at('bin'), { recursive: true });
    mkdirSync(at('etc/systemd/system'), { recursive: true });
    const says = `case "$*" in *FragmentPath*) echo 'FragmentPath=${fragment}' ;; *) echo 'UnitPath=/run ${at('etc/systemd/system')}' ;; esac`;
    // It would eat the content if it were left to read standard input.
    const stub = `[ "$1" = show ] && { cat >/dev/null; ${says}; exit; }\necho "$@" >>${at('asked')}`;
    writeFileSync(at('bin/systemctl'), `#!/bin/sh\n${stub}\n`, { mode: 0o755 });
  };
  const inPath = () => `PATH=${at('bin')}:$PATH; export PATH; `;
  const replace = (base: string, arriving?: string) =>
    run(writeUnit(peer(), base, 'r1', new Secret(theirs)), {
      before: inPath(),
      ...(arriving === undefined ? {} : { instead: `${base}\n${arriving}` }),
    });

  it('writes what arrives, keeps what was there, and has systemd read it', () => {
    systemctl(own());
    writeFileSync(own(), 'old\n');
    chmodSync(own(), 0o640);
    expect(replace(digest('old\n'))).toEqual({
      status: 0,
      stdout: '',
      stderr: '',
    });
    expect([readFileSync(own(), 'utf8'), statSync(own()).mode & 0o777]).toEqual([theirs, 0o640]);
    expect(readdirSync(at('etc/systemd/system')).sort()).toEqual([
      'weave.service',
      'weave.service.weave-console-r1',
    ]);
    expect(readFileSync(`${own()}.weave-console-r1`, 'utf8')).toBe('old\n');
    expect(readFileSync(at('asked'), 'utf8')).toBe('daemon-reload\n');
  });

  it('once more is the same again, and overwrites nothing that was kept', () => {
    systemctl(own());
    writeFileSync(own(), 'old\n');
    replace(digest('old\n'));
    expect(replace(digest(theirs)).status).toBe(0);
    expect(readFileSync(`${own()}.weave-console-r1`, 'utf8')).toBe('old\n');
    expect(readdirSync(at('etc/systemd/system')).sort()).toEqual([
      'weave.service',
      'weave.service.weave-console-r1',
    ]);
    expect(readFileSync(at('asked'), 'utf8')).toBe('daemon-reload\n'.repeat(2));
  });

  it('makes it where there is none', () => {
    systemctl('');
    expect(replace('missing').status).toBe(0);
    expect([readFileSync(own(), 'utf8'), statSync(own()).mode & 0o777]).toEqual([theirs, 0o644]);
    expect(readFileSync(at('asked'), 'utf8')).toBe('daemon-reload\n');
  });

  it.each([
    ['that somebody changed', 'newer\n', () => digest('old\n'), undefined, 'file-changed'],
    ['by half a content', 'old\n', () => digest('old\n'), '99\n[Service]\n', 'input-cut'],
    ['by nothing', 'old\n', () => digest('old\n'), '', 'input-cut'],
  ])('leaves one alone %s', (_, text, base, input, word) => {
    systemctl(own());
    writeFileSync(own(), text);
    const result = replace(base(), input);
    refused(result, word);
    expect([readFileSync(own(), 'utf8'), existsSync(at('asked'))]).toEqual([text, false]);
    expect(readdirSync(at('etc/systemd/system'))).toEqual(['weave.service']);
  });

  it('has systemd read one that it does not know yet, and leaves it alone', () => {
    systemctl('');
    writeFileSync(own(), 'old\n');
    refused(replace('missing'), 'file-changed');
    expect([readFileSync(own(), 'utf8'), readFileSync(at('asked'), 'utf8')]).toEqual([
      'old\n',
      'daemon-reload\n',
    ]);
  });

  it('writes nothing when systemd does not say where it reads units', () => {
    systemctl('');
    writeFileSync(at('bin/systemctl'), '#!/bin/sh\necho UnitPath=/run/systemd/system\n', { mode: 0o755 });
    refused(replace('missing'), 'no-unit-folder');
  });

  it('touches no unit of a package', () => {
    const packaged = at('usr-lib-weave.service');
    writeFileSync(packaged, 'old\n');
    systemctl(packaged);
    refused(replace(digest('old\n')), 'packaged-unit');
    expect([readFileSync(packaged, 'utf8'), existsSync(at('asked'))]).toEqual(['old\n', false]);
  });
});

describe('a file that gets a secret', () => {
  it.each([
    ['with a new content', NEW],
    ['with the same content', OLD],
  ])('gets mode 600 %s, and keeps its owner', (_, text) => {
    writeFileSync(at(), OLD, { mode: 0o644 });
    if (root) chownSync(at(), NOBODY, NOBODY);
    const { uid } = statSync(at());
    expect(run(writeEnvironmentFile(peer(), digest(OLD), 'r1', new Secret(text), 'private')).status).toBe(0);
    expect([statSync(at()).mode & 0o777, statSync(at()).uid, readFileSync(at(), 'utf8')]).toEqual([
      0o600,
      uid,
      text,
    ]);
  });

  it('gets its old mode back behind its link, and keeps its owner', () => {
    const real = `${at()}.real`;
    writeFileSync(real, NEW, { mode: 0o600 });
    if (root) chownSync(real, NOBODY, NOBODY);
    symlinkSync(real, at());
    const { uid, gid } = statSync(real);
    expect(run(writeEnvironmentFile(peer(), digest(NEW), 'r1', new Secret(OLD), '=640')).status).toBe(0);
    expect(statSync(real)).toMatchObject({ mode: 0o100640, uid, gid });
    expect([lstatSync(at()).isSymbolicLink(), readFileSync(real, 'utf8')]).toEqual([true, OLD]);
  });

  it('is created with mode 600', () => {
    expect(run(writeEnvironmentFile(peer(), 'missing', 'r1', new Secret(NEW), 'private')).status).toBe(0);
    expect(statSync(at()).mode & 0o777).toBe(0o600);
  });
});
