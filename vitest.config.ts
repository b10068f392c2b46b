import { configDefaults, defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { skipReporter } from './test/support/skip-reporter.ts';

/** Tests that lie beside quick ones, but run a real sshd, many shells or whole simulations. */
const systemElsewhere = [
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
  system: ['test/system', 'test/journeys', 'test/advice', ...systemElsewhere],
  crash: ['test/crash'],
};

/** Tests like those of `npm test` that take too long for it. They run with the system tests. */
const slow = [
  'test/cluster/members/discovery.test.ts',
  'test/demo/{cluster,scenarios,traffic,world/traces}.test.ts',
  'test/findings/true-findings.test.ts',
  'test/remote/{report,tombstones,traffic,upgrade,weave}.test.ts',
  'test/scripts/bundle.test.ts',
  'test/session/prime-screen.test.ts',
  'test/setups',
  'test/simulation/schedule.test.ts',
  'test/ssh/{jump,rekey,ssh-query}.test.ts',
  'test/ui/{app,change-keys,dashboard,last-change,offered-keys,opening}.test.ts',
  'test/ui/{host-names,traffic,true-screens,whole-question}.test.ts',
  'test/ui/components.test.tsx',
  'test/ui/overview',
];

/** Files that a sample leaves out. docs/development/ci.md says what covers their subjects there. */
const fullOnly = [
  'test/crash/{lock-race,new-hosts,repairs,simulate,upgrade}.test.ts',
  'test/demo/recorded/answers.test.ts',
  'test/journeys/{clusters,faults,logins,resume,suspend,terminals}.test.ts',
  'test/system/{add-several,create,heal,minority,move,prime,remove-dead,reset,restart,sync}.test.ts',
  'test/system/{locked-out,manual,rehearse,setups,setups-property,snapshot,timeline}.test.ts',
  'test/system/{real-sshd,simulated-scripts,ssh-servers,sudo-rs,whole-question}.test.ts',
];

const below = (paths: readonly string[]): string[] =>
  paths.map((path) => (/\.tsx?$/.test(path) ? path : `${path}/**/*.test.{ts,tsx}`));

const { PROPERTY_SEED = '1', TEST_DEPTH = 'full' } = process.env;
if (!/^-?\d{1,10}$/.test(PROPERTY_SEED))
  throw new Error(`PROPERTY_SEED must be a whole number of at most 10 digits, not "${PROPERTY_SEED}".`);
if (!['sample', 'full'].includes(TEST_DEPTH))
  throw new Error(`TEST_DEPTH must be "sample" or "full", not "${TEST_DEPTH}".`);
const isSample = TEST_DEPTH === 'sample';

const without = (...paths: readonly string[]): string[] => [
  ...configDefaults.exclude,
  ...below(isSample ? [...paths, ...fullOnly] : paths),
];

/** Begins with the files that start programs. They mostly wait, so at the end of a run they would leave the cores idle. */
class WaitingFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]) {
    const rank = ({ project }: TestSpecification) => (project.name in started ? 0 : 1);
    return (await super.sort(files)).toSorted((one, other) => rank(one) - rank(other));
  }
}

// Golden screens show the times of a log in local time.
process.env.TZ = 'UTC';

/** `npm test` runs `fast` and `smoke`. For the others, scripts ask for more workers than cores: most of them wait. */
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
    provide: { propertySeed: Number(PROPERTY_SEED), isSample },
    sequence: { sequencer: WaitingFirst },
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
          exclude: without(...Object.values(started).flat(), ...slow),
        },
      },
      { extends: true, test: { name: 'slow', isolate: false, include: below(slow), exclude: without() } },
      ...Object.entries(started).map(([name, folders]) => ({
        extends: true as const,
        test: {
          name,
          include: below(folders),
          exclude: without(),
          globalSetup: 'test/support/build-programs.ts',
          // A console polls for as long as its test takes, so more tests at a time are more work.
          maxConcurrency: 2,
          testTimeout: 600_000,
          expect: { poll: { timeout: 150_000 } },
        },
      })),
    ],
  },
});
