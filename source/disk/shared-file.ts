import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { describeFileError, systemErrorCode } from '../input/read-file.ts';
import { unlessMissing } from './files.ts';

// Replaces a file that other people and consoles use too: as a whole, with its rights, or not at all. A draft is written
// beside the file, and renamed. `conf` and `atomically` drop an ACL, and can't look at the file again before the rename.

/** Returns the file that `path` leads to through all symlinks. It need not exist. */
const followLinks = (path: string): string => {
  const real = unlessMissing(() => fs.realpathSync(path));
  if (real !== null) return real;
  const last = join(followLinks(dirname(path)), basename(path));
  const isLink = fs.lstatSync(last, { throwIfNoEntry: false })?.isSymbolicLink();
  return isLink ? followLinks(resolve(dirname(last), fs.readlinkSync(last))) : last;
};

/** Runs a step whose failure doesn't decide the result. */
const tryTo = (step: () => void): void => {
  try {
    step();
  } catch {}
};

const withOpenFile = (path: string, flags: string, use: (descriptor: number) => void): void => {
  const descriptor = fs.openSync(path, flags, 0o600);
  try {
    use(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
};

const isLinux = process.platform === 'linux';

/** Returns what `ls` shows of a file's ACL: on Linux whether there is one, and on macOS its entries. */
const listAcl = (path: string): string => {
  const { stdout } = spawnSync('ls', [isLinux ? '-ld' : '-lde', path], { encoding: 'utf8' });
  return isLinux ? String(/^\S{10}\+/.test(stdout)) : String(stdout).replace(/.*/, '');
};

/**
 * Gives `copy` the ACL of `model`. Returns why it may have another one, or null.
 * Node.js has no call for ACLs, and few machines have getfacl.
 */
const copyAcl = (model: string, copy: string, { mode }: fs.Stats): string | null => {
  // The `cp` of busybox would drop an ACL without a word, but it refuses these options.
  const options = isLinux ? ['--attributes-only', '--preserve=all', '--no-preserve=timestamps'] : ['-p'];
  const { status } = spawnSync('cp', [...options, model, copy], { stdio: 'ignore' });
  // On Linux, an ACL grants no more than the group's bits.
  if (isLinux && (mode & 0o070) === 0) return null;
  if (status !== 0) return "it may have an ACL, which the cp of this machine can't copy";
  // Not every `cp` removes an ACL that the copy has inherited from its folder.
  return listAcl(copy) === listAcl(model) ? null : 'saving would change its ACL';
};

/** Gives an open file the owner, group and mode of another one. Throws if this account can't. */
const copyOwnerAndMode = (descriptor: number, { uid, gid, mode }: fs.Stats): void => {
  // Some file systems refuse these calls, and others ignore them. So only the result counts.
  tryTo(() => fs.fchownSync(descriptor, uid, gid));
  // A needless chmod would cost an ACL of NFSv4 or ZFS.
  if (fs.fstatSync(descriptor).mode !== mode) tryTo(() => fs.fchmodSync(descriptor, mode));
  const got = fs.fstatSync(descriptor);
  if (got.uid !== uid) throw new Error(`saving would take it from its owner, user ${uid}`);
  if (got.gid !== gid) throw new Error(`saving would take it from group ${gid}, which you are not in`);
  if (got.mode !== mode) throw new Error('saving would change its mode');
};

/**
 * Creates the file `path` with the owner, group, mode and ACL of `model`, or for this user alone if there is no `model`.
 * After an error, it leaves no file.
 */
export const createLike = (model: string, path: string, content: string | Uint8Array): void => {
  const stats = fs.statSync(model, { throwIfNoEntry: false });
  try {
    withOpenFile(path, 'wx', () => {});
  } catch (error) {
    throw new Error(`no file can be created in ${dirname(path)} (${describeFileError(error)})`);
  }
  try {
    const aclProblem = stats && copyAcl(model, path, stats);
    // It is opened anew, because `cp` creates a draft again that another console has removed.
    withOpenFile(path, 'r+', (descriptor) => {
      if (stats) copyOwnerAndMode(descriptor, stats);
      if (aclProblem) throw new Error(aclProblem);
      fs.ftruncateSync(descriptor);
      fs.writeFileSync(descriptor, content);
      fs.fsyncSync(descriptor);
    });
  } catch (error) {
    tryTo(() => fs.unlinkSync(path));
    throw error;
  }
};

const DRAFT_SUFFIX = /\.draft-[0-9a-f]{12}$/;

/** Removes all drafts of `file` but our own: those of consoles that save it now, or that died while they did. */
const removeOtherDrafts = (file: string, own: string): void => {
  for (const name of fs.readdirSync(dirname(file))) {
    const draft = join(dirname(file), name);
    if (draft === own || !DRAFT_SUFFIX.test(draft) || draft.replace(DRAFT_SUFFIX, '') !== file) continue;
    try {
      unlessMissing(() => fs.unlinkSync(draft));
    } catch (error) {
      throw new Error(`the draft ${draft} can't be removed (${describeFileError(error)})`);
    }
  }
};

/**
 * Replaces the file at `path` by `text`, or creates it. Returns false and changes nothing if somebody else got in
 * between, which `isUnchanged` tells by the file's content. After an error, the file is as it was.
 *
 * This needs no lock, which a slow console could lose unawares. Each console removes the others' drafts before its last
 * look at the file. So of two that overlap, one sees the other's text, or has no draft left to rename.
 */
export const replaceSharedFile = (path: string, text: string, isUnchanged: () => boolean): boolean => {
  const file = followLinks(path);
  const stats = fs.statSync(file, { throwIfNoEntry: false });
  if (stats) fs.accessSync(file, fs.constants.W_OK);
  else fs.mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  if (stats && stats.nlink > 1) throw new Error('it has a hard link, which would keep the old text');

  const draft = `${file}.draft-${randomBytes(6).toString('hex')}`;
  // The date of the status also tells of a chmod.
  const mayWin = () =>
    fs.existsSync(draft) &&
    fs.statSync(file, { throwIfNoEntry: false })?.ctimeMs === stats?.ctimeMs &&
    isUnchanged();
  try {
    createLike(file, draft, text);
    // Who has lost already leaves the others alone, or two consoles could undo each other for ever.
    if (!mayWin()) return false;
    removeOtherDrafts(file, draft);
    if (!mayWin()) return false;
    fs.renameSync(draft, file);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return false;
    throw error;
  } finally {
    tryTo(() => fs.unlinkSync(draft));
  }
  tryTo(() => withOpenFile(dirname(file), 'r', fs.fsyncSync));
  return true;
};
