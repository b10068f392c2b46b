import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { PeerRef } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { Evidence } from '../identity/evidence.ts';
import { findUnidentifiedHosts } from '../identity/identities.ts';
import type { UnreachableOwner } from '../ipam/owners.ts';

/** Formats a peer name with its nickname: `82:93:65:46:db:ca (h5)`. */
export const formatPeerRef = ({ name, nickname }: PeerRef): string =>
  nickname === '' ? name : `${name} (${nickname})`;

/** Says how much of the IP range some addresses are: `20% of the addresses`. */
export const describeShare = ({ space: { rangeSize } }: ClusterView, size: number): string =>
  rangeSize ? `${Math.max(1, Math.round((size / rangeSize) * 100))}% of the addresses` : `${size} addresses`;

export const describeOwner = (view: ClusterView, owner: UnreachableOwner): string =>
  `${formatPeerRef(owner)} owns ${describeShare(view, owner.size)}`;

const formatDate = (wall: number | undefined): string =>
  wall === undefined ? '' : ` on ${new Date(wall).toISOString().slice(0, 16).replace('T', ' at ')} UTC`;

/** Says how a host's peer name is known, as a clause that can follow the name after a comma. */
export function describeEvidence({ source, wall }: Evidence): string {
  switch (source) {
    case 'host':
      return 'as it reports itself';
    case 'link':
      return 'as the peers that are linked with it report';
    case 'session':
      return 'as the console saw while it was up';
    case 'log':
      return `as weave logged for its address${formatDate(wall)}`;
    case 'state':
      return `as this machine last saw${formatDate(wall)}`;
    case 'change':
      return `as the lock of a change noted${formatDate(wall)}`;
    case 'choice':
      return 'as chosen by the operator';
    case 'nickname':
      return 'going only by its nickname';
    case 'guess':
      return 'which is only a guess';
  }
}

/**
 * Returns the advice for entries of PEERS that match no host, while a host that has never answered may be one of them.
 * Returns null if there is no such host. `otherwise` is what to do if the config really lacks the entries.
 */
export function doubtAboutUnmatchedEntries({ identities }: ClusterView, otherwise: string): Message | null {
  const unidentified = findUnidentifiedHosts(identities);
  if (unidentified.length === 0) return null;
  const ifSo =
    'If so, name only one peer with --peers, or give the host both "address" (as in PEERS) and "host" (for SSH) in the config.';
  return msg`${listHosts(unidentified)} can't be read, and may be the same under another address. ${ifSo} If not, ${otherwise}.`;
}
