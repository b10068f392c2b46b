import type { AddressSpace, ClusterView, IpamConsensus, MeshMajority, PeerView } from './cluster-view.ts';
import { ipamPhase } from './peer-report.ts';

/** More than half, as weave counts it. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** The value that most have; the first of them if several are as common. Null doesn't count. */
export function mostCommon<T>(values: readonly (T | null)[]): T | null {
  const counts = new Map<T, number>();
  for (const value of values) if (value !== null) counts.set(value, (counts.get(value) ?? 0) + 1);
  let usual: T | null = null;
  for (const [value, count] of counts) if (usual === null || count > (counts.get(usual) ?? 0)) usual = value;
  return usual;
}

/** If several peers wait for quorum, the one that lacks the fewest peers counts. */
export function ipamConsensus(
  peers: readonly PeerView[],
  space: AddressSpace,
  isSplit: boolean,
): IpamConsensus {
  const reports = peers.flatMap(({ host: { poll } }) =>
    poll?.kind === 'report' && poll.report.ipam ? poll.report : [],
  );
  const phases = reports.map(ipamPhase);
  const [nearest] = reports
    .filter((_, index) => phases[index] === 'awaiting-consensus')
    .flatMap(({ ipam }) => ipam?.paxos ?? [])
    .sort((a, b) => a.quorum - a.known - (b.quorum - b.known));
  const only = (phase: IpamConsensus['phase']): IpamConsensus => ({ phase, quorum: null, known: null });
  if (reports.length === 0) return only('unknown');
  if (isSplit) return only('split');
  if (space.rings.length > 0) return only('ready');
  if (nearest) return { phase: 'awaiting-consensus', quorum: nearest.quorum, known: nearest.known };
  return only(phases.includes('priming') ? 'priming' : 'idle');
}

/** Whether two containers may get the same address. */
export const addressConflict = ({
  findings,
}: Pick<ClusterView, 'findings'>): 'ADDRESS CONFLICT' | 'possible address conflict' | null => {
  const found = findings.filter(({ id }) => id === 'ring-divergence' || id === 'removed-came-back');
  if (found.some(({ severity }) => severity === 'critical')) return 'ADDRESS CONFLICT';
  return found.some(({ id }) => id === 'ring-divergence') ? 'possible address conflict' : null;
};

/** How many peers a group sees that are no members. */
const strangersSeenBy = (group: readonly string[], peers: readonly PeerView[]): number => {
  const members = new Set(peers.map(({ name }) => name));
  const seen = peers.flatMap(({ id, host: { poll } }) =>
    group.includes(id) && poll?.kind === 'report' ? poll.report.peers : [],
  );
  return new Set(seen.map(({ name }) => name).filter((name) => !members.has(name))).size;
};

/** A peer without a report may see others that don't report either, unless weave is stopped there. */
export function meshMajority(
  peers: readonly PeerView[],
  cliques: readonly (readonly string[])[],
  notInConfig: number,
): MeshMajority {
  const strangers = cliques.map(
    (group) => notInConfig && Math.min(notInConfig, strangersSeenBy(group, peers)),
  );
  const connected = Math.max(0, ...cliques.map((group, at) => group.length + (strangers[at] ?? 0)));
  const configured = peers.length + notInConfig;
  const majority = majorityOf(configured);
  const answering = peers.filter(({ reported }) => reported !== null).length;
  const placed = new Set(cliques.flat());
  const open = peers.filter(
    ({ id, reported, state }) => reported === null && state !== 'stopped' && !placed.has(id),
  );
  const most = Math.max(
    connected + open.filter(({ seenBy }) => seenBy.length > 0).length,
    open.length + notInConfig - Math.max(0, ...strangers),
  );
  return {
    configured,
    connected,
    majority,
    cliques,
    answering,
    standing: connected >= majority ? 'held' : most < majority ? 'lost' : 'unknown',
  };
}
