import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { openTallConsole, timeChange } from '../change/time-change.ts';
import type { Cleanup } from '../cleanup.ts';
import { programs } from '../console.ts';
import { figure, seconds, table } from '../markdown.ts';
import { CannotMeasure, end } from '../processes.ts';
import { inTurns, median } from '../stats.ts';
import type { Part } from './part.ts';

/** The part of the line of `demo --headless` that is needed here. */
type Demo = { readonly config: string; readonly spares: readonly [{ readonly address: string }] };

/** Starts a demo cluster of this size, and returns how long it takes to add a host to it. */
const timeAdd = async (size: number, home: string, cleanup: Cleanup): Promise<number> => {
  const [node, cli] = programs.package;
  const demo = spawn(node, [cli, 'demo', '--headless', '--peers', `${size}`], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  cleanup.add(() => end(demo));
  try {
    const firstLine = await createInterface(demo.stdout)[Symbol.asyncIterator]().next();
    if (firstLine.done) throw new CannotMeasure('the demo did not start');
    const { config, spares }: Demo = JSON.parse(firstLine.value);
    const { done } = await timeChange(
      openTallConsole([node, cli, 'add', spares[0].address, '--config', config], home, cleanup),
    );
    return done;
  } finally {
    await end(demo);
  }
};

/** Measures how the time of `add` grows with the number of simulated peers. */
export const addGrowth: Part = async ({ isQuick, rounds, cleanup }) => {
  const home = mkdtempSync(join(tmpdir(), 'weave-bench-add-'));
  cleanup.addFolder(home);
  const contestants = [5, isQuick ? 10 : 25].map((size) => ({
    name: `${size} peers`,
    measure: () => timeAdd(size, home, cleanup),
  }));
  const values = await inTurns(rounds, contestants);
  const [small = Number.NaN, large = Number.NaN] = Object.values(values).map(median);
  const text = table([
    [`simulated, median of ${rounds}`, ...Object.keys(values), 'growth'],
    ['add', seconds(small), seconds(large), `${figure(large / small)} times`],
  ]);
  return { values, text };
};
