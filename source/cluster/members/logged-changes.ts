import { groupsBy } from '../../base/majority.ts';
import { type HostState, loggedChanges } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type LoggedChange, type LoggedHost, loggedEndings } from '../../host/logged-change.ts';
import { type ChangeOrder, isFollowed, latestOf, orderChanges } from './change-order.ts';

/** A change, with the hosts that have it in their logs. */
export type WitnessedChange = LoggedChange & { readonly witnesses: readonly HostAddress[] };

const hostsOf = ({ joining, leaving }: LoggedChange): readonly LoggedHost[] => [...joining, ...leaving];

/** Only the first note of a change has the addresses of its hosts, and a log that was cut may lack it. */
const hasAddresses = (change: LoggedChange): boolean =>
  hostsOf(change).some(({ word, address }) => word !== address);

/**
 * The removal of a dead host that no PEERS lists can't tell where the peers dialled it. An earlier change may, such as
 * its unfinished `add`, unless another host has had that address since.
 */
function withEarlierAddress(
  host: LoggedHost,
  removal: LoggedChange,
  changes: readonly LoggedChange[],
  order: ChangeOrder,
): LoggedHost {
  if (host.address !== host.word) return host;
  const tells = ({ word, address }: LoggedHost) => word === host.word && address !== word;
  const earlier = changes.filter((one) => hostsOf(one).some(tells) && isFollowed(order, one, [removal]));
  const [last] = latestOf(order, earlier);
  const address = last && hostsOf(last).find(tells)?.address;
  if (last === undefined || address === undefined) return host;
  const isReused = changes.some(
    (one) =>
      one.joining.some((other) => other.address === address && other.word !== host.word) &&
      !isFollowed(order, one, [last]),
  );
  return isReused ? host : { ...host, address };
}

/** Merges the audit logs of these hosts into the changes that may have left something, and their order. */
export function mergeLogs(hosts: readonly HostState[]) {
  const copies = hosts.flatMap((host) =>
    loggedChanges(host).map((change) => ({ change, on: host.peer.address })),
  );
  const merged = groupsBy(copies, ({ change }) => change.id).flatMap((own): WitnessedChange | [] => {
    const ending = loggedEndings.find((one) => own.some(({ change }) => change.ending === one)) ?? 'none';
    if (ending === 'no-effect') return [];
    // A host that was away at the end is no witness of the result.
    const witnesses = own.flatMap(({ change, on }) =>
      ending === 'finished' && change.ending !== ending ? [] : on,
    );
    const { change } = own.find((copy) => hasAddresses(copy.change)) ?? own[0];
    return { ...change, ending, witnesses };
  });
  // A change without effect may never have had a majority, so it orders no others.
  const ids = new Set(merged.map(({ id }) => id));
  const order = orderChanges(hosts.map((host) => loggedChanges(host).filter(({ id }) => ids.has(id))));
  const changes = merged.map((change) => ({
    ...change,
    leaving: change.leaving.map((host) => withEarlierAddress(host, change, merged, order)),
  }));
  return { changes, finished: changes.filter(({ ending }) => ending === 'finished'), order };
}

export type MergedLogs = ReturnType<typeof mergeLogs>;

/**
 * Returns the hosts that took part in the last finished change. A change that only few of the `members` have logged
 * doesn't count: it is from another cluster, or the others have rotated it away together with later ones.
 */
export function findUpToDateHosts(
  { finished, order }: MergedLogs,
  members: readonly HostAddress[],
): ReadonlySet<HostAddress> {
  const witnessesOfEach = latestOf(order, finished).map(({ witnesses }) =>
    witnesses.filter((id) => members.includes(id)),
  );
  return new Set(witnessesOfEach.filter(({ length }) => 2 * length >= members.length).flat());
}
