import { readFileSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { pages } from '../../support/program/manual.ts';

// A manual is read only while it is short. To make room, drop what stands twice, or what a screen says by itself.

/** Counts the words of the pages whose path matches, as `wc -w` does. */
const countWords = (paths: RegExp): number =>
  pages.filter((page) => paths.test(page)).flatMap((page) => readFileSync(page, 'utf8').match(/\S+/g) ?? [])
    .length;

it.each([
  { readers: 'users', paths: /^README|^docs\/(?!development\/)/, limit: 26_000 },
  { readers: 'contributors', paths: /^docs\/development\//, limit: 12_719 },
])('the pages for $readers have at most $limit words', ({ paths, limit }) => {
  expect(countWords(paths)).toBeGreaterThan(0);
  expect(countWords(paths)).toBeLessThanOrEqual(limit);
});

it('the changelog is under 15 kB', () => {
  expect(statSync('CHANGELOG.md').size).toBeLessThan(15_000);
});
