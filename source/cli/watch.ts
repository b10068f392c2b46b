import type { ClusterView } from '../cluster/cluster-view.ts';
import { wasRead } from '../cluster/peer-state.ts';
import type { Session } from '../session/model.ts';

/** How long to wait for slow hosts once every peer was polled, in ms. */
const hostTimeout = 5000;

/** Says whether the first state is complete: every peer was polled, and its host was read or takes too long. */
export const createIsRead = (): ((view: ClusterView, now: number) => boolean) => {
  let polledAt: number | null = null;
  return ({ peers }, now) => {
    if (peers.some(({ host }) => host.poll === null)) return false;
    polledAt ??= now;
    return peers.every(wasRead) || now - polledAt > hostTimeout;
  };
};

/** Calls `decide` at each change until it returns something. `stopped`: the result if `stop` comes first. */
export const until = <T>(
  session: Pick<Session, 'subscribe'>,
  stop: Promise<void>,
  decide: () => T | null,
  stopped: T,
): Promise<T> =>
  new Promise((resolve) => {
    const end = (result: T): void => {
      unsubscribe();
      resolve(result);
    };
    const update = (): void => {
      const result = decide();
      if (result !== null) end(result);
    };
    const unsubscribe = session.subscribe(update);
    void stop.then(() => end(stopped));
    update();
  });
