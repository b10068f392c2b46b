import { memoize } from '../base/memoize.ts';
import { plural } from '../base/text/formatting.ts';
import { addClusterOptions } from '../base/text/printed-commands.ts';
import type { Millis } from '../base/time.ts';
import { preCheckBlockReason } from '../change/planning.ts';
import { createCluster } from '../change/procedures/create.ts';
import { type ClusterView, changedHosts, changesMembers } from '../cluster/cluster-view.ts';
import {
  describePeer,
  displayName,
  type Severity,
  type StatusText,
  withHostNames,
} from '../cluster/describe/peer-status.ts';
import { ADDRESS_CONFLICT, hasAddressConflict } from '../cluster/ipam/quorum.ts';
import { findMoves } from '../cluster/members/moves.ts';
import { uncheckedPeers } from '../cluster/traffic/path-faults.ts';
import { currentHost } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { isBeingChecked } from '../host/peer-state.ts';
import { upgradeProgress } from '../host/release.ts';
import { reportAddressConflicts } from './addresses/address-conflicts.ts';
import { reportAddressShortage } from './addresses/address-shortage.ts';
import { reportNotPrimed } from './addresses/not-primed.ts';
import { reportSeededApart } from './addresses/split.ts';
import { isPartition, reportUnreachableOwners } from './addresses/unreachable-owners.ts';
import { reportDrift, reportUnconfiguredPeers } from './config/drift.ts';
import {
  reportLaunchOutsideUnit,
  reportUneditableLists,
  reportUnsupportedPlatforms,
} from './config/launch-setup.ts';
import { reportPendingRange, reportPendingSettings } from './config/pending-settings.ts';
import { reportStartObstacles } from './config/start-failures.ts';
import {
  createFindingContext,
  type Finding,
  type FindingContext,
  type Fix,
  type RawFinding,
} from './finding.ts';
import { reportMovedPeers } from './membership/moved-peers.ts';
import { reportDuplicateHosts, reportNameCollisions } from './membership/name-collisions.ts';
import {
  reportFailedJoin,
  reportOtherClusters,
  reportStalePeers,
  reportUnknownPeers,
  reportUnlistedHosts,
} from './membership/non-members.ts';
import {
  reportHungPeers,
  reportNoCluster,
  reportSilentLinkedSpares,
  reportSilentPeers,
  reportStoppedPeers,
} from './membership/unresponsive-peers.ts';
import { reportBlockedUdp } from './network/blocked-udp.ts';
import { LINK_FINDING_IDS, reportRefusedLinks, reportTcpFailures } from './network/broken-links.ts';
import { reportContainerFaults } from './network/containers.ts';
import { reportTrafficFailures } from './network/traffic.ts';
import { reportPathFaults, reportPendingMtu } from './network/traffic-path.ts';
import { withSymptoms } from './symptoms.ts';

/** The finders of problems that do harm now. Causes come before their effects. */
const finders: readonly ((context: FindingContext) => RawFinding | readonly RawFinding[])[] = [
  reportStalePeers,
  reportFailedJoin,
  reportUnlistedHosts,
  reportOtherClusters,
  reportMovedPeers,
  reportUnknownPeers,
  reportSeededApart,
  reportAddressConflicts,
  reportNameCollisions,
  reportDuplicateHosts,
  reportNoCluster,
  reportHungPeers,
  reportStoppedPeers,
  (context) => reportDrift(context).filter(({ severity }) => severity === 'critical'),
  reportUnreachableOwners,
  reportSilentPeers,
  reportSilentLinkedSpares,
  reportNotPrimed,
  reportRefusedLinks,
  reportTcpFailures,
  reportBlockedUdp,
  reportAddressShortage,
];

/** The finders of what keeps containers from talking. Such a fault explains no missing link between routers. */
const trafficFinders: typeof finders = [reportPathFaults, reportTrafficFailures, reportContainerFaults];

/** The finders of problems that would do harm at the next start of weave. */
const latentFinders: typeof finders = [
  reportPendingRange,
  reportUnsupportedPlatforms,
  reportUneditableLists,
  reportLaunchOutsideUnit,
  (context) => reportDrift(context).filter(({ severity }) => severity !== 'critical'),
  reportStartObstacles,
  reportPendingMtu,
  reportPendingSettings,
  reportUnconfiguredPeers,
];

/** Whether the change that runs now fixes this finding. */
export const isBeingFixed = (
  { change }: Pick<ClusterView, 'change'>,
  { suggestedChange }: Finding,
): boolean =>
  suggestedChange !== undefined &&
  suggestedChange.kind === change?.kind &&
  (suggestedChange.target ?? change.target) === change.target;

/** The findings that are shown during a change, too: two hosts that use the same addresses do more harm the longer they run. */
const DANGERS: readonly string[] = ['not-in-peers', 'removed-came-back', 'ring-divergence', 'seeded-apart'];

/** Whether a finding means that addresses may be used twice. */
export const isDanger = ({ id, severity }: Finding): boolean =>
  severity === 'critical' && DANGERS.includes(id);

/**
 * Returns the first critical finding that means that addresses may be used twice, and that the running change doesn't fix;
 * undefined if there is none. Such a finding is shown even during a change.
 */
export const dangerDuringChange = (view: ClusterView): Finding | undefined =>
  collectFindings(view).find((finding) => isDanger(finding) && !isBeingFixed(view, finding));

/** The findings that are left out as effects if a critical finding is about the same peers. */
const EFFECTS: readonly string[] = [
  'ring-divergence',
  'weaver-hangs',
  'owner-unreachable',
  'all-owners-unreachable',
  'awaiting-consensus',
  ...LINK_FINDING_IDS,
];

/** The findings that are left out as effects if their peers are down. */
const WHEN_DOWN: readonly string[] = ['unseen', ...LINK_FINDING_IDS];

/** The findings that a running change causes on its target. */
const BY_CHANGE: readonly string[] = [
  ...LINK_FINDING_IDS,
  'unseen',
  'weaver-hangs',
  'owner-unreachable',
  'awaiting-consensus',
];

/** The findings that creating the cluster fixes. */
const BEFORE_START: readonly string[] = ['tcp-refused', 'unit-failed', 'list-drift', 'password-mismatch'];

/** The sort order of severities, worst first. */
export const SEVERITY_RANK: Readonly<Record<Severity, number>> = { critical: 0, warning: 1, info: 2 };

/** Leaves out what a running change causes, and the effects of an earlier finding. */
const withoutEffects = (context: FindingContext, all: readonly RawFinding[]): readonly RawFinding[] => {
  const [explained, down] = [new Set<HostAddress>(), new Set(findMoves(context).map(({ host }) => host))];
  return all.filter(({ id, severity, peers, suggestedChange, culprits: where = peers, isVerbatim }) => {
    const isIn = (set: ReadonlySet<HostAddress>) => where.length > 0 && where.every((peer) => set.has(peer));
    if (context.isFresh && suggestedChange?.kind !== createCluster.kind && BEFORE_START.includes(id))
      return false;
    const isAboutTarget = peers.length > 0 && peers.every((peer) => context.changing.includes(peer));
    if (isAboutTarget && (BY_CHANGE.includes(id) || (id === 'list-drift' && changesMembers(context.change))))
      return false;
    if (EFFECTS.includes(id) && isIn(explained)) return false;
    if (WHEN_DOWN.includes(id) && isIn(down) && !isVerbatim) return false;
    if (severity === 'critical') for (const peer of where) explained.add(peer);
    if (id === 'unseen' || id === 'owner-unreachable') for (const peer of where) down.add(peer);
    return true;
  });
};

/** Returns all findings of a view, worst first. Each peer that isn't ready is named by at least one. */
export const collectFindings = memoize((view: ClusterView): readonly Finding[] => {
  const context = createFindingContext(view);
  const foundBy = (some: typeof finders) =>
    withoutEffects(
      context,
      some.flatMap((find) => find(context)),
    );
  const findings = [
    ...withSymptoms(context, foundBy(finders)),
    ...foundBy(trafficFinders),
    ...foundBy(latentFinders),
  ];
  const named = (text: string): string => addClusterOptions(withHostNames(view, text), view.naming);
  const offer = (suggestedChange: Fix): Pick<Finding, 'fix' | 'blocked'> => {
    const why = preCheckBlockReason(view, suggestedChange.kind, suggestedChange.target, suggestedChange.args);
    return why === null ? { fix: suggestedChange } : { blocked: named(why) };
  };
  return findings
    .sort((a, b) => SEVERITY_RANK[a.severity] - SEVERITY_RANK[b.severity])
    .map(({ culprits: _, isVerbatim, ...one }) => ({
      ...one,
      ...(!isVerbatim && { title: named(one.title), because: named(one.because), remedy: named(one.remedy) }),
      ...(one.steps && { steps: one.steps.map(named) }),
      ...(one.suggestedChange && offer(one.suggestedChange)),
    }));
});

/** Returns all findings in the order in which a person should work on them: worst first, but effects after all other problems. */
export const findingsInWorkOrder = (view: ClusterView): readonly Finding[] => {
  const rank = ({ severity, isEffect }: Finding) => (severity === 'info' ? 2 : isEffect ? 1 : 0);
  return collectFindings(view).toSorted((a, b) => rank(a) - rank(b));
};

/** Returns when each current finding was first seen, keyed by its title. `before` is the result for the previous view. */
export const trackFindingTimes = (
  view: ClusterView,
  before?: ReadonlyMap<string, Millis>,
): ReadonlyMap<string, Millis> =>
  new Map(collectFindings(view).map(({ title }) => [title, before?.get(title) ?? view.at]));

/** The longest title that the header shows. A longer one is replaced by the number of findings. */
const MAX_HEADLINE = 40;

/** Returns the headline for the health of the cluster: its worst problem, or `healthy`. */
export const describeHealth = (view: ClusterView): StatusText => {
  if (view.quorum.ipam.phase === 'split') return { tone: 'critical', text: 'SPLIT: 2 clusters' };
  if (hasAddressConflict(view)) return { tone: 'critical', text: ADDRESS_CONFLICT };
  const open = collectFindings(view).filter(({ severity }) => severity !== 'info');
  const split = open.find(isPartition)?.title;
  if (split)
    return { tone: 'critical', text: split.length <= MAX_HEADLINE ? split : 'SPLIT', short: 'SPLIT' };
  const [worst] = open;
  if (worst === undefined) {
    // Most findings leave out the hosts that a running change is about.
    const changing = changedHosts(view.change);
    const target = view.peers.find(({ id, state }) => changing.includes(id) && state !== 'ready');
    if (target) {
      const state =
        currentHost(target.host).unit?.active === 'failed' ? 'failed' : describePeer(target, view).text;
      return { tone: 'warning', text: `${displayName(view, target.id)}: ${state}` };
    }
    if (view.peers.some(isBeingChecked)) return { tone: 'plain', text: 'checking' };
    const upgrade = upgradeProgress(view.peers);
    if (upgrade !== null) return { tone: 'good', text: `upgrade: ${upgrade}` };
    return uncheckedPeers(view).length > 0
      ? { tone: 'good', text: 'healthy, firewall not checked', short: 'healthy so far' }
      : { tone: 'good', text: 'healthy' };
  }
  const count = plural(open.length, 'finding');
  return {
    tone: worst.severity,
    text: worst.title.length <= MAX_HEADLINE ? worst.title : count,
    short: worst.title.length <= 18 ? worst.title : count,
  };
};
