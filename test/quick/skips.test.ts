import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { describeSkips } from '../support/runner/skip-reporter.ts';

it('says in one line what was left out, and what to install', () => {
  expect(describeSkips([['sshd'], [], ['sshd', 'root']])).toBe(
    'Left out 2 tests: 2 without sshd (install openssh-server); 1 without root (run as root).',
  );
  expect(describeSkips([[]])).toBeNull();
});

it('lets a test skip only through support/runner/requirements.ts', () => {
  const skipsByItself = /\b(?:it|test|describe)\.(?:skip|skipIf|runIf|todo)\b|\{ skip \}\) =>|\bskip: true/;
  const files = globSync('test/**/*.test.{ts,tsx}').filter((file) => file !== 'test/quick/skips.test.ts');
  expect(files.filter((file) => skipsByItself.test(readFileSync(file, 'utf8')))).toEqual([]);
});
