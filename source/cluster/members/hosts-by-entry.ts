import { memoize } from '../../base/memoize.ts';
import { hostPart, LOOPBACK, portSuffix, shortName } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchOption, variable } from '../../host/startup/startup.ts';
import type { PeerReport } from '../../weave/peer-report.ts';

/** Finds the host that an entry of PEERS means; null if it is none of ours, or could be several. */
export type HostByEntry = (entry: string) => HostAddress | null;

/** Null where several hosts have the word. */
type Index = ReadonlyMap<string, HostAddress | null>;

const indexOf = (
  words: readonly (readonly [word: string | undefined, id: HostAddress | null | undefined])[],
): Index => {
  const found = new Map<string, HostAddress | null>();
  for (const [word, id] of words) {
    if (!word || !id) continue;
    const key = hostPart(word);
    found.set(key, found.has(key) && found.get(key) !== id ? null : id);
  }
  return found;
};

const indexBy = (
  hosts: readonly HostState[],
  wordsOf: (host: HostState) => readonly (string | undefined)[],
): Index => indexOf(hosts.flatMap((host) => wordsOf(host).map((word) => [word, host.peer.address] as const)));

const ownEndpoints = memoize(({ connections }: PeerReport) =>
  connections.filter(({ outbound, fault }) => outbound && fault === 'ourself').map(({ address }) => address),
);

/** Where a peer connected to itself: its own address. */
export const metItselfAt = ({ lastReport }: HostState): readonly string[] =>
  lastReport ? ownEndpoints(lastReport.report) : [];

const namesOf = ({ peer, lastReport, lastReading }: HostState): readonly string[] => [
  peer.address,
  peer.host,
  lastReading?.facts.hostname ?? '',
  lastReport?.report.nickname ?? '',
];

const portsOf = (host: HostState): readonly string[] => {
  const facts = host.lastReading?.facts;
  const port = facts && (launchOption(facts, 'port') ?? variable(facts, 'WEAVE_PORT'));
  return [...metItselfAt(host).map(portSuffix), ...(port ? [`:${port}`] : [])];
};

/** Each host says something about every other, and nearly all say the same. */
const withoutRepeats = () => {
  const last = new Map<string, string>();
  return (about: string, said: string): boolean => {
    const isNew = last.get(about) !== said;
    if (isNew) last.set(about, said);
    return isNew;
  };
};

const reachedAt = memoize((hosts: readonly HostState[]): Index => {
  const byPeerName = indexBy(hosts, ({ lastReport }) => [lastReport?.report.name]);
  const isNew = withoutRepeats();
  const dialled = hosts.flatMap(({ lastReport }) =>
    (lastReport?.report.connections ?? []).filter(
      ({ outbound, address, peer, fault }) => outbound && peer && !fault && isNew(address, peer.name),
    ),
  );
  return indexOf(dialled.map(({ address, peer }) => [address, byPeerName.get(hostPart(peer?.name ?? ''))]));
});

const indexesOf = memoize((hosts: readonly HostState[]) => {
  const configured = indexBy(hosts, ({ peer }) => [peer.address]);
  const own = indexBy(hosts, (host) => [host.peer.host, ...metItselfAt(host)]);
  const byAddress = (word: string) => configured.get(word) ?? own.get(word) ?? reachedAt(hosts).get(word);
  const answers: (readonly [entry: string, ip: string, on: HostAddress])[] = [];
  const isNew = withoutRepeats();
  for (const { peer, lastReading } of hosts)
    for (const [entry, ip] of Object.entries(lastReading?.facts.file.resolved ?? {}))
      if (isNew(entry, ip) || LOOPBACK.includes(ip)) answers.push([entry, ip, peer.address]);
  return {
    ports: new Set(['', ':6783', ...hosts.flatMap(portsOf)]),
    byAddress,
    resolved: indexOf(
      answers.map(([entry, ip, on]) => [entry, byAddress(ip) ?? (LOOPBACK.includes(ip) ? on : null)]),
    ),
    resolvedTo: indexOf(
      answers.map(([entry, ip]) => [ip, LOOPBACK.includes(ip) ? null : byAddress(hostPart(entry))]),
    ),
    // `db1.other.example` is not our db1 if it resolves to another address.
    strangers: new Set(answers.flatMap(([entry, ip]) => (byAddress(ip) ? [] : hostPart(entry)))),
    names: indexBy(hosts, namesOf),
    shortNames: indexBy(hosts, (host) => namesOf(host).map(shortName)),
  };
});

/** A host is its address: what an entry resolves to counts before what a host calls itself. */
export const hostsByEntry = (hosts: readonly HostState[]): HostByEntry => {
  const found = new Map<string, HostAddress | null>(hosts.map(({ peer }) => [peer.address, peer.address]));
  const find: HostByEntry = (entry) => {
    const { ports, byAddress, resolved, resolvedTo, strangers, names, shortNames } = indexesOf(hosts);
    if (!ports.has(portSuffix(entry))) return null;
    const word = hostPart(entry);
    return (
      byAddress(word) ??
      resolved.get(word) ??
      resolvedTo.get(word) ??
      names.get(word) ??
      shortNames.get(word) ??
      (strangers.has(word) ? null : names.get(shortName(word))) ??
      null
    );
  };
  return (entry) => {
    if (!found.has(entry)) found.set(entry, find(entry));
    return found.get(entry) ?? null;
  };
};

const textOf = memoize((list: readonly string[]): string => list.toSorted().join('\n'));

/** Most hosts have the same list of peers, in some order. This reads each different list once. */
export const oncePerList = <Result>(read: (list: readonly string[]) => Result): typeof read => {
  const known = new Map<string, Result>();
  return (list) => {
    if (!known.has(textOf(list))) known.set(textOf(list), read(list));
    return known.get(textOf(list)) as Result;
  };
};
