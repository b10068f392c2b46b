import { clean } from '../../base/text/clean.ts';
import { type ProbeFields, parseYesNo } from '../probe-fields.ts';
import { allOf, type Disguises, drop, eachWord, keep, pseudonym } from './disguise.ts';
import type { Known } from './known.ts';

/** Who has read which host, and with what means. That explains gaps, and has none of its own. */
export type Account = {
  readonly hostname: string;
  readonly machineId: Known<string>;
  readonly bootId: Known<string>;
  readonly user: string;
  /** Whether the SSH user is root. */
  readonly root: boolean;
  /** Whether sudo works without a password; null if not tried. */
  readonly sudo: boolean | null;
  /** What sudo said when it refused. */
  readonly sudoRefusal?: string;
  /** Set if sudoers allows this account only a list of commands. It is read only for a change. */
  readonly isSudoLimited?: true;
  /** Which of the programs that this console needs are installed. */
  readonly tools: readonly string[];
  /** The programs that ran out of time, such as `docker`. */
  readonly timedOut?: readonly string[];
};

export const ACCOUNT_FIELDS: Disguises = {
  ...allOf('hostname user boot-id', eachWord(pseudonym)),
  ...allOf('machine-id uid sudo tool timed-out', keep),
  ...allOf('sudo-said sudo-limited', drop),
};

export const readAccount = (fields: ProbeFields): Account => ({
  hostname: clean(fields.first('hostname') ?? '', 300),
  machineId: fields.text('machine-id'),
  bootId: fields.text('boot-id'),
  user: clean(fields.first('user') ?? '', 300),
  root: fields.first('uid') === '0',
  sudo: parseYesNo(fields.first('sudo')),
  sudoRefusal: clean(fields.all('sudo-said').join(' '), 300) || undefined,
  ...(fields.first('sudo-limited') === 'yes' && { isSudoLimited: true }),
  tools: fields.all('tool').map((tool) => clean(tool, 40)),
  ...(fields.first('timed-out') && {
    timedOut: [...new Set(fields.all('timed-out').map((name) => clean(name, 40)))].sort(),
  }),
});

export const isReadAsRoot = ({ root, sudo }: Account): boolean => root || sudo === true;
