import { defineConfig } from 'vitest/config';
import usual from '../../vitest.config.ts';
import { failureReporter } from '../support/runner/failure-reporter.ts';

/** The tests on Debian's kernel. Their files don't end in `.test.ts`, so no other command boots a machine. */
export default defineConfig({
  plugins: usual.plugins,
  test: { include: ['test/kernel/*.real.ts'], reporters: ['verbose', failureReporter], hookTimeout: 900_000 },
});
