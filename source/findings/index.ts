import { memoize } from '../base/memoize.ts';
import { plural, upperFirst } from '../base/text/formatting.ts';
import type { Message } from '../base/text/message.ts';
import { render } from '../base/text/render.ts';
import type { Millis } from '../base/time.ts';
import { preCheckBlockReason } from '../change/planning.ts';
import { createCluster } from '../change/procedures/create.ts';
import { movePeer } from '../change/procedures/move.ts';
import { type ClusterView, changedHosts, changesMembers } from '../cluster/cluster-view.ts';
import { listSubjects } from '../cluster/describe/gaps.ts';
import { maintenanceHeadline } from '../cluster/describe/maintenance.ts';
import { renderForView } from '../cluster/describe/names.ts';
import {
  describePeer,
  displayName,
  type Severity,
  type StatusText,
} from '../cluster/describe/peer-status.ts';
import { withSyncSource } from '../cluster/describe/sync-sources.ts';
import { gapsWithLock, type LockSummary, listGaps } from '../cluster/gaps.ts';
import { ADDRESS_CONFLICT, hasAddressConflict } from '../cluster/ipam/quorum.ts';
import { countSides } from '../cluster/ipam/sides.ts';
import { areAllRemoved } from '../cluster/members/all-removed.ts';
import { findMoves } from '../cluster/members/moves.ts';
import { staysOut } from '../cluster/members/stages.ts';
import { isFailedReading } from '../host/facts/fact-gaps.ts';
import { currentHost } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { isBeingChecked } from '../host/peer-state.ts';
import { upgradeProgress } from '../host/release.ts';
import { isPartition } from './addresses/unreachable-owners.ts';
import {
  createFindingContext,
  type FindingContext,
  type Fix,
  type RawFinding,
  SUGGEST_SYNC,
} from './finding.ts';
import { withAddByHandHint, withoutDecidingSync } from './membership/both-ways.ts';
import { reportAllRemoved, withRemovalAdvice } from './membership/unresponsive-peers.ts';
import { isPlanned, reportMaintenance } from './planned-work.ts';
import { withSymptoms } from './symptoms.ts';
import {
  type Finder,
  type FindingId,
  finders,
  latentFinders,
  type Suppressor,
  trafficFinders,
  traitsOf,
} from './table.ts';

// Collects the findings of a view (all that is known of a cluster at one moment), and sums them up in a headline. A
// finder is a function that looks for one kind of problem.

/** A problem of the cluster as the user sees it: what is wrong, why, and what to do. */
export type Finding = Omit<RawFinding<FindingId>, 'subject' | 'culprits' | 'title' | 'because'> & {
  readonly title: string;
  readonly because: string;
  /** Its identity from one view to the next: its id and its subject, so that it doesn't depend on the wording. */
  readonly key: string;
  /** The same as `suggestedChange`, but set only if its checks allow it now, so that it can be offered. */
  readonly fix?: Fix;
  /** Why the checks don't allow that change now. */
  readonly blocked?: string;
  /** `blocked` before it is rendered, so that the commands in it can be told from the text. */
  readonly blockReason?: Message;
  /** The title with its hosts counted instead of named, for where it doesn't fit. */
  readonly namelessTitle?: string;
};

/** Whether the change that runs now fixes this finding. */
export const isBeingFixed = ({ change }: Pick<ClusterView, 'change'>, { suggestedChange }: Finding) => {
  if (suggestedChange === undefined || suggestedChange.kind !== change?.kind) return false;
  const isForWholeCluster = suggestedChange.target === null;
  return isForWholeCluster || suggestedChange.target === change.target;
};

/** Whether a finding means that addresses may be used twice. */
export const isDanger = (finding: Finding): boolean =>
  finding.severity === 'critical' && traitsOf(finding).isDanger === true;

/**
 * Returns the first critical finding that means that addresses may be used twice, and that the running change doesn't
 * fix; undefined if there is none. Such a finding is shown even during a change.
 */
export const dangerDuringChange = (view: ClusterView): Finding | undefined =>
  collectFindings(view).find((finding) => isDanger(finding) && !isBeingFixed(view, finding));

/** The sort order of severities, worst first. */
export const SEVERITY_RANK: Readonly<Record<Severity, number>> = { critical: 0, warning: 1, info: 2 };

/**
 * Returns, for each reason to suppress a finding, whether it applies to this one.
 * Its `peers` are all hosts that it is about, and its `culprits` are those of them that cause the problem.
 */
const checkSuppressors = (
  context: FindingContext,
  { peers, suggestedChange, denies, culprits = peers }: RawFinding<FindingId>,
  withCriticalFinding: ReadonlySet<HostAddress>,
  down: ReadonlySet<HostAddress>,
): Record<Suppressor, boolean> => {
  const areAllCulpritsIn = (set: ReadonlySet<HostAddress>) =>
    culprits.length > 0 && culprits.every((peer) => set.has(peer));
  const isAboutChangingHosts = peers.length > 0 && peers.every((peer) => context.changing.includes(peer));
  return {
    critical: areAllCulpritsIn(withCriticalFinding),
    // The finding about a move must stay, although its host counts as down.
    down: areAllCulpritsIn(down) && suggestedChange?.kind !== movePeer.kind,
    // No change makes a host that is up refuse the login.
    change: isAboutChangingHosts && denies !== 'login',
    'member-change': isAboutChangingHosts && changesMembers(context.change),
    // A cluster is fresh if weave has never run on any of its hosts.
    'no-cluster': context.isFresh && suggestedChange?.kind !== createCluster.kind,
  };
};

/** Makes a note of what a host may show in passing while a change works on it. A wait warns of it if it lasts. */
const asNoteDuringChange = (
  { changing }: FindingContext,
  finding: RawFinding<FindingId>,
): RawFinding<FindingId> =>
  finding.mayPass && finding.peers.every((id) => changing.includes(id))
    ? { ...finding, id: 'being-changed', severity: 'info' }
    : finding;

/**
 * Returns what these finders report, without what a running change causes, and without the effects of an earlier
 * finding. `table.ts` says for each id what may suppress it. The order of the finders matters: a finding that is kept
 * can mark its culprits as critical or down, which suppresses later findings about the same peers.
 */
const runFinders = (
  context: FindingContext,
  selectedFinders: readonly Finder[],
): readonly RawFinding<FindingId>[] => {
  const all = selectedFinders.flatMap((find) => find(context));
  const withCriticalFinding = new Set<HostAddress>();
  // A host that has moved to a new address seems down at its old one.
  const down = new Set(findMoves(context).map(({ host }) => host));
  const kept: RawFinding<FindingId>[] = [];
  for (const finding of all) {
    const { id, severity, peers, culprits = peers } = finding;
    const { suppressedBy, isUnreachable } = traitsOf({ id });
    const applies = checkSuppressors(context, finding, withCriticalFinding, down);
    if (suppressedBy?.some((reason) => applies[reason]) || isPlanned(context, finding)) continue;
    if (severity === 'critical') for (const peer of culprits) withCriticalFinding.add(peer);
    if (isUnreachable) for (const peer of culprits) down.add(peer);
    kept.push(asNoteDuringChange(context, finding));
  }
  return kept;
};

/** Leaves out the advice to sync a peer whose removal is to be finished. That would undo half of the removal. */
function withoutRepairsOfLeavingPeers(
  view: ClusterView,
  findings: readonly RawFinding<FindingId>[],
): RawFinding<FindingId>[] {
  const leaving = findings.flatMap(({ id, peers }) =>
    id === 'unfinished-change' ? peers.filter((peer) => staysOut(view, peer)) : [],
  );
  return findings.filter(
    ({ suggestedChange, peers, culprits = peers }) =>
      suggestedChange?.kind !== SUGGEST_SYNC.kind ||
      culprits.length === 0 ||
      !culprits.every((id) => leaving.includes(id)),
  );
}

/** Returns all findings of a view, worst first. Each peer that isn't ready is named by at least one. */
export const collectFindings = memoize((view: ClusterView): readonly Finding[] => {
  const context = createFindingContext(view);
  // `withSymptoms` adds a finding for each peer that isn't ready for a cause that no finder knows.
  const peerFindings = withSymptoms(context, runFinders(context, finders)).map((finding) =>
    withRemovalAdvice(context, finding),
  );
  // Traffic failures that only follow from a missing link are left out if a critical finding is there already.
  const isCritical = peerFindings.some(({ severity }) => severity === 'critical');
  const found = withoutRepairsOfLeavingPeers(view, [
    ...peerFindings,
    ...runFinders(context, trafficFinders).filter(({ isEffect }) => !(isEffect && isCritical)),
    // These look for problems that would do harm only at the next start of weave.
    ...runFinders(context, latentFinders),
    ...reportMaintenance(context),
  ]);
  const findings = areAllRemoved(view)
    ? [reportAllRemoved(view), ...found.filter(({ severity }) => severity === 'info')]
    : found;

  const offerUnlessBlocked = (suggestedChange: Fix): Pick<Finding, 'fix' | 'blocked' | 'blockReason'> => {
    const why = preCheckBlockReason(view, suggestedChange.kind, suggestedChange.target, suggestedChange.args);
    return why === null ? { fix: suggestedChange } : { blocked: renderForView(view, why), blockReason: why };
  };
  return findings
    .map((finding) => withAddByHandHint(view, withoutDecidingSync(view, finding)))
    .sort((a, b) => SEVERITY_RANK[a.severity] - SEVERITY_RANK[b.severity])
    .map(({ culprits: _, subject, ...finding }) => ({
      ...finding,
      key: [finding.id, ...(subject ?? finding.peers).toSorted()].join(' '),
      remedy: withSyncSource(view, finding.remedy),
      title: renderForView(view, finding.title),
      namelessTitle: upperFirst(
        render(finding.title, { host: () => 'a peer', hosts: ({ length }) => `${length} peers` }),
      ),
      because: renderForView(view, finding.because),
      ...(finding.suggestedChange && offerUnlessBlocked(finding.suggestedChange)),
    }));
});

/**
 * Returns all findings in the order in which a person should work on them: first what a change has left, then the problems with their own cause,
 * then those that follow from another finding (`isEffect`), then notes. Each group has its worst first.
 */
export const findingsInWorkOrder = (view: ClusterView): readonly Finding[] => {
  const rank = (finding: Finding) => {
    if (finding.severity === 'info') return 3;
    if (finding.isEffect) return 2;
    // A host that is half added looks like a danger, and finishing the change ends that.
    const comesFirst = finding.finish !== undefined || (isDanger(finding) && finding.id !== 'not-in-peers');
    return comesFirst && collectFindings(view).some(({ finish }) => finish) ? 0 : 1;
  };
  return collectFindings(view).toSorted((a, b) => rank(a) - rank(b));
};

/** Whether two findings report one problem: the same key, or the same symptom (such as `down`) on the same peers. */
export const isSameProblem = (a: Finding, b: Finding): boolean =>
  a.key === b.key || (a.symptom !== undefined && a.symptom === b.symptom && `${a.peers}` === `${b.peers}`);

/**
 * Returns when each current finding was first seen, by its key. `before` has the previous view, and in `found` what
 * this function returned for it.
 * A finding that replaces another with the same symptom keeps its time: only the cause is known better.
 */
export const trackFindingTimes = (
  view: ClusterView,
  before?: { readonly view: ClusterView; readonly found: ReadonlyMap<string, Millis> },
): ReadonlyMap<string, Millis> => {
  const findings = collectFindings(view);
  const gone = before
    ? collectFindings(before.view).filter((old) => !findings.some(({ key }) => key === old.key))
    : [];
  const firstSeen = (finding: Finding) => {
    const time = before?.found.get(finding.key);
    if (time !== undefined) return time;
    const replaced = gone.find((old) => isSameProblem(old, finding));
    return replaced && before?.found.get(replaced.key);
  };
  return new Map(findings.map((finding) => [finding.key, firstSeen(finding) ?? view.at]));
};

/** The longest title that the header shows. A longer one is replaced by the number of findings. */
const MAX_HEADLINE = 40;

/** The longest title in a narrow header. */
const MAX_SHORT_HEADLINE = 18;

/** Raises both limits for a title without host names, since "a peer" is longer than the shortest names. */
const NAMELESS_ALLOWANCE = 5;

/** The most hosts that a headline names. More are only counted. */
const MAX_NAMED_HOSTS = 3;

/** Returns the title of a finding if it fits, else its title without host names if that fits, else undefined. */
const fittingTitle = ({ title, namelessTitle = title }: Finding, maxLength: number): string | undefined => {
  if (title.length <= maxLength) return title;
  const isShorter = namelessTitle.length < title.length;
  const fits = namelessTitle.length < maxLength + NAMELESS_ALLOWANCE;
  return isShorter && fits ? namelessTitle : undefined;
};

/** Returns the headline for a cluster that shows no problem, but of which something should have been read and wasn't. */
const describeFailedReadings = (view: ClusterView): StatusText => {
  const ids = [
    ...new Set(
      listGaps(view)
        .filter(isFailedReading)
        .map(({ host }) => host),
    ),
  ];
  const short = 'not fully checked';
  if (ids.length === 0) return { tone: 'info', text: 'the lock was not checked', short };
  const count = plural(ids.length, 'host');
  const hosts = ids.length > MAX_NAMED_HOSTS ? count : ids.map((id) => displayName(view, id)).join(' ');
  return { tone: 'info', text: `${hosts} ${short}`, short };
};

/** Returns the headline for a cluster with nothing worse than notes. It says what is not known yet. */
const describeWithoutProblems = (view: ClusterView, lock?: LockSummary): StatusText => {
  const planned = maintenanceHeadline(view);
  if (planned) return planned;
  if (areAllRemoved(view)) return { tone: 'plain', text: 'all hosts were removed' };
  // Most findings leave out the hosts that a running change is about.
  const changing = changedHosts(view.change);
  const target = view.peers.find(({ id, state }) => changing.includes(id) && state !== 'ready');
  if (target) {
    const state =
      currentHost(target.host).unit?.active === 'failed' ? 'failed' : describePeer(target, view).text;
    return { tone: 'warning', text: `${displayName(view, target.id)}: ${state}` };
  }
  const gaps = gapsWithLock(view, lock);
  if (view.peers.some(isBeingChecked) || gaps.some(({ cause }) => cause === 'pending'))
    return { tone: 'plain', text: 'checking' };
  if (gaps.some(isFailedReading)) return describeFailedReadings(view);
  const upgrade = upgradeProgress(view.peers);
  if (upgrade !== null) return { tone: gaps.length > 0 ? 'info' : 'good', text: `upgrade: ${upgrade}` };
  if (gaps.length === 0) return { tone: 'good', text: 'healthy' };
  const named = `healthy, ${listSubjects(gaps)} not checked`;
  const text = named.length <= MAX_HEADLINE ? named : 'healthy, partly checked';
  return { tone: 'info', text, short: 'healthy so far' };
};

/** A headline. `nameless` and `short` are versions of its `text` for less room. */
type Headline = StatusText & {
  /** Set if the title was too long, so that `text` has a count, as in "2 findings" or "Weave failed on 3 peers". */
  readonly isCount?: boolean;
};

/** Returns the headline with the title of the worst problem or, where that doesn't fit, the number of problems. */
const describeWorstProblem = (worst: Finding, problemCount: number): Headline => {
  const shownTitle = fittingTitle(worst, MAX_HEADLINE);
  const count = plural(problemCount, 'finding');
  const { namelessTitle } = worst;
  const isNamelessShorter = shownTitle && namelessTitle && namelessTitle.length < shownTitle.length;
  return {
    tone: worst.severity,
    text: shownTitle ?? count,
    ...(isNamelessShorter && { nameless: namelessTitle }),
    short: fittingTitle(worst, MAX_SHORT_HEADLINE) ?? count,
    ...(shownTitle !== worst.title && { isCount: true }),
  };
};

/** Returns the headline for the health of the cluster: its worst problem, what was not checked, or `healthy`. */
export const describeHealth = (view: ClusterView, lock?: LockSummary): Headline => {
  if (view.quorum.ipam.phase === 'split')
    return { tone: 'critical', text: `SPLIT: ${countSides(view)} clusters` };
  if (hasAddressConflict(view)) return { tone: 'critical', text: ADDRESS_CONFLICT };
  const problems = collectFindings(view).filter(({ severity }) => severity !== 'info');
  const split = problems.find(isPartition)?.title;
  if (split)
    return { tone: 'critical', text: split.length <= MAX_HEADLINE ? split : 'SPLIT', short: 'SPLIT' };
  const [mostSevere] = problems;
  if (mostSevere === undefined) return describeWithoutProblems(view, lock);
  return describeWorstProblem(mostSevere, problems.length);
};
