import type { Clock, Millis } from '../../base/time.ts';
import { type ClusterView, changedHosts, type RunningChange } from '../../cluster/cluster-view.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostStates } from './host-states.ts';

/** How long to wait for the PEERS files after a change. */
const maxFilesWait: Millis = 20_000;

/**
 * Tracks the running change, whose effects the view must not report as findings. A change that has ended still counts
 * until the PEERS files were read again, since they say who is a member.
 */
export const createChangeTracker = (hosts: HostStates, clock: Clock) => {
  let running: RunningChange | null = null;
  let lastEnded: { readonly change: RunningChange; readonly endedAt: Millis } | null = null;

  return {
    /** Returns the change for the view that follows `previous`. */
    current: (previous: ClusterView): RunningChange | null => {
      if (running !== null) return running;
      if (lastEnded === null) return null;
      const { change, endedAt } = lastEnded;
      if (clock.now() - endedAt >= maxFilesWait * waitFactor(previous)) return null;
      const hasOldFiles = previous.peers.some(({ id }) => {
        const reading = hosts.get(id)?.reading;
        return reading?.kind === 'facts' && reading.at < endedAt;
      });
      return hasOldFiles ? change : null;
    },
    /** Sets the running change, or null at its end. Returns false if it is the same as before. */
    set: (next: RunningChange | null): boolean => {
      const isSame =
        next?.kind === running?.kind && changedHosts(next).join() === changedHosts(running).join();
      // `isPeer` is set once the change has verified whether its target is a peer. That is news even for the same
      // change.
      const hasMembershipResult = next?.isPeer !== undefined;
      if (isSame && !hasMembershipResult) return false;
      if (running !== null && next === null) lastEnded = { change: running, endedAt: clock.now() };
      running = next;
      return true;
    },
    /** Returns the time before which a reading may have outdated PEERS files. */
    filesChangedAt: (): Millis =>
      running === null && lastEnded !== null ? lastEnded.endedAt : Number.NEGATIVE_INFINITY,
  };
};
