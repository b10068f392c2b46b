import { listNames } from '../base/text/formatting.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster/cluster-view.ts';
import {
  appearsDown,
  describePeer,
  describeQuorum,
  displayName,
  hostDisplayName,
  peerStatus,
  type Severity,
  type StyledText,
} from '../cluster/describe/peer-status.ts';
import { linkState } from '../cluster/link-states.ts';
import { findMoves } from '../cluster/members/moves.ts';
import { hasStaleData } from '../cluster/members/removed-peers.ts';
import { withoutRetry } from '../host/connection-problem.ts';
import { currentReport } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { type PeerState, stateFromReport, wasRead } from '../host/peer-state.ts';
import { containerLosses } from './container-events.ts';
import { type Finding, fixCommand } from './finding.ts';
import { collectFindings, describeHealth, isBeingFixed, SEVERITY_RANK } from './index.ts';
import { SYMPTOM_IDS } from './symptoms.ts';

/**
 * A difference between two views of the cluster, as a line for the list of events. `peer` is set if it is about one host.
 */
export type ViewChange = {
  readonly peer: HostAddress | null;
  readonly severity: Severity | 'good';
  readonly text: string;
};

const toViewChange = (peer: HostAddress | null, { tone, text }: StyledText): ViewChange => ({
  peer,
  severity: tone === 'plain' ? 'info' : tone,
  text,
});

/** Returns the events between two views: first those of the cluster, then of its peers, containers and links, then of the findings. */
export function viewChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const settled = previous.memory.settled ?? previous;
  return [
    ...clusterChanges(previous, next).map((text) => toViewChange(null, text)),
    ...memberChanges(previous, next),
    ...next.peers.flatMap((peer) => peerChanges(previous, next, peer)),
    ...containerLosses(previous, next).map(({ id, text }) =>
      toViewChange(id, {
        tone: id === next.change?.target ? 'info' : 'warning',
        text: `${displayName(next, id)}: ${text}`,
      }),
    ),
    ...(next.memory.settled ? [] : [...linkChanges(settled, next), ...findingChanges(settled, next)]),
  ];
}

function clusterChanges({ quorum: before }: ClusterView, next: ClusterView): readonly StyledText[] {
  const now = next.quorum;
  const isNewPhase = before.ipam.phase !== now.ipam.phase;
  const isKnown = before.ipam.phase !== 'unknown' && now.ipam.phase !== 'unknown';
  if (isNewPhase && now.ipam.phase === 'split') return [describeHealth(next)];
  if (isNewPhase && isKnown && now.ipam.phase === 'ready')
    return [{ tone: 'good', text: 'weave prime is done: addresses are allocated' }];
  const isProgress = isNewPhase ? isKnown : before.ipam.known !== now.ipam.known;
  const [had, has] = [before.mesh, now.mesh].map(({ majorityState, connected }) =>
    majorityState === 'unknown' || connected === 0 ? null : majorityState,
  );
  return isProgress || (had && has && had !== has) ? [describeQuorum(next)] : [];
}

/**
 * Returns the peers that joined or left PEERS, unless a change runs. Until all hosts were read, the members are only a
 * guess.
 */
function memberChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const [before, now] = [previous.memory.members, next.memory.members];
  if (!before || !now || next.change !== null || !previous.peers.every(wasRead)) return [];
  // A move takes the old address out of the config before it is out of PEERS.
  const isMoving = (id: HostAddress) => findMoves(next).some(({ from }) => from === id);
  const eventsFor = (view: ClusterView, other: ReadonlySet<HostAddress>, words: string) =>
    view.peers
      .filter(({ id }) => !other.has(id) && !isMoving(id))
      .map(({ id }) => toViewChange(id, { tone: 'plain', text: `${displayName(view, id)} ${words}` }));
  return [
    ...eventsFor(previous, now, 'is no longer in PEERS'),
    ...eventsFor(next, before, 'is in PEERS now'),
  ];
}

/** Returns the state of a peer regardless of its links: one peer that dies degrades all others, until each was polled. */
function stateIgnoringLinks(peer: PeerView, view: ClusterView): PeerState | 'down' {
  const report = currentReport(peer.host);
  if (report !== null) return stateFromReport(report, true);
  return appearsDown(peer, view) ? 'down' : peer.state;
}

function peerChanges(previous: ClusterView, next: ClusterView, now: PeerView): readonly ViewChange[] {
  const { id, name, version, state, host } = now;
  const old = previous.peers.find((peer) => peer.id === id);
  if (old === undefined) return [];
  const texts: StyledText[] = [];
  const [was, is] = [stateIgnoringLinks(old, previous), stateIgnoringLinks(now, next)];
  if (was !== is && was !== 'unseen' && is !== 'unseen') {
    const { tone, text } = describePeer(now, next);
    const error =
      state === 'silent' && old.state !== state && host.poll?.kind === 'silent' && host.poll.why.text;
    // The reports of the other peers may still be from before its start.
    const isLinked = now.links.established >= now.links.expected;
    if (is === 'ready' && peerStatus(now, next) === 'degraded')
      texts.push(isLinked ? { tone: 'good', text: 'ready' } : { tone: 'plain', text: 'running' });
    else texts.push({ tone, text: error ? `${text}. ${withoutRetry(error)}` : text });
  }
  if (old.name !== null && name !== null && old.name !== name)
    texts.push({ tone: 'warning', text: `peer name is ${name}, was ${old.name}` });
  if (old.version !== null && version !== null && old.version !== version)
    texts.push({ tone: 'plain', text: `weave is ${version}, was ${old.version}` });
  // What a change does to its own target is no alarm.
  const isMeant = id === next.change?.target;
  return texts.map(({ tone, text }) =>
    toViewChange(id, {
      tone: isMeant && tone !== 'good' ? 'info' : tone,
      text: `${displayName(next, id)}: ${text}`,
    }),
  );
}

/** Whether either end reports the link. Null unless both answer: a peer that is down makes one event, not one for each link. */
function isLinkUp(a?: PeerView, b?: PeerView): boolean | null {
  if (!a?.reported || !b?.reported) return null;
  // The last report of a dead peer still has all its links.
  return linkState(a, b.id) === 'established' || linkState(b, a.id) === 'established';
}

function linkChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const old = new Map(previous.peers.map((peer) => [peer.id, peer]));
  const lacksLinks = (peer?: PeerView) => peer && peer.links.established < peer.links.expected;
  // Peers refuse one with stale data again and again. Its finding is enough.
  const peers = (previous.reports === next.reports ? [] : next.peers)
    .filter((peer) => lacksLinks(peer) || lacksLinks(old.get(peer.id)))
    .filter(({ id }) => id !== next.change?.target && !hasStaleData(next, id));
  const eventsFor = (isUp: boolean, tone: StyledText['tone'], words: string) => {
    const links = peers.flatMap((a, at) =>
      peers
        .filter(
          (b, later) =>
            later > at && isLinkUp(a, b) === isUp && isLinkUp(old.get(a.id), old.get(b.id)) === !isUp,
        )
        .map((b) => `${displayName(next, a.id)}–${displayName(next, b.id)}`),
    );
    return links.length === 0 ? [] : [toViewChange(null, { tone, text: `${words}: ${listNames(links)}` })];
  };
  return [...eventsFor(false, 'warning', 'Link lost'), ...eventsFor(true, 'good', 'Link up')];
}

/** Returns the id of a finding, with all TCP errors as one kind: a broken link goes through several of them. */
const kindOf = ({ id }: Finding): string => (id.startsWith('tcp-') ? 'tcp' : id);

/** For each kind of finding, the state of its peer that hides the finding without solving it. */
const HIDING_STATE: Readonly<Record<string, PeerState>> = {
  tcp: 'stopped',
  'unit-failed': 'stopped',
  unseen: 'silent',
  'owner-unreachable': 'silent',
};

/** For each kind of finding, the states of its peers in which it only repeats their own events. */
const REPEATS: Readonly<Record<string, readonly string[]>> = {
  tcp: ['stopped', 'down'],
  unseen: ['silent', 'down'],
  'owner-unreachable': ['down'],
};

/** Returns the identity of a finding, which stays the same if only its wording changes. */
const keyOf = ({ id, severity, peers }: Finding): string => `${id} ${severity} ${peers.join(' ')}`;

const isWithin = (peers: readonly HostAddress[], all: readonly HostAddress[]): boolean =>
  peers.length > 0 && peers.every((id) => all.includes(id));

/** Returns the findings that make events. Peers and links have events of their own, so a mere symptom makes none. */
const findingsWithoutSymptoms = (view: ClusterView): readonly Finding[] =>
  collectFindings(view).filter(({ id }) => !SYMPTOM_IDS.includes(id));

/** When a change ends, returns the findings about its target that it has hidden. Only now can they count as solved. */
function hiddenByChange(previous: ClusterView, next: ClusterView): readonly Finding[] {
  const { change, memory } = previous;
  if (!change?.target || next.change || !memory.beforeChange) return [];
  const shown = new Set(findingsWithoutSymptoms(previous).map(keyOf));
  return findingsWithoutSymptoms(memory.beforeChange).filter(
    (finding) => finding.peers.some((id) => id === change.target) && !shown.has(keyOf(finding)),
  );
}

/** Returns the events for new findings, for findings that now affect fewer peers, and for solved ones. */
function findingChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const [before, now] = [previous, next].map((view) => new Set(findingsWithoutSymptoms(view).map(keyOf)));
  const ended = [...findingsWithoutSymptoms(previous), ...hiddenByChange(previous, next)].filter(
    (finding) => !now?.has(keyOf(finding)),
  );
  const added = findingsWithoutSymptoms(next).filter(
    (finding) => !before?.has(keyOf(finding)) && !isBeingFixed(next, finding),
  );
  // What the first reading of a host shows is not new.
  const isFirst = isFirstReading(previous, next);
  const news = added.filter(({ severity }) => !isFirst || severity === 'critical');
  const over = isFirst || knowsLess(previous, next) ? [] : ended.filter((finding) => isSolved(finding, next));
  return [
    ...news.flatMap((finding) => newFinding(finding, collectFindings(previous), ended, next)),
    ...over.map(({ peers, title }) => findingChange(peers, 'good', `Solved: ${title}`)),
  ];
}

const findingChange = (peers: readonly HostAddress[], tone: StyledText['tone'], text: string): ViewChange =>
  toViewChange(peers.length === 1 ? (peers[0] ?? null) : null, { tone, text });

/** Returns the event for a finding that the previous view didn't have; none if it only repeats what was reported. */
function newFinding(
  finding: Finding,
  previous: readonly Finding[],
  ended: readonly Finding[],
  next: ClusterView,
): readonly ViewChange[] {
  const { title, severity, peers, subject } = finding;
  const kind = kindOf(finding);
  const isSame = (other: Finding) =>
    kindOf(other) === kind && SEVERITY_RANK[other.severity] <= SEVERITY_RANK[severity];
  if (previous.some((other) => other.title === title && other.severity === severity)) return [];
  const reported = next.peers
    .filter((peer) => REPEATS[kind]?.includes(stateIgnoringLinks(peer, next)))
    .map(({ id }) => id);
  if (isWithin(peers, reported)) return [];
  const affected = previous.filter(isSame).flatMap((other) => other.peers);
  if ((kind === 'tcp' || kind === 'unseen') && isWithin(peers, affected)) return [];
  const wider = ended.find(
    (other) => isSame(other) && other.peers.length > peers.length && isWithin(peers, other.peers),
  );
  if (wider === undefined) return [findingChange(peers, severity, title)];
  const freed = wider.peers.filter((id) => !peers.includes(id));
  if (!isSolved({ ...wider, peers: freed }, next)) return [];
  const who = listNames(freed.map((id) => hostDisplayName(next, id)));
  const text = subject ? `${subject} is right on ${who} now` : `Solved on ${who}. Still open: ${title}`;
  return [findingChange(freed, subject ? 'good' : 'info', text)];
}

/** Whether a finding that is gone from the view is really solved, and not just hidden or replaced by another. */
function isSolved(finding: Finding, view: ClusterView): boolean {
  const { peers, change } = view;
  const findings = collectFindings(view);
  // Most findings leave out the target of a running change.
  if (finding.peers.some((id) => id === change?.target)) return false;
  // A move goes by other findings once the config has the new address.
  const { suggestedChange: fix } = finding;
  if (
    fix?.args &&
    findings.some(({ suggestedChange: other }) => other && fixCommand(other) === fixCommand(fix))
  )
    return false;
  const kind = kindOf(finding);
  const same = findings.filter((other) => kindOf(other) === kind);
  if (finding.peers.length === 0) return same.length === 0;
  // Whatever else is wrong there now, it is not solved.
  const isReplaced = findings.some(
    (other) =>
      (SEVERITY_RANK[other.severity] <= SEVERITY_RANK[finding.severity] || other.id === 'link-missing') &&
      other.peers.some((id) => finding.peers.includes(id)),
  );
  const isHidden = peers.some(({ id, state }) => state === HIDING_STATE[kind] && finding.peers.includes(id));
  return (
    !isReplaced && !isHidden && !same.some((other) => other.peers.some((id) => finding.peers.includes(id)))
  );
}

/** Whether a peer or host gives less information than before. Then findings may be missing, but not over. */
function knowsLess(previous: ClusterView, next: ClusterView): boolean {
  const after = new Map(next.peers.map((peer) => [peer.id, peer]));
  return previous.peers.some((peer) => {
    const now = after.get(peer.id);
    const wasRead = peer.host.reading?.kind === 'facts';
    return now && (answerLevel(now) < answerLevel(peer) || (wasRead && now.host.reading?.kind !== 'facts'));
  });
}

/** Returns how much of a host answers: 2 if weave does, 1 if only SSH works, otherwise 0. */
function answerLevel({ host: { poll } }: PeerView): 0 | 1 | 2 {
  if (poll?.kind === 'report') return 2;
  return poll?.kind === 'silent' && poll.why.layer === 'weave' ? 1 : 0;
}

function isFirstReading(previous: ClusterView, next: ClusterView): boolean {
  const read = new Set(allHosts(next).flatMap(({ peer, reading }) => (reading ? peer.address : [])));
  return allHosts(previous).some(({ peer, reading }) => reading === null && read.has(peer.address));
}
