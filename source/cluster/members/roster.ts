import { currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isObserver } from '../../host/startup/observer.ts';
import { areLinked } from '../../weave/peer-report.ts';
import { changedHosts, type Roster, type RunningChange } from '../cluster-view.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';
import { isFresh } from './fresh-cluster.ts';
import { peerListOf } from './peer-lists.ts';
import type { RemovedPeer } from './removed-peers.ts';
import { stageByDecision } from './stages.ts';

// The part of the stages that decides who has a row in the view. The rest of them needs the view: see `stages.ts`.

type Evidence = Pick<Roster, 'listed' | 'decisions'> & {
  readonly hosts: readonly HostState[];
  readonly hostOf: EntryResolver;
  readonly marks: readonly RemovedPeer[];
  readonly change: RunningChange | null;
};

const isListedOn = (host: HostState, id: HostAddress, hostOf: EntryResolver): boolean =>
  peerListOf(host)?.some((entry) => hostOf(entry) === id) === true;

/** Weave refuses a link between peers whose rings can't be merged, so a link proves that they share one. */
function isLinkedObserver(host: HostState, { hosts, hostOf, listed, marks, decisions }: Evidence): boolean {
  const id = host.peer.address;
  const own = currentReport(host);
  if (own === null || marks.some(({ name }) => name === own.name)) return false;
  const isLinkedWith = (other: HostState) => {
    const report = currentReport(other);
    return report !== null && areLinked(own, report);
  };
  // Weave's option only matters before prime, and not every account can read it. So the way of dialling counts, too.
  const dialled =
    listed.has(id) || stageByDecision(decisions.byHost.get(id)) !== 'spare'
      ? []
      : (peerListOf(host) ?? []).map(hostOf);
  const dialsOnlyOthers =
    dialled.length > 0 &&
    dialled.every((to) => hosts.some((other) => other.peer.address === to && isLinkedWith(other)));
  if (!dialsOnlyOthers && !isObserver(host)) return false;
  const members = hosts.filter((other) => other !== host && listed.has(other.peer.address));
  if (members.some((other) => isListedOn(other, id, hostOf))) return false;
  return members.some(isLinkedWith);
}

export function buildRoster(evidence: Evidence): Roster {
  const { hosts, listed, decisions, change } = evidence;
  // A running change edits the lists one by one, and says itself when its hosts are in or out.
  const changing = change?.effect === 'resets' ? [] : changedHosts(change);
  const removed = new Set<HostAddress>();
  const observers = new Set<HostAddress>();
  for (const host of isFresh(hosts) ? [] : hosts) {
    const id = host.peer.address;
    if (changing.includes(id)) continue;
    if (isLinkedObserver(host, evidence)) observers.add(id);
    else if (stageByDecision(decisions.byHost.get(id)) === 'removed') removed.add(id);
  }
  // Two sides that have removed each other are a conflict for a person, and not an empty cluster.
  if ([...listed].every((id) => removed.has(id))) removed.clear();
  return { listed, removed, observers, decisions };
}

export const hasRow = ({ listed, removed, observers }: Roster, id: HostAddress): boolean =>
  observers.has(id) || (listed.has(id) && !removed.has(id));
