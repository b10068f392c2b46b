import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterEach } from 'vitest';
import { addPast } from '../../../source/demo/past.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { loopbackAddress } from '../../../source/demo/testbed.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { openJournal } from '../../../source/disk/journal.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import type { ConsoleParts } from '../../simulation/console.ts';
import { Process } from '../../simulation/world/process.ts';
import { scaledClock, type TestConsole } from './change-console.ts';
import { type Answer, asked, confirm, drive, type Human, patience } from './change-driver.ts';
import { type MemoryOptions, openMemorySite } from './memory-site.ts';

type Options = Omit<MemoryOptions, 'scenario'> & { readonly scenario?: ScenarioName };

/** Opens the site with the hosts and the past of a demo over SSH, and lets time pass until `stop`. */
const openTwin = async ({ scenario = 'healthy', ...options }: Options = {}) => {
  const site = await openMemorySite({
    scenario: (testbed) => setUpScenario(scenario, testbed).then(() => addPast(testbed)),
    spares: scenario === 'fresh-hosts' ? 0 : 2,
    seed: 7,
    cluster: `demo-${scenario}`,
    addressOf: (n) => loopbackAddress(`h${n}`),
    ...options,
  });
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-change-'));
  const stopped = Promise.withResolvers<void>();
  // The event loop must turn, because the test runner needs it to end the test.
  const time = site.complete(stopped.promise, setImmediate);
  return {
    ...site,
    /** Holds a folder of journals for each person. */
    folder,
    // As over SSH, a console waits four times as fast as its person.
    personClock: scaledClock(new Process(site.world, seededRandom(2)), 1 / 4),
    stop: (): Promise<void> => {
      stopped.resolve();
      return time.finally(() => rmSync(folder, { recursive: true, force: true }));
    },
  };
};

type Twin = Awaited<ReturnType<typeof openTwin>>;

/**
 * The twin of `changeTest` for the special cases of procedures. No real script runs, so it proves nothing about one.
 * Minutes pass here in a real second: wait only with the functions that it returns, and never with a real timer.
 */
export const memoryTest = () => {
  let site: Twin | null = null;
  afterEach(async () => {
    const last = site;
    site = null;
    await last?.stop();
  });
  const current = (): Twin => {
    if (site === null) throw new Error('There is no site yet.');
    return site;
  };
  const clock = () => current().personClock;
  return {
    openSite: async (options?: Options): Promise<Twin> => {
      site = await openTwin(options);
      return site;
    },
    /** A console of this person, with a journal of its own. */
    openConsole: (who = 'anna', parts: Partial<ConsoleParts> = {}): TestConsole => {
      const { connect, folder, personClock } = current();
      const { session, service, kill } = connect(who, {
        interval: 2_000,
        openJournal: (run) => openJournal(join(folder, who), run),
        ...parts,
      });
      return { session, service, personClock, close: async () => kill() };
    },
    drive: (change: ActiveChange, human?: Human) => drive(change, human, clock()),
    asked: (change: ActiveChange, id: string) => asked(change, id, clock()),
    confirm: (change: ActiveChange, id: string, answer?: Answer) => confirm(change, id, answer, clock()),
    /** Repeats an assertion until it holds, as `expect.poll` does in real time. */
    eventually: async (assert: () => unknown): Promise<void> => {
      const limit = clock().now() + patience;
      for (;;) {
        try {
          await assert();
          return;
        } catch (failure) {
          if (clock().now() > limit) throw failure;
        }
        await new Promise<void>((resolve) => clock().after(100, resolve));
      }
    },
  };
};
