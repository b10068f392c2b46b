import { afterEach } from 'vitest';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { type Answer, asked, confirm, drive, type Human, patience } from './change-driver.ts';
import {
  type MemoryConsoleParts,
  type MemoryOptions,
  type MemorySite,
  openMemorySite,
} from './memory-site.ts';

/**
 * The twin of `changeTest` for the special cases of procedures. No real script runs, so it proves nothing about one.
 * Minutes pass here in a real second: wait only with the functions that it returns, and never with a real timer.
 */
export const memoryTest = () => {
  let site: MemorySite | null = null;
  afterEach(() => {
    site?.stop();
    site = null;
  });
  const current = (): MemorySite => {
    if (site === null) throw new Error('There is no site yet.');
    return site;
  };
  const clock = () => current().personClock;
  return {
    openSite: async (options?: MemoryOptions): Promise<MemorySite> => {
      site = await openMemorySite(options);
      return site;
    },
    /** A console of this person, with a journal of its own. */
    openConsole: (who = 'anna', parts?: MemoryConsoleParts) => current().connect(who, parts),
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
