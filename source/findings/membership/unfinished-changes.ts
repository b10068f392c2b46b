import { groupsBy } from '../../base/majority.ts';
import { listHosts, upperFirst } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import {
  commandOfChange,
  describeFinishing,
  finishingChange,
  type NextChange,
  removalOfDead,
  seemsDead,
} from '../../change/history/next-change.ts';
import { addPeer } from '../../change/procedures/add.ts';
import { createCluster } from '../../change/procedures/create.ts';
import { healSplit } from '../../change/procedures/heal.ts';
import { describeChangeKind, isChangeKind, procedures } from '../../change/procedures/index.ts';
import { removePeer } from '../../change/procedures/remove.ts';
import { replacePeer } from '../../change/procedures/replace.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { allHosts, changedHosts } from '../../cluster/cluster-view.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { isFollowed, orderChanges } from '../../cluster/members/change-order.ts';
import { isOverruled } from '../../cluster/members/decisions.ts';
import { locateTombstone } from '../../cluster/members/removed-peers.ts';
import { hasJoined, listingPeers } from '../../cluster/members/signs.ts';
import { type Standing, stageOf } from '../../cluster/members/stages.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isReset, runsWeave } from '../../host/peer-state.ts';
import { FORCE_UNLOCK, type LockNote, parseAuditLog } from '../../lock/note.ts';
import { type FindingContext, findMember, fixKinds, type Member, type RawFinding } from '../finding.ts';

// Findings about what a change has left half done. The stage of a host tells most of it, to every console. The whole
// audit logs, which only an open console reads, tell who ended the change, and know of changes that leave no trace.

type Finding = RawFinding<'unfinished-change'>;

/** A change that was given up or force-unlocked, with the note of its end. */
type AbandonedChange = NextChange & { readonly end: LockNote };

/** After this long, a fault is no longer put down to a change that was given up. */
const MAX_AGE = 7 * 24 * 3_600_000;

/** Whether the later change `other` has done what `change` has left, or has made it pointless. */
function supersedes(other: LockNote, change: NextChange): boolean {
  if (!isChangeKind(other.procedure) || other.outcome === 'untouched') return false;
  const isSameCommand = procedures[other.procedure].command === procedures[change.kind].command;
  if (change.target === null) return isSameCommand && other.target === null;
  const hosts = changedHosts(change);
  // To add or restart one of several hosts leaves the others.
  const settlesAll = hosts.length === 1 || isSameCommand || procedures[other.procedure].effect === 'removes';
  return settlesAll && changedHosts(other).some((id) => hosts.includes(id));
}

/** Returns the changes that have ended early, and that no later one has finished. */
function findAbandonedChanges({ peers, roster }: FindingContext): readonly AbandonedChange[] {
  const wall = Math.max(
    0,
    ...peers.map(({ host: { history } }) => history?.past?.readAt ?? history?.auditReadAt ?? 0),
  );
  const locate = (word: string) => roster.decisions.hostsByWord.get(word) ?? word;
  const logs = peers.map(({ host: { history } }) => (history ? parseAuditLog(history) : []));
  const order = orderChanges(logs);
  const notes = logs.flat().map((note) => ({
    ...note,
    target: note.target && locate(note.target),
    newHosts: note.newHosts?.map(locate),
  }));
  const byChange = groupsBy(notes, ({ id }) => id);
  // The logs are read some seconds after a change has ended. Until then, only the note of its start is known.
  const lastNotes = byChange.flatMap((own) => {
    const releases = own.filter(({ did }) => did === 'released');
    return releases.length > 0 ? releases : own;
  });
  return byChange.flatMap((own) => {
    const begin = own.find(({ procedure }) => procedure !== FORCE_UNLOCK);
    const end = own.find(
      ({ did, procedure, outcome }) =>
        did === 'released' && (procedure === FORCE_UNLOCK || outcome === 'given-up'),
    );
    const { at } = end ?? {};
    if (!begin || !end || !at || !isChangeKind(begin.procedure) || wall - Date.parse(at) > MAX_AGE) return [];
    const change = {
      kind: begin.procedure,
      target: begin.target,
      newHosts: begin.newHosts,
      words: end.words,
      end,
    };
    const successors = lastNotes.filter((note) => note.id !== end.id && supersedes(note, change));
    return isFollowed(order, end, successors) || isOverruled(roster.decisions, end.id) ? [] : change;
  });
}

function describeEnd({ end }: AbandonedChange): string {
  const how = end.procedure === FORCE_UNLOCK ? 'force-unlocked' : 'gave up';
  return `${end.who} ${how} the change.${end.left ? ` Not finished: ${end.left}.` : ''}`;
}

/** Builds a finding whose remedy is the change `finish`. */
function unfinished(
  context: FindingContext,
  finish: NextChange,
  given: Pick<Finding, 'peers' | 'title' | 'because' | 'remedy'> & Partial<Finding>,
): Finding {
  const kind = fixKinds.find((fixKind) => fixKind === finish.kind && procedures[fixKind].scope !== 'cluster');
  const isKnown = allHosts(context).some(({ peer }) => peer.address === finish.target);
  const suggestedChange = kind && isKnown ? { kind, target: finish.target } : undefined;
  return { id: 'unfinished-change', severity: 'warning', finish, suggestedChange, ...given };
}

/** Whether a member has weave's unit but no data, and must not simply be started. */
export const isResetPeer = (context: FindingContext, peer: Member): boolean =>
  isReset(peer) && stageOf(context, peer.id).evidence in reportsByEvidence;

const addition = (target: HostAddress): NextChange => ({ kind: addPeer.kind, target });

/** Without weave's data, a host can't hand its addresses over. */
const removal = ({ id, ipam }: Member): NextChange =>
  ipam.owned ? removalOfDead(id) : { kind: removePeer.kind, target: id };

type Report = (context: FindingContext, peer: Member) => Finding;

const reportHalfAdded: Report = (context, peer) =>
  unfinished(context, addition(peer.id), {
    peers: [peer.id],
    title: msg`${hostRef(peer.id)} is half added`,
    because: 'It has its files, but weave was never started there.',
    remedy: msg`To finish that: ${commandOfChange(addition(peer.id))}. To take it out: ${commandOfChange(removal(peer))}.`,
  });

/** Builds a finding that offers both ways. It has no key, since only a person knows the way. */
const undecided = ({ id }: Member, texts: Pick<Finding, 'title' | 'because' | 'remedy'>): Finding => ({
  id: 'unfinished-change',
  severity: 'warning',
  peers: [id],
  ...texts,
});

/** Without its data, a host that owns addresses would hand the used ones out again, so it must replace itself. */
const rejoining = ({ id, ipam }: Member, otherwise: NextChange): NextChange =>
  ipam.owned ? { kind: replacePeer.kind, target: id, newHosts: [id] } : otherwise;

const reportLostData: Report = (_, peer) =>
  undecided(peer, {
    title: msg`Weave is reset on ${hostRef(peer.id)}`,
    because: 'Its data is deleted, and it has not joined again. It is still in PEERS.',
    remedy: msg`To start weave there and let it join again: ${commandOfChange(rejoining(peer, { kind: resetPeer.kind, target: peer.id }))}. To take it out: ${commandOfChange(removal(peer))}.`,
  });

const reportHalfRemoved: Report = (context, peer) => {
  const finish = removal(peer);
  return unfinished(context, finish, {
    peers: [peer.id],
    title: msg`${hostRef(peer.id)} is half removed`,
    because: `Its weave is reset, but it is still in PEERS${peer.ipam.owned ? ' and owns addresses' : ''}.`,
    remedy: msg`Don't start it. Finish the removal: ${commandOfChange(finish)}.`,
  });
};

const reportListedAgain: Report = (_, peer) =>
  undecided(peer, {
    title: msg`${hostRef(peer.id)} was removed, and is in PEERS again`,
    because:
      "Weave doesn't run there. It is unclear whether a person has listed it, or old files were written back.",
    remedy: msg`To keep it out: ${commandOfChange(removal(peer))}. If it is meant to join again: ${commandOfChange(rejoining(peer, addition(peer.id)))}.`,
  });

const reportUnclear: Report = (_, peer) =>
  undecided(peer, {
    title: msg`${hostRef(peer.id)} is listed, but runs no weave`,
    because:
      'It is in PEERS, has no weave data, and its unit is disabled. It is unclear whether it is to join or to leave.',
    remedy: msg`To let it join: ${commandOfChange(addition(peer.id))}. To take it out: ${commandOfChange(removal(peer))}.`,
  });

/** Returns the member that is down, and that may have run rmpeer for a host without telling the others. */
const findSilentExecutor = (context: FindingContext, id: HostAddress): HostAddress | undefined =>
  context.peers
    .flatMap(({ facts }) => (facts?.reclaimed.known ? facts.reclaimed.value : []))
    .map((mark) => locateTombstone(mark, context.identities.hostOnRecord))
    .flatMap(({ address, executor }) => (address === id ? (executor ?? []) : []))
    .find((executor) => findMember(context, executor)?.state === 'silent');

function reportMarkedPeer(context: FindingContext, { id, ipam }: Member): Finding {
  const executor = ipam.owned ? findSilentExecutor(context, id) : undefined;
  const finish = removalOfDead(executor ?? id);
  const remedy = executor
    ? msg`${hostRef(executor)} may have taken them. Bring it back, or if it is dead for good, remove it first`
    : "Don't run rmpeer by hand. Finish the removal";
  return unfinished(context, finish, {
    peers: [id],
    title: msg`${hostRef(id)} is half removed`,
    because: `It is marked as removed, but is still in PEERS, and ${ipam.owned ? 'owns addresses' : 'so counts for the quorum'}.`,
    remedy: msg`${remedy}: ${commandOfChange(finish)}.`,
  });
}

const reportsByEvidence: Partial<Record<Standing['evidence'], Report>> = {
  marked: reportMarkedPeer,
  'only-marked': reportMarkedPeer,
  reset: reportHalfRemoved,
  'listed-again': reportListedAgain,
  'not-started': reportHalfAdded,
  'data-lost': reportLostData,
  'no-data': reportUnclear,
};

/** Returns the peers that no change is working on, and that don't run. One that runs with stale data has a finding of its own. */
const idlePeers = ({ peers, changing }: FindingContext): readonly Member[] =>
  peers.filter(({ id, host, seenBy }) => !changing.includes(id) && !runsWeave(host) && seenBy.length === 0);

export const halfRemovedPeers = (context: FindingContext): readonly HostAddress[] =>
  idlePeers(context).flatMap(({ id }) => (stageOf(context, id).stage === 'leaving' ? id : []));

const reportHalfChangedPeers = (context: FindingContext): readonly Finding[] =>
  idlePeers(context).flatMap(
    (peer) => reportsByEvidence[stageOf(context, peer.id).evidence]?.(context, peer) ?? [],
  );

/** Whether a host is not as either a finished change or none would have left it. */
function showsUnfinishedWork(
  context: FindingContext,
  { kind, target }: NextChange,
  id: HostAddress,
): boolean {
  const member = findMember(context, id);
  const isJoining = procedures[kind].effect === 'adds' || id !== target;
  if (stageOf(context, id).stage === 'removed') return false;
  if (member === undefined) return isJoining || listingPeers(context, id).listing.length > 0;
  const isDisabled = member.unit !== null && !startsAtBoot(member.unit.enabled);
  return member.state !== 'ready' || isDisabled || listingPeers(context, id).lacking.length > 0;
}

const hasFault = ({ peers, results }: FindingContext): boolean =>
  peers.some(({ state }) => state !== 'ready') ||
  [...results.values()].flat().some(({ state }) => state === 'problem');

/** Whether the purpose of a change was reached in another way, so that it can't be run again. */
function isMoot({ space, faults }: FindingContext, { kind }: NextChange): boolean {
  const { command } = procedures[kind];
  if (command === createCluster.command) return space.rings.length > 0;
  return (
    kind === healSplit.kind && space.rings.length < 2 && !faults.some(({ fault }) => fault === 'seeded-apart')
  );
}

/** Reports a change that the audit logs show as ended early. It is only a note if the cluster shows no trace of it. */
function reportAbandonedChange(context: FindingContext, change: AbandonedChange): Finding | [] {
  const hosts = changedHosts(change);
  const isOfHosts = hosts.length > 0 && procedures[change.kind].command !== 'sync';
  // To run it again would bring back a host that was removed since. The whole logs may not tell of that yet.
  const joining = procedures[change.kind].effect === 'adds' ? hosts : (change.newHosts ?? []);
  if (joining.some((id) => stageOf(context, id).stage === 'removed')) return [];
  const affected = hosts.filter((id) => showsUnfinishedWork(context, change, id));
  if (isOfHosts ? affected.length === 0 : isMoot(context, change)) return [];
  const isLost = (id: HostAddress) => seemsDead(context, id);
  const nameOf = (id: HostAddress) => hostDisplayName(context, id);
  const what = describeChangeKind(
    change.kind,
    change.target && nameOf(change.target),
    change.newHosts?.map(nameOf),
  );
  const joined = affected.filter((id) => change.kind === addPeer.kind && hasJoined(context, id));
  const back: Message = joined[0]
    ? msg` To go back instead: ${commandOfChange({ kind: removePeer.kind, target: joined[0] })}.`
    : '';
  const state = joined.length > 0 ? msg` Weave runs on ${listHosts(joined)}, which PEERS lacks.` : '';
  return unfinished(context, finishingChange(context, change, isLost), {
    severity: isOfHosts || hasFault(context) ? 'warning' : 'info',
    peers: isOfHosts
      ? affected.filter((id) => allHosts(context).some(({ peer }) => peer.address === id))
      : [],
    subject: [change.end.id],
    title: `${upperFirst(what)}: not finished`,
    because: msg`${describeEnd(change)}${state}`,
    remedy: msg`${describeFinishing(context, change, isLost)}${back}`,
  });
}

/** Adds to the finding about a host who gave its change up. A `reset` of a member also tells that it was to join again. */
function withAbandonedChange(context: FindingContext, finding: Finding, change: AbandonedChange): Finding {
  const { kind, target } = change;
  const explained = { ...finding, because: msg`${finding.because} ${describeEnd(change)}` };
  const peer = findMember(context, target);
  const wasToRejoin = peer && kind === resetPeer.kind && stageOf(context, peer.id).evidence === 'data-lost';
  return wasToRejoin ? unfinished(context, rejoining(peer, { kind, target }), explained) : explained;
}

/** Reports what changes have left half done, each with the change that finishes it. */
export function reportUnfinishedChanges(context: FindingContext): readonly Finding[] {
  const abandoned = context.change === null ? findAbandonedChanges(context) : [];
  const byState = reportHalfChangedPeers(context);
  const isAbout = (change: AbandonedChange, { peers }: Finding) => peers.includes(change.target ?? '');
  return [
    ...byState.map((finding) => {
      const change = abandoned.find((one) => isAbout(one, finding));
      return change ? withAbandonedChange(context, finding, change) : finding;
    }),
    ...abandoned
      .filter((change) => !byState.some((finding) => isAbout(change, finding)))
      .flatMap((change) => reportAbandonedChange(context, change)),
  ];
}
