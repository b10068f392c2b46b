import type { Clock, Millis } from '../../base/time.ts';
import { allHosts, type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { isRefusedLogin } from '../../host/connection-problem.ts';
import type { HostState } from '../../host/host-state.ts';
import type { Session } from '../model.ts';

/** The part of a session through which a change sees the cluster. */
export type PolledSession = Pick<Session, 'snapshot' | 'subscribe' | 'pollNow'>;

/** How long updates of the view are collected before `onNewView`. The wait is cut short once a poll is complete. */
const viewInterval: Millis = 500;
/** Answers that arrive within this time are checked together. */
export const groupTime: Millis = 20;
/** A periodic refresh is skipped if the last poll began less than this long ago. */
const minRefreshInterval: Millis = 5_000;

/** Whether a host has answered a poll that began at `since` or later. */
export const isPolledSince = ({ poll }: HostState, since: Millis): boolean =>
  poll?.kind === 'report' && poll.at - poll.took >= since;

/** Returns the peers, and the other hosts of the change. */
const hostsOfChange = ({ peers, outside, change }: ClusterView): readonly HostState[] => [
  ...peers.map(({ host }) => host),
  ...outside.filter(({ peer }) => changedHosts(change).includes(peer.address)),
];

const hasRefusedLogin = ({ poll }: HostState): boolean => poll?.kind === 'silent' && isRefusedLogin(poll.why);

/**
 * Polls the cluster on behalf of a running change, and calls `onNewView` so that the change runs its checks again.
 * The calls are throttled, because the view changes with the answer of every single host.
 */
export const startChangePolls = (session: PolledSession, clock: Clock, onNewView: () => void) => {
  let polledAt: Millis = Number.NEGATIVE_INFINITY;
  /** Whether a step still waits for the answers to the poll at `polledAt`. */
  let awaitsPoll = false;
  let cancelTimer: (() => void) | null = null;

  const notifyIn = (delay: Millis): void => {
    cancelTimer?.();
    cancelTimer = clock.after(delay, () => {
      cancelTimer = null;
      onNewView();
    });
  };

  // A weave that is stopped, as on a host that has left, gives no report however long one waits.
  const hasAnswered = (host: HostState) =>
    host.poll?.kind === 'silent' ? host.poll.at >= polledAt : isPolledSince(host, polledAt);
  const haveAllAnswered = () => hostsOfChange(session.snapshot().view).every(hasAnswered);

  const unsubscribe = session.subscribe(() => {
    if (awaitsPoll && haveAllAnswered()) {
      // Waiting longer would bring no newer report.
      awaitsPoll = false;
      notifyIn(groupTime);
    } else if (cancelTimer === null) notifyIn(viewInterval);
  });

  return {
    /**
     * Polls the hosts. Set `renews` for a periodic refresh, and `isRetry` if the operator asked to try again.
     * A host that refused the SSH login is polled only on a retry, because each poll attempts another login.
     */
    poll: ({ renews = false, isRetry = false } = {}): void => {
      if (renews && clock.now() - polledAt < minRefreshInterval) return;
      polledAt = clock.now();
      awaitsPoll = true;
      const hosts = allHosts(session.snapshot().view);
      if (isRetry || !hosts.some(hasRefusedLogin)) session.pollNow(undefined, { isManual: isRetry });
      else session.pollNow(hosts.filter((host) => !hasRefusedLogin(host)).map(({ peer }) => peer.address));
    },
    stop: (): void => {
      unsubscribe();
      cancelTimer?.();
    },
  };
};
