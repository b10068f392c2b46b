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

const formatTransport = ({ name, isEncrypted, mtu }: Transport): string =>
  `${name}, ${isEncrypted ? '' : 'not '}encrypted${mtu === null ? '' : `, MTU ${mtu}`}`;

/** Says how each end of each link carries traffic: first what most do, then the ends that differ. */
export const describeTransports = (view: Pick<ClusterView, 'peers'>): readonly Message[] => {
  const [usual, ...others] = groupsBy(linkEnds(view), ({ transport }) => formatTransport(transport)).sort(
    (a, b) => b.length - a.length,
  );
  if (usual === undefined) return [];
  const differing = others.map((same) => {
    const ways = groupsBy(same, ({ from }) => from).map(
      (own) => msg`${hostRef(own[0].from)} to ${listHosts(own.map(({ to }) => to).sort())}`,
    );
    return msg`${formatTransport(same[0].transport)}: from ${joinMessages(ways, ', from ')}.`;
  });
  return [
    ...differing,
    `${formatTransport(usual[0].transport)}: all ${others.length > 0 ? 'other ' : ''}links.`,
  ];
};
