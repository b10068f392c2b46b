import { memoize } from '../../base/memoize.ts';
import { hostPart, LOOPBACK, portSuffix, shortName } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { loginName } from '../../host/inventory.ts';
import { loginInUse } from '../../host/routes.ts';
import { launchOption, launchVariable } from '../../host/startup/startup.ts';
import type { PeerReport } from '../../weave/peer-report.ts';
import { inferFromNumbering } from './numbering.ts';

// PEERS is the list of peers with which a host launches weave. Its entries may name a host differently than the config
// does: `db1`, `db1.example.com` and `10.0.0.5:6783` can be one host. That host's id is its `peer.address`.

/** A function that finds the host that an entry of PEERS means; null if it matches no host, or several. */
export type EntryResolver = (entry: string) => HostAddress | null;

/** Hosts by an alias: a name or an address, without a port. The value is null where several hosts share one. */
type Index = ReadonlyMap<string, HostAddress | null>;

/** Builds an index from pairs of an alias and its host. Incomplete pairs are skipped. */
const buildIndex = (aliases: readonly (readonly [alias?: string, id?: HostAddress | null])[]): Index => {
  const found = new Map<string, HostAddress | null>();
  for (const [alias, id] of aliases) {
    if (!alias || !id) continue;
    const key = hostPart(alias);
    found.set(key, found.has(key) && found.get(key) !== id ? null : id);
  }
  return found;
};

const indexBy = (
  hosts: readonly HostState[],
  aliasesOf: (host: HostState) => readonly (string | undefined)[],
) => buildIndex(hosts.flatMap((host) => aliasesOf(host).map((alias) => [alias, host.peer.address] as const)));

const selfDialledEndpoints = memoize((connections: PeerReport['connections']) =>
  connections.filter(({ outbound, fault }) => outbound && fault === 'ourself').map(({ address }) => address),
);

/** Returns the addresses at which a peer connected to itself. These are its own addresses. */
export const selfConnectionAddresses = ({ lastReport }: HostState): readonly string[] =>
  lastReport ? selfDialledEndpoints(lastReport.report.connections) : [];

/** Returns what a host is called by the config, by SSH, by itself and by its weave. */
const namesOf = ({ peer, poll, lastReport, lastReading }: HostState): readonly string[] => [
  peer.address,
  loginName(poll?.route?.login ?? peer),
  peer.host,
  lastReading?.facts.hostname ?? '',
  lastReport?.report.nickname ?? '',
];

/** Returns the ports on which a host's weave is seen or configured to listen, as suffixes such as `:6790`. */
const portsOf = (host: HostState): readonly string[] => {
  const facts = host.lastReading?.facts;
  const port = facts && (launchOption(facts, 'port') ?? launchVariable(facts, 'WEAVE_PORT'));
  const ports = selfConnectionAddresses(host).map(portSuffix);
  if (port) ports.push(`:${port}`);
  return ports;
};

/**
 * Returns a function that records the value of a key, and says whether it differs from the previous one.
 * Most hosts report the same, so skipping repeats saves work.
 */
const createChangeTracker = () => {
  const last = new Map<string, string>();
  return (key: string, value: string): boolean => {
    const hasChanged = last.get(key) !== value;
    if (hasChanged) last.set(key, value);
    return hasChanged;
  };
};

/** Indexes the hosts by the addresses at which other peers reach them. */
const indexByDialledAddress = memoize((hosts: readonly HostState[]): Index => {
  const byPeerName = indexBy(hosts, ({ lastReport }) => [lastReport?.report.name]);
  const recordIfChanged = createChangeTracker();
  const dialled: [address: string, id?: HostAddress | null][] = [];
  for (const { lastReport } of hosts)
    for (const { outbound, address, peer, fault } of lastReport?.report.connections ?? []) {
      if (!outbound || !peer || fault) continue;
      // The keys of an index are normalised by `hostPart`, so the peer name must be, too.
      if (recordIfChanged(address, peer.name)) dialled.push([address, byPeerName.get(hostPart(peer.name))]);
    }
  return buildIndex(dialled);
});

/** The address to which an entry of PEERS resolves on the host `resolvedOn`. */
type Resolution = { readonly entry: string; readonly ip: string; readonly resolvedOn: HostAddress };

/**
 * Collects how each host resolves the entries of PEERS, and skips repeated results. A loopback result is always kept,
 * because 127.0.0.1 is a different machine on each host.
 */
const collectResolutions = (hosts: readonly HostState[]): readonly Resolution[] => {
  const resolutions: Resolution[] = [];
  const recordIfChanged = createChangeTracker();
  for (const { peer, lastReading } of hosts)
    for (const [entry, ip] of Object.entries(lastReading?.facts.file.resolved ?? {})) {
      const isNew = recordIfChanged(entry, ip);
      if (isNew || LOOPBACK.includes(ip)) resolutions.push({ entry, ip, resolvedOn: peer.address });
    }
  return resolutions;
};

/** Indexes the hosts by every address and name that an entry of PEERS may use for them. */
const buildIndexes = memoize((hosts: readonly HostState[]) => {
  const configured = indexBy(hosts, ({ peer }) => [peer.address]);
  const loginOrSelfDialled = indexBy(hosts, (host) => [
    host.peer.host,
    loginInUse(host).host,
    ...selfConnectionAddresses(host),
  ]);
  const onInterfaces = indexBy(
    hosts,
    ({ lastReading }) => lastReading?.facts.addresses?.map(({ ip }) => ip) ?? [],
  );
  // For a host that was never read, this guesses the address in PEERS from the one that SSH uses.
  const inferred = buildIndex(inferFromNumbering(hosts));
  // The first index with an unambiguous match decides.
  const byAddress = (alias: string) =>
    configured.get(alias) ??
    loginOrSelfDialled.get(alias) ??
    indexByDialledAddress(hosts).get(alias) ??
    onInterfaces.get(alias) ??
    inferred.get(alias);
  const resolutions = collectResolutions(hosts);
  return {
    // The port suffixes that an entry may have. The empty one stands for an entry without a port.
    // 6783 is weave's default.
    ports: new Set(['', ':6783', ...hosts.flatMap(portsOf)]),
    byAddress,
    // The hosts by the names that resolve to them. A name that resolves to loopback means the host that looked it up.
    byResolvedName: buildIndex(
      resolutions.map(({ entry, ip, resolvedOn }) => [
        entry,
        byAddress(ip) ?? (LOOPBACK.includes(ip) ? resolvedOn : null),
      ]),
    ),
    // The hosts by the addresses that their names resolve to.
    byResolvedIp: buildIndex(
      resolutions.map(({ entry, ip }) => [ip, LOOPBACK.includes(ip) ? null : byAddress(hostPart(entry))]),
    ),
    // The names that resolve to no host of the config. If `db1.other.example` is one, it must not match our db1.
    foreignNames: new Set(resolutions.filter(({ ip }) => !byAddress(ip)).map(({ entry }) => hostPart(entry))),
    names: indexBy(hosts, namesOf),
    shortNames: indexBy(hosts, (host) => namesOf(host).map(shortName)),
  };
});

/**
 * Returns the function that finds the host for an entry of PEERS.
 * The address that an entry resolves to counts before the names that hosts give themselves.
 */
export const createEntryResolver = (hosts: readonly HostState[]): EntryResolver => {
  // This cache starts with the ids, so the indexes are built only if an entry is something else.
  const found = new Map<string, HostAddress | null>(hosts.map(({ peer }) => [peer.address, peer.address]));
  const find: EntryResolver = (entry) => {
    const { ports, byAddress, byResolvedName, byResolvedIp, foreignNames, names, shortNames } =
      buildIndexes(hosts);
    if (!ports.has(portSuffix(entry))) return null;
    const alias = hostPart(entry);
    const matchByAddress = byAddress(alias) ?? byResolvedName.get(alias) ?? byResolvedIp.get(alias);
    if (matchByAddress) return matchByAddress;
    const matchByName = names.get(alias) ?? shortNames.get(alias);
    if (matchByName) return matchByName;
    // As a last resort the entry's domain is ignored, unless the entry resolves to a machine outside the config.
    if (foreignNames.has(alias)) return null;
    return names.get(shortName(alias)) ?? null;
  };
  return (entry) => {
    if (!found.has(entry)) found.set(entry, find(entry));
    return found.get(entry) ?? null;
  };
};

const listKey = memoize((list: readonly string[]): string => list.toSorted().join('\n'));

/**
 * Caches a function of a list of peers, whatever their order. Most hosts have the same list, so it is read only once.
 */
export const memoizeByList = <Result>(read: (list: readonly string[]) => Result): typeof read => {
  const cache = new Map<string, Result>();
  return (list) => {
    if (!cache.has(listKey(list))) cache.set(listKey(list), read(list));
    return cache.get(listKey(list)) as Result;
  };
};
