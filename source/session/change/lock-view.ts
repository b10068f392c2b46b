import { errorMessage } from '../../base/text/formatting.ts';
import { consoleCommand, msg } from '../../base/text/message.ts';
import { type Names, render } from '../../base/text/render.ts';
import {
  describeChangeKind,
  findProcedure,
  isChangeKind,
  runningChange,
} from '../../change/procedures/index.ts';
import { changedHosts, changesMembers, type Maintenance } from '../../cluster/cluster-view.ts';
import { describeFailedStep } from '../../cluster/describe/maintenance.ts';
import type { StatusDocument } from '../../findings/json/status-schema.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { LockEvidence } from '../../lock/consent.ts';
import type { ChangeNotice } from '../../lock/notice.ts';
import { formatPosition, type LockRecord } from '../../lock/record.ts';
import type { LockStatus } from '../lock/lock-client.ts';
import type { MaintenanceNews, Session } from '../model.ts';

// Presents the cluster's lock to people: as a `LockView`, a line of text or JSON. The lock's record names the change that
// took it.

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

/** Returns the title of the change in a lock record. */
const titleOfRecord = ({ procedure, target, newHosts, step }: LockRecord, nameOf: HostNameLookup): string => {
  if (step?.activity) return step.activity.title;
  const host = target === null ? null : nameOf(target);
  return isChangeKind(procedure)
    ? describeChangeKind(procedure, host, newHosts?.map(nameOf))
    : `${procedure} ${host ?? ''}`.trim();
};

/** Returns the work of the change whose console holds the lock with this record. */
export function maintenanceOfRecord(record: LockRecord): Maintenance {
  const { procedure, target, addresses = changedHosts(record), who, reason, startedAt, step } = record;
  const { turn = [], since = startedAt, edits = false, failedStep } = step?.activity ?? {};
  // A dead peer has no turn, since no command reaches it.
  const named = changesMembers(runningChange(procedure, target)) ? addresses : [];
  return {
    id: record.id,
    title: titleOfRecord(record, String),
    position: formatPosition(record),
    who,
    reason,
    since,
    hosts: turn === 'all' ? turn : [...new Set([...named, ...turn])],
    edits,
    failedStep,
  };
}

/** Returns what a reading of the lock says of planned work; undefined while the lock is being taken or released. */
export function maintenanceNews(view: LockView): MaintenanceNews | undefined {
  if (view.kind === 'held') return view.record ? maintenanceOfRecord(view.record) : undefined;
  if (view.kind === 'free') return 'ended';
  return view.kind === 'left-behind' ? 'abandoned' : 'unknown';
}

/**
 * Tells the session which change holds the lock, so that the effects of that change aren't reported as findings. A free
 * or abandoned lock clears the session's change; any other state leaves it, since the change may still run.
 * Returns `view` unchanged.
 */
export const followLock = (
  session: Pick<Session, 'setChange' | 'setMaintenance' | 'setLockState' | 'addSightings'>,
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
  // This console's own change tells of each step before the peers have it.
  if (!(view.kind === 'held' && view.whose === 'this-console')) session.setMaintenance(maintenanceNews(view));
  return view;
};

/** Returns the notice of a lock whose record this account may not read. */
export const noticeOf = (view: LockView | null) => (view?.kind === 'held' ? view.notice : undefined);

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

/** Describes the change in a lock record: `Add h6: step 3 of 5 (CHG-77)`. */
export const describeLockedChange = (record: LockRecord, nameOf: HostNameLookup): string => {
  const { reason } = record;
  const work = titleOfRecord(record, nameOf);
  const position = formatPosition(record);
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
    case 'held': {
      if (!hasKnownOwner(view)) return `locked: ${describeUnnamedHolder(view)}`;
      const { failedStep } = maintenanceOfRecord(view.record);
      return `locked ${details(view)}${failedStep ? `; ${describeFailedStep(failedStep)}` : ''}`;
    }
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
