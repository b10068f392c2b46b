import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { failureReporter } from './test/support/runner/failure-reporter.ts';
import { skipReporter } from './test/support/runner/skip-reporter.ts';

// A test's folder decides when it runs. See docs/development/ci.md.

/** The folders whose tests start real programs, built once before, and mostly wait. */
const startsPrograms = ['smoke', 'system', 'crash'];

/** The files in `test/system` that start no program, but only the site in memory. They share the workers of `slow`. */
const inMemory = [
  'advice/*',
  'journeys/second-fault',
  '{lock-schedules,settings}',
  'full/{add-several,heal,remove-dead,reset,restart,waiting-prime,whole-question}',
].map((files) => `test/system/${files}.test.ts`);

/** No test has a shorter limit of its own, which a busy machine would exceed. */
const longLimits = { testTimeout: 600_000, expect: { poll: { timeout: 150_000 } } };

const testsIn = (folder: string): string => `test/${folder}/**/*.test.{ts,tsx}`;

const { PROPERTY_SEED = '1', TEST_DEPTH = 'full' } = process.env;
if (!/^-?\d{1,10}$/.test(PROPERTY_SEED))
  throw new Error(`PROPERTY_SEED must be a whole number of at most 10 digits, not "${PROPERTY_SEED}".`);
if (!['sample', 'full'].includes(TEST_DEPTH))
  throw new Error(`TEST_DEPTH must be "sample" or "full", not "${TEST_DEPTH}".`);
const isSample = TEST_DEPTH === 'sample';

/** Begins with the longest files, and then those that mostly wait for programs. At the end of a run they would leave the cores idle. */
class WaitingFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]) {
    const rank = ({ project, moduleId }: TestSpecification) => {
      if (moduleId.includes('/test/system/long/')) return 0;
      return startsPrograms.includes(project.name) ? 1 : 2;
    };
    return (await super.sort(files)).toSorted((one, other) => rank(one) - rank(other));
  }
}

// Golden screens show the times of a log in local time.
process.env.TZ = 'UTC';

/** `npm test` runs `quick` and `smoke`. For the others, scripts ask for more workers than cores: most of them wait. */
export default defineConfig({
  plugins: [
    {
      // Vite doesn't know `with { type: 'text' }`.
      name: 'text-imports',
      transform: (text, path) =>
        /\.(?:sh|awk|pl)$/.test(path) ? `export default ${JSON.stringify(text)};` : null,
    },
  ],
  test: {
    reporters: ['default', skipReporter, failureReporter],
    // CI ends with the message of each failure, which by default has only 40 characters of a value.
    chaiConfig: { truncateThreshold: 300 },
    // No code is hot for long enough to repay V8's last compiler tier.
    execArgv: ['--no-turbofan'],
    exclude: isSample ? [testsIn('**/full')] : [],
    setupFiles: 'test/support/runner/seed-properties.ts',
    provide: { propertySeed: Number(PROPERTY_SEED), isSample },
    sequence: { sequencer: WaitingFirst },
    // Limits end a hang. They don't judge speed.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    projects: [
      {
        extends: true,
        test: {
          name: 'quick',
          // No test replaces a module, so that all files of a worker share what is loaded: a third of the time.
          isolate: false,
          // A test that lies in no other project's folder runs here, so that none is forgotten.
          include: [testsIn('**')],
          exclude: ['slow', ...startsPrograms].map(testsIn),
        },
      },
      {
        extends: true,
        test: { name: 'slow', isolate: false, include: [testsIn('slow'), ...inMemory], ...longLimits },
      },
      ...startsPrograms.map((name) => ({
        extends: true as const,
        test: {
          name,
          include: [testsIn(name)],
          exclude: inMemory,
          globalSetup: 'test/support/runner/build-programs.ts',
          // A console polls for as long as its test takes, so more tests at a time are more work.
          maxConcurrency: 2,
          ...longLimits,
        },
      })),
    ],
  },
});
