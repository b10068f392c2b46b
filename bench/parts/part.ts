import type { Cleanup } from '../cleanup.ts';
import type { Site } from '../site/site.ts';

/** A build of the console: its name in a table, and the command that starts it. */
export type Build = { readonly name: string; readonly program: readonly string[] };

/** What a part of the bench is given. With `isQuick` it takes few samples of small clusters, only to try the bench. */
export type Bench = {
  readonly isQuick: boolean;
  /** How often each contestant of a comparison runs. */
  readonly rounds: number;
  /** The build of this checkout, and then the earlier one, if one was given. */
  readonly builds: readonly Build[];
  readonly cleanup: Cleanup;
  readonly withSite: <Result>(size: number, work: (site: Site) => Promise<Result>) => Promise<Result>;
};

/** A part of the bench. It returns every single value, and the Markdown that shows them. */
export type Part = (bench: Bench) => Promise<{ readonly values: unknown; readonly text: string }>;

/** Gives each build its own cache of compiled code. */
export const startOf = (site: Site, { name, program }: Build) => ({
  program,
  env: { XDG_CACHE_HOME: `${site.folder}/cache-${name.replace(/\W/g, '')}` },
});
