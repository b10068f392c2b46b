import type { Cleanup } from './cleanup.ts';
import { end, forkModule, messagesOf } from './processes.ts';
import type { Site } from './site.ts';

const hour = 3_600_000;

/** `isWhole`: without summaries, as during a change. */
export type Refreshes = { readonly times: number; readonly isWhole: boolean };

/** Opens a session in a process of its own. It polls once, and then only for `refresh`, which gives the ms of each. */
export const startSession = async (site: Site, size: number, cleanup: Cleanup) => {
  const child = forkModule('session-worker.ts', [site.config(size, hour)]);
  const stop = () => end(child);
  cleanup.add(stop);
  const messages = messagesOf<readonly number[]>(child, `the session on ${size} peers`);
  const refresh = (times: number, isWhole = false): Promise<readonly number[]> => {
    child.send({ times, isWhole } satisfies Refreshes);
    return messages.next(120_000);
  };
  await messages.next(120_000);
  // The first ones compile code, and end logins that were late.
  await refresh(3);
  return { refresh, stop };
};
