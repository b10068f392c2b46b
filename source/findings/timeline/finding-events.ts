import { listNames } from '../../base/text/formatting.ts';
import { messageKey } from '../../base/text/message.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { hostDisplayName, type StyledText } from '../../cluster/describe/peer-status.ts';
import { gapsInFacts, polledGaps } from '../../host/gaps.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Fix, fixCommand } from '../finding.ts';
import {
  collectFindings,
  type Finding,
  isBeingFixed,
  isDanger,
  isSameProblem,
  SEVERITY_RANK,
} from '../index.ts';
import { traitsOf } from '../table.ts';
import { stateIgnoringLinks, toViewChange, type ViewChange } from './view-change.ts';

// Makes timeline events (`ViewChange`) by comparing the findings, the reported problems, of two successive views of the
// cluster. `traitsOf` gives the fixed properties that `table.ts` declares for each id of a finding.

/** Returns the kind of a finding: its id, or the family of ids that count as one problem, such as `tcp`. */
const kindOf = (finding: Finding): string => traitsOf(finding).family ?? finding.id;

/** Returns the key by which findings are compared, so that a change of wording alone makes no event. */
const comparisonKey = ({ id, severity, peers }: Finding): string => `${id} ${severity} ${peers.join(' ')}`;

const isNonEmptySubset = (peers: readonly HostAddress[], all: readonly HostAddress[]): boolean =>
  peers.length > 0 && peers.every((id) => all.includes(id));

/** Returns the findings that make events. Peers and links have events of their own, so a mere symptom makes none. */
const findingsWithoutSymptoms = (view: ClusterView): readonly Finding[] =>
  collectFindings(view).filter((finding) => !traitsOf(finding).isSymptom);

/** Returns the events for new findings, for findings that now affect fewer peers, and for solved ones. */
export function findingChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const before = new Set(findingsWithoutSymptoms(previous).map(comparisonKey));
  const now = new Set(findingsWithoutSymptoms(next).map(comparisonKey));
  const ended = findingsWithoutSymptoms(previous).filter((finding) => !now.has(comparisonKey(finding)));
  const added = findingsWithoutSymptoms(next).filter(
    (finding) => !before.has(comparisonKey(finding)) && !isBeingFixed(next, finding),
  );
  // What the first reading of a host shows is not new.
  const isFirst = isFirstReading(previous, next);
  const news = added.filter(({ severity }) => !isFirst || severity === 'critical');
  const solved =
    isFirst || knowsLess(previous, next) ? [] : ended.filter((finding) => isSolved(finding, next));
  return [
    ...news.flatMap((finding) => eventsForNewFinding(finding, previous, ended, next)),
    ...solved.map((finding) => toEvent(finding, 'good', `Solved: ${finding.title}`)),
  ];
}

/**
 * Returns how an event is treated during maintenance: no maintenance explains an `urgent` one, and any may cause a
 * `minor` one. `isAboutAbsence` says that the finding is about peers that are gone, such as stopped ones.
 */
function weightOf(finding: Finding, isAboutAbsence: boolean): ViewChange['weight'] {
  if (isDanger(finding)) return 'urgent';
  if (finding.severity !== 'critical' && !isAboutAbsence) return 'minor';
  return undefined;
}

/** Builds the event for a finding. If it is about absent peers, the tone `good` means that they are back. */
function toEvent(finding: Finding, tone: StyledText['tone'], text: string): ViewChange {
  const { peers } = finding;
  const absenceKind = peers.length > 0 ? traitsOf(finding).absence : undefined;
  return {
    ...toViewChange(peers.length === 1 ? (peers[0] ?? null) : null, { tone, text }),
    peers,
    ...(absenceKind && {
      absence: { kind: tone === 'good' ? 'back' : absenceKind, groups: peers.map((id) => [id]) },
    }),
    weight: weightOf(finding, absenceKind !== undefined),
  };
}

const isAtLeastAsSevere = (other: Finding, finding: Finding): boolean =>
  SEVERITY_RANK[other.severity] <= SEVERITY_RANK[finding.severity];

const isSameKindAndAsSevere = (other: Finding, finding: Finding): boolean =>
  kindOf(other) === kindOf(finding) && isAtLeastAsSevere(other, finding);

/** Whether an event for this finding would repeat that of a `previous` finding, or that of a peer's state. */
function isAlreadyReported(finding: Finding, previous: readonly Finding[], view: ClusterView): boolean {
  const { severity, peers } = finding;
  const { noEventWhile, hasOneEventPerPeer } = traitsOf(finding);
  if (previous.some((other) => isSameProblem(other, finding) && other.severity === severity)) return true;

  const reportedByState = view.peers
    .filter((peer) => noEventWhile?.includes(stateIgnoringLinks(peer, view)))
    .map(({ id }) => id);
  if (isNonEmptySubset(peers, reportedByState)) return true;

  if (!hasOneEventPerPeer) return false;
  const reportedByFindings = previous
    .filter((other) => isSameKindAndAsSevere(other, finding))
    .flatMap((other) => other.peers);
  return isNonEmptySubset(peers, reportedByFindings);
}

/** Returns the event for a finding that the previous view didn't have; none if it only repeats what was reported. */
function eventsForNewFinding(
  finding: Finding,
  previous: ClusterView,
  ended: readonly Finding[],
  next: ClusterView,
): readonly ViewChange[] {
  if (isAlreadyReported(finding, collectFindings(previous), next)) return [];
  const { title, severity, peers, setting, key } = finding;
  const wider = ended.find(
    (other) =>
      isSameKindAndAsSevere(other, finding) &&
      other.peers.length > peers.length &&
      isNonEmptySubset(peers, other.peers),
  );
  if (wider === undefined) return [{ ...toEvent(finding, severity, title), findingKey: key }];

  // The finding has only shrunk, say from h1 and h2 to h1. The news is then that h2 has recovered.
  const recovered = wider.peers.filter((id) => !peers.includes(id));
  if (knowsLess(previous, next) || !isSolved({ ...wider, peers: recovered }, next)) return [];
  const who = listNames(recovered.map((id) => hostDisplayName(next, id)));
  const text = setting ? `${setting} is right on ${who} now` : `Solved on ${who}. Still open: ${title}`;
  return [toEvent({ ...finding, peers: recovered }, setting ? 'good' : 'info', text)];
}

/**
 * Whether a `current` finding suggests the same command with arguments, as for a host's move to a new address.
 * Once the config has that address, another finding reports the same move.
 */
function isMoveStillSuggested({ suggestedChange: fix }: Finding, current: readonly Finding[]): boolean {
  if (!fix?.args) return false;
  const commandKey = (suggested?: Fix) => suggested && messageKey(fixCommand(suggested));
  return current.some((other) => commandKey(other.suggestedChange) === commandKey(fix));
}

/** Whether a removed host that was back shows that this is over. Its links come and go, so the peers can't tell. */
function isSeenHarmless({ aliases, peers: [id], key }: Finding, view: ClusterView): boolean {
  if (aliases !== undefined || collectFindings(view).some((other) => other.key === key)) return false;
  return allHosts(view).some(({ peer, reading }) => peer.address === id && reading?.kind === 'facts');
}

/** Whether a finding that is gone from the view is really solved, and not just hidden or replaced by another. */
function isSolved(finding: Finding, view: ClusterView): boolean {
  const { peers, change } = view;
  const findings = collectFindings(view);
  // Most findings leave out the target of a running change.
  if (finding.peers.some((id) => id === change?.target)) return false;
  if (isMoveStillSuggested(finding, findings)) return false;
  if (finding.id === 'removed-came-back' && !isSeenHarmless(finding, view)) return false;
  // A finding about peers that are gone vanishes for a moment while the console learns why they are gone.
  const isAboutAbsence = traitsOf(finding).absence !== undefined || finding.symptom === 'down';
  if (isAboutAbsence && peers.some(({ id, host }) => finding.peers.includes(id) && !currentReport(host)))
    return false;
  const kind = kindOf(finding);
  const ofSameKind = findings.filter((other) => kindOf(other) === kind);
  if (finding.peers.length === 0) return ofSameKind.length === 0;
  const sharesPeer = (other: Finding) => other.peers.some((id) => finding.peers.includes(id));
  // The problem may go on under another id. `link-missing` has no known cause yet, so it counts whatever its severity.
  const isReplaced = findings
    .filter(sharesPeer)
    .some((other) => isAtLeastAsSevere(other, finding) || other.id === 'link-missing');
  // Some problems can't be seen while their peer is in a certain state, such as a TCP error while weave is stopped.
  const isHidden = peers.some(
    ({ id, state }) => state === traitsOf(finding).maskedWhile && finding.peers.includes(id),
  );
  return !isReplaced && !isHidden && !ofSameKind.some(sharesPeer);
}

/** Whether a peer or host gives less information than before. A finding that vanishes then may not be solved. */
function knowsLess(previous: ClusterView, next: ClusterView): boolean {
  const after = new Map(allHosts(next).map((host) => [host.peer.address, host]));
  return allHosts(previous).some((host) => {
    const now = after.get(host.peer.address);
    if (now === undefined) return false;
    const hasLostFacts = host.reading?.kind === 'facts' && now.reading?.kind !== 'facts';
    // Outside of the cluster, a weave that has stopped is what solves a finding.
    const isMember = !previous.outside.includes(host) && !next.outside.includes(now);
    return (isMember && answerLevel(now) < answerLevel(host)) || hasLostFacts || hasNewGap(host, now);
  });
}

/** Whether the reading of a host lacks something that the one before had. */
function hasNewGap(before: HostState, now: HostState): boolean {
  // What is read only of a running weave was never known of a stopped one.
  const report = currentReport(now) && currentReport(before);
  const gapsOf = ({ lastReading }: HostState) => (lastReading ? gapsInFacts(lastReading.facts, report) : []);
  const hasNewSubject = gapsOf(now).some(({ subject }) =>
    gapsOf(before).every((old) => old.subject !== subject),
  );
  // A subject may have several facts.
  const count = ({ lastReading }: HostState) =>
    lastReading ? polledGaps(lastReading.facts, report?.ready === true).length : 0;
  return hasNewSubject || count(now) > count(before);
}

/** Returns how much of a host answers: 2 if weave does, 1 if only SSH works, otherwise 0. */
function answerLevel({ poll }: HostState): 0 | 1 | 2 {
  if (poll?.kind === 'report') return 2;
  return poll?.kind === 'silent' && poll.why.layer === 'weave' ? 1 : 0;
}

/** Whether any host was read for the first time between these views. */
function isFirstReading(previous: ClusterView, next: ClusterView): boolean {
  const read = new Set(allHosts(next).flatMap(({ peer, reading }) => (reading ? peer.address : [])));
  return allHosts(previous).some(({ peer, reading }) => reading === null && read.has(peer.address));
}
