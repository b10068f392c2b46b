import type { PeerRef } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { Evidence } from '../identity/evidence.ts';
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
