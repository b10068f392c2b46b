import type { Host, HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { launchOption, launchPeers } from '../host/startup/startup.ts';
import type { PeerDirectory } from './identity/directory.ts';
import { type ReportedLinks, reportedLinks } from './link-states.ts';
import { type RuleContext, selectHosts } from './rules/rule.ts';

// With `--no-discovery` a peer dials only those that it lists.
// Peers that don't list each other talk through others, by choice.

/** For each peer, the peers with which it is not meant to have a direct link. A peer without any has no entry. */
export type IndirectPeers = ReadonlyMap<HostAddress, ReadonlySet<HostAddress>>;

/**
 * Finds the pairs of peers that have no direct link by choice: both run without discovery, and neither dials the other.
 * `answering` has an entry for each peer that answers now. Links are taken from each peer's last report.
 */
export const findIndirectPeers = (
  members: readonly HostState[],
  answering: ReadonlyMap<HostAddress, ReportedLinks>,
  directory: PeerDirectory,
): IndirectPeers => {
  const withoutDiscovery = members.flatMap(({ peer: { address: id }, lastReport }) =>
    lastReport?.report.hasNoDiscovery ? [{ id, links: reportedLinks(lastReport.report, id, directory) }] : [],
  );
  type Peer = (typeof withoutDiscovery)[number];
  const isIndirect = (a: Peer, b: Peer): boolean => {
    if (a === b) return false;
    const eitherReportsLink = a.links.states.has(b.id) || b.links.states.has(a.id);
    if (eitherReportsLink) return false;
    const bothAnswer = answering.has(a.id) && answering.has(b.id);
    if (!bothAnswer) return true;
    // Two running peers must see each other through other peers. If they don't, the missing link is a fault.
    return a.links.sees.has(b.id) && b.links.sees.has(a.id);
  };
  const indirect = new Map<HostAddress, ReadonlySet<HostAddress>>();
  for (const peer of withoutDiscovery) {
    const others = withoutDiscovery.filter((other) => isIndirect(peer, other)).map(({ id }) => id);
    if (others.length > 0) indirect.set(peer.id, new Set(others));
  }
  return indirect;
};

const hasNoDiscovery = ({ report, facts }: Host): boolean =>
  report ? report.hasNoDiscovery === true : launchOption(facts, 'no-discovery') !== null;

/** Whether the lists of peers describe a partial mesh: two hosts without discovery don't list each other. */
export const isPartialMesh = (cluster: RuleContext, ids: readonly HostAddress[]): boolean => {
  const lists = selectHosts(cluster, ids)
    .filter(hasNoDiscovery)
    .flatMap(({ id, facts, report }) => {
      const entries = launchPeers(facts) ?? report?.targets;
      return entries ? [{ id, listed: new Set(entries.map((entry) => cluster.hostOf(entry))) }] : [];
    })
    // An entry that matches no host may be any of them.
    .filter(({ listed }) => !listed.has(null));
  return lists.some((a) => lists.some((b) => a !== b && !a.listed.has(b.id) && !b.listed.has(a.id)));
};
