import { lastKnownRange } from '../../cluster/cluster-view.ts';
import type { Gap } from '../../cluster/gaps.ts';
import { rangesOverlap } from '../../host/address.ts';
import { type HostContainers, hasOwnLink } from '../../host/containers.ts';
import { gapIn, unsupported } from '../../host/facts/fact-gaps.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { OpenSockets } from '../../host/facts/sockets.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { currentHost } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';

// Who depends on the hosts whose weave a change stops, at the moment of their reading. No check asks this, since
// connections come and go.

/** The other end of a connection. `container` is null for the host itself, and both are null if nobody has the address. */
export type RemoteEnd = {
  readonly address: string;
  readonly host: HostAddress | null;
  readonly container: string | null;
};

/** The connections between a container that loses the network, and one on another host. */
export type AffectedConnection = Pick<OpenSockets, 'direction' | 'protocol' | 'port' | 'count'> & {
  readonly host: HostAddress;
  readonly container: string;
  /** The container's names in weaveDNS, those that nobody else serves first. */
  readonly names: readonly string[];
  readonly remote: RemoteEnd;
};

/** A name in weaveDNS all of whose hosts lose the network at the same time. */
export type SoleName = {
  readonly name: string;
  readonly hosts: readonly HostAddress[];
  readonly isInUse: boolean;
};

export type Affected = {
  readonly hosts: readonly HostAddress[];
  /** Those in use come first. */
  readonly soleNames: readonly SoleName[];
  /** Incoming ones come first, and among them those to a sole name. */
  readonly connections: readonly AffectedConnection[];
  readonly gaps: readonly Gap[];
};

type Site = {
  readonly host: HostAddress;
  readonly facts: HostFacts | null;
  readonly listing?: HostContainers;
};

/** Returns the peers whose weave may run, and so serves names. Observers are known only from polling. */
const listSites = (context: CheckContext): readonly Site[] =>
  [...new Set([...context.view.peers.map(({ id }) => id), ...context.readings.keys()])].flatMap((host) => {
    const { facts: read, state } = lookUpHost(context, host);
    const facts = read ?? (state && !context.readings.has(host) ? currentHost(state).facts : null);
    const isPeer = context.view.peers.some(({ id }) => id === host);
    if (isWeaveStopped(context, host) || (!isPeer && facts === null)) return [];
    return { host, facts, listing: knownValue(facts?.containers) };
  });

const namesOn = ({ attached, foreignNames = [], exposedNames = [] }: HostContainers): readonly string[] => [
  ...attached.flatMap(({ dnsNames }) => dnsNames ?? []),
  ...foreignNames.map(({ name }) => name),
  ...exposedNames,
];

/** Returns the hosts that serve each name. */
function indexNames(sites: readonly Site[]): ReadonlyMap<string, readonly HostAddress[]> {
  const served = sites.flatMap(({ host, listing }) =>
    listing
      ? [...new Set(namesOn(listing).map((name) => name.toLowerCase()))].map((name) => ({ name, host }))
      : [],
  );
  return new Map(
    [...Map.groupBy(served, ({ name }) => name)].map(([name, all]) => [name, all.map(({ host }) => host)]),
  );
}

const indexAddresses = (sites: readonly Site[]): ReadonlyMap<string, RemoteEnd> =>
  new Map(
    sites
      .flatMap(({ host, listing }) => [
        ...(listing?.attached.filter(hasOwnLink) ?? []).flatMap(({ name, addresses }) =>
          addresses.map((cidr) => ({ cidr, host, container: name })),
        ),
        ...(listing?.exposed ?? []).map((cidr) => ({ cidr, host, container: null })),
      ])
      .map(({ cidr, ...end }) => {
        const address = cidr.replace(/\/.*/, '');
        return [address, { address, ...end }];
      }),
  );

/** Says what is missing of a host. Any host may be the second one of a name, so the names of all count. */
function gapsOf({ host, facts, listing }: Site, isStopped: boolean): readonly Gap[] {
  if (facts === null)
    return [{ host, subject: 'names', cause: 'unreachable', because: "the host can't be read" }];
  const tooMany = (subject: Gap['subject']) => ({ subject, ...unsupported('there are too many to list') });
  const hasUnlisted = listing?.unlisted || listing?.hasUnlistedNames;
  const gaps = [
    gapIn(facts, 'containers') ?? gapIn(facts, 'containerNames') ?? (hasUnlisted ? tooMany('names') : null),
  ];
  if (isStopped && listing?.attached.length !== 0)
    gaps.push(
      knownValue(facts.sockets)?.isWhole === false ? tooMany('connections') : gapIn(facts, 'sockets'),
    );
  return gaps.flatMap((gap) => (gap ? { ...gap, host } : []));
}

/** Returns those of these names that no host but `leaving` serves, and whether the names of all others are known. */
export function findUnserved(context: CheckContext, names: readonly string[], leaving: HostAddress) {
  const sites = listSites(context).filter(({ host }) => host !== leaving);
  const served = indexNames(sites);
  return {
    names: names.filter((name) => !served.has(name)),
    isCertain: sites.every((site) => gapsOf(site, false).length === 0),
  };
}

/** Returns the items for which `isFirst` holds before the others. */
const first = <T>(items: readonly T[], isFirst: (item: T) => boolean): readonly T[] =>
  items.toSorted((one, other) => Number(isFirst(other)) - Number(isFirst(one)));

function connectionsOf(
  { host, facts, listing }: Site,
  remoteAt: (address: string) => RemoteEnd | undefined,
): readonly AffectedConnection[] {
  const containers = new Map(listing?.attached.map((container) => [container.id, container]));
  return (knownValue(facts?.sockets)?.open ?? []).flatMap(({ containerId, address, ...sockets }) => {
    const [container, remote] = [containers.get(containerId), remoteAt(address)];
    if (!container || !remote || remote.host === host) return [];
    const all = (container.dnsNames ?? []).map((name) => name.toLowerCase());
    const names = first(all, (name) => !name.startsWith(`${container.name.toLowerCase()}.`));
    return { host, container: container.name, names, remote, ...sockets };
  });
}

/** Returns who is affected if each group of hosts loses the network at one time; null if no weave of theirs runs. */
export function findAffected(
  context: CheckContext,
  groups: readonly (readonly HostAddress[])[],
): Affected | null {
  const sites = listSites(context);
  const stopped = sites.filter(({ host }) => groups.some((group) => group.includes(host)));
  if (stopped.length === 0) return null;
  const hosts = stopped.map(({ host }) => host);

  const sole = new Map(
    [...indexNames(sites)].filter(([, on]) =>
      groups.some((group) => on.every((host) => group.includes(host))),
    ),
  );
  const [ends, range] = [indexAddresses(sites), lastKnownRange(context.view)];
  const remoteAt = (address: string) =>
    ends.get(address) ??
    (range && rangesOverlap(address, range) ? { address, host: null, container: null } : undefined);
  const all = stopped
    .flatMap((site) => connectionsOf(site, remoteAt))
    // The host at its other end has it as an incoming one.
    .filter(({ direction, remote }) => direction === 'incoming' || !hosts.includes(remote.host ?? ''))
    .map((connection) => ({ ...connection, names: first(connection.names, (name) => sole.has(name)) }));
  const isIncoming = ({ direction }: AffectedConnection) => direction === 'incoming';
  const namesInUse = new Set(all.filter(isIncoming).flatMap(({ names }) => names));

  // The proxy registers the name of every container, and few of these are meant for clients.
  const ownNames = new Set(
    stopped.flatMap(({ listing }) => listing?.attached.map(({ name }) => name.toLowerCase()) ?? []),
  );
  const soleNames = [...sole].map(([name, on]) => ({ name, hosts: on, isInUse: namesInUse.has(name) }));
  return {
    hosts,
    soleNames: first(
      first(soleNames, ({ name }) => !ownNames.has(name.replace(/\..*/, ''))),
      ({ isInUse }) => isInUse,
    ),
    connections: first(
      first(all, ({ names }) => sole.has(names[0] ?? '')),
      isIncoming,
    ),
    gaps: sites.flatMap((site) => gapsOf(site, stopped.includes(site))),
  };
}
