import { majorityOf } from '../../base/majority.ts';
import { errorMessage, upperFirst } from '../../base/text/formatting.ts';
import { consoleCommand, hasPart, hostRef, type Message, msg } from '../../base/text/message.ts';
import { type Names, render } from '../../base/text/render.ts';
import { healSplit } from '../../change/procedures/heal.ts';
import {
  describeChangeKind,
  findProcedure,
  isChangeKind,
  procedures,
  runningChange,
} from '../../change/procedures/index.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import { isPerPeerStepId } from '../../change/steps/step.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import type { Finding } from '../../findings/index.ts';
import type { StatusDocument } from '../../findings/json/status-schema.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { LockEvidence } from '../../lock/consent.ts';
import type { ChangeNotice } from '../../lock/notice.ts';
import { formatStepPosition, type LockRecord } from '../../lock/record.ts';
import type { LockStatus } from '../lock/lock-client.ts';
import type { Session } from '../model.ts';
import { whyNotResumable } from './resumable.ts';

// Presents the cluster's lock to people: as a `LockView`, a line of text or JSON, and in the advice for findings (the
// problems that the console has diagnosed). The lock's record names the change that took it.

/** Who holds a lock: this console, another console of the same user on this machine, or somebody else. */
type LockOwner = 'this-console' | 'you' | 'other';

/** The state of the cluster's lock as it is shown to people. `evidence`: what each peer showed. */
export type LockView =
  | { readonly kind: 'free' }
  | (NotFreeLock & { readonly evidence: readonly LockEvidence[] });

/** Every state of the lock but `free`. */
type NotFreeLock =
  /** `record` is null while somebody is just taking the lock, and for an account that may only read the `notice`. */
  | {
      readonly kind: 'held';
      readonly record: LockRecord | null;
      readonly whose: LockOwner;
      readonly notice?: ChangeNotice;
    }
  /** An unfinished change: its console is gone. */
  | { readonly kind: 'left-behind'; readonly record: LockRecord; readonly whose: LockOwner }
  /** `isNewer`: it has a later format, so it can't be unlocked here. */
  | { readonly kind: 'broken'; readonly why: string; readonly isNewer?: true }
  /**
   * No majority of the peers can be locked. It is `unknown` if some of the missing peers may be alive.
   * `summary`: `why` without the reason of each peer.
   */
  | {
      readonly kind: 'too-few' | 'unknown';
      readonly why: string;
      readonly summary?: string;
      readonly timedOut?: true;
    };

/** Whether the lock keeps new changes out: it is held, was left by an unfinished change, or is unreadable. */
export const isLocked = (lock: LockView): boolean => ['held', 'left-behind', 'broken'].includes(lock.kind);

/** Returns the state of a lock whose reading failed with this error. */
export const unreadLock = (error: unknown): LockView => ({
  kind: 'unknown',
  why: errorMessage(error),
  evidence: [],
});

/** Formats messages about hosts as lines such as `h1 h2: MESSAGE`. Hosts with the same message share a line. */
export const groupMessagesByText = (
  messages: readonly (readonly [host: string, text: string])[],
  formatHosts = (hosts: readonly string[]) => hosts.join(' '),
) => {
  const messagesByText = Map.groupBy(messages, ([, text]) => text);
  return [...messagesByText].map(([text, group]) => {
    const hosts = group.map(([host]) => host);
    return `${formatHosts(hosts)}: ${text}`;
  });
};

/** Turns the lock's status into what is shown. `me`: this console's `user@host`, and its lock session if it has one. */
export const buildLockView = (
  { decision, evidence, notice }: LockStatus,
  me: { readonly who: string; readonly session: string | null },
): LockView => {
  const ownerOf = (record: LockRecord | null): LockOwner => {
    if (record !== null && record.session === me.session) return 'this-console';
    return record?.who === me.who ? 'you' : 'other';
  };
  switch (decision.kind) {
    // `decision` says whether this console could take the lock now.
    // `too-soon` means that the lock was left behind, but may not be taken over yet.
    case 'take':
      return { kind: 'free' };
    case 'held':
      return { kind: 'held', record: decision.by, whose: ownerOf(decision.by), evidence };
    case 'left-behind':
    case 'too-soon':
      return { kind: 'left-behind', record: decision.record, whose: ownerOf(decision.record), evidence };
    case 'broken': {
      const problem = evidence.find(({ peer }) => peer === decision.peers[0])?.problem;
      return {
        kind: 'broken',
        isNewer: decision.isNewer,
        why: `${decision.peers.join(', ')}: ${problem ?? 'the lock file is broken'}.`,
        evidence,
      };
    }
    case 'too-few': {
      if (notice) return { kind: 'held', record: null, whose: 'other', notice, evidence };
      // `ofMembers` is set if enough hosts can be locked, but too few of them are members of the cluster already.
      const { have, need } = decision.ofMembers ?? decision;
      const missing = groupMessagesByText([...decision.missing]).join('; ');
      const summary = `${have} of the ${need} peers needed can be locked`;
      return {
        kind: decision.unknown.length > 0 ? 'unknown' : 'too-few',
        why: `${summary}: ${missing}`,
        summary,
        evidence,
      };
    }
  }
};

/**
 * Tells the session which change holds the lock, so that the effects of that change aren't reported as findings. A free
 * or abandoned lock clears the session's change; any other state leaves it, since the change may still run.
 * Returns `view` unchanged.
 */
export const followLock = (
  session: Pick<Session, 'setChange' | 'setLockState' | 'addSightings'>,
  view: LockView,
): LockView => {
  // The session only compares this text with the last one, to notice that the lock has changed hands.
  if (view.kind === 'free') session.setLockState('free');
  else if (hasKnownOwner(view)) session.setLockState(`${view.record.id} ${view.record.epoch}`);

  if (hasKnownOwner(view)) session.addSightings(view.record.identities);

  const record = view.kind === 'held' ? view.record : null;
  if (record !== null && isChangeKind(record.procedure))
    session.setChange(runningChange(record.procedure, record.target, record.newHosts));
  else if (view.kind === 'free' || view.kind === 'left-behind') session.setChange(null);
  return view;
};

/** Returns the notice of a lock whose record this account may not read. */
const noticeOf = (view: LockView | null) => (view?.kind === 'held' ? view.notice : undefined);

const documentState = (view: LockView) => {
  const { kind } = view;
  if (noticeOf(view) === 'unfinished') return 'left-behind';
  if (kind === 'broken') return 'unreadable';
  return kind === 'too-few' ? 'unknown' : kind;
};

/** Builds the `lock` field of `status --json`. */
export const lockDocument = (view: LockView): StatusDocument['lock'] => {
  const record = 'record' in view ? view.record : null;
  const notice = noticeOf(view);
  return {
    state: documentState(view),
    who: record?.who ?? null,
    own: hasKnownOwner(view) ? view.whose !== 'other' : null,
    procedure: (record ?? (notice === 'unfinished' ? null : notice))?.procedure ?? null,
    target: record?.target ?? null,
    step: record?.step ? { ...record.step.place, id: record.step.id } : null,
    why: 'why' in view ? view.why : null,
  };
};

/** A function that returns the display name of a host. */
type HostNameLookup = (id: HostAddress) => string;

/** Describes the change in a lock record: `add h6: step 3 of 5 (CHG-77)`. */
export const describeLockedChange = (
  { procedure, target, newHosts, step, reason }: LockRecord,
  nameOf: HostNameLookup,
): string => {
  const host = target === null ? null : nameOf(target);
  const work = isChangeKind(procedure)
    ? describeChangeKind(procedure, host, newHosts?.map(nameOf))
    : `${procedure} ${host ?? ''}`.trim();
  const position = step === null ? '' : formatStepPosition(step.place);
  const place = position === '' ? 'nothing was changed yet' : position;
  return reason === '' ? `${work}: ${place}` : `${work}: ${place} (${reason})`;
};

/** A lock that somebody holds or left behind, and whose record is known. */
type OwnedLock = Extract<LockView, { whose: LockOwner }> & { readonly record: LockRecord };

/** Names the owner of a lock: `you`, `you in another console`, or `anna@laptop`. */
export const formatLockOwner = ({ kind, whose, record }: OwnedLock): string => {
  if (whose === 'other') return record.who;
  return whose === 'you' && kind === 'held' ? 'you in another console' : 'you';
};

/** Names the owner of a lock, always with `user@host`: `anna@laptop`, or `you (anna@laptop)`. */
export const formatLockOwnerInFull = (lock: OwnedLock): string =>
  lock.whose === 'other' ? lock.record.who : `${formatLockOwner(lock)} (${lock.record.who})`;

/** Whether it is known who holds the lock or left it behind. */
export const hasKnownOwner = (view: LockView | null): view is OwnedLock =>
  view !== null && 'whose' in view && view.record !== null;

/** Says what is known of a lock that is held, and whose record was not read. */
export function describeUnnamedHolder({ notice }: { readonly notice?: ChangeNotice }): string {
  if (notice === undefined) return 'somebody is starting a change';
  if (notice === 'unfinished') return 'a change is unfinished, and an account with root can resume it';
  const { procedure, since } = notice;
  return `${findProcedure(procedure)?.command ?? procedure} is running, since ${since.slice(11, 16)} UTC`;
}

/** Says in a few words which change runs or is unfinished; null if none is known. */
export function describeChangeInLock(view: LockView, nameOf: HostNameLookup): string | null {
  const notice = noticeOf(view);
  if (!hasKnownOwner(view) && notice === undefined) return null;
  const state = documentState(view) === 'held' ? 'change in progress' : 'unfinished change';
  return hasKnownOwner(view) ? `${state}, ${describeLockedChange(view.record, nameOf)}` : state;
}

/** Describes the state of the lock in one line. */
export const lockLine = (view: LockView, names: Names & { readonly host: HostNameLookup }): string => {
  const details = (lock: OwnedLock) =>
    `by ${formatLockOwnerInFull(lock)}: ${describeLockedChange(lock.record, names.host)}`;
  switch (view.kind) {
    case 'free':
      return 'lock free';
    case 'held':
      return hasKnownOwner(view) ? `locked ${details(view)}` : `locked: ${describeUnnamedHolder(view)}`;
    case 'left-behind':
      return `UNFINISHED CHANGE ${details(view)}`;
    case 'broken':
      return `LOCK UNREADABLE, it counts as locked: ${view.why}`;
    default: {
      const cause = view.timedOut ? ': it ran out of time' : '';
      return render(msg`lock not known${cause} (${consoleCommand('lock')} shows why)`, names);
    }
  }
};

/** The key or command to see the lock, and the one to resume its change. */
type LockAdvice = { readonly see: Message; readonly resume: Message };

/** The commands to see the lock, and to resume its change. */
export const lockCommands: LockAdvice = { see: consoleCommand('lock'), resume: consoleCommand('resume') };

/** Says what to do first about an unfinished change. Force unlock is for one that can't be resumed. */
export function firstStepAdvice(
  { record, evidence }: Extract<LockView, { kind: 'left-behind' }>,
  { see, resume }: LockAdvice,
): Message {
  if (whyNotResumable(record, evidence) !== null)
    return msg`It can't be resumed from here, so force unlock first: ${see}`;
  // A resume also reaches a host that has moved, and one of the change that the config lacks.
  const moved = Number(findProcedure(record.procedure)?.params?.addressChange !== undefined);
  const isReachedByResume = ({ peer, mayBeAlive }: LockEvidence) =>
    mayBeAlive && changedHosts(record).includes(peer);
  const unread = evidence.filter((one) => one.record === null && !isReachedByResume(one)).length - moved;
  const lacksMajority = unread > 0 && evidence.length - unread < majorityOf(evidence.length);
  if (!lacksMajority || findProcedure(record.procedure)?.runsWithoutMajority)
    return msg`Resume it first: ${resume}`;
  return msg`It can't be resumed until a majority of the peers answers. If they are dead for good, force unlock: ${see}`;
}

/**
 * Whether a finding is about a host that the change works on.
 * `aliases` has the names and addresses of the finding's hosts if the config lacks them.
 */
const isAboutChangedHost = (
  record: LockRecord,
  { peers, aliases = peers, suggestedChange }: Finding,
): boolean => {
  const { target, step } = record;
  if (target !== null) return aliases.some((name) => changedHosts(record).includes(name));
  // A change without a target covers all peers. A finding then counts only if it suggests restarting the peer that
  // the current step works on.
  if (step === null || suggestedChange?.kind !== restartPeer.kind) return false;
  return peers.some((peer) => isPerPeerStepId(step.id, peer));
};

/** Whether a finding may be a passing side effect of the change, on any host. */
const mayBeSideEffect = (record: LockRecord, { id, suggestedChange }: Finding): boolean => {
  // Most changes write PEERS on all peers.
  if (suggestedChange?.kind === syncConfig.kind) return true;
  // A change of all peers leaves them with different settings for a while.
  const changesAllPeers = record.target === null;
  if (changesAllPeers && suggestedChange && procedures[suggestedChange.kind].scope === 'cluster') return true;
  // Healing a split stops all peers of one side, and none of them may start in between.
  // `seeded-apart` is the finding of the split itself.
  if (record.procedure === healSplit.kind) return suggestedChange !== undefined || id === 'seeded-apart';
  return false;
};

function adviceWhileRunning(record: LockRecord, finding: Finding, { see }: LockAdvice): Message {
  const { remedy, suggestedChange, firstAid } = finding;
  const { target, who, procedure } = record;
  const isAboutItsHost = isAboutChangedHost(record, finding);
  const isBeingFixed = isAboutItsHost && procedure === suggestedChange?.kind;
  if (firstAid && !isBeingFixed) return msg`${firstAid} ${remedy}`;
  const subject = target === null ? 'the cluster' : hostRef(target);
  const running = msg`${who} is changing ${subject} now: ${see} shows it.`;
  if (isAboutItsHost) return running;
  return mayBeSideEffect(record, finding) ? msg`Fix it afterwards. ${running}` : remedy;
}

const advisesChange = ({ suggestedChange, remedy }: Finding): boolean =>
  suggestedChange !== undefined || hasPart(remedy, 'command') || hasPart(remedy, 'change');

/** Without the record, nobody knows which hosts a change is about. So it may have caused whatever a change would repair. */
function adviceGivenNotice(notice: ChangeNotice | undefined, finding: Finding): Message {
  if (notice === undefined || !advisesChange(finding)) return finding.remedy;
  const wait = `${upperFirst(describeUnnamedHolder({ notice }))}. That may cause this, so repair nothing before it has ended.`;
  return finding.firstAid ? msg`${finding.firstAid} ${wait}` : wait;
}

/**
 * Returns the advice for a finding. While a change is unfinished, that begins with resuming it. If a running or
 * unfinished change may have caused the finding, its own remedy is left out: a manual repair would undo half of the
 * change.
 */
export const adviceGivenLock = (lock: LockView | null, finding: Finding, commands: LockAdvice): Message => {
  const { severity, remedy, suggestedChange, firstAid } = finding;
  if (!hasKnownOwner(lock)) return adviceGivenNotice(noticeOf(lock), finding);
  const { record } = lock;
  if (lock.kind !== 'left-behind') return adviceWhileRunning(record, finding, commands);
  const { target } = record;
  const change = target === null ? 'A change' : msg`A change of ${hostRef(target)}`;
  const resume = msg`${change} is unfinished. ${firstStepAdvice(lock, commands)}.`;
  if (firstAid) return msg`${firstAid} ${resume}`;
  if (isAboutChangedHost(record, finding) || mayBeSideEffect(record, finding)) return resume;
  // No resume brings a host back.
  if (finding.symptom === 'down' || finding.id === 'unseen')
    return advisesChange(finding)
      ? msg`${remedy} No other change can start before the unfinished one has ended.`
      : remedy;
  const isOnlyNote = severity === 'info' && !suggestedChange;
  return isOnlyNote ? remedy : msg`${resume} If that doesn't help: ${remedy}`;
};

/**
 * Returns a finding for JSON. While a change runs or is unfinished, its advice is that of `adviceGivenLock`, and
 * no other change is offered as a fix.
 */
export const findingGivenLock =
  (lock: LockView) =>
  (finding: Finding): Finding =>
    hasKnownOwner(lock) || noticeOf(lock)
      ? {
          ...finding,
          remedy: adviceGivenLock(lock, finding, lockCommands),
          fix: undefined,
          blocked: undefined,
        }
      : finding;
