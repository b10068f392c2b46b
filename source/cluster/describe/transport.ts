import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { PeerReport } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import { sendsEncrypted } from '../encryption.ts';
import { type LinkEnd, linkEnds } from '../transport.ts';

// Describes how the links between peers carry traffic: by fast datapath (`fastdp`) in the kernel, or by the slower
// `sleeve`. Each end of a link chooses by itself. A line looks like `sleeve, encrypted, MTU 1376: from h1 to h2 h3.`

/** Returns how the links of a peer carry traffic: `fastdp`, `sleeve`, `mixed`, or `-` if it has no link. */
export const describeDatapath = memoize(({ connections }: PeerReport): string => {
  const [first = '-', ...others] = new Set(connections.flatMap(({ transport }) => transport?.name ?? []));
  return others.length > 0 ? 'mixed' : first;
});

const formatTransport = (view: Pick<ClusterView, 'peers'>, end: LinkEnd): string => {
  const { name, mtu } = end.transport;
  const isEncrypted = sendsEncrypted(view, end);
  const encryption = isEncrypted ? 'encrypted' : 'not encrypted';
  const parts = [name, isEncrypted === null ? 'encryption not checked' : encryption];
  if (mtu !== null) parts.push(`MTU ${mtu}`);
  return parts.join(', ');
};

/** Says whether the traffic of the cluster is encrypted; empty if no peer reports that. */
export function describeEncryption(view: Pick<ClusterView, 'peers' | 'reports'>): string {
  const settings = view.reports.flatMap(({ report }) => report.encryption ?? []);
  if (settings.length === 0) return '';
  if (!settings.includes(true)) return 'not encrypted';
  const links = new Set(linkEnds(view).map((end) => sendsEncrypted(view, end)));
  if (links.has(false) && links.size === 1 && !settings.includes(false)) return 'not encrypted';
  if (links.has(false) || settings.includes(false)) return 'encrypted in part';
  return links.has(null) ? 'encryption not checked' : 'encrypted';
}

/** Says how each end of each link carries traffic: first the ends that differ, then what all others do. */
export const describeTransports = (view: Pick<ClusterView, 'peers'>): readonly Message[] => {
  const byTransport = groupsBy(linkEnds(view), (end) => formatTransport(view, end));
  const [usualEnds, ...unusualGroups] = byTransport.sort((a, b) => b.length - a.length);
  if (usualEnds === undefined) return [];
  const unusualLines = unusualGroups.map((group) => {
    const directions = groupsBy(group, ({ from }) => from).map(
      (ends) => msg`${hostRef(ends[0].from)} to ${listHosts(ends.map(({ to }) => to).sort())}`,
    );
    return msg`${formatTransport(view, group[0])}: from ${joinMessages(directions, ', from ')}.`;
  });
  return [
    ...unusualLines,
    `${formatTransport(view, usualEnds[0])}: all ${unusualGroups.length > 0 ? 'other ' : ''}links.`,
  ];
};
