import { lazy, memoize, memoizeByList } from '../../base/memoize.ts';
import { hostPart, LOOPBACK, portSuffix, shortName } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import { type HostAddress, loginName } from '../../host/inventory.ts';
import { loginInUse } from '../../host/routes.ts';
import { launchOption, launchPeers, launchVariable } from '../../host/startup/startup.ts';
import type { PeerReport } from '../../weave/peer-report.ts';
import { type Evidence, firstMatch, GUESSED, type Lookup, lookupOf, SEEN, UNKNOWN } from './evidence.ts';

// `db1`, `db1.example.com` and `10.0.0.5:6783` can be one host. This index has what the config and the hosts themselves
// say about that. An alias is a name or an address as `hostPart` returns it.

type Index = ReadonlyMap<string, ReadonlySet<string>>;

/** Builds an index from pairs of an alias and its value. Incomplete pairs are skipped. */
const buildIndex = (pairs: readonly (readonly [alias?: string, value?: string | null])[]): Index => {
  const index = new Map<string, Set<string>>();
  for (const [alias, value] of pairs) {
    if (!alias || !value) continue;
    const key = hostPart(alias);
    index.set(key, (index.get(key) ?? new Set<string>()).add(value));
  }
  return index;
};

const indexBy = (
  hosts: readonly HostState[],
  aliasesOf: (host: HostState) => readonly (string | undefined)[],
) => buildIndex(hosts.flatMap((host) => aliasesOf(host).map((alias) => [alias, host.peer.address] as const)));

const find = (index: Index, alias: string, evidence: Evidence) => lookupOf(index.get(alias) ?? [], evidence);

/** Whether SSH doesn't reach a host, so that all that it has said may be out of date. */
export const isOutOfReach = ({ poll, reading }: HostState): boolean =>
  poll === null ? reading?.kind !== 'facts' : poll.kind === 'silent' && poll.why.layer === 'ssh';

const selfDialledEndpoints = memoize((connections: PeerReport['connections']) =>
  connections.filter(({ outbound, fault }) => outbound && fault === 'ourself').map(({ address }) => address),
);

/** Returns the addresses at which a peer connected to itself. These are its own addresses. */
export const selfConnectionAddresses = ({ lastReport }: HostState): readonly string[] =>
  lastReport ? selfDialledEndpoints(lastReport.report.connections) : [];

export const interfaceAddresses = ({ lastReading }: HostState): readonly string[] =>
  knownValue(lastReading?.facts.addresses)?.map(({ ip }) => ip) ?? [];

/** Returns what the config and SSH call a host. */
export const loginsOf = (host: HostState): readonly string[] => {
  const login = loginInUse(host);
  return [...new Set([host.peer.address, loginName(login), host.peer.host, login.host])];
};

/** Returns the nickname with which weave would start on a host; undefined if the host was never read. */
export const expectedNickname = ({ lastReading }: HostState): string | undefined => {
  const facts = lastReading?.facts;
  return (facts && (launchOption(facts, 'nickname') ?? facts.hostname)) || undefined;
};

const namesOf = (host: HostState): readonly string[] => [
  ...loginsOf(host),
  host.lastReading?.facts.hostname ?? '',
  host.lastReport?.report.nickname ?? '',
];

/** Returns the ports on which a host's weave is seen or configured to listen, as suffixes such as `:6790`. */
const portsOf = (host: HostState): readonly string[] => {
  const facts = host.lastReading?.facts;
  const port = facts && (launchOption(facts, 'port') ?? launchVariable(facts, 'WEAVE_PORT'));
  const ports = selfConnectionAddresses(host).map(portSuffix);
  if (port) ports.push(`:${port}`);
  return ports;
};

/** Returns a test of whether a key's value differs from its previous one. Most hosts report the same. */
const createRepeatFilter = () => {
  const last = new Map<string, string>();
  return (key: string, value: string): boolean => {
    const isNew = last.get(key) !== value;
    if (isNew) last.set(key, value);
    return isNew;
  };
};

/** Indexes the hosts by the addresses at which the `diallers` reach their weave. */
function indexByDialledAddress(hosts: readonly HostState[], diallers: readonly HostState[]): Index {
  const byPeerName = indexBy(hosts, ({ lastReport }) => [lastReport?.report.name]);
  const isNew = createRepeatFilter();
  const dialled: [address: string, id: HostAddress | null][] = [];
  for (const { lastReport } of diallers)
    for (const { outbound, address, peer, fault } of lastReport?.report.connections ?? [])
      if (outbound && peer && !fault && isNew(address, peer.name))
        dialled.push([address, find(byPeerName, hostPart(peer.name), SEEN).id]);
  return buildIndex(dialled);
}

/** Returns the indexes of the hosts' own addresses, best first. */
function ownAddressIndexes(hosts: readonly HostState[]): readonly (readonly [() => Index, Evidence])[] {
  const reached = hosts.filter((host) => !isOutOfReach(host));
  const silent = hosts.filter(isOutOfReach);
  const watched: Evidence = { source: 'session' };
  return [
    [lazy(() => indexBy(hosts, ({ peer }) => [peer.address])), SEEN],
    [lazy(() => indexBy(reached, selfConnectionAddresses)), SEEN],
    [lazy(() => indexBy(hosts, (host) => [host.peer.host, loginInUse(host).host])), SEEN],
    [lazy(() => indexByDialledAddress(hosts, reached)), { source: 'link' }],
    [lazy(() => indexBy(reached, interfaceAddresses)), SEEN],
    [lazy(() => indexBy(silent, selfConnectionAddresses)), watched],
    [lazy(() => indexByDialledAddress(hosts, silent)), watched],
    [lazy(() => indexBy(silent, interfaceAddresses)), watched],
  ];
}

/** Indexes how the hosts resolve the names in PEERS. A name that leads to loopback means the host that looked it up. */
function indexResolutions(hosts: readonly HostState[]) {
  const isNew = createRepeatFilter();
  const addresses: [name: string, ip: string][] = [];
  const selves: [name: string, id: HostAddress][] = [];
  for (const { peer, lastReading } of hosts)
    for (const [name, ip] of Object.entries(lastReading?.facts.file.resolved ?? {})) {
      if (LOOPBACK.includes(ip)) selves.push([name, peer.address]);
      else if (isNew(name, ip)) addresses.push([name, ip]);
    }
  return {
    ipsOf: buildIndex(addresses),
    namesOf: buildIndex(addresses.map(([name, ip]) => [ip, hostPart(name)])),
    selves: buildIndex(selves),
  };
}

/** Returns each entry once that the running peers list, or all hosts if none runs. */
function listedEntries(hosts: readonly HostState[]): readonly string[] {
  const running = hosts.filter((host) => currentReport(host) !== null);
  const toSharedArray = memoizeByList((list) => list);
  const lists = (running.length > 0 ? running : hosts).map(({ lastReading, lastReport }) => {
    const list = launchPeers(lastReading?.facts);
    return toSharedArray(list?.length ? list : (lastReport?.report.targets ?? []));
  });
  return [...new Set([...new Set(lists)].flat())];
}

/** Indexes hosts by their addresses and names. Each part is built when it is first needed, and most never are. */
export function indexAddresses(hosts: readonly HostState[]) {
  const indexes = lazy(() => ownAddressIndexes(hosts));
  const resolutions = lazy(() => indexResolutions(hosts));
  const ports = lazy(() => new Set(['', ':6783', ...hosts.flatMap(portsOf)]));
  const names = lazy(() => indexBy(hosts, namesOf));
  const shortNames = lazy(() => indexBy(hosts, (host) => namesOf(host).map(shortName)));
  const entries = lazy(() => listedEntries(hosts));

  const byOwnAddress = (alias: string): Lookup => {
    const tried: Lookup[] = [];
    for (const [index, evidence] of indexes()) {
      const found = find(index(), alias, evidence);
      if (found.id !== null) return found;
      tried.push(found);
    }
    return firstMatch(tried);
  };

  const byResolution = (alias: string): Lookup => {
    const { ipsOf, namesOf, selves } = resolutions();
    const found = [...(ipsOf.get(alias) ?? []), ...(namesOf.get(alias) ?? [])].map(byOwnAddress);
    const known = found.filter((lookup) => lookup.id !== null);
    const ids = [...known.map(({ id }) => id), ...(selves.get(alias) ?? [])];
    return lookupOf(ids, known[0]?.evidence ?? SEEN);
  };

  /** Returns one key for all ways to write an address: the IP address of a name, if the hosts agree on it. */
  const keyOf = (word: string): string => {
    const [ip, other] = resolutions().ipsOf.get(hostPart(word)) ?? [];
    return ip !== undefined && other === undefined ? ip : hostPart(word);
  };

  return {
    entries,
    keyOf,
    listedKeys: lazy(() => new Set(entries().map(keyOf))),
    /** Whether weave listens on the port of an entry on any host. */
    hasPort: (entry: string): boolean => ports().has(portSuffix(entry)),
    byAddress: (word: string): Lookup => {
      const own = byOwnAddress(hostPart(word));
      return own.id === null ? firstMatch([own, byResolution(hostPart(word))]) : own;
    },
    /** Finds a host by what it is called. That is a guess, since the peers may resolve the name to another machine. */
    byName: (word: string): Lookup => {
      const alias = hostPart(word);
      // `db1.other.example` must not match our db1 if it resolves to a machine outside the config.
      const isResolved = resolutions().ipsOf.has(alias);
      return firstMatch([
        find(names(), alias, GUESSED),
        find(shortNames(), alias, GUESSED),
        isResolved ? UNKNOWN : find(names(), shortName(alias), GUESSED),
      ]);
    },
  };
}

export type AddressIndex = ReturnType<typeof indexAddresses>;
