import type { HostState } from './host-state.ts';
import type { PeerId } from './inventory.ts';
import { memoize } from './memoize.ts';
import { entriesOf, hasRing, type PeerName, type PeerRef, type PeerReport, sees } from './peer-report.ts';

export type Reported = { readonly id: PeerId; readonly report: PeerReport };

export const answering = (hosts: readonly HostState[]): readonly Reported[] =>
  hosts.flatMap(({ peer, poll }) =>
    poll?.kind === 'report' ? { id: peer.address, report: poll.report } : [],
  );

/** By gossip, by a link, or as a reachable owner of addresses. */
export const whoSees = (reports: readonly Reported[], name: PeerName): readonly Reported[] =>
  reports.filter(
    ({ report }) =>
      sees(report, name) ||
      report.connections.some(
        ({ state, peer }) => peer?.name === name && (state === 'established' || state === 'pending'),
      ) ||
      report.ipam?.entries.some((entry) => entry.owner === name && entry.known),
  );

/** An owner of addresses that some peers can't reach. */
export type LostOwner = PeerRef & {
  readonly size: number;
  /** The peers that can't reach it. */
  readonly by: readonly PeerId[];
};

export const lostOwners = (reports: readonly Reported[]): readonly LostOwner[] => {
  const lost = new Map<PeerName, LostOwner>();
  for (const { id, report } of reports) {
    const unreachable = (report.ipam?.entries ?? []).filter(({ known }) => !known);
    for (const [name, entries] of Map.groupBy(unreachable, ({ owner }) => owner)) {
      const { size = 0, by = [], nickname = '' } = lost.get(name) ?? {};
      const owned = entries.reduce((sum, entry) => sum + entry.size, 0);
      lost.set(name, {
        name,
        nickname: entries[0]?.nickname || nickname,
        size: Math.max(size, owned),
        by: [...by, id],
      });
    }
  }
  return [...lost.values()];
};

/** Versions are left out: they change with each container. */
const ownersText = memoize((report: PeerReport): string =>
  entriesOf(report)
    .map(({ token, owner }) => `${token} ${owner}`)
    .sort()
    .join('\n'),
);

/** Do all agree on the addresses, or on the range at `token`? `sides`: those that name the same owners, largest first. */
export const agreementOf = (
  reports: readonly Reported[],
  token?: string,
): { readonly sides: readonly (readonly Reported[])[]; readonly without: readonly Reported[] } => {
  const sides = Map.groupBy(
    reports.filter(({ report }) => hasRing(report)),
    ({ report }) =>
      token === undefined
        ? ownersText(report)
        : entriesOf(report).find((entry) => entry.token === token)?.owner,
  );
  return {
    sides: [...sides.values()].sort((a, b) => b.length - a.length),
    without: reports.filter(({ report }) => !hasRing(report)),
  };
};
