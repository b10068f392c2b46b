import { type Group, groupsBy } from '../../base/majority.ts';
import { withoutDefaultPort } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { hasRing } from '../../weave/peer-report.ts';
import { type EntryResolver, memoizeByList } from './entry-resolver.ts';

/** The hosts of the config that belong to another cluster, each with its peers there. */
export type ForeignHosts = ReadonlyMap<HostAddress, readonly string[]>;

/** A host and all that its PEERS names. */
type Circle = readonly string[];

/** Returns a function that gives the circle of a host. Hosts with equal circles get the very same array. */
const createCircleReader = (hostOf: EntryResolver) => {
  const shared = memoizeByList((list) => list.toSorted());
  const circle = (ids: readonly string[]) =>
    shared([...new Set(ids)].filter((one) => one !== 'localhost' && one !== '127.0.0.1'));
  const namedBy = memoizeByList((list) =>
    circle(list.map((entry) => hostOf(entry) ?? withoutDefaultPort(entry))),
  );
  return ({ peer, lastReading, lastReport }: HostState): Circle => {
    const listed = launchPeers(lastReading?.facts);
    const named = namedBy(listed?.length ? listed : (lastReport?.report.targets ?? []));
    return named.includes(peer.address) ? named : circle([peer.address, ...named]);
  };
};

/** Returns the circle of the cluster that the config is about: the PEERS that most of its hosts have and are in. */
const mainCircle = (circles: readonly Circle[], ids: ReadonlySet<HostAddress>): ReadonlySet<string> => {
  const weight = (same: Group<Circle>): number =>
    2 * same.length + same[0].filter((id) => ids.has(id)).length;
  return new Set(groupsBy(circles, (circle) => circle).sort((a, b) => weight(b) - weight(a))[0]?.[0]);
};

/**
 * Finds the hosts of the config that belong to another cluster: their PEERS names other hosts but no peer of this cluster,
 * and their weave knows none either. This cluster is the one whose PEERS most hosts of the config share.
 */
export const findForeignHosts = (hosts: readonly HostState[], hostOf: EntryResolver): ForeignHosts => {
  const circleOf = createCircleReader(hostOf);
  const listing = hosts
    .map((host) => ({ host, circle: circleOf(host) }))
    .filter(({ circle }) => circle.length > 1);
  const main = mainCircle(
    listing.map(({ circle }) => circle),
    new Set(hosts.map(({ peer }) => peer.address)),
  );
  const ours = new Set(
    hosts.flatMap(({ peer, lastReport }) => (main.has(peer.address) && lastReport?.report.name) || []),
  );
  // Hosts without addresses are no cluster that a primed peer could be foreign to: they are trying to join it.
  const isPrimed = ({ lastReport }: HostState) => lastReport !== null && hasRing(lastReport.report);
  const primed = hosts.filter((host) => main.has(host.peer.address) && isPrimed(host));
  return new Map(
    listing.flatMap(({ host: { peer, lastReport, lastReading }, circle }) => {
      if (circle.some((id) => id !== peer.address && main.has(id))) return [];
      const partners = circle.filter((id) => id !== peer.address);
      const { name: own, peers = [], ipam } = lastReport?.report ?? {};
      const met = [
        ...peers.map(({ name }) => name),
        ...(ipam?.entries ?? []).map(({ owner }) => owner),
      ].filter((name) => name !== own);
      // A peer that is still listed here, and has met nobody, may only have a wrong PEERS.
      const hasMoved = main.has(peer.address)
        ? met.length > 0 && primed.some((other) => other.peer !== peer)
        : lastReport !== null || lastReading?.facts.leftovers.volume !== false;
      return hasMoved && !met.some((name) => ours.has(name)) ? [[peer.address, partners] as const] : [];
    }),
  );
};
