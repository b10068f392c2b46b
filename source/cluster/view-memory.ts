import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ClusterView, PeerView, RunningChange } from './cluster-view.ts';
import type { PeerDirectory } from './identity/directory.ts';
import type { HostReport } from './ipam/owners.ts';
import { hasOneSidedLink, type ReportedLinks, reportedLinks } from './link-states.ts';

// What a new view of the cluster takes over from the previous one.

/** How long the timeline of events waits for both ends of a link to report the same state. */
const SETTLING_TIME: Millis = 10_000;

/**
 * Returns the last view before the reports began to disagree about a link, as they do just after a peer came or went.
 * Returns undefined if they agree, or after `SETTLING_TIME`.
 */
export function viewBeforeDisagreement(
  previous: ClusterView | undefined,
  peers: readonly PeerView[],
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  now: Millis,
): ClusterView | undefined {
  const settled = previous?.memory.settled ?? previous;
  if (settled === undefined) return undefined;
  const isRecent = now - settled.at < SETTLING_TIME;
  const lacksLinks = peers.some(({ links }) => links.established < links.expected);
  return isRecent && lacksLinks && hasOneSidedLink(reported) ? settled : undefined;
}

/** Returns the last view before the running change began; undefined if none runs. */
export function viewBeforeChange(previous: ClusterView | undefined, change: RunningChange | null) {
  if (change === null) return undefined;
  return previous?.change ? previous.memory.beforeChange : previous;
}

/** Returns the earlier list if no report changed, so that what was cached for it stays valid. */
export const reuseIfUnchanged = (
  reports: readonly HostReport[],
  before: readonly HostReport[] = [],
): readonly HostReport[] => {
  if (reports.length !== before.length) return reports;
  const isUnchanged = reports.every(
    ({ id, report }, at) => before[at]?.id === id && before[at].report === report,
  );
  return isUnchanged ? before : reports;
};

/**
 * Returns the links that each peer reports.
 * If none changed it returns `before`, so that what was cached for it stays valid.
 */
export const linksByPeer = (
  reports: readonly HostReport[],
  directory: PeerDirectory,
  before: ReadonlyMap<HostAddress, ReportedLinks> | undefined,
): ReadonlyMap<HostAddress, ReportedLinks> => {
  const links = reports.map(({ id, report }) => [id, reportedLinks(report, id, directory)] as const);
  const isUnchanged =
    before?.size === links.length && links.every(([id, peerLinks]) => before.get(id) === peerLinks);
  return isUnchanged ? before : new Map(links);
};
