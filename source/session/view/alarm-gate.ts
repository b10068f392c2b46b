import type { Clock, Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { describeBrokenLinks } from '../../cluster/describe/broken-links.ts';
import { describePeer } from '../../cluster/describe/peer-status.ts';
import { collectFindings } from '../../findings/index.ts';

// A change writes a turn to the lock before it stops weave, but a watcher polls weave more often than it reads the lock.
// So a view with a new fault is held back until the lock was read once more.

/** How long a fault waits for the lock. One with a host that has fallen silent waits less, as the reading may hang there. */
const maxWait = { usual: 8_000, withSilentHost: 2_000 } as const satisfies Record<string, Millis>;

/** Returns a word for each thing that a view shows as wrong. */
const alarmsOf = (view: ClusterView): readonly string[] => [
  ...collectFindings(view).flatMap(({ severity, key }) => (severity === 'info' ? [] : key)),
  ...view.peers.flatMap((peer) => (describePeer(peer, view).tone === 'critical' ? peer.id : [])),
  ...describeBrokenLinks(view),
];

const silentCount = ({ peers }: ClusterView) => peers.filter(({ state }) => state === 'silent').length;

/** Decides whether a view may be shown. `onOpen` is called when one that was held back may. */
export function createAlarmGate(clock: Clock, onOpen: () => void) {
  // The overview's reader serves again once the console of its cluster has closed.
  const readers = new Set<() => Promise<unknown>>();
  let wait: { readonly since: Millis; isRead: boolean } | null = null;

  return {
    use: (reader: () => Promise<unknown>) => {
      readers.add(reader);
      return () => void readers.delete(reader);
    },
    holdsBack: (shown: ClusterView, next: ClusterView): boolean => {
      const readLock = [...readers].at(-1);
      if (readLock === undefined) return false;
      if (wait === null) {
        const known = new Set(alarmsOf(shown));
        if (alarmsOf(next).every((alarm) => known.has(alarm))) return false;
        const begun = { since: clock.now(), isRead: false };
        wait = begun;
        void readLock().finally(() => {
          begun.isRead = true;
          onOpen();
        });
      }
      const limit = silentCount(next) > silentCount(shown) ? maxWait.withSilentHost : maxWait.usual;
      if (wait.isRead || clock.now() - wait.since >= limit) wait = null;
      return wait !== null;
    },
  };
}
