import { memoize } from '../../base/memoize.ts';
import { formatNameRange } from '../../base/text/formatting.ts';
import type { Message } from '../../base/text/message.ts';
import { type Names, render } from '../../base/text/render.ts';
import { foldNames } from '../../base/text/short-names.ts';
import { isIp } from '../../host/address.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster-view.ts';
import { pathOnHost } from '../host-layout.ts';
import { createEntryResolver } from '../members/entry-resolver.ts';
import { hostWithLabel, MAX_UNFOLDED_NAME } from './labels.ts';
import { fullName, hostDisplayName } from './peer-status.ts';

// Finds the hosts that a typed word means, and chooses the names by which messages show hosts. Weave knows a host by
// its peer name (like a MAC address) and its nickname. The console adds a label: a short name such as `worker-01`.

/**
 * Returns the owners with this peer name or nickname in the ring, weave's table of which peer owns which IP addresses.
 * The ring still has the names of a host that is down.
 */
export const ownersNamed = (word: string, view: ClusterView) =>
  view.space.rings.flatMap(({ shares }) =>
    shares.filter(({ name, nickname }) => name === word || nickname === word),
  );

/** Returns all hosts that `word` can mean: by address, SSH host, nickname, peer name or host name, or else by label. */
export const hostsNamed = (
  word: string,
  hosts: readonly HostConfig[],
  view: ClusterView,
): readonly HostConfig[] => {
  const owners = ownersNamed(word, view);
  const isNamedInRing = ({ name, nickname }: PeerView) =>
    owners.some((owner) => (name === null ? owner.nickname === nickname : owner.name === name));
  const peers = view.peers.filter(
    (peer) =>
      [peer.id, peer.nickname, peer.name].includes(word) ||
      isNamedInRing(peer) ||
      // A peer that never ran has no nickname yet. It would be its hostname.
      (peer.nickname === null && peer.host.lastReading?.facts.hostname === word),
  );
  const nonMembers = view.outside.filter(({ lastReading }) => lastReading?.facts.hostname === word);
  const ids = [...peers.map(({ id }) => id), ...nonMembers.map(({ peer }) => peer.address)];
  const byPeersEntry = createEntryResolver(allHosts(view))(word);
  if (byPeersEntry !== null) ids.push(byPeersEntry);
  const named = hosts.filter(({ address, host }) => [address, host].includes(word) || ids.includes(address));
  if (named.length > 0) return named;
  const labelled = hostWithLabel(view, word);
  return hosts.filter(({ address }) => address === labelled);
};

/** The most characters that a list of all peers may have before `all N peers` replaces it. */
const MAX_LIST_OF_ALL = 30;

/** Lists hosts by their names. In a view with labels, long ones are folded: `worker-[01-04,06]`, or `all 5 peers`. */
export const formatHosts = (
  view: Pick<ClusterView, 'peers' | 'outside' | 'labels'>,
  ids: readonly HostAddress[],
  nameOf = (id: HostAddress) => hostDisplayName(view, id),
): string => {
  const names = ids.map(nameOf);
  if (!view.labels || names.every((name) => name.length <= MAX_UNFOLDED_NAME)) return names.join(' ');
  // IP addresses are never folded, so that people can search for them and paste them.
  const folded = (names.some(isIp) ? names : foldNames(names)).join(' ');
  const isAll =
    ids.length > 2 && ids.length === view.peers.length && view.peers.every(({ id }) => ids.includes(id));
  return isAll && folded.length > MAX_LIST_OF_ALL ? `all ${ids.length} peers` : folded;
};

/**
 * Returns how messages are written for a cluster.
 * A command gets a host's name only if it can be pasted and means no other host.
 */
export const viewNames = memoize((view: ClusterView): Required<Names> => {
  const hosts = allHosts(view);
  const configs = hosts.map(({ peer }) => peer);
  return {
    host: (id) => hostDisplayName(view, id),
    hosts: (ids) => formatHosts(view, ids),
    argument: (id) => {
      const name = fullName(view, id);
      if (!/^\w[\w.-]*$/.test(name)) return id;
      const matches = hostsNamed(name, configs, view);
      return matches.length === 1 && matches[0]?.address === id ? name : id;
    },
    path: (on, path) =>
      pathOnHost(path, hosts.find(({ peer }) => peer.address === on)?.lastReading?.facts.setup?.root),
    clusterOptions: view.naming ?? '',
  };
});

/** Renders a message about a cluster as one line, with the names of its hosts. */
export const renderForView = (view: ClusterView, message: Message): string =>
  render(message, viewNames(view));

/** Lists hosts in a table or the timeline, where even the shortest names are a range: `h1-h5`. */
export const formatHostRange = (view: ClusterView, ids: readonly HostAddress[]): string => {
  const rangeOrList = formatNameRange(ids.map((id) => hostDisplayName(view, id)));
  const isList = rangeOrList.includes(' ');
  return isList ? formatHosts(view, ids) : rangeOrList;
};

/**
 * Returns how a printed command names the host that the user typed as `word`.
 * A label is replaced by the full name or the address, since adding a host can change labels.
 */
export const lastingName = (view: ClusterView, word: string): string => {
  const id = hostWithLabel(view, word);
  return id === undefined || id === word ? word : viewNames(view).argument(id);
};
