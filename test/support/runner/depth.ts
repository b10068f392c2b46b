import { inject } from 'vitest';

declare module 'vitest' {
  interface ProvidedContext {
    /** Whether TEST_DEPTH is `sample`. See docs/development/ci.md. */
    isSample: boolean;
  }
}

/** Picks a figure or a list by the depth of this run. */
export const byDepth = <T>(choices: { readonly sample: T; readonly full: T }): T =>
  inject('isSample') ? choices.sample : choices.full;

/** Returns all rows at full depth. A sample has the first one, and every `nth` from there. */
export const sampleEvery = <T>(nth: number, rows: readonly T[]): readonly T[] =>
  byDepth({ sample: rows.filter((_, at) => at % nth === 0), full: rows });

/** Options for `describe` or `it` that leave it out of a sample. */
export const fullOnly = byDepth({ sample: { skip: true }, full: {} });
