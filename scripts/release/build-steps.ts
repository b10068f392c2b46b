import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { UsageProblem } from '../../source/base/text/usage-problem.ts';

export const releaseFolder = 'release';

/** Runs a program and returns what it printed. Throws with its errors if it fails. */
export const run = (
  program: string,
  args: readonly string[],
  options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): string => execFileSync(program, args, { ...options, encoding: 'utf8', stdio: 'pipe' }).trimEnd();

/**
 * Runs a build in a temporary folder next to `release/`, from where finished files move in one step. If the build fails,
 * it prints why and sets the exit code.
 */
export const inScratch = async (build: (scratch: string) => Promise<void>): Promise<void> => {
  const scratch = mkdtempSync(resolve(`.${releaseFolder}-`));
  process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
  try {
    await build(scratch);
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : error}\nNothing in ${releaseFolder}/ was changed.`,
    );
    process.exitCode = error instanceof UsageProblem ? 2 : 1;
  }
};
