import { randomBytes } from 'node:crypto';
import { hostname, userInfo } from 'node:os';

/** A unique id: random, time, random. People type the first six characters to force an unlock. */
export const newName = (): string => {
  const time = new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-');
  return `${randomBytes(3).toString('hex')}-${time}-${randomBytes(2).toString('hex')}`;
};

/** The time in an id of `newName`, in ISO form; empty for any other id. */
export const timeInName = (name: string): string =>
  /-\d{8}-\d{6}-/.exec(name)?.[0].replace(/-(....)(..)(..)-(..)(..)(..)-/, '$1-$2-$3T$4:$5:$6.000Z') ?? '';

/** Each host needs it, and a lookup may ask a directory server. */
let account: string | undefined;

/** In a container an account may have no name. */
export const myName = (): string => {
  try {
    account ??= userInfo().username;
    return account;
  } catch {
    return process.env.USER || `uid${process.getuid?.()}`;
  }
};

export const me = (): { readonly who: string; readonly host: string } => ({
  who: myName(),
  host: hostname(),
});
