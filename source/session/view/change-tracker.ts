import type { Clock, Millis } from '../../base/time.ts';
import { type ClusterView, changedHosts, type RunningChange } from '../../cluster/cluster-view.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostStates } from './host-states.ts';

/** How long to wait for the PEERS files after a change. */
const maxFilesWait: Millis = 20_000;

/** Keeps the change that a view must allow for. One that has ended counts until the PEERS files were read again: they say who is a member. */
export const createChangeTracker = (hosts: HostStates, clock: Clock) => {
  let running: RunningChange | null = null;
  let last: { readonly change: RunningChange; readonly endedAt: Millis } | null = null;

  return {
    /** Returns the change for the view that follows `previous`. */
    current: (previous: ClusterView): RunningChange | null => {
      if (running !== null || last === null) return running;
      const { change, endedAt } = last;
      if (clock.now() - endedAt >= maxFilesWait * waitFactor(previous)) return null;
      const hasOldFiles = previous.peers.some(({ id }) => {
        const reading = hosts.get(id)?.reading;
        return reading?.kind === 'facts' && reading.at < endedAt;
      });
      return hasOldFiles ? change : null;
    },
    /** Sets the running change, or null at its end. Returns whether that is news. */
    set: (next: RunningChange | null): boolean => {
      const isSame =
        next?.kind === running?.kind && changedHosts(next).join() === changedHosts(running).join();
      if (isSame && next?.isPeer === undefined) return false;
      if (running !== null && next === null) last = { change: running, endedAt: clock.now() };
      running = next;
      return true;
    },
    /** Returns the time before which a reading may have outdated PEERS files. */
    filesChangedAt: (): Millis =>
      running === null && last !== null ? last.endedAt : Number.NEGATIVE_INFINITY,
  };
};
