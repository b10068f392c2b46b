import type { Clock, Millis } from '../../base/time.ts';
import { allHosts, type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { isRefusedLogin } from '../../host/connection-problem.ts';
import type { HostState } from '../../host/host-state.ts';
import type { Session } from '../model.ts';

/** The part of a session through which a change sees the cluster. */
export type PolledSession = Pick<Session, 'snapshot' | 'subscribe' | 'pollNow'>;

/** The time between two checks of a changed view, unless a step's own poll is answered. */
const viewInterval: Millis = 500;
/** Answers that arrive within this time are checked together. */
export const groupTime: Millis = 20;
/** How often all peers are polled if the polls are only periodic refreshes. */
const renewalInterval: Millis = 5_000;

/** Whether a host has answered a poll that began at `since` or later. */
export const isPolledSince = ({ poll }: HostState, since: Millis): boolean =>
  poll?.kind === 'report' && poll.at - poll.took >= since;

/** Returns the peers, and the other hosts of the change. */
const hostsOfChange = ({ peers, outside, change }: ClusterView): readonly HostState[] => [
  ...peers.map(({ host }) => host),
  ...outside.filter(({ peer }) => changedHosts(change).includes(peer.address)),
];

const hasRefusedLogin = ({ poll }: HostState): boolean => poll?.kind === 'silent' && isRefusedLogin(poll.why);

/** Polls the cluster when a change asks for it, and calls `onNewView` at a pace at which the checks can follow. */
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

  const haveAllAnswered = () =>
    hostsOfChange(session.snapshot().view).every((host) => isPolledSince(host, polledAt));

  const unsubscribe = session.subscribe(() => {
    if (awaitsPoll && haveAllAnswered()) {
      // Waiting longer would bring no newer report.
      awaitsPoll = false;
      notifyIn(groupTime);
    } else if (cancelTimer === null) notifyIn(viewInterval);
  });

  return {
    /**
     * Polls the hosts. `renews`: it is only a periodic refresh, which is skipped if the last poll is recent. Polling
     * logs in again, so hosts that refused the login are left out unless a person retries.
     */
    poll: ({ renews = false, isRetry = false } = {}): void => {
      if (renews && clock.now() - polledAt < renewalInterval) return;
      polledAt = clock.now();
      awaitsPoll = true;
      const hosts = allHosts(session.snapshot().view);
      if (isRetry || !hosts.some(hasRefusedLogin)) session.pollNow();
      else session.pollNow(hosts.filter((host) => !hasRefusedLogin(host)).map(({ peer }) => peer.address));
    },
    stop: (): void => {
      unsubscribe();
      cancelTimer?.();
    },
  };
};
