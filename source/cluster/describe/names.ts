import { memoize } from '../../base/memoize.ts';
import { formatNameRange } from '../../base/text/formatting.ts';
import type { Message } from '../../base/text/message.ts';
import { type Names, type Prose, render, renderProse } from '../../base/text/render.ts';
import { foldNames } from '../../base/text/short-names.ts';
import { isIp } from '../../host/address.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import { pathOnHost } from '../host-layout.ts';
import { possibleHosts } from '../identity/evidence.ts';
import { hostWithLabel, MAX_UNFOLDED_NAME } from './labels.ts';
import { fullName, hostDisplayName } from './peer-status.ts';

// Finds the hosts that a typed word means, and chooses the names by which messages show hosts. Weave knows a host by
// its peer name (like a MAC address) and its nickname. The console adds a label: a short name such as `worker-01`.

/** Returns those of `hosts` that `word` can mean: by the table of identities, or else by their labels. */
export const hostsNamed = (
  word: string,
  hosts: readonly HostConfig[],
  view: ClusterView,
): readonly HostConfig[] => {
  const ids = possibleHosts(view.identities.byWord(word));
  const named = hosts.filter(({ address }) => ids.includes(address));
  if (named.length > 0) return named;
  // A command that was pasted from the end of a sentence brings its full stop.
  if (word.endsWith('.')) return hostsNamed(word.slice(0, -1), hosts, view);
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
    isShown: true,
  };
});

/** Renders a message about a cluster as one line, with the names of its hosts. */
export const renderForView = (view: ClusterView, message: Message): string =>
  render(message, viewNames(view));

/** Like `renderForView`, for a text that will be wrapped. */
export const proseForView = (view: ClusterView, message: Message): Prose =>
  renderProse(message, viewNames(view));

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
