import { randomBytes } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import { clean } from '../base/text/clean.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';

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

const MAX_OPERATOR = 60;

/**
 * Returns the person and the machine, as locks and logs record them. On an account that people share,
 * WEAVE_CONSOLE_OPERATOR names the person. Throws UsageProblem if that is no name.
 */
export function localIdentity(env: Readonly<Record<string, string | undefined>> = process.env): {
  readonly who: string;
  readonly host: string;
} {
  const operator = env.WEAVE_CONSOLE_OPERATOR?.trim() ?? '';
  if (clean(operator, MAX_OPERATOR) !== operator)
    throw new UsageProblem(
      `WEAVE_CONSOLE_OPERATOR must be a name of at most ${MAX_OPERATOR} printable characters. Nothing was changed.`,
    );
  return { who: operator || localUserName(), host: hostname() };
}
