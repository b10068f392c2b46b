import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { editConfig } from '../../../source/cli/config.ts';
import { addCluster, addHost, moveHost, removeCluster } from '../../../source/disk/save-config.ts';
import { replaceSharedFile } from '../../../source/disk/shared-file.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const hosts = [{ address: '127.0.0.11', user: 'ops' }];
const text = JSON.stringify({ schema: 1, clusters: { prod: { hosts } } });

const newFolder = (): string => {
  const { path, remove } = temporaryFolder();
  onTestFinished(remove);
  fs.chmodSync(path, 0o777);
  return path;
};
const newConfig = (mode = 0o600, content = text): string => {
  const path = join(newFolder(), 'config.json');
  fs.writeFileSync(path, content);
  fs.chmodSync(path, mode);
  return path;
};
const read = (path: string) => fs.readFileSync(path, 'utf8');
const filesBeside = (path: string) => fs.readdirSync(dirname(path)).sort();
const setfacl = (...args: string[]) => void execFileSync('setfacl', args);
const rightsOf = (path: string) => {
  const { uid, gid, mode } = fs.statSync(path);
  return { uid, gid, mode, acl: execFileSync('getfacl', ['-cnp', path], { encoding: 'utf8' }) };
};

/** Puts this script in the place of `cp`. */
const useCp = (script: string): void => {
  const folder = newFolder();
  fs.writeFileSync(join(folder, 'cp'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
};

const asUser = (uid: number, work: () => unknown): void => {
  process.seteuid?.(uid);
  try {
    work();
  } finally {
    process.seteuid?.(0);
  }
};

const addTest = (path: string) => addCluster('test', { hosts }, path);
const saves = [
  {
    name: 'config add',
    save: addTest,
    byHand: '  Add to "clusters": "test": {"hosts":[{"address":"127.0.0.11","user":"ops"}]}',
  },
  {
    name: 'config remove',
    save: (path: string) => removeCluster('prod', path),
    byHand: '  Remove from "clusters": "prod"',
  },
  {
    name: 'config edit',
    save: (path: string) => {
      vi.stubEnv('TMPDIR', newFolder());
      onTestFinished(() => void vi.unstubAllEnvs());
      return editConfig(path, 'sed -i s/prod/test/');
    },
    byHand: 'Your text is in /',
  },
  {
    name: 'add',
    save: (path: string) => addHost(path, 'prod', { address: '127.0.0.12' }),
    byHand: 'by hand:\n  Add to the "hosts" of prod: {"address":"127.0.0.12"}',
  },
  {
    name: 'move',
    save: (path: string) => moveHost(path, 'prod', { from: '127.0.0.11', to: '127.0.0.21' }),
    byHand:
      '  Remove from the "hosts" of prod: {"address":"127.0.0.11","user":"ops"}\n' +
      '  Add to the "hosts" of prod: {"address":"127.0.0.21","user":"ops"}',
  },
];

describe.each(saves)('the save of $name', ({ save, byHand }) => {
  it('keeps owner, group, mode and ACL', needs('root', 'setfacl'), () => {
    const path = newConfig();
    fs.chownSync(path, 4321, 4400);
    setfacl('-m', 'u:4322:rw', path);
    const before = rightsOf(path);
    save(path);
    expect(read(path)).not.toBe(text);
    expect([rightsOf(path), filesBeside(path)]).toEqual([before, ['config.json']]);
  });

  it('says what to do by hand if it is refused', () => {
    const path = newConfig();
    fs.linkSync(path, `${path}.team`);
    expect(() => save(path)).toThrow(byHand);
    expect(read(path)).toBe(text);
  });
});

it.each<{ name: string; mode: number; setUp: (path: string) => void; uid?: number; cause: string }>([
  {
    name: 'of a colleague',
    mode: 0o666,
    uid: 4321,
    setUp: () => {},
    cause: 'saving would take it from its owner, user 0',
  },
  {
    name: 'of a group that its owner is not in',
    mode: 0o660,
    uid: 4321,
    setUp: (path) => fs.chownSync(path, 4321, 4400),
    cause: 'saving would take it from group 4400, which you are not in',
  },
  {
    name: 'with a hard link',
    mode: 0o600,
    setUp: (path) => fs.linkSync(path, join(newFolder(), 'other')),
    cause: 'it has a hard link, which would keep the old text',
  },
  {
    name: 'that may have an ACL, with the cp of busybox',
    mode: 0o640,
    setUp: () => useCp('exec busybox cp "$@"'),
    cause: "it may have an ACL, which the cp of this machine can't copy",
  },
  {
    name: "without the folder's default ACL, with a cp that leaves that",
    mode: 0o660,
    setUp: (path) => {
      setfacl('-dm', 'u:4322:rw', dirname(path));
      useCp('true');
    },
    cause: 'saving would change its ACL',
  },
])('leaves a config $name alone', needs('root', 'setfacl', 'busybox'), ({ mode, setUp, uid = 0, cause }) => {
  const path = newConfig(mode);
  setUp(path);
  const before = rightsOf(path);
  expect(() => asUser(uid, () => addTest(path))).toThrow(
    `${path} can't be saved: ${cause}. Nothing was changed in it.`,
  );
  expect([read(path), rightsOf(path), filesBeside(path)]).toEqual([text, before, ['config.json']]);
});

it("never gives a config its folder's default ACL", needs('setfacl'), () => {
  const path = newConfig(0o660);
  setfacl('-dm', 'u:4322:rw', dirname(path));
  const before = rightsOf(path);
  try {
    addTest(path);
  } catch (error) {
    // It depends on the version of `cp` whether the file is saved.
    expect(String(error)).toContain('saving would change its ACL');
  }
  expect(rightsOf(path)).toEqual(before);
});

it('saves a private config without a cp that knows ACLs', needs('Linux'), () => {
  useCp('exit 1');
  const path = newConfig();
  addTest(path);
  expect([read(path), fs.statSync(path).mode]).toEqual([expect.stringContaining('"test"'), 0o100600]);
});

it('gives the copy of a converted config its ACL, and leaves none after a refusal', needs('setfacl'), () => {
  const path = newConfig(0o600, text.replace('hosts', 'peers'));
  setfacl('-m', 'u:4322:rw', path);
  fs.linkSync(path, `${path}.team`);
  expect(() => addTest(path)).toThrow('hard link');
  fs.rmSync(`${path}.team`);
  addTest(path);
  expect(filesBeside(path)).toEqual(['config.json', 'config.json.format-1']);
  expect(rightsOf(`${path}.format-1`)).toEqual(rightsOf(path));
});

it('names the new host also if the config has become unreadable', () => {
  expect(() => addHost(newConfig(0o600, '{'), 'prod', { address: 'b' })).toThrow(
    /not valid JSON.*Add to the "hosts" of prod: {"address":"b"}$/s,
  );
});

it('keeps symlinks to a file that is not there yet', () => {
  const folder = newFolder();
  fs.symlinkSync('second', join(folder, 'first'));
  fs.symlinkSync('new/real', join(folder, 'second'));
  addTest(join(folder, 'first'));
  expect(read(join(folder, 'new/real'))).toContain('"test"');
  expect(fs.readlinkSync(join(folder, 'first'))).toBe('second');
});

it('removes the draft of a console that has died, and no other file', () => {
  const path = newConfig();
  const others = ['config.json.draft-2', 'other.json.draft-0123456789ab'];
  for (const name of ['config.json.draft-0123456789ab', ...others])
    fs.writeFileSync(join(dirname(path), name), '');
  addTest(path);
  expect(filesBeside(path)).toEqual(['config.json', ...others]);
});

describe('a console that stands still while another one saves', () => {
  it.each([
    { name: 'its first look at the file', look: 1 },
    { name: 'its last look, right before the rename', look: 2 },
  ])('loses after $name', ({ look }) => {
    const path = newConfig();
    let looks = 0;
    const isSaved = replaceSharedFile(path, 'slow', () => {
      const isUnchanged = read(path) === text;
      if (++looks === look) addTest(path);
      return isUnchanged;
    });
    expect([isSaved, read(path)]).toEqual([false, expect.stringContaining('"test"')]);
  });

  it('starts again, and keeps what the other has saved', () => {
    const path = newConfig();
    const theirs = newConfig(0o600, text.replace('prod', 'theirs'));
    useCp(`mv '${theirs}' '${path}'`);
    addTest(path);
    expect(Object.keys(JSON.parse(read(path)).clusters)).toEqual(['theirs', 'test']);
  });
});
