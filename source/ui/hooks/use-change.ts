import { useEffect, useMemo } from 'react';
import { errorMessage } from '../../base/text/formatting.ts';
import type { Millis } from '../../base/time.ts';
import { isOnlyWatching } from '../../change/engine/stop-rules.ts';
import { type ChangeRecord, withRecord } from '../../change/history/record.ts';
import { chooseKind, procedures } from '../../change/procedures/index.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { parseDestination } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { sudoModeFor } from '../../remote/command.ts';
import { hasKnownOwner, type LockView, unreadLock } from '../../session/change/lock-view.ts';
import {
  type ActiveChange,
  type ChangeRequest,
  type ChangeService,
  type Refusal,
  refuse,
  type TypedConsent,
} from '../../session/change/model.ts';
import { afterLogins } from '../../session/logins.ts';
import type { Session } from '../../session/model.ts';
import type { Questions } from '../../ssh/login/questions.ts';
import { useLatest } from './use-latest.ts';

// The UI's state for changes. The user first sees a plan: a preview that only runs checks. Starting it takes the
// cluster's lock and replaces the plan with the real change. Both are an `ActiveChange`, and either is ended by sending
// it the event `pause`.

/**
 * An operation that takes the lock: to start or resume a change, or to force unlock. `consent` is the user's typed
 * agreement to do so without a majority of the peers. The result's `maintenance` is the change that has started.
 */
export type LockOperation = (
  service: ChangeService,
  consent?: TypedConsent,
) => Promise<{ readonly ok: true; readonly maintenance?: ActiveChange } | Refusal>;

/** The cluster's lock as the screens know it: its last read state, the running lock operation, and the last refusal. */
export type LockInfo = {
  /** What is being done with the lock now, as a sentence without its full stop. */
  readonly busy: string | null;
  /** The refusal of the last lock operation. `retry` runs that operation again. */
  readonly refused: (Refusal & { readonly busy: string; readonly retry: LockOperation }) | null;
  /** The lock as it was last read from the peers. */
  readonly view: LockView | null;
};

/** The `LockInfo` before the lock was read. */
export const unknownLock: LockInfo = { busy: null, refused: null, view: null };

/** What the screens know of the current change, the lock and earlier changes. */
export type ChangeUiState = {
  /** The change in progress, a plan, or the change that ended last. */
  readonly change: ActiveChange | null;
  /** The request that the shown plan is for; null if no plan is shown. */
  readonly planned: ChangeRequest | null;
  /** The request of the latest plan as it was typed: with `USER@HOST`, and before its procedure was chosen. */
  readonly typedRequest?: ChangeRequest;
  readonly lock: LockInfo;
  /** Changes before `change`, oldest first. */
  readonly earlier: readonly ChangeRecord[];
};

/** The state of changes and the lock, and the operations on them that screens and keys can call. */
export type ChangeControls = {
  /** The state of the current render. */
  readonly state: ChangeUiState;
  /** Returns the newest state, even before React has rendered it. */
  readonly current: () => ChangeUiState;
  /**
   * Checks a change and makes it the current plan. Resolves with the reason if that isn't possible, otherwise
   * with null.
   */
  readonly plan: (request: ChangeRequest) => Promise<string | null>;
  /** Runs `read` once the login questions of the hosts are answered. */
  readonly afterLogins: <T>(read: () => Promise<T>) => Promise<T>;
  /** Sets the plan's `reason`: a ticket or free text for the log. */
  readonly setTicket: (text: string) => void;
  readonly cancelPlan: () => void;
  /** Starts or resumes a change, or removes its lock. `busy`: what to show meanwhile. */
  readonly withLock: (busy: string, work: LockOperation) => Promise<'started' | 'removed' | 'refused'>;
  /** Reads the lock from the peers again, unless a lock operation is in progress. */
  readonly checkLock: () => Promise<void>;
};

/** Returns a request with `HOST` for each `USER@HOST`. */
const withoutUsers = (request: ChangeRequest): ChangeRequest => ({
  ...request,
  target: request.target && parseDestination(request.target).host,
  ...(request.newHosts && { newHosts: request.newHosts.map((word) => parseDestination(word).host) }),
});

/** The dependencies of `useChange`. */
export type ChangeSources = {
  readonly session: Session;
  /** Null for a read-only session: then no key changes anything. */
  readonly service: ChangeService | null;
  readonly readLock: () => Promise<LockView>;
  /** The questions that logins ask, such as for passwords; null if nobody can be asked. */
  readonly questions: Questions | null;
  /** The last change of this cluster from this machine, before this console. */
  readonly lastRecord: ChangeRecord | null;
  /** Reads the newest log of this cluster again: another console on this machine may have written it. */
  readonly readLastRecord?: () => ChangeRecord | null;
};

/** Returns the `ChangeUiState` as it is now, and the ways to update it. */
function createStore(current: () => ChangeUiState, set: (state: ChangeUiState) => void) {
  /** Updates some fields. A change that is replaced moves to `earlier`. */
  const update = (next: Partial<ChangeUiState>): void => {
    const { earlier, change } = current();
    const replacesChange = 'change' in next;
    const replacedLog = replacesChange ? change?.snapshot().log : undefined;
    set({ ...current(), ...next, earlier: withRecord(earlier, replacedLog ?? []) });
  };
  return {
    current,
    update,
    updateLock: (next: Partial<LockInfo>) => update({ lock: { ...current().lock, ...next } }),
    setEarlier: (earlier: readonly ChangeRecord[]) => set({ ...current(), earlier }),
  };
}

type Store = ReturnType<typeof createStore>;

/** Ends a change that only waits for a result, such as that of `weave prime`: it gives way to a new plan. */
function pauseIfOnlyWatching(change: ActiveChange | null): void {
  if (change !== null && isOnlyWatching(change.snapshot().run)) change.send({ kind: 'pause' });
}

/** Returns the controls that open, edit and discard a plan. */
function planControls(
  { service, session, questions }: Pick<ChangeSources, 'service' | 'session' | 'questions'>,
  { current, update }: Store,
) {
  /** Discards the current plan. `hostsToKeep`: the hosts of the plan that replaces it, which stay watched. */
  const cancelPlan = (hostsToKeep: readonly HostAddress[] = []): void => {
    const { planned, change } = current();
    if (planned === null) return;
    change?.send({ kind: 'pause' });
    for (const host of changedHosts(planned)) if (!hostsToKeep.includes(host)) service?.forget(host);
    update({ change: null, planned: null });
  };

  const whenLoggedIn = <T>(read: () => Promise<T>): Promise<T> =>
    questions === null ? read() : afterLogins(session, questions.answered, read);

  return {
    afterLogins: whenLoggedIn,
    cancelPlan: () => cancelPlan(),
    plan: async (typedRequest: ChangeRequest) => {
      const hostRequest = withoutUsers(typedRequest);
      if (service === null) return 'This console is read-only.';
      questions?.allowSudo();

      const { change } = current();
      pauseIfOnlyWatching(change);
      // The change before may still be releasing its lock, which would keep the new one from starting.
      if (change !== null && change.snapshot().run.ended !== null) await change.ended;

      const abandonPlan = (why: string): string => {
        for (const host of changedHosts(hostRequest)) service.forget(host);
        return why;
      };
      let request: ChangeRequest;
      try {
        // `prepare` starts to watch a host that the config lacks, and `forget` ends that.
        const typedHosts = [typedRequest.target, ...(typedRequest.newHosts ?? [])];
        for (const host of typedHosts) await service.prepare(host);
        // The state of the hosts may select another procedure of the same command.
        const kind = chooseKind(hostRequest.kind, hostRequest, session.snapshot().view);
        request = { ...hostRequest, kind };
        if (procedures[kind].params) {
          const params = await whenLoggedIn(() => service.resolveParams(kind, hostRequest.args));
          request = { ...request, params };
        }
      } catch (error) {
        return abandonPlan(errorMessage(error));
      }

      const result = service.plan(request);
      if (!result.ok) return abandonPlan(result.why);
      cancelPlan(changedHosts(request));
      update({ change: result.maintenance, planned: request, typedRequest });
      return null;
    },
    setTicket: (reason: string) => {
      const { planned } = current();
      if (planned !== null) update({ planned: { ...planned, reason } });
    },
  };
}

function lockControls(
  { service, readLock, readLastRecord }: Pick<ChangeSources, 'service' | 'readLock' | 'readLastRecord'>,
  { current, update, updateLock, setEarlier }: Store,
) {
  /** Adds the change that held this lock to `earlier`, if another console on this machine has logged it. */
  const loadRecordOf = (lockId: string): void => {
    const newest = readLastRecord?.();
    if (newest?.opened.lock !== lockId) return;
    const { earlier, change, planned } = current();
    const shown = change?.snapshot().run;
    const isChangeRunning = shown?.ended === null && planned === null;
    const isAlreadyShown = shown?.id === newest.opened.run;
    if (isAlreadyShown || isChangeRunning) return;
    const others = earlier.filter(({ opened }) => opened.run !== newest.opened.run);
    setEarlier([...others, newest]);
  };

  return {
    withLock: async (busy: string, work: LockOperation) => {
      if (service === null) return 'refused';
      updateLock({ busy, refused: null });
      const answer = await work(service).catch((error: unknown) => refuse(errorMessage(error)));
      if (!answer.ok) {
        updateLock({ busy: null, refused: { ...answer, busy, retry: work }, view: answer.lock });
        return 'refused';
      }
      // The started change, `answer.maintenance`, replaces the plan. A forced unlock starts none.
      const { planned, change } = current();
      if (planned !== null) change?.send({ kind: 'pause' });
      update({ change: answer.maintenance ?? null, planned: null, lock: unknownLock });
      return answer.maintenance === undefined ? 'removed' : 'started';
    },
    dropRefusal: () => updateLock({ refused: null }),
    checkLock: async () => {
      const before = current().lock;
      if (before.busy !== null) return;
      const view = await readLock().catch(unreadLock);
      // The state was updated during the read, so this result is outdated.
      if (current().lock !== before) return;
      updateLock({ view });
      const isOwnerGone = hasKnownOwner(before.view) && !hasKnownOwner(view);
      if (isOwnerGone) loadRecordOf(before.view.record.id);
    },
  };
}

/** Holds the current plan or change and the state of the lock, and returns the controls for them. */
export function useChange(sources: ChangeSources, onLockScreen: boolean): ChangeControls {
  const { service, session, readLock, lastRecord, readLastRecord, questions } = sources;
  const { state, current, set } = useLatest<ChangeUiState>({
    change: null,
    planned: null,
    lock: unknownLock,
    earlier: lastRecord === null ? [] : [lastRecord],
  });
  const controls = useMemo(() => {
    const store = createStore(current, set);
    return {
      current,
      ...planControls({ service, session, questions }, store),
      ...lockControls({ service, readLock, readLastRecord }, store),
    };
  }, [service, session, questions, readLock, readLastRecord, current, set]);

  useLockPolling(sources, controls, onLockScreen);
  return { state, ...controls };
}

/** Returns how old the shown lock may get before it is read again, which costs a command on every peer. */
function maxLockAge(
  view: LockView | null,
  cluster: { peerCount: number; slowness: number; hasNewEvents: boolean },
): Millis {
  // A lock has no owner's record for a moment while it is taken or released.
  const isBeingTakenOrReleased =
    view?.kind === 'held' && ((view.record === null && !view.notice) || view.whose === 'this-console');
  if (isBeingTakenOrReleased) return 1_000;
  if (cluster.hasNewEvents) return 2_000;
  const forClusterSize = Math.max(5_000, cluster.peerCount * 1_000) * cluster.slowness;
  return Math.min(forClusterSize, view?.kind === 'free' || view?.kind === 'unknown' ? 30_000 : 10_000);
}

/** Whether the lock may be read now although its screen isn't open. */
function mayPollInBackground(
  { service, session }: Pick<ChangeSources, 'service' | 'session'>,
  { lock, change, planned }: ChangeUiState,
): boolean {
  const { peers } = session.snapshot().view;
  // A read-only console doesn't ask for a sudo password until the lock screen is opened.
  const wouldAskPassword =
    service === null && peers.some(({ host }) => sudoModeFor(host.peer) === 'password');
  const isLockUnread = lock.view === null || lock.view.kind === 'unknown';
  if (wouldAskPassword && isLockUnread) return false;
  if (planned !== null) return true;
  // The lock isn't read before every host that answers has been read once. A running change watches the lock itself.
  const isReadingHosts = peers.some(({ host }) => host.reading === null && host.poll?.kind !== 'silent');
  const { run, lockExit } = change?.snapshot() ?? {};
  // A reading during the release would still be on the screen when the change is done.
  return !isReadingHosts && run?.ended !== null && lockExit !== 'releasing';
}

/** Reads the lock periodically, so that everybody sees who is changing the cluster, and when the lock is free again. */
function useLockPolling(
  { service, session, questions }: ChangeSources,
  controls: ReturnType<typeof lockControls> & Pick<Store, 'current'>,
  onLockScreen: boolean,
): void {
  useEffect(() => {
    if (onLockScreen) questions?.allowSudo();
    let checkedAt = Number.NEGATIVE_INFINITY;
    let isChecking = false;
    const checkIfDue = () => {
      if (isChecking) return;
      const { now, view, events } = session.snapshot();
      const state = controls.current();
      const hasNewEvents = events.some(({ at }) => at > checkedAt);
      const maxAge = maxLockAge(state.lock.view, {
        peerCount: view.peers.length,
        slowness: waitFactor(view),
        hasNewEvents,
      });
      const interval = onLockScreen ? Math.min(maxAge, 5_000) : maxAge;
      if (now - checkedAt < interval) return;
      if (!onLockScreen && !mayPollInBackground({ service, session }, state)) return;
      checkedAt = now;
      isChecking = true;
      void controls.checkLock().then(() => {
        isChecking = false;
      });
    };
    checkIfDue();
    const unsubscribe = session.subscribe(checkIfDue);
    const stopAsking = session.askLockFirst(async () => {
      if (mayPollInBackground({ service, session }, controls.current())) await controls.checkLock();
    });
    return () => {
      stopAsking();
      unsubscribe();
      // Whoever leaves the lock screen has read why a change could not start.
      if (onLockScreen) controls.dropRefusal();
    };
  }, [service, session, questions, controls, onLockScreen]);
}
