import type { Clock, Millis } from '../../base/time.ts';
import type { ClusterView, Maintenance } from '../../cluster/cluster-view.ts';
import { hostsInMaintenance } from '../../cluster/maintenance.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { wasReadSince } from '../../host/peer-state.ts';
import type { MaintenanceNews } from '../model.ts';

/** How long planned work counts after its end while the hosts' answers are older. */
const maxSettlingTime: Millis = 20_000;
/** How long it counts while the lock can't be read. */
const maxUnconfirmedTime: Millis = 30_000;

type Ended = { readonly work: Maintenance; readonly at: Millis; readonly isLast: boolean };

/** Whether a view has no answer from the time of the work any more. After the last turn, any host's files may be new. */
function isAfter(view: ClusterView, { work, at, isLast }: Ended): boolean {
  if (view.at - at >= maxSettlingTime * waitFactor(view)) return true;
  const hosts = hostsInMaintenance({ ...view, maintenance: work });
  return view.peers.every(({ id, host }) => {
    const { poll } = host;
    const isSilent = poll?.kind === 'silent' && poll.why.layer === 'ssh';
    // A host that is back may not have been logged in to again.
    if (isSilent) return !hosts.has(id);
    return (poll?.at ?? 0) > at && (!(isLast || hosts.has(id)) || wasReadSince(at)({ host }));
  });
}

const allHostsOf = (works: readonly Maintenance[]): Maintenance['hosts'] =>
  works.some(({ hosts }) => hosts === 'all') ? 'all' : [...new Set(works.flatMap(({ hosts }) => hosts))];

/** Tracks the planned work for the view. A turn that has ended counts until the hosts were asked again. */
export function createMaintenanceTracker(clock: Clock) {
  let running: Maintenance | undefined;
  let confirmedAt: Millis = 0;
  let ended: readonly Ended[] = [];

  return {
    /** Returns the work for the view that follows `previous`. */
    current: (previous: ClusterView): Maintenance | undefined => {
      ended = ended.filter((one) => !isAfter(previous, one));
      const works = [...ended.map(({ work }) => work), ...(running ? [running] : [])];
      const latest = works.at(-1);
      if (latest === undefined || works.length === 1) return latest;
      return { ...latest, hosts: allHostsOf(works), edits: works.some(({ edits }) => edits) };
    },
    /** Takes the news of a reading of the lock. Returns whether it is news, and the turn that it has ended, if any. */
    set: (news: MaintenanceNews): { readonly isNews: boolean; readonly over?: Ended } => {
      const [before, at] = [running, clock.now()];
      if (news === 'unknown' && at - confirmedAt < maxUnconfirmedTime) return { isNews: false };
      confirmedAt = at;
      running = typeof news === 'string' ? undefined : news;
      const isNews = JSON.stringify(running) !== JSON.stringify(before);
      if (news === 'abandoned' || news === 'unknown') {
        ended = [];
        return { isNews };
      }
      // The next change may follow before the lock was seen free.
      const isLast = before?.id !== running?.id;
      if (!before || (!isLast && `${before.hosts}` === `${running?.hosts}`)) return { isNews };
      // Its last steps may have edited files since the lock was read. None of them waits for the operator any more.
      const over = { work: { ...before, edits: before.edits || isLast, failedStep: undefined }, at, isLast };
      ended = [...ended, over];
      return { isNews, over };
    },
  };
}
