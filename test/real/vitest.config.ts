import { defineConfig } from 'vitest/config';
import usual from '../../vitest.config.ts';
import { failureReporter } from '../support/runner/failure-reporter.ts';

/** The tests on real clusters. Their files don't end in `.test.ts`, so no other command starts a lab. */
export default defineConfig({
  plugins: usual.plugins,
  test: {
    include: ['test/real/*.real.ts'],
    globalSetup: 'test/support/runner/build-programs.ts',
    reporters: ['verbose', failureReporter],
    disableConsoleIntercept: true,
    fileParallelism: false,
    maxConcurrency: Number(process.env.LABS ?? 1),
    testTimeout: 3_600_000,
    expect: { poll: { timeout: 90_000, interval: 2000 } },
  },
});
