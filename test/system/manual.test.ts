import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'vitest';
import { changeKindsByCommand } from '../../source/cli/change/plan.ts';
import { startDemo } from '../../source/demo/cluster.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import { runCli } from '../support/cli.ts';
import { temporaryFolder } from '../support/keys.ts';
import { type Example, examples } from '../support/manual.ts';

/** Commands that need a terminal, or never end. */
const interactive =
  /^weave-console(?: (?:demo|resume|open|rehearse|config edit)\b|$)| --watch| --ask-password/;
/** Shell syntax, placeholders, and names from the reader's own cluster. */
const notForTheDemo = /[|<>$]| [A-Z]+(?= |$)|\b(?:prod|web1|10\.0\.0\.)/;

/** Returns the arguments to run. A change needs a terminal, so its plan stands for it. */
const argumentsOf = ({ args }: Example, folder: string): readonly string[] => [
  ...(changeKindsByCommand.has(args[0] ?? '') ? ['plan'] : []),
  ...args.map((word) => (word.endsWith('.json') ? join(folder, word) : word)),
];

/** Returns the first line of the page that the output lacks. They must come in order, and `…` stands for any text. */
const findMissingLine = (shown: readonly string[], printed: string): string | undefined => {
  const lines = printed.split('\n');
  let next = 0;
  return shown
    .filter((line) => line !== '' && line !== '…')
    .find((line) => {
      const parts = line.split('…').map((part) => part.replace(/[^\w ]/g, '\\$&'));
      const pattern = new RegExp(`^${parts.join('.*')}$`);
      next = lines.findIndex((one, at) => at >= next && pattern.test(one)) + 1;
      return next === 0;
    });
};

/** Adds the host keys for the address that a moved host has, as a person does by answering the console's question. */
const acceptMovedHosts = (configFile: string): void => {
  const file = join(dirname(configFile), 'known_hosts');
  appendFileSync(file, readFileSync(file, 'utf8').replaceAll('127.77.', '127.78.'));
};

const runnable = examples.filter(({ line }) => !interactive.test(line) && !notForTheDemo.test(line));

describe.concurrent('the commands of the manual', () => {
  it.for([...Map.groupBy(runnable, ({ scenario }) => scenario)])(
    'work on the demo: $0',
    async ([scenario, all], { expect }) => {
      const demo = await startDemo({ scenario: scenario as ScenarioName, seed: 7 });
      const { path, remove } = temporaryFolder();
      try {
        acceptMovedHosts(demo.configFile);
        cpSync(demo.configFile, join(path, 'weave-console/config.json'));
        cpSync('test/fixtures/released/15eb60d/journal', join(path, 'weave-console/journal'), {
          recursive: true,
        });
        const runs = new Map<string, Awaited<ReturnType<typeof runCli>>>();
        for (const example of all) {
          const args = argumentsOf(example, path);
          const ran =
            runs.get(`${args}`) ?? (await runCli(args, { XDG_CONFIG_HOME: path, XDG_STATE_HOME: path }));
          runs.set(`${args}`, ran);
          const told = `${example.page}: ${example.line}\n${ran.stdout}${ran.stderr}`;
          // A scenario has findings on purpose, but must not block the plan of its repair.
          const mayFind = args[0] !== 'plan' && scenario !== 'containers';
          expect.soft(mayFind ? [0, 3] : [0], told).toContain(ran.code);
          expect.soft(findMissingLine(example.output, ran.stdout), told).toBeUndefined();
        }
      } finally {
        remove();
        await demo.stop();
      }
    },
  );
});
