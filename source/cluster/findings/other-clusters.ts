import { type FindingContext, which } from '../finding-context.ts';
import type { Found } from '../findings.ts';
import { names } from '../rules/rule.ts';

/** One finding for each other cluster. It has no fix: a reset or a sync would destroy a healthy peer. */
export const otherClusters = (context: FindingContext): readonly Found[] => {
  const clusters = Map.groupBy(context.view.elsewhere, ([id, partners]) => [id, ...partners].sort().join());
  return [...clusters.values()].map((hosts) => {
    const ids = hosts.map(([id]) => id);
    const listing = which(context, ({ facts }) =>
      (facts?.file.peers ?? []).some((entry) => ids.includes(context.hostOf(entry) ?? '')),
    );
    return {
      id: 'other-cluster',
      severity: 'warning',
      peers: ids,
      title: `${ids[0]} is in another cluster, with ${names(hosts[0]?.[1] ?? [])}`,
      because: 'Its PEERS names no peer of this cluster. This console changes nothing there.',
      remedy: `Take ${ids.length === 1 ? 'it' : names(ids)} out of this config${listing.length === 0 ? '' : `, and out of PEERS on ${names(listing)}`}.`,
    };
  });
};
