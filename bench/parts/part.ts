import type { Site } from '../site/site.ts';

/** What a part of the bench is given. With `isQuick` it takes few samples of small clusters, only to try the bench. */
export type Bench = {
  readonly isQuick: boolean;
  readonly withSite: <Result>(size: number, work: (site: Site) => Promise<Result>) => Promise<Result>;
};

/** A part of the bench. It returns every single value, and the Markdown that shows them. */
export type Part = (bench: Bench) => Promise<{ readonly values: unknown; readonly text: string }>;
