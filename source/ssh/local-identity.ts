import { randomBytes } from 'node:crypto';
import { hostname, userInfo } from 'node:os';

/** Returns a unique id of the form RANDOM-TIME-RANDOM. People type the first six characters to force an unlock. */
export const newUniqueId = (): string => {
  const time = new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-');
  return `${randomBytes(3).toString('hex')}-${time}-${randomBytes(2).toString('hex')}`;
};

/** Returns the time in an id of `newUniqueId`, in ISO form; empty for any other id. */
export const timeInUniqueId = (name: string): string => {
  const match = /-(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)-/.exec(name);
  if (match === null) return '';
  const [, year, month, day, hour, minute, second] = match;
  return `${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`;
};

/** The cached user name: each host needs it, and a lookup may ask a directory server. */
let account: string | undefined;

/** Returns the name of the local user. For an account without one, as in a container, it returns $USER or the uid. */
export const localUserName = (): string => {
  try {
    account ??= userInfo().username;
    return account;
  } catch {
    return process.env.USER || `uid${process.getuid?.()}`;
  }
};

/** Returns the local user and host name, as locks and logs record them. */
export const localIdentity = (): { readonly who: string; readonly host: string } => ({
  who: localUserName(),
  host: hostname(),
});
