import { memoize } from '../../base/memoize.ts';
import { listNames } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import {
  type ClusterAddress,
  findAddressIn,
  findClusterAddress,
  ownAddressesOf,
} from '../../cluster/members/cluster-address.ts';
import {
  chooseNewEntry,
  listEntryFor,
  matchListStyle,
  possibleEntries,
  possibleInitialEntries,
  withListPort,
} from '../../cluster/members/list-entries.ts';
import { findWeavePort, portAfterCopy } from '../../cluster/weave-port.ts';
import { isLoginAddress } from '../../host/address.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { factsOfHosts, lookUpHost } from '../checks/host-lookup.ts';
import { givenAddressIssue, unclearAddressIssue } from '../checks/network/cluster-address.ts';
import type { PeerEntries } from '../checks/network/network.ts';
import type { AddressChoice } from '../procedures/params/cluster-address.ts';
import { hostAddresses, requireHost } from './step.ts';

// PEERS is the list of hosts that weave connects to. A host's "entry" in it may differ from its SSH address. The
// choice has two stages. When the hosts are read, they resolve and connect to all `candidates`. From these results,
// `chosen` picks one entry for each host, and `issue` says what speaks against it.

/** How PEERS will name each host of a change (its "entry"), with the lines that the plan shows about that. */
type DescribedEntries = PeerEntries & { readonly describe: (context: CheckContext) => readonly string[] };

/** Returns a line with both addresses of a host, if people log in at another one than the peers will use. */
const describeAddresses = (view: ClusterView, host: HostConfig, entry: string): readonly string[] => {
  if (isLoginAddress(host, entry)) return [];
  return [`${hostDisplayName(view, host.address)}: SSH goes to ${host.host}, and PEERS gets ${entry}.`];
};

/** Finds the address at which peers will reach a new host: in `network` if given, else in the peers' own network. */
const findNewHostAddress = (
  view: ClusterView,
  host: HostConfig,
  network: AddressChoice['network'],
  members?: readonly HostFacts[],
): ClusterAddress =>
  network ? findAddressIn(network, view, host.address) : findClusterAddress(view, host, members);

/**
 * Returns how PEERS will name the members and the hosts that join them. The entry of a new host is the one given in
 * `addresses`, else it is chosen by the host's address in `network`, or in the network that the members use.
 */
export const entriesForJoining = (
  memberIds: readonly HostAddress[],
  newHosts: readonly HostConfig[],
  { addresses, network }: AddressChoice = {},
): DescribedEntries => {
  const newIds = hostAddresses(newHosts);
  const givenAddress = (id: HostAddress) => addresses?.[newIds.indexOf(id)];
  // If a member has several addresses and is not in PEERS yet, the subnet of the new hosts helps to choose one.
  const subnetHints = network ? [network] : (addresses ?? newIds);
  const memberEntry = (view: ClusterView, id: HostAddress) => listEntryFor(view, id, subnetHints);
  const candidatesFor = (view: ClusterView, host: HostConfig): readonly string[] => {
    const given = givenAddress(host.address);
    if (given) return [withListPort(view, given)];
    return possibleEntries(view, host, findNewHostAddress(view, host, network));
  };
  const chooseForNewHost = (context: CheckContext, host: HostConfig): string => {
    const { view } = context;
    const given = givenAddress(host.address);
    if (given) return withListPort(view, given);
    const members = factsOfHosts(context, memberIds);
    const hostFacts = lookUpHost(context, host.address).facts;
    return chooseNewEntry(view, host, hostFacts, members, findNewHostAddress(view, host, network, members));
  };
  const newEntries = memoize(
    (context: CheckContext) =>
      new Map(newHosts.map((host) => [host.address, chooseForNewHost(context, host)])),
  );
  const chosen: PeerEntries['chosen'] = (context, id) =>
    newEntries(context).get(id) ?? memberEntry(context.view, id);
  return {
    chosen,
    issue: (context, id) => {
      const given = givenAddress(id);
      if (given) return givenAddressIssue(context, id, given);
      const host = requireHost(newHosts, id);
      const address = findNewHostAddress(context.view, host, network, factsOfHosts(context, memberIds));
      return unclearAddressIssue(
        context,
        id,
        address,
        'start this change from the command line with --address IP',
      );
    },
    // Returns the entries that `dialingHost` must try to connect to, each with its port.
    candidates: (dialingHost, view) => {
      // Without a view of the cluster, the SSH addresses stand in for the entries.
      const portByMemberEntry = new Map(
        memberIds.map((id) => [view ? memberEntry(view, id) : id, findWeavePort(view, id)]),
      );
      const newHostEntries = view ? newHosts.flatMap((host) => candidatesFor(view, host)) : newIds;
      // A new host tries everybody, and a member only the new hosts.
      const toTry = newIds.includes(dialingHost)
        ? [...portByMemberEntry.keys(), ...newHostEntries]
        : newHostEntries;
      // New hosts get a copy of a member's settings, and with it that member's port.
      const portOf = (entry: string) =>
        portByMemberEntry.get(entry) ?? portAfterCopy(view, newIds, memberIds);
      return new Map(toTry.map((entry) => [entry, portOf(entry)]));
    },
    describe: (context) =>
      newHosts.flatMap((host) => {
        const entry = matchListStyle(
          context.view,
          chosen(context, host.address),
          factsOfHosts(context, memberIds),
        );
        return describeAddresses(context.view, host, entry);
      }),
  };
};

/** Returns a line about the subnets that all these hosts have, if there is a choice between them. */
const describeSharedSubnets = (view: ClusterView, ids: readonly HostAddress[]): readonly string[] => {
  const [first = [], ...others] = ids.map((id) => ownAddressesOf(view, id) ?? []);
  const subnets = [...new Set(first.map(({ subnet }) => subnet))];
  const shared = subnets.filter((subnet) =>
    others.every((addresses) => addresses.some((address) => address.subnet === subnet)),
  );
  if (subnets.length < 2 || shared.length === 0) return [];
  return [
    `PEERS gets the hosts as you named them. They all have an address in ${listNames(shared)}: --network CIDR chooses the network for weave.`,
  ];
};

/** Returns how PEERS of a new cluster will name its hosts: as they were named, or by their addresses in `network`. */
export const entriesForCreation = (hosts: readonly HostConfig[], network?: string): DescribedEntries => {
  const ids = hostAddresses(hosts);
  const clusterAddressOf = (view: ClusterView | undefined, id: HostAddress): ClusterAddress =>
    network && view ? findAddressIn(network, view, id) : { kind: 'as-named' };
  const asNamed = new Map(hosts.map((host) => [host.address, possibleInitialEntries(host, hosts)]));
  const candidatesFor = (view: ClusterView | undefined, id: HostAddress): readonly string[] => {
    const address = clusterAddressOf(view, id);
    return address.kind === 'found' ? [address.ip] : (asNamed.get(id) ?? []);
  };
  const chosen: PeerEntries['chosen'] = (context, id) => {
    const failsToResolveSomewhere = (entry: string) =>
      ids.some((on) => lookUpHost(context, on).facts?.resolves.get(entry) === false);
    return candidatesFor(context.view, id).find((entry) => !failsToResolveSomewhere(entry)) ?? id;
  };
  return {
    chosen,
    issue: (context, id) =>
      unclearAddressIssue(context, id, clusterAddressOf(context.view, id), 'correct --network'),
    candidates: (_, view) => {
      const port = portAfterCopy(view, ids, []);
      return new Map(ids.flatMap((id) => candidatesFor(view, id)).map((entry) => [entry, port]));
    },
    describe: (context) => {
      if (network === undefined) return describeSharedSubnets(context.view, ids);
      return hosts.flatMap((host) => describeAddresses(context.view, host, chosen(context, host.address)));
    },
  };
};
