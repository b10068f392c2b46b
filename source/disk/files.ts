import { homedir } from 'node:os';
import { join } from 'node:path';
import { writeFileSync } from 'atomically';
import { systemErrorCode } from '../input/read-file.ts';

/** Expands a leading `~`. */
export const expandHome = (path: string): string =>
  path === '~' || path.startsWith('~/') ? join(homedir(), path.slice(1)) : path;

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

/** Writes a file atomically, for this user alone. It doesn't retry, since the screen stands still meanwhile. */
export const writeAtomically = (path: string, text: string): void =>
  writeFileSync(path, text, { mode: 0o600, chown: false, timeout: 0 });
