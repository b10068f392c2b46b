import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, realpathSync, statSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { HostFiles, hostPaths } from '../../../source/demo/machine/files.ts';
import { makeDemoFolder } from '../../../source/demo/sandbox/folder.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const place = (name = ''): string => {
  const { path, remove } = temporaryFolder();
  onTestFinished(remove);
  mkdirSync(join(path, name), { recursive: true });
  return realpathSync(join(path, name));
};

it.each(['my files', 'a:b', '100%', "o'brien"])(
  'passes over a place named %s, and leaves nothing there',
  (name) => {
    const [odd, plain] = [place(name), place()];
    const folder = makeDemoFolder([odd, plain]);
    expect(dirname(folder)).toBe(plain);
    expect([...readdirSync(odd), ...readdirSync(folder)]).toEqual([]);
  },
);

it('uses the real path of a linked place', () => {
  const [link, real] = [join(place(), 'link'), place()];
  symlinkSync(real, link);
  expect(dirname(makeDemoFolder([link]))).toBe(real);
});

it('says what is wrong with each place if none is left', () => {
  const missing = join(place(), 'missing');
  expect(() => makeDemoFolder([missing, '/dev/null'])).toThrow(
    `  ${missing} is not there\n  /dev/null is not a folder\nSet TMPDIR`,
  );
});

it.each([
  ['noexec', "doesn't let programs run (noexec)"],
  ['size=64k', 'has less than 32 MB free'],
  ['nr_inodes=2', 'is full'],
  ['ro', 'is not writable'],
])('refuses a place that is mounted with %s', needs('user namespaces'), (options, flaw) => {
  const mounted = place();
  const program = `import('./source/demo/sandbox/folder.ts').then((it) => it.makeDemoFolder(['${mounted}']))`;
  const script = 'mount -t tmpfs -o "$0" tmpfs "$1" && exec "$2" --experimental-strip-types -e "$3"';
  const { stderr } = spawnSync('unshare', [
    '-rm',
    'sh',
    '-c',
    script,
    options,
    mounted,
    process.execPath,
    program,
  ]);
  expect(String(stderr)).toContain(`${mounted} ${flaw}`);
});

it('replaces a read-only machine id as an ordinary user with umask 077', () => {
  const files = new HostFiles(place());
  chmodSync(files.root, 0o777);
  const [uid, umask] = [process.geteuid?.(), process.umask(0o077)];
  if (uid === 0) process.seteuid?.(65_534);
  try {
    for (const id of ['first', 'second']) files.write(hostPaths.machineId, id, 0o444);
  } finally {
    if (uid === 0) process.seteuid?.(0);
    process.umask(umask);
  }
  expect(files.read(hostPaths.machineId)).toBe('second');
  expect(statSync(files.path(hostPaths.machineId)).mode & 0o777).toBe(0o444);
});
