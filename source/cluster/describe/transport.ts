import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { PeerReport, Transport } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import { linkEnds } from '../transport.ts';

/** Returns how the links of a peer carry traffic: `fastdp`, `sleeve`, `mixed`, or `-` if it has no link. */
export const describeDatapath = memoize(({ connections }: PeerReport): string => {
  const [first = '-', ...others] = new Set(connections.flatMap(({ transport }) => transport?.name ?? []));
  return others.length > 0 ? 'mixed' : first;
});

const formatTransport = ({ name, isEncrypted, mtu }: Transport): string => {
  const parts = [name, isEncrypted ? 'encrypted' : 'not encrypted'];
  if (mtu !== null) parts.push(`MTU ${mtu}`);
  return parts.join(', ');
};

/** Says how each end of each link carries traffic: first the ends that differ, then what all others do. */
export const describeTransports = (view: Pick<ClusterView, 'peers'>): readonly Message[] => {
  const byTransport = groupsBy(linkEnds(view), ({ transport }) => formatTransport(transport));
  const [usual, ...others] = byTransport.sort((a, b) => b.length - a.length);
  if (usual === undefined) return [];
  const differing = others.map((group) => {
    const directions = groupsBy(group, ({ from }) => from).map(
      (ends) => msg`${hostRef(ends[0].from)} to ${listHosts(ends.map(({ to }) => to).sort())}`,
    );
    return msg`${formatTransport(group[0].transport)}: from ${joinMessages(directions, ', from ')}.`;
  });
  return [
    ...differing,
    `${formatTransport(usual[0].transport)}: all ${others.length > 0 ? 'other ' : ''}links.`,
  ];
};
