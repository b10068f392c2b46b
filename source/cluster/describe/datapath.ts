import { memoize } from '../../base/memoize.ts';
import type { PeerReport } from '../../weave/peer-report.ts';

/** Returns how the links of a peer carry traffic: `fastdp`, `sleeve`, `mixed`, or `-` if it has no link. */
export const describeDatapath = memoize(({ connections }: PeerReport): string => {
  const [first = '-', ...others] = new Set(
    connections.flatMap(({ state, info }) =>
      state === 'established' ? (/^(?:\w*encrypted +)?(fastdp|sleeve) /.exec(info)?.[1] ?? []) : [],
    ),
  );
  return others.length > 0 ? 'mixed' : first;
});
