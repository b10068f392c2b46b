import { shortNames } from '../../base/text/short-names.ts';
import { isIp, shortName } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { allHosts, type ClusterView, type HostLabels } from '../cluster-view.ts';

// A label is what people see and type for a host: a short form of its name, or else its address.

/** Names up to this length are listed one by one (`h1 h2 h3`). In a view with labels, longer ones fold into ranges. */
export const MAX_UNFOLDED_NAME = 4;

type Hosts = Pick<ClusterView, 'peers' | 'outside'>;

/** Returns the name of each host, or else its address. A host outside the cluster can't have the name of a peer. */
const fullNames = ({ peers, outside }: Hosts): ReadonlyMap<HostAddress, string> => {
  const names = new Map(
    peers.map(({ id, nickname, host }) => [id, nickname || host.lastReading?.facts.hostname || id]),
  );
  const peerNames = new Set(names.values());
  for (const { peer, lastReading } of outside) {
    const name = lastReading?.facts.hostname;
    names.set(peer.address, name && !peerNames.has(name) ? name : peer.address);
  }
  return names;
};

/** Returns a label for each host. A host without a unique name is labelled with its address. */
const chooseLabels = (hosts: Hosts, names: ReadonlyMap<HostAddress, string>): HostLabels => {
  const occurrences = Map.groupBy(names.values(), (name) => name);
  const nameIfUnique = (id: HostAddress, name: string) => (occurrences.get(name)?.length === 1 ? name : id);
  const short = shortNames(
    [...names].map(([id, name]) => nameIfUnique(id, name)).filter((name) => !isIp(name)),
  );
  // A label can be typed on the command line, so it must not be a word that already means another host.
  const hostWords = allHosts(hosts).flatMap(({ peer: { address, host } }) => {
    const words = [address, host, names.get(address) ?? address];
    return words.flatMap((word) => [word, shortName(word)]).map((word) => ({ word, address }));
  });
  const hostsByWord = Map.groupBy(hostWords, ({ word }) => word);
  const labelOf = (id: HostAddress, name: string): string => {
    const label = short.get(nameIfUnique(id, name)) ?? id;
    const isShortened = label !== name;
    const isHostAddress = names.has(label);
    if (!isShortened) return isHostAddress ? id : label;
    const meansAnotherHost = hostsByWord.get(label)?.some(({ address }) => address !== id);
    return meansAnotherHost ? id : label;
  };
  return new Map([...names].map(([id, name]) => [id, { name, label: labelOf(id, name) }]));
};

/** Gives each host the label that it had `before`. Any other gets its fresh label, or its address if that is taken. */
const keepEarlierLabels = (fresh: HostLabels, before: HostLabels): HostLabels => {
  // A label that is only the host's address is not kept, so that the host can still get a name.
  const kept = new Map([...before].filter(([id, { label }]) => label !== id));
  const taken = new Set([...kept.values()].map(({ label }) => label));
  return new Map(
    [...fresh].map(([id, { name, label }]) => {
      const freeLabel = taken.has(label) ? id : label;
      return [id, { name, label: kept.get(id)?.label ?? freeLabel, isKept: true }];
    }),
  );
};

/**
 * Returns the labels of all hosts. With `isFrozen`, as while a plan or a change is open, every host that had a name
 * keeps its label from `before`, so that no question changes while a person reads it.
 */
export const hostLabels = (hosts: Hosts, before?: HostLabels, isFrozen = false): HostLabels => {
  const names = fullNames(hosts);
  const isSame =
    before?.size === names.size && [...names].every(([id, name]) => before.get(id)?.name === name);
  if (isSame && isFrozen) return before;
  // Labels that were kept during a freeze are chosen anew after it.
  if (isSame && [...before.values()].every(({ isKept }) => !isKept)) return before;
  const fresh = chooseLabels(hosts, names);
  if (before === undefined || !isFrozen) return fresh;
  return keepEarlierLabels(fresh, before);
};

/** Adds labels to a view, so that messages name its hosts by them. */
export const withLabels = (view: ClusterView): ClusterView => {
  const labels = hostLabels(view);
  // If no name is shortened or folded, return the same object, so that its cached findings stay valid.
  const changesNoText = [...labels.values()].every(
    ({ name, label }) => label === name && name.length <= MAX_UNFOLDED_NAME,
  );
  return changesNoText ? view : { ...view, labels };
};

/**
 * Returns the label for a full host name from a report or log. A name that no host has any more is shortened like the
 * others. If the result would be ambiguous, the name is returned unchanged.
 */
export const labelOfName = ({ labels }: Pick<ClusterView, 'labels'>, name: string): string => {
  if (labels === undefined || isIp(name)) return name;
  const all = [...labels.values()];
  const matches = all.filter((entry) => entry.name === name);
  if (matches.length > 1) return name;
  if (matches[0]) return matches[0].label;
  const short = shortNames([...all.map((entry) => entry.name), name]).get(name) ?? name;
  return all.some(({ label }) => label === short) ? name : short;
};

/** Returns the host that has this label, also in a view that shows none. */
export const hostWithLabel = (view: ClusterView, word: string): HostAddress | undefined => {
  for (const [id, { label }] of view.labels ?? hostLabels(view)) if (label === word) return id;
  return undefined;
};
