import { configDefaults, defineConfig } from 'vitest/config';
import { skipReporter } from './test/support/skip-reporter.ts';

/** Tests that lie beside quick ones, but run a real sshd, many shells or whole simulations. */
const slow = [
  'test/cli/main.test.ts',
  'test/contracts',
  'test/demo/recorded/answers.test.ts',
  'test/lock/schedules.test.ts',
  'test/remote/{probe-bridge,probe-start,read-host,secrets-property}.test.ts',
  'test/simulation/found.test.ts',
  'test/ssh/{as-ssh,exec}.test.ts',
  'test/ssh/login',
  'test/ssh/openssh/system-ssh.test.ts',
];

/** These folders and files start real programs, built once before, and mostly wait. */
const started = {
  smoke: ['test/smoke'],
  system: ['test/system', 'test/journeys', 'test/advice', ...slow],
  crash: ['test/crash'],
};
const below = (paths: readonly string[]): string[] =>
  paths.map((path) => (path.endsWith('.ts') ? path : `${path}/**/*.test.{ts,tsx}`));

const { PROPERTY_SEED = '1' } = process.env;
if (!/^-?\d{1,10}$/.test(PROPERTY_SEED))
  throw new Error(`PROPERTY_SEED must be a whole number of at most 10 digits, not "${PROPERTY_SEED}".`);

/** `npm test` runs `fast` and `smoke`. The scripts ask for more workers than cores: most of them wait. */
// Golden screens show the times of a log in local time.
process.env.TZ = 'UTC';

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
    reporters: ['default', skipReporter],
    setupFiles: 'test/support/seed-properties.ts',
    provide: { propertySeed: Number(PROPERTY_SEED) },
    // Limits end a hang. They don't judge speed.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    projects: [
      {
        extends: true,
        test: {
          name: 'fast',
          // No test replaces a module, so that all files of a worker share what is loaded: a third of the time.
          isolate: false,
          include: below(['test']),
          exclude: [...configDefaults.exclude, ...below(Object.values(started).flat())],
        },
      },
      ...Object.entries(started).map(([name, folders]) => ({
        extends: true as const,
        test: {
          name,
          include: below(folders),
          globalSetup: 'test/support/build-programs.ts',
          testTimeout: 600_000,
          expect: { poll: { timeout: 150_000 } },
        },
      })),
    ],
  },
});
