import { groupsBy } from '../../base/majority.ts';
import type { HostState } from '../../host/host-state.ts';
import { loggedChanges } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { LoggedChange, LoggedHost } from '../../host/logged-change.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';

// What people have decided, according to the audit logs of the hosts. No clock orders the changes. Each held the lock
// on a majority, so any two have a peer in common, whose log has them in their true order.

/** A change, with the hosts that have it in their logs. */
type WitnessedChange = LoggedChange & { readonly witnesses: readonly HostAddress[] };

/** The last change that was to add or to remove a host. */
export type Decision = WitnessedChange & Pick<LoggedHost, 'address'> & { readonly intent: 'join' | 'leave' };

export type Decisions = {
  /** It also has hosts that the config lacks. One is missing if the logs that were read don't tell whether it was last added or removed. */
  readonly byHost: ReadonlyMap<HostAddress, Decision>;
  /** What this console calls the hosts that the logs name. */
  readonly hostsByWord: ReadonlyMap<string, HostAddress>;
  /** The hosts that took part in the last finished change; empty if none is on record. */
  readonly upToDate: ReadonlySet<HostAddress>;
};

function mergeLogs(hosts: readonly HostState[]): readonly WitnessedChange[] {
  const copies = hosts.flatMap((host) =>
    loggedChanges(host).map((change) => ({ change, on: host.peer.address })),
  );
  return groupsBy(copies, ({ change }) => change.id).map((own) => {
    // A host that was away at the end is no witness of the result.
    const { change } = own.find((copy) => copy.change.isFinished) ?? own[0];
    const witnesses = own.flatMap((copy) => (copy.change.isFinished === change.isFinished ? copy.on : []));
    return { ...change, witnesses };
  });
}

/** Returns a function that leaves out each change which another one of its list has followed. */
function createOrder(hosts: readonly HostState[]) {
  const predecessors = new Map<string, Set<string>>();
  for (const log of hosts.map(loggedChanges))
    for (const [at, { id }] of log.entries())
      predecessors.set(id, (predecessors.get(id) ?? new Set<string>()).add(log[at - 1]?.id ?? ''));
  return <Change extends LoggedChange>(some: readonly Change[]): readonly Change[] => {
    if (some.length < 2) return some;
    const earlier = new Set(some.flatMap(({ id }) => [...(predecessors.get(id) ?? [])]));
    for (const id of earlier) for (const other of predecessors.get(id) ?? []) earlier.add(other);
    return some.filter(({ id }) => !earlier.has(id));
  };
}

export function readDecisions(hosts: readonly HostState[], hostOf: EntryResolver): Decisions {
  const changes = mergeLogs(hosts);
  const latest = createOrder(hosts);
  const logged = changes.flatMap(({ joining, leaving }) => [...leaving, ...joining]);
  const wordsByAddress = new Map(logged.map(({ word, address }) => [address, word]));
  // A host that the config lacks gets one word, whichever console has named it.
  const locate = ({ word, address }: LoggedHost) =>
    hostOf(word) ?? hostOf(address) ?? wordsByAddress.get(address) ?? word;
  const all = changes.flatMap((change) => {
    const joining = change.joining.map(locate);
    const addresses = new Map(
      [...change.leaving, ...change.joining].map((one) => [locate(one), one.address]),
    );
    return [...addresses].map(
      ([host, address]) =>
        ({ ...change, host, address, intent: joining.includes(host) ? 'join' : 'leave' }) as const,
    );
  });
  const byHost = new Map<HostAddress, Decision>();
  for (const [host, own] of Map.groupBy(all, (decision) => decision.host)) {
    const [last, ...unordered] = latest(own).toSorted((a, b) => Number(b.isFinished) - Number(a.isFinished));
    if (last && unordered.every(({ intent }) => intent === last.intent)) byHost.set(host, last);
  }
  const lastFinished = latest(changes.filter(({ isFinished }) => isFinished));
  return {
    byHost,
    hostsByWord: new Map(logged.map((host) => [host.word, locate(host)])),
    upToDate: new Set(lastFinished.flatMap(({ witnesses }) => witnesses)),
  };
}
