import { randomUUID } from 'node:crypto';
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { decodeFile, decodeLossless, detectUtf16 } from '../base/text/bytes.ts';
import { systemErrorCode } from '../input/read-file.ts';

/** Expands a leading `~`. */
export const expandHome = (path: string): string =>
  path === '~' || path.startsWith('~/') ? join(homedir(), path.slice(1)) : path;

/** Decodes a file as UTF-16 if it is that, and otherwise so that no byte is lost. */
export const decodeExactly = (bytes: Uint8Array): string =>
  detectUtf16(bytes) === null ? decodeLossless(bytes) : decodeFile(bytes);

/**
 * Returns the result of `read`, or null if its file doesn't exist. Unlike with `existsSync`, an unreadable folder is an
 * error.
 */
export const unlessMissing = <T>(read: () => T): T | null => {
  try {
    return read();
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return null;
    throw error;
  }
};

/** Returns the result of `work`, or undefined if it throws. */
export const attempt = <T>(work: () => T): T | undefined => {
  try {
    return work();
  } catch {
    return undefined;
  }
};

/** Writes a draft beside `path`, for this user alone, and lets `finish` put it in place. */
const withDraft = (path: string, content: string | Uint8Array, finish: (draft: string) => void): void => {
  const draft = `${path}.${randomUUID()}.draft`;
  try {
    writeFileSync(draft, content, { mode: 0o600, flag: 'wx', flush: true });
    finish(draft);
  } finally {
    rmSync(draft, { force: true });
  }
};

/** Writes a file atomically, with mode 0600. */
export const writeAtomically = (path: string, content: string | Uint8Array): void =>
  withDraft(path, content, (draft) => renameSync(draft, path));

/** Gives a file the owner, group and mode of another one. False if this account may not. */
export const copyOwnership = (path: string, { uid, gid, mode }: Stats): boolean => {
  try {
    chownSync(path, uid, gid);
    chmodSync(path, mode & 0o777);
    return true;
  } catch {
    return false;
  }
};

/**
 * Replaces the content of a file, and keeps its owner, group, mode and hard links.
 * That is one atomic rename where possible.
 * A file of somebody else, or one that is mounted into a container, is overwritten in place once the draft has
 * proved that the disk has room.
 */
export const rewriteFile = (path: string, text: string): void => {
  const stats = statSync(path);
  accessSync(path, constants.W_OK);
  withDraft(path, text, (draft) => {
    try {
      const isOnlyHardLink = stats.nlink === 1;
      if (isOnlyHardLink && copyOwnership(draft, stats)) return renameSync(draft, path);
    } catch (error) {
      // EBUSY means that the file is a mount point, which no rename can replace.
      if (systemErrorCode(error) !== 'EBUSY') throw error;
    }
    rmSync(draft);
    writeFileSync(path, text, { flag: 'r+', flush: true });
    truncateSync(path, Buffer.byteLength(text));
  });
};
