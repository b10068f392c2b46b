import { setTimeout as sleep } from 'node:timers/promises';
import { settledConsole } from '../console.ts';
import { figure, table } from '../markdown.ts';
import type { Part } from './part.ts';

const PEERS = 25;

/** Measures the CPU time of an open console while nobody presses a key. */
export const idle: Part = ({ isQuick, withSite }) =>
  withSite(PEERS, async (site) => {
    const seconds = isQuick ? 5 : 30;
    const screen = await settledConsole(site);
    const before = screen.cpu();
    const began = performance.now();
    await sleep(seconds * 1000);
    const percent = ((screen.cpu() - before) / (performance.now() - began)) * 100;
    const text = table([
      [`${PEERS} peers, for ${seconds} s`, 'measured'],
      ['CPU time', `${figure(percent)} % of a core`],
    ]);
    return { values: { percent }, text };
  });
