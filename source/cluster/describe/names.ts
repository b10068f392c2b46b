import { memoize } from '../../base/memoize.ts';
import type { Message } from '../../base/text/message.ts';
import { type Names, render } from '../../base/text/render.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster-view.ts';
import { pathOnHost } from '../host-layout.ts';
import { createEntryResolver } from '../members/entry-resolver.ts';
import { hostDisplayName } from './peer-status.ts';

/** Returns the owners in the ring with this peer name or nickname. The ring still names a host that is down. */
export const ownersNamed = (word: string, view: ClusterView) =>
  view.space.rings.flatMap(({ shares }) =>
    shares.filter(({ name, nickname }) => name === word || nickname === word),
  );

/** Returns all hosts that `word` can mean: by address, SSH host, nickname, peer name or host name. */
export const hostsNamed = (
  word: string,
  hosts: readonly HostConfig[],
  view: ClusterView,
): readonly HostConfig[] => {
  const owners = ownersNamed(word, view);
  const isOwner = ({ name, nickname }: PeerView) =>
    owners.some((owner) => (name === null ? owner.nickname === nickname : owner.name === name));
  const peers = view.peers.filter(
    (peer) =>
      [peer.id, peer.nickname, peer.name].includes(word) ||
      isOwner(peer) ||
      // A peer that never ran has no nickname yet. It would be its hostname.
      (peer.nickname === null && peer.host.lastReading?.facts.hostname === word),
  );
  const spares = view.outside.filter(({ lastReading }) => lastReading?.facts.hostname === word);
  const ids = [...peers.map(({ id }) => id), ...spares.map(({ peer }) => peer.address)];
  const listed = createEntryResolver(allHosts(view))(word);
  if (listed !== null) ids.push(listed);
  return hosts.filter(({ address, host }) => [address, host].includes(word) || ids.includes(address));
};

/** Returns how messages are written for a cluster. A command gets a host's name only if it can be pasted and means no other host. */
export const viewNames = memoize((view: ClusterView): Required<Names> => {
  const hosts = allHosts(view);
  const configs = hosts.map(({ peer }) => peer);
  return {
    host: (id) => hostDisplayName(view, id),
    argument: (id) => {
      const name = hostDisplayName(view, id);
      const [only, other] = /^\w[\w.-]*$/.test(name) ? hostsNamed(name, configs, view) : [];
      return only?.address === id && other === undefined ? name : id;
    },
    path: (on, path) =>
      pathOnHost(path, hosts.find(({ peer }) => peer.address === on)?.lastReading?.facts.setup?.root),
    clusterOptions: view.naming ?? '',
  };
});

/** Renders a message about a cluster as one line, with the names of its hosts. */
export const renderForView = (view: ClusterView, message: Message): string =>
  render(message, viewNames(view));
