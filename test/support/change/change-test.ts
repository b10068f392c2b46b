import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach } from 'vitest';
import type { DemoOptions } from '../../../source/demo/cluster.ts';
import type { LockRecord } from '../../../source/lock/record.ts';
import type { ActiveChange, ChangeRequest, TypedConsent } from '../../../source/session/change/model.ts';
import { type ConsoleParts, openConsole, type TestConsole, withGoal } from './change-console.ts';
import { type Driven, drive, type Human } from './change-driver.ts';
import { openSite, type Site } from './change-site.ts';

/** The addresses of the first `count` hosts of a demo. */
export const addresses = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `127.77.0.${11 + index}`);

/** Starts a change, which takes the lock. Throws if it is refused. */
export const begin = async (
  { service }: Pick<TestConsole, 'service'>,
  request: ChangeRequest,
  consent?: TypedConsent,
): Promise<ActiveChange> => {
  const begun = await service.begin(await withGoal(service, request), consent);
  if (!begun.ok) throw new Error(`${begun.why} ${JSON.stringify(begun.lock)}`);
  return begun.maintenance;
};

/** Runs a change to its end. */
export const run = async (console: TestConsole, request: ChangeRequest, human: Human = {}): Promise<Driven> =>
  drive(await begin(console, request), human, console.personClock);

/** Waits until the last holder of the lock is gone; returns what it left unfinished. */
export const unfinished = async ({ service }: TestConsole): Promise<LockRecord> => {
  for (;;) {
    const shown = await service.lock();
    if (shown.kind === 'left-behind' && shown.record !== null) return shown.record;
    if (shown.kind === 'free') throw new Error('There is nothing to resume.');
  }
};

/** Resumes what another console left, as soon as its lease has expired. */
export const resume = async (console: TestConsole): Promise<ActiveChange> => {
  for (;;) {
    const got = await console.service.resume(await unfinished(console));
    if (got.ok) return got.maintenance;
  }
};

/** A demo cluster and consoles for it. All of them end after each test. */
export const changeTest = () => {
  let site: Site | null = null;
  const consoles: TestConsole[] = [];
  afterEach(async () => {
    for (const one of consoles.splice(0)) await one.close();
    await site?.stop();
    site = null;
  });
  return {
    openSite: async (options: Partial<DemoOptions> = {}): Promise<Site> => {
      site = await openSite(options);
      return site;
    },
    /** A console of this person, with a journal of its own. */
    openConsole: (who = 'anna', parts: Partial<ConsoleParts> = {}): TestConsole => {
      if (site === null) throw new Error('There is no site yet.');
      const journal = join(site.folder, who);
      mkdirSync(journal, { recursive: true });
      const one = openConsole({ config: site.demo.configFile, journal, who, speed: 4, ...parts });
      consoles.push(one);
      return one;
    },
    /** As if this person's program had crashed. */
    closeConsole: async (one: TestConsole): Promise<void> => {
      consoles.splice(consoles.indexOf(one), 1);
      await one.close();
    },
  };
};
