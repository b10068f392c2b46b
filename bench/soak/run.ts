import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { bundle } from '../../source/bundle/bundle.ts';
import { numberParser } from '../../source/cli/options.ts';
import { startDemo } from '../../source/demo/cluster.ts';
import { openScreen } from '../../test/support/program/pty.ts';
import buildPrograms from '../../test/support/runner/build-programs.ts';
import { describeMachine } from '../machine.ts';
import { table, withSection } from '../markdown.ts';
import { conditions } from '../site/conditions.ts';
import { round, SPEED, untilHealthy } from './round.ts';
import { FEWEST_ROUNDS, lowest, measures, type Sample, shown, verdictOf } from './verdict.ts';

const SAMPLES = 6;

const { minutes, peers, containers, leak, write } = new Command('npm run soak --')
  .option(
    '--minutes <N>',
    'how long it runs, with one round of faults a minute',
    numberParser('N', FEWEST_ROUNDS, 1440, { whole: true }),
    30,
  )
  .option('--peers <N>', 'how many peers', numberParser('N', 6, 500, { whole: true }), 25)
  .option(
    '--containers <N>',
    'how many containers on each peer',
    numberParser('N', 6, 200, { whole: true }),
    conditions.containers,
  )
  .option('--write', 'put the figures into docs/development/soak.md')
  .option('--leak', 'plant a leak, to see the soak fail')
  .exitOverride(({ exitCode }) => process.exit(exitCode && 2))
  .parse()
  .opts<{ minutes: number; peers: number; containers: number; leak?: true; write?: true }>();

const print = (line: string) => process.stdout.write(`${line}\n`);
const printRow = (cells: readonly string[]) => print(cells.map((cell) => cell.padStart(11)).join(''));

const machine = describeMachine();
// An exit removes the cluster, the programs and the console.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
process.on('exit', await buildPrograms());
const demo = await startDemo({ scenario: 'healthy', peers, containers, speed: SPEED, seed: 1 });
const folder = dirname(demo.configFile);
await bundle({ probe: join(import.meta.dirname, 'probe.ts') }, folder, { outExtension: { '.js': '.mjs' } });

const socket = join(folder, 'probe');
const connected = once(createServer().listen(socket), 'connection');
const screen = openScreen(
  ['--config', demo.configFile],
  { columns: 160, rows: 40 },
  {
    NODE_OPTIONS: `--expose-gc --disable-warning=ExperimentalWarning --import ${join(folder, 'probe.mjs')}`,
    XDG_STATE_HOME: folder,
    SOAK_SOCKET: socket,
    SOAK_LEAK: leak ? 'yes' : '',
  },
);
process.on('exit', () => screen.kill());
await untilHealthy(screen, peers);
const [probe] = (await connected) as [Socket];

const sample = async (): Promise<Sample> => {
  const some: Sample[] = [];
  while (some.length < SAMPLES) {
    await sleep(700);
    probe.write('?');
    some.push(JSON.parse(String(await once(probe, 'data', { signal: AbortSignal.timeout(60_000) }))));
  }
  return lowest(some);
};

printRow(['seconds', ...measures]);
const began = performance.now();
const samples: Sample[] = [];
for (let minute = 1; minute <= minutes; minute++) {
  await round(demo, screen, minute);
  await sleep(Math.max(0, began + minute * 60_000 - SAMPLES * 1000 - performance.now()));
  const now = await sample();
  samples.push(now);
  printRow([
    ((performance.now() - began) / 1000).toFixed(0),
    ...measures.map((name) => shown(name, now[name])),
  ]);
}

const verdict = verdictOf(samples);
const section = `${table([
  ['', 'after the warm-up', 'at the end', 'goal'],
  ...verdict.map(({ name, from, to, goal, passes }) => [name, from, passes ? to : `${to}, **failed**`, goal]),
])}

Measured by \`npm run soak -- --minutes ${minutes} --peers ${peers} --containers ${containers}\` on ${machine}.`;
print(`\n${section}`);
const page = join(import.meta.dirname, '../../docs/development/soak.md');
if (write) writeFileSync(page, withSection(readFileSync(page, 'utf8'), 'soak', section));
process.exit(verdict.every(({ passes }) => passes) ? 0 : 1);
