import { listNames } from '../base/text/formatting.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster/cluster-view.ts';
import {
  appearsDown,
  describePeer,
  describeQuorum,
  displayName,
  hostDisplayName,
  peerStatus,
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
import { collectFindings, describeHealth, isBeingFixed, isDanger, SEVERITY_RANK } from './index.ts';
import { SYMPTOM_IDS } from './symptoms.ts';
import { type Absence, mayBeEffectOf, type ViewChange } from './view-change.ts';

const toViewChange = (peer: HostAddress | null, { tone, text }: StyledText): ViewChange => ({
  peer,
  severity: tone === 'plain' ? 'info' : tone,
  text,
});

const peerEvent = (view: ClusterView, id: HostAddress, { tone, text }: StyledText): ViewChange => ({
  ...toViewChange(id, { tone, text: `${displayName(view, id)}: ${text}` }),
  what: text,
});

/** Returns the events of the cluster, of its peers and of their containers. */
const stateChanges = (previous: ClusterView, next: ClusterView): readonly ViewChange[] => [
  ...clusterChanges(previous, next).map((text) => toViewChange(null, text)),
  ...next.peers.flatMap((peer) => peerChanges(previous, next, peer)),
  ...containerLosses(previous, next).map(({ id, text }) => peerEvent(next, id, { tone: 'warning', text })),
];

const problemChanges = (previous: ClusterView, next: ClusterView): readonly ViewChange[] => [
  ...linkChanges(previous, next),
  ...findingChanges(previous, next),
];

/**
 * Returns the events between two views. While a change runs, what it may have caused is held back. When it ends, the
 * cluster is compared with that before the change, so that only what has lasted makes an event.
 */
export function viewChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const events = [
    ...memberChanges(previous, next),
    ...stateChanges(previous, next),
    ...(next.memory.settled ? [] : problemChanges(previous.memory.settled ?? previous, next)),
  ];
  const change = next.change ?? previous.change;
  if (!change) return events;
  const before = next.change ? undefined : previous.memory.beforeChange;
  const lasting = before ? [...stateChanges(before, next), ...problemChanges(before, next)] : [];
  return [
    ...events.filter((event) => !mayBeEffectOf(change, event)),
    ...lasting.filter((event) => mayBeEffectOf(change, event)),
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

/** For each state of a peer, what it says about its absence. */
const ABSENCE_BY_STATE: Readonly<Partial<Record<PeerState | 'down', Absence['kind']>>> = {
  stopped: 'stopped',
  down: 'down',
  silent: 'silent',
  hung: 'hung',
  ready: 'back',
  idle: 'back',
};

function peerChanges(previous: ClusterView, next: ClusterView, now: PeerView): readonly ViewChange[] {
  const { id, name, version, state, host } = now;
  const old = previous.peers.find((peer) => peer.id === id);
  if (old === undefined) return [];
  const events: ViewChange[] = [];
  const [was, is] = [stateIgnoringLinks(old, previous), stateIgnoringLinks(now, next)];
  if (was !== is && was !== 'unseen' && is !== 'unseen') {
    const { tone, text } = describePeer(now, next);
    const error =
      state === 'silent' && old.state !== state && host.poll?.kind === 'silent' && host.poll.why.text;
    // The reports of the other peers may still be from before its start.
    const isLinked = now.links.established >= now.links.expected;
    const started: StyledText = isLinked
      ? { tone: 'good', text: 'ready' }
      : { tone: 'plain', text: 'running' };
    const isStarting = is === 'ready' && peerStatus(now, next) === 'degraded';
    const kind = ABSENCE_BY_STATE[is];
    events.push({
      ...peerEvent(
        next,
        id,
        isStarting ? started : { tone, text: error ? `${text}. ${withoutRetry(error)}` : text },
      ),
      ...(kind && { absence: { kind, groups: [[id]] } }),
    });
  }
  if (old.name !== null && name !== null && old.name !== name)
    events.push(peerEvent(next, id, { tone: 'warning', text: `peer name is ${name}, was ${old.name}` }));
  if (old.version !== null && version !== null && old.version !== version)
    events.push(peerEvent(next, id, { tone: 'plain', text: `weave is ${version}, was ${old.version}` }));
  return events;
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
  const eventsFor = (isUp: boolean, tone: StyledText['tone'], words: string): readonly ViewChange[] => {
    const links = peers.flatMap((a, at) =>
      peers
        .filter(
          (b, later) =>
            later > at && isLinkUp(a, b) === isUp && isLinkUp(old.get(a.id), old.get(b.id)) === !isUp,
        )
        .map((b) => [a.id, b.id]),
    );
    if (links.length === 0) return [];
    const names = links.map((ends) => ends.map((id) => displayName(next, id)).join('–'));
    const event = toViewChange(null, { tone, text: `${words}: ${listNames(names)}` });
    return [{ ...event, peers: [...new Set(links.flat())], absence: { kind: 'link', groups: links } }];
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
  'weaver-hangs': ['hung'],
};

/** Returns the identity of a finding, which stays the same if only its wording changes. */
const keyOf = ({ id, severity, peers }: Finding): string => `${id} ${severity} ${peers.join(' ')}`;

const isWithin = (peers: readonly HostAddress[], all: readonly HostAddress[]): boolean =>
  peers.length > 0 && peers.every((id) => all.includes(id));

/** Returns the findings that make events. Peers and links have events of their own, so a mere symptom makes none. */
const findingsWithoutSymptoms = (view: ClusterView): readonly Finding[] =>
  collectFindings(view).filter(({ id }) => !SYMPTOM_IDS.includes(id));

/** Returns the events for new findings, for findings that now affect fewer peers, and for solved ones. */
function findingChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const [before, now] = [previous, next].map((view) => new Set(findingsWithoutSymptoms(view).map(keyOf)));
  const ended = findingsWithoutSymptoms(previous).filter((finding) => !now?.has(keyOf(finding)));
  const added = findingsWithoutSymptoms(next).filter(
    (finding) => !before?.has(keyOf(finding)) && !isBeingFixed(next, finding),
  );
  // What the first reading of a host shows is not new.
  const isFirst = isFirstReading(previous, next);
  const news = added.filter(({ severity }) => !isFirst || severity === 'critical');
  const over = isFirst || knowsLess(previous, next) ? [] : ended.filter((finding) => isSolved(finding, next));
  return [
    ...news.flatMap((finding) => newFinding(finding, collectFindings(previous), ended, next)),
    ...over.map((finding) => findingChange(finding, 'good', `Solved: ${finding.title}`)),
  ];
}

/** For each kind of finding, what it says about the absence of its peers. */
const ABSENCE_BY_FINDING: Readonly<Record<string, Absence['kind']>> = {
  tcp: 'stopped',
  'unit-failed': 'stopped',
  'weaver-hangs': 'hung',
  unseen: 'silent',
  'owner-unreachable': 'down',
};

function findingChange(finding: Finding, tone: StyledText['tone'], text: string): ViewChange {
  const { peers, severity } = finding;
  const kind = peers.length > 0 ? ABSENCE_BY_FINDING[kindOf(finding)] : undefined;
  const isMinor = severity !== 'critical' && kind === undefined;
  return {
    ...toViewChange(peers.length === 1 ? (peers[0] ?? null) : null, { tone, text }),
    peers,
    ...(kind && { absence: { kind: tone === 'good' ? 'back' : kind, groups: peers.map((id) => [id]) } }),
    weight: isDanger(finding) ? 'urgent' : isMinor ? 'minor' : undefined,
  };
}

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
  if (wider === undefined) return [findingChange(finding, severity, title)];
  const freed = wider.peers.filter((id) => !peers.includes(id));
  if (!isSolved({ ...wider, peers: freed }, next)) return [];
  const who = listNames(freed.map((id) => hostDisplayName(next, id)));
  const text = subject ? `${subject} is right on ${who} now` : `Solved on ${who}. Still open: ${title}`;
  return [findingChange({ ...finding, peers: freed }, subject ? 'good' : 'info', text)];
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
