import { assert, expect, it } from 'vitest';
import type { Slowness } from '../../../source/host/slowness.ts';
import { MemoryFiles } from '../../simulation/world/files.ts';
import { Host } from '../../simulation/world/host.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const READING_TIMES: Readonly<Record<string, number>> = { probe: 15_000, inspect: 45_000 };

/** A host that needs longer for the reading of a change than such a reading lasts on a quick one. */
class SlowHost extends Host {
  readonly readings: string[] = [];

  override slowness(): Slowness {
    return { factor: 10, startTime: 100 };
  }

  override async run(...[command, ...rest]: Parameters<Host['run']>) {
    const time = READING_TIMES[command.name];
    if (time !== undefined) {
      this.readings.push(command.name);
      await this.machine.sleep(time);
    }
    return super.run(command, ...rest);
  }
}

const { openSite, openConsole, asked } = memoryTest();
const [h1 = ''] = addresses(1);
const restart = { kind: 'restart-peer', target: h1, reason: '' } as const;

async function open() {
  const site = await openSite({
    peers: 3,
    spares: 0,
    kind: { filesOf: () => new MemoryFiles(''), hostOf: (machine) => new SlowHost(machine) },
  });
  const pass = (time: number) => new Promise<void>((resolve) => site.world.after(time, resolve));
  const console = openConsole();
  await console.service.prepare(null);
  return {
    console,
    pass,
    count: (name: string) =>
      site.hosts.map((host) => (host as SlowHost).readings.filter((one) => one === name).length),
  };
}

it('a dashboard leaves a slow host alone for nine times as long as its reading took', async () => {
  const { pass, count } = await open();
  // The files of these hosts look new at the first glance, which costs a second reading.
  await pass(150_000);
  expect(count('probe')).toEqual([2, 2, 2]);
  await pass(30_000);
  expect(count('probe')).toEqual([3, 3, 3]);
});

it('a plan reads slow hosts once while a person reads it, and again before it is too old', async () => {
  const { console, pass, count } = await open();
  assert(console.service.plan(restart).ok);
  await pass(120_000);
  expect(count('inspect')).toEqual([1, 1, 1]);
  await pass(200_000);
  expect(count('inspect')).toEqual([2, 2, 2]);
});

it('one reading of slow hosts serves the pre-check and the first question', async () => {
  const { console, pass, count } = await open();
  await asked(await begin(console, restart), 'stop');
  await pass(60_000);
  expect(count('inspect')).toEqual([1, 1, 1]);
});
