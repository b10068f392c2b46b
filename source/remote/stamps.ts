import type { HostConfig } from '../host/inventory.ts';
import { type Command, type Outcome, reads } from './command.ts';
import { scripts } from './scripts.ts';

/** The word before the answer of `readStampsCommand`. */
export const STAMPS_WORD = 'weave-console-stamps';

/** Builds the command that reads the boot id, and when these files were last changed. */
export const readStampsCommand = ({ bootIdFile }: HostConfig, paths: readonly string[]): Command<'reads'> =>
  reads('stamps', scripts.stamps, [bootIdFile, ...paths], 10_000, { privileged: false });

/** `key` changes whenever a file does. `changedAt` is the last change of any, by the host's clock in ms since 1970. */
export type Stamps = { readonly key: string; readonly bootId: string; readonly changedAt: number };

/**
 * Parses the answer about `count` files. Returns null unless each was seen, or is known to be missing. The last
 * `optional` ones count as missing if this account may not look.
 */
export function parseStamps(outcome: Outcome, count: number, optional = 0): Stamps | null {
  if (outcome.kind !== 'exited') return null;
  const [bootId = '', ...answers] = (outcome.stdout.split(`${STAMPS_WORD} `)[1]?.trimEnd() ?? '').split('\n');
  const isMissing = (answer: string, at: number) =>
    answer.includes(': No such file or directory') ||
    (at >= count - optional && answer.includes(': Permission denied'));
  const stamps = answers.map((answer, at) => (isMissing(answer, at) ? null : answer));
  const seconds = stamps.map((stamp) =>
    stamp === null ? 0 : Number(/^stamp (\d+) \d+ \d+ \S/.exec(stamp)?.[1]),
  );
  const changedAt = Math.max(0, ...seconds) * 1000;
  const key = [bootId, ...stamps].join('\n');
  return stamps.length === count && !Number.isNaN(changedAt) ? { key, bootId, changedAt } : null;
}
