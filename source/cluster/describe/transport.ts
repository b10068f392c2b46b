import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { PeerReport, Transport } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import { linkEnds } from '../transport.ts';

// Describes how the links between peers carry traffic: by fast datapath (`fastdp`) in the kernel, or by the slower
// `sleeve`. Each end of a link chooses by itself. A line looks like `sleeve, encrypted, MTU 1376: from h1 to h2 h3.`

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
  const [usualEnds, ...unusualGroups] = byTransport.sort((a, b) => b.length - a.length);
  if (usualEnds === undefined) return [];
  const unusualLines = unusualGroups.map((group) => {
    const directions = groupsBy(group, ({ from }) => from).map(
      (ends) => msg`${hostRef(ends[0].from)} to ${listHosts(ends.map(({ to }) => to).sort())}`,
    );
    return msg`${formatTransport(group[0].transport)}: from ${joinMessages(directions, ', from ')}.`;
  });
  return [
    ...unusualLines,
    `${formatTransport(usualEnds[0].transport)}: all ${unusualGroups.length > 0 ? 'other ' : ''}links.`,
  ];
};
