import { type Message, shellRef } from '../../base/text/message.ts';
import type { Inventory } from '../../host/inventory.ts';
import type { ClusterView, PeerView } from '../cluster-view.ts';

/**
 * Returns the options with which printed commands select the cluster. If the command line named one host, and that has
 * died or left, they name a peer that answers: through the first, a new console would find no cluster.
 */
export function currentNaming(
  { naming, entry }: Pick<Inventory, 'naming' | 'entry'>,
  { peers }: Pick<ClusterView, 'peers'>,
): string | undefined {
  if (naming === undefined || entry === undefined) return naming;
  const isEntry = ({ host: { peer } }: PeerView) => [peer.address, peer.host].includes(entry.host);
  if (peers.some((peer) => isEntry(peer) && peer.host.poll?.kind !== 'silent')) return naming;
  const other = peers.find(({ host }) => host.poll?.kind === 'report');
  return other ? entry.naming(other.host.peer.host) : naming;
}

/** The option `--config` with its quoted value. It comes first among the options that select a cluster. */
const CONFIG_OPTION = /^--config (?:'[^']*'|\\.|[^\s'])+/;

/** Returns the command that edits the config in use. It accepts none of the cluster's other options. */
export const editConfigCommand = ({ naming = '' }: Pick<ClusterView, 'naming'>): Message =>
  shellRef(['weave-console config edit', ...(CONFIG_OPTION.exec(naming) ?? [])].join(' '));
