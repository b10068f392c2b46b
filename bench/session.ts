import { end, forkModule, messagesOf } from './processes.ts';
import type { Site } from './site/site.ts';

/** Opens a session in a process of its own. It polls only for `refresh`, which returns the ms of each refresh. */
export const startSession = async (site: Site) => {
  const child = forkModule('session-worker.ts', [site.config], site.env);
  const stop = () => end(child);
  site.cleanup.add(stop);
  const messages = messagesOf<readonly number[]>(child, `the session on ${site.hosts.length} peers`);
  const refresh = (times: number): Promise<readonly number[]> => {
    child.send(times);
    return messages.next(120_000);
  };
  await messages.next(120_000);
  return { refresh, stop };
};
