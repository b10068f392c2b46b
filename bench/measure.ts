import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cleanup } from './cleanup.ts';
import { anyFrame, fullGrid, type Start, startConsole } from './console.ts';
import type { Plan } from './options.ts';
import { onOneCore, run } from './processes.ts';
import { startSession } from './session.ts';
import type { Site } from './site.ts';
import { each, repeat } from './stats.ts';
import { openMasters, tools } from './tools.ts';

// All times are ms.

export type Bench = { readonly site: Site; readonly plan: Plan; readonly cleanup: Cleanup };

/** The sshd processes of the last contestant end meanwhile. */
const rest = (size: number) => sleep(300 + size * 5);

const timeUntil = async (
  { site, cleanup }: Bench,
  size: number,
  holds: typeof anyFrame,
  start?: Start,
): Promise<number> => {
  await rest(size);
  const screen = startConsole(site, size, cleanup, start);
  return screen.until(holds.name, holds).finally(screen.stop);
};

/** From the start of the process to its first frame. */
export const measureStarts = async (bench: Bench) => {
  const newCache = () => ({ XDG_CACHE_HOME: mkdtempSync(join(bench.site.folder, 'cache-')) });
  const executable: Start = { program: 'executable', env: newCache() };
  // One use leaves the compiled code.
  for (const start of [{}, executable]) await (await settledConsole(bench, 25, start)).stop();
  const frame = (start: Start) => onOneCore(bench.site.sshd.pid, () => timeUntil(bench, 5, anyFrame, start));
  return repeat(bench.plan.starts, async () => ({
    package: await frame({}),
    firstTime: await frame({ env: newCache() }),
    executable: await frame(executable),
    newExecutable: await frame({ ...executable, env: newCache() }),
    askingSsh: await frame({ ...executable, asksSsh: true }),
    crowded: await timeUntil(bench, 5, anyFrame, executable),
    node: (await run(process.execPath, ['-e', ''], { limit: 5000, env: bench.site.env })).took,
  }));
};

/** All run in turn in each round, so that what else the machine does falls on all alike. */
export const compare = async (bench: Bench, size: number) => {
  const { site, plan, cleanup } = bench;
  const askAll = (masters: boolean) =>
    each(tools, (tool) => rest(size).then(() => tool.ask(site, size, masters)));
  const first = await repeat(plan.rounds, async () => ({
    console: await timeUntil(bench, size, fullGrid),
    askingSsh: await timeUntil(bench, size, fullGrid, { asksSsh: true }),
    tools: await askAll(false),
  }));
  const session = await startSession(site, size, cleanup);
  const closeMasters = await openMasters(site, size, cleanup);
  const again = await repeat(plan.rounds, async () => ({
    refreshes: await session.refresh(plan.refreshes),
    tools: await askAll(true),
  }));
  await closeMasters();
  await session.stop();
  return { size, first, again };
};

export const measureGrowth = async ({ site, plan, cleanup }: Bench, size: number) => {
  const screen = startConsole(site, size, cleanup);
  const grid = await screen.until('the full grid', fullGrid, 120_000);
  await sleep(plan.idleTime / 3);
  const memory = screen.memory();
  await screen.stop();
  await rest(size);
  const session = await startSession(site, size, cleanup);
  const refreshes = await session.refresh(plan.refreshes);
  const whole = await session.refresh(plan.rounds, true);
  await session.stop();
  await rest(size);
  return { size, grid, memory, refreshes, whole };
};

/** A console that has read all hosts and the lock once. */
const settledConsole = async ({ site, cleanup }: Bench, size: number, start?: Start) => {
  const screen = startConsole(site, size, cleanup, start);
  await screen.until('the lock', ([header = '']) => header.includes('lock free'));
  await sleep(3000);
  return screen;
};

/** Percent of a core while nobody presses a key. */
export const measureIdle = async (bench: Bench): Promise<number> => {
  const screen = await settledConsole(bench, bench.plan.idleSize);
  const [before, began] = [screen.cpu(), performance.now()];
  await sleep(bench.plan.idleTime);
  const percent = ((screen.cpu() - before) / (performance.now() - began)) * 100;
  await screen.stop();
  return percent;
};

/** From a key to the bytes of its frame. */
export const measureKeys = async (bench: Bench): Promise<readonly number[]> => {
  const screen = await onOneCore(bench.site.sshd.pid, () => settledConsole(bench, bench.plan.keySize));
  // Down two pages and up again, so that keys scroll; at odd moments, so that some meet an update.
  const keys = Array.from({ length: bench.plan.keys }, (_, turn) => (turn % 120 < 60 ? 'j' : 'k'));
  const times = await each(keys, (key) => sleep(30 + Math.random() * 60).then(() => screen.press(key)));
  await screen.stop();
  return times;
};

/** From the moment in which the peers have the first ring to the bytes that say so on the prime screen. */
export const measurePrimes = async ({ site, plan, cleanup }: Bench): Promise<readonly number[]> => {
  const size = plan.primeSize;
  const says = (text: string) => (lines: readonly string[]) => lines.some((line) => line.includes(text));
  site.elect(size, true);
  const screen = startConsole(site, size, cleanup, { command: ['prime', '--read-only'] });
  const times = await repeat(plan.primes, async () => {
    site.elect(size, true);
    await screen.until('a prime that waits', says('weave prime is waiting on'));
    // At odd moments of the rhythm in which the console looks.
    await sleep(1000 + Math.random() * 800);
    return screen.after(() => site.elect(size, false), 'the end of a prime', says('prime: done'));
  });
  await screen.stop();
  return times;
};
