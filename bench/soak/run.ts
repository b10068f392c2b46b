import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { bundle } from '../../scripts/bundle.ts';
import { numberParser } from '../../source/cli/options.ts';
import { startDemo } from '../../source/demo/cluster.ts';
import buildPrograms from '../../test/support/build-programs.ts';
import { openScreen } from '../../test/support/pty.ts';
import { round, SPEED, untilHealthy } from './round.ts';
import { lowest, measures, type Sample, shown, verdictOf } from './verdict.ts';

const SAMPLES = 6;

const { minutes, peers, leak } = new Command('npm run soak --')
  .option('--minutes <N>', 'how many rounds of faults, one a minute', numberParser('N', 2, 1440, true), 10)
  .option('--peers <N>', 'how many peers', numberParser('N', 6, 500, true), 100)
  .option('--leak', 'plant a leak, to see the soak fail')
  .exitOverride(({ exitCode }) => process.exit(exitCode && 2))
  .parse()
  .opts<{ minutes: number; peers: number; leak?: true }>();

const print = (line: string) => process.stdout.write(`${line}\n`);
const printRow = (cells: readonly string[]) => print(cells.map((cell) => cell.padStart(11)).join(''));

// An exit removes the cluster, the programs and the console.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
process.on('exit', await buildPrograms());
const demo = await startDemo({ scenario: 'healthy', peers, speed: SPEED, seed: 1 });
const folder = dirname(demo.configFile);
await bundle({ probe: join(import.meta.dirname, 'probe.ts') }, folder, { outExtension: { '.js': '.mjs' } });

const socket = join(folder, 'probe');
const connected = once(createServer().listen(socket), 'connection');
const screen = openScreen(
  ['--config', demo.configFile],
  { columns: 140, rows: 40 },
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
for (const { passes, text } of verdict) print(`${passes ? 'ok    ' : 'FAILED'} ${text}`);
process.exit(verdict.every(({ passes }) => passes) ? 0 : 1);
