import { randomBytes } from 'node:crypto';
import { homedir, hostname, userInfo } from 'node:os';
import { join } from 'node:path';

/** A unique id: random, time, random. People type the first six characters to force an unlock. */
export const newName = (): string => {
  const time = new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-');
  return `${randomBytes(3).toString('hex')}-${time}-${randomBytes(2).toString('hex')}`;
};

/** In a container an account may have no name. */
export const myName = (): string => {
  try {
    return userInfo().username;
  } catch {
    return process.env.USER || `uid${process.getuid?.()}`;
  }
};

export const me = (): { readonly who: string; readonly host: string } => ({
  who: myName(),
  host: hostname(),
});

/** Expands a leading `~`. */
export const homePath = (path: string): string =>
  path === '~' || path.startsWith('~/') ? join(homedir(), path.slice(1)) : path;
