import type { HostConfig } from '../host/inventory.ts';
import { type Command, type Outcome, reads } from './command.ts';
import { scripts } from './scripts.ts';

/** The word before the answer of `readStampsCommand`. */
export const STAMPS_WORD = 'weave-console-stamps';

/** Builds the command that reads the boot id, and when these files were last changed. */
export const readStampsCommand = ({ bootIdFile }: HostConfig, paths: readonly string[]): Command<'reads'> =>
  reads('stamps', scripts.stamps, [bootIdFile, ...paths], 10_000, { privileged: false });

/** Returns a text that changes whenever one of `count` files does. Null unless each was seen, or is known to be missing. */
export function parseStamps(outcome: Outcome, count: number): string | null {
  if (outcome.kind !== 'exited') return null;
  const [boot, ...lines] = outcome.stdout.split(`${STAMPS_WORD} `)[1]?.trimEnd().split('\n') ?? [];
  const isKnown = (line: string) => /^stamp \d+ \d+ \d{4}-|: No such file or directory/.test(line);
  return lines.length === count && lines.every(isKnown) ? [boot, ...lines].join('\n') : null;
}
