import { hostPart, LOOPBACK, portSuffix, shortName } from './address.ts';
import type { HostState } from './host-state.ts';
import type { PeerId } from './inventory.ts';
import { optionValue } from './launch-arguments.ts';
import { memoize } from './memoize.ts';

/** Finds the host that an entry of PEERS means; null if it is none of ours, or could be several. */
export type HostByEntry = (entry: string) => PeerId | null;

/** Null where several hosts have the word. */
type Index = ReadonlyMap<string, PeerId | null>;

const indexOf = (
  words: readonly (readonly [word: string | undefined, id: PeerId | null | undefined])[],
): Index => {
  const found = new Map<string, PeerId | null>();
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

const dialled = ({ lastReport }: HostState) =>
  (lastReport?.report.connections ?? []).filter(({ outbound }) => outbound);

/** Where a peer connected to itself: its own address. */
export const metItselfAt = (host: HostState): readonly string[] =>
  dialled(host).flatMap(({ fault, address }) => (fault === 'ourself' ? address : []));

const namesOf = ({ peer, lastReport, lastReading }: HostState): readonly string[] => [
  peer.address,
  peer.host,
  lastReading?.facts.hostname ?? '',
  lastReport?.report.nickname ?? '',
];

const portsOf = (host: HostState): readonly string[] => {
  const { WEAVE_PORT, PEERS } = host.lastReading?.facts.file.settings ?? {};
  const port = optionValue(PEERS, 'port') ?? WEAVE_PORT;
  return [...metItselfAt(host).map(portSuffix), ...(port ? [`:${port}`] : [])];
};

const indexesOf = memoize((hosts: readonly HostState[]) => {
  const configured = indexBy(hosts, ({ peer }) => [peer.address]);
  const own = indexBy(hosts, (host) => [host.peer.host, ...metItselfAt(host)]);
  const byPeerName = indexBy(hosts, ({ lastReport }) => [lastReport?.report.name]);
  const reached = indexOf(
    hosts
      .flatMap(dialled)
      .flatMap(({ address, peer, fault }) =>
        peer && !fault ? [[address, byPeerName.get(hostPart(peer.name))] as const] : [],
      ),
  );
  const byAddress = (word: string) => configured.get(word) ?? own.get(word) ?? reached.get(word);
  const answers = hosts.flatMap(({ peer, lastReading }) =>
    Object.entries(lastReading?.facts.file.resolved ?? {}).map(
      ([entry, ip]) => [entry, ip, peer.address] as const,
    ),
  );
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
  const found = new Map<string, PeerId | null>(hosts.map(({ peer }) => [peer.address, peer.address]));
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
