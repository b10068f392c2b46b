import { memoize } from '../../base/memoize.ts';
import { listNames } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import {
  type ClusterAddress,
  findAddressIn,
  findClusterAddress,
  type JoinFacts,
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
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { factsOfHosts, lookUpHost } from '../checks/host-lookup.ts';
import { givenAddressIssue, unclearAddressIssue } from '../checks/network/cluster-address.ts';
import type { PeerEntries } from '../checks/network/network.ts';
import { hostAddresses, requireHost } from './step.ts';

// Chooses the "entry" of a host: its name or address in PEERS. The entry may differ from the SSH address, as when we
// log in to `web3` but the peers reach it at 10.0.1.13. `candidates` lists the possible
// entries, which the hosts then try to resolve and connect to. `chosen` picks one entry for each host from the
// results, and `issue` reports any problem with it.

/** The values of `--address` and `--network`. If neither is given, the network of the existing peers is used. */
export type AddressChoice = {
  /** One address for each new host, in their order. */
  readonly addresses?: readonly string[];
  readonly network?: string;
};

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
  read?: JoinFacts,
): ClusterAddress =>
  network ? findAddressIn(network, view, host.address) : findClusterAddress(view, host, read);

/** The hosts that join a cluster, its present members, and the values of `--address` and `--network`. */
type Joining = AddressChoice & {
  readonly memberIds: readonly HostAddress[];
  readonly newHosts: readonly HostConfig[];
  readonly newIds: readonly HostAddress[];
};

/** Returns the address that `--address` gives for a new host. */
const givenAddress = ({ addresses, newIds }: Joining, id: HostAddress): string | undefined =>
  addresses?.[newIds.indexOf(id)];

/** Returns the entry of a present member. */
const memberEntry = ({ network, addresses, newIds }: Joining, view: ClusterView, id: HostAddress): string => {
  // A member that PEERS lacks may have several addresses. Where the new hosts are helps to choose one.
  const newHostLocations = network ? [network] : (addresses ?? newIds);
  return listEntryFor(view, id, newHostLocations);
};

/** Returns all entries that a new host could get. */
const newHostCandidates = (joining: Joining, view: ClusterView, host: HostConfig): readonly string[] => {
  const given = givenAddress(joining, host.address);
  if (given) return [withListPort(view, given)];
  return possibleEntries(view, host, findNewHostAddress(view, host, joining.network));
};

/**
 * Returns the entries that `dialingHost` must try to connect to, each with its port. Without a `view` of the cluster's
 * state, the SSH addresses stand in for the entries.
 */
const entriesToTry = (
  joining: Joining,
  dialingHost: HostAddress,
  view: ClusterView | undefined,
): ReadonlyMap<string, number> => {
  const { memberIds, newHosts, newIds } = joining;
  const portByMemberEntry = new Map(
    memberIds.map((id) => [view ? memberEntry(joining, view, id) : id, findWeavePort(view, id)]),
  );
  const newHostEntries = view ? newHosts.flatMap((host) => newHostCandidates(joining, view, host)) : newIds;
  // A new host tries everybody, and a member only the new hosts.
  const toTry = newIds.includes(dialingHost)
    ? [...portByMemberEntry.keys(), ...newHostEntries]
    : newHostEntries;
  // New hosts get a copy of a member's settings, and with it that member's port.
  const portOf = (entry: string) => portByMemberEntry.get(entry) ?? portAfterCopy(view, newIds, memberIds);
  return new Map(toTry.map((entry) => [entry, portOf(entry)]));
};

/** Returns the entry that a new host gets, after the hosts have tried its candidates. */
const newHostEntry = (joining: Joining, context: CheckContext, host: HostConfig): string => {
  const { view } = context;
  const given = givenAddress(joining, host.address);
  if (given) return withListPort(view, given);
  const members = factsOfHosts(context, joining.memberIds);
  const hostFacts = lookUpHost(context, host.address).facts;
  const address = findNewHostAddress(view, host, joining.network, { members, own: hostFacts });
  return chooseNewEntry(view, host, hostFacts, members, address);
};

/** Returns what is wrong or unclear about the address of a new host, if anything. */
const newHostIssue = (joining: Joining, context: CheckContext, id: HostAddress) => {
  const given = givenAddress(joining, id);
  if (given) return givenAddressIssue(context, id, given);
  const host = requireHost(joining.newHosts, id);
  const members = factsOfHosts(context, joining.memberIds);
  const address = findNewHostAddress(context.view, host, joining.network, {
    members,
    own: lookUpHost(context, id).facts,
  });
  const advice = 'start this change from the command line with --address IP';
  return unclearAddressIssue(context, id, address, advice);
};

/**
 * Returns how PEERS will name the members and the hosts that join them. The entry of a new host is the one given in
 * `addresses`, else it is chosen by the host's address in `network`, or in the network that the members use.
 */
export const entriesForJoining = (
  memberIds: readonly HostAddress[],
  newHosts: readonly HostConfig[],
  { addresses, network }: AddressChoice = {},
): DescribedEntries => {
  const joining: Joining = { memberIds, newHosts, newIds: hostAddresses(newHosts), addresses, network };
  const entryByNewHost = memoize(
    (context: CheckContext) =>
      new Map(newHosts.map((host) => [host.address, newHostEntry(joining, context, host)])),
  );
  const chosen: PeerEntries['chosen'] = (context, id) =>
    entryByNewHost(context).get(id) ?? memberEntry(joining, context.view, id);
  return {
    chosen,
    issue: (context, id) => newHostIssue(joining, context, id),
    candidates: (dialingHost, view) => entriesToTry(joining, dialingHost, view),
    describe: (context) =>
      newHosts.flatMap((host) => {
        const entry = chosen(context, host.address);
        // If PEERS has only IP addresses, a host name is shown as the address that it resolves to.
        const shownEntry = matchListStyle(context.view, entry, factsOfHosts(context, memberIds));
        return describeAddresses(context.view, host, shownEntry);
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
    needsReadings: network !== undefined,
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
