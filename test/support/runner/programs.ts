import { existsSync } from 'node:fs';
import { join } from 'node:path';

const variable = 'WEAVE_CONSOLE_BUILT';

/** Consoles without screens that tests start, stop and kill. */
export const testPrograms = {
  'change-child': 'test/support/change/change-child.ts',
  'lock-holder': 'test/support/lock/lock-holder.ts',
  'ssh-lock-holder': 'test/support/lock/ssh-lock-holder.ts',
} as const;

export const programsLieIn = (folder: string): void => {
  process.env[variable] = folder;
  process.env.XDG_STATE_HOME = folder;
};

export const areProgramsBuilt = (): boolean => existsSync(process.env[variable] ?? '');

/** The file for node of a program that `build-programs.ts` has built once for all tests. */
export const built = (name: 'cli' | keyof typeof testPrograms): string => {
  const folder = process.env[variable];
  if (folder === undefined) throw new Error('The programs are not built: see vitest.config.ts.');
  return join(folder, name === 'cli' ? 'dist' : '', `${name}.js`);
};

/** The home of the programs that tests start, so that what they remember stays out of the user's own. */
export const sharedHome = (): string => process.env[variable] ?? '';

/** All tests share the compiled code, and leave none in the user's home. */
export const sharedCache = () => ({ XDG_CACHE_HOME: process.env[variable] ?? '' });
