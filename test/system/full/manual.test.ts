import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'vitest';
import { changeKindsByCommand } from '../../../source/cli/change/arguments.ts';
import { startDemo } from '../../../source/demo/cluster.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { runCli } from '../../support/program/cli.ts';
import { type Example, examples } from '../../support/program/manual.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

/** Commands that need a terminal, or never end. */
const interactive =
  /^weave-console(?: (?:demo|resume|open|rehearse|config edit)\b|$)| --watch| --ask-password/;
/** Shell syntax and placeholders, and a cluster that would be added to the config or reached through a bastion. */
const notForTheDemo = /[|<>$]| [A-Z]+(?= |$)|config add|ops@|--jump/;

/** The scenario for the commands of a page, where a healthy cluster with containers won't do. */
const scenarios: Readonly<Record<string, ScenarioName>> = {
  'docs/changes/adopt.md': 'not-uniform',
  'docs/changes/create.md': 'fresh-hosts',
  'docs/changes/heal.md': 'seeded-apart',
  'docs/changes/move.md': 'moved-host',
  'docs/changes/prime.md': 'idle',
  'docs/changes/remove-dead.md': 'dead-peer',
  'docs/changes/replace.md': 'dead-peer',
  'docs/changes/reset.md': 'returned-peer',
  'docs/changes/sync.md': 'drift',
  'docs/changes/upgrade.md': 'old-weave',
};

/** Puts the demo's hosts in the place of those of the manual's cluster. */
const inDemo = (text: string): string =>
  text.replaceAll('10.0.0.', '127.77.0.').replaceAll('10.0.1.', '127.78.0.');

/** Returns the arguments to run. A change needs a terminal, so its plan stands for it, or the check of its saved plan. */
const argumentsOf = ({ args }: Example, folder: string): readonly string[] => [
  ...(changeKindsByCommand.has(args[0] ?? '') ? ['plan'] : []),
  ...args.map((word) => (word.endsWith('.json') ? join(folder, word) : inDemo(word))),
  ...(args[0] === 'apply' && !args.includes('--check') ? ['--check'] : []),
];

/** Returns the first line of the page that the output lacks. They must come in order, and `…` stands for any text. */
const findMissingLine = (shown: readonly string[], printed: string): string | undefined => {
  const lines = printed.split('\n');
  let next = 0;
  return shown
    .filter((line) => line !== '' && line !== '…')
    .find((line) => {
      const parts = inDemo(line)
        .split('…')
        .map((part) => part.replace(/[^\w ]/g, '\\$&').replace(/ +/g, ' +'));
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
  it.for([...Map.groupBy(runnable, ({ page }) => scenarios[page] ?? 'containers')])(
    'work on the demo: $0',
    async ([scenario, all], { expect }) => {
      const demo = await startDemo({ scenario, seed: 7 });
      const { path, remove } = temporaryFolder();
      try {
        acceptMovedHosts(demo.configFile);
        cpSync('test/fixtures/released/15eb60d/journal', join(path, 'weave-console/journal'), {
          recursive: true,
        });
        const config = JSON.parse(readFileSync(demo.configFile, 'utf8'));
        config.clusters = { prod: Object.values(config.clusters)[0] };
        writeFileSync(join(path, 'weave-console/config.json'), JSON.stringify(config));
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
