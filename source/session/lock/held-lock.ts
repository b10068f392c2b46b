import { createSerialHandler } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { initialState, lockTransition } from '../../lock/lock.ts';
import { type ChangeEnding, formatLockNote } from '../../lock/note.ts';
import { type LockStep, leaseToken, recordPrefix } from '../../lock/record.ts';
import {
  buildLockReport,
  type HeartbeatAnswers,
  heartbeatAnswers,
  isStepWritten,
  type LockReport,
  whyCannotSend,
} from '../../lock/report.ts';
import type { LockEvent, LockOptions, LockResult } from '../../lock/state.ts';
import type { Command } from '../../remote/command.ts';
import { fence } from '../../remote/lock/fence.ts';
import { createEmitter, waitUntil } from '../emitter.ts';
import type { LeaseChannel } from './lease-channel.ts';
import { type LockPorts, type NoteFormatter, runLockEffect } from './lock-effects.ts';

// Runs the lock's pure state machine (`lockTransition`) with real timers and connections. Before each command, a change
// calls `announce`, `prove` and `fenceOf`. Waiting calls check their deadline at each transition, so also at each tick.

/** Permission to send one command to a peer now, or why not. */
type Fence =
  | { readonly ok: true; readonly wrap: (command: Command<'changes'>) => Command<'changes'> }
  | { readonly ok: false; readonly why: string };

/** How long the peers may take to write a step into their lock records, unless they are known to be slow. */
export const ANNOUNCE_TIMEOUT: Millis = 15_000;

/** The handle of a cluster lock that this session has taken. */
export interface HeldLock {
  report(): LockReport;
  /** Calls `listener` when the lock becomes held, suspended or over. */
  subscribe(listener: (report: LockReport) => void): () => void;
  /** Writes the step to the peers. True once a majority has it; false on timeout or if the lock isn't held. */
  announce(step: LockStep, limit?: Millis): Promise<boolean>;
  /**
   * Sends a heartbeat, and waits until these peers and a majority have answered it. Call right before each command: a
   * VM that was paused doesn't notice the lost time, and may have lost the lock.
   */
  prove(peers: readonly HostAddress[], limit?: Millis): Promise<HeartbeatAnswers>;
  /**
   * Returns a wrapper that makes a command check the lock on this peer, or why none may be sent. Call it right before
   * each command: the answer is valid only now.
   */
  fenceOf(peer: HostAddress): Fence;
  /**
   * Gives up the lock. `release`: the change is over, and the audit log gets its `ending`. `keep`: the record stays for
   * whoever resumes.
   */
  leave(how: 'release' | 'keep', ending?: ChangeEnding): Promise<LockResult>;
}

interface NewLock extends HeldLock {
  /** Resolves once the lock is held, or with why it couldn't be taken. */
  readonly taken: Promise<LockResult | 'held'>;
}

/**
 * Returns a clock that never goes back and includes suspend time. Linux CLOCK_MONOTONIC stops during suspend, so each
 * reading adds whatever moved more, monotonic or wall clock. If the wall clock jumps forward, our leases only look
 * expired until the next heartbeat is answered.
 */
export const suspendAwareClock = (clock: Pick<Clock, 'now' | 'wall'>): (() => Millis) => {
  let elapsed = 0;
  let monotonic = clock.now();
  let wall = clock.wall();
  return () => {
    const nextMonotonic = clock.now();
    const nextWall = clock.wall();
    elapsed += Math.max(0, nextMonotonic - monotonic, nextWall - wall);
    monotonic = nextMonotonic;
    wall = nextWall;
    return elapsed;
  };
};

/**
 * Starts to take the cluster's lock and returns its handle at once; `taken` resolves with the result. The lock's state
 * machine then runs, heartbeats included, until the lock is refused, lost or given up with `leave`.
 */
export const startLock = (options: LockOptions, ports: LockPorts, clock: Clock): NewLock => {
  const now = suspendAwareClock(clock);
  const channels = new Map<number, LeaseChannel>();
  const reports = createEmitter<LockReport>();
  const transitions = createEmitter();
  let state = initialState(options);
  let lastKind = buildLockReport(state, now()).kind;
  let cancelTick = () => {};
  // How the change ended. `leave` sets it, for the note in the peers' audit logs.
  let ending: ChangeEnding | undefined;
  const formatNote: NoteFormatter = (did, record) => formatLockNote(did, record, clock.wall(), ending);

  const dispatch = createSerialHandler((event: LockEvent) => {
    if (state.phase.kind === 'over') return;
    const [after, effects] = lockTransition(state, event, now());
    state = after;
    for (const effect of effects) runLockEffect(effect, state, channels, ports, clock, dispatch, formatNote);
    if (after.phase.kind === 'over') cancelTick();
    const report = buildLockReport(state, now());
    const isNews = report.kind !== lastKind && ['held', 'suspended', 'over'].includes(report.kind);
    lastKind = report.kind;
    if (isNews) reports.emit(report);
    transitions.emit();
  });

  const tick = (): void => {
    if (state.phase.kind === 'over') return;
    cancelTick = clock.after(options.timing.heartbeatInterval / 2, tick);
    dispatch({ kind: 'tick' });
  };

  const result = (): LockResult | null => (state.phase.kind === 'over' ? state.phase.result : null);

  cancelTick = clock.after(options.timing.heartbeatInterval / 2, tick);
  dispatch({ kind: 'start' });

  return {
    taken: waitUntil<LockResult | 'held'>(transitions, () => (lastKind === 'held' ? lastKind : result())),
    report: () => buildLockReport(state, now()),
    subscribe: reports.subscribe,
    announce: (step, limit = ANNOUNCE_TIMEOUT) => {
      const deadline = now() + limit;
      dispatch({ kind: 'step', step });
      const stepRevision = state.revision;
      return waitUntil(transitions, () => {
        const isSuperseded = state.revision !== stepRevision;
        if (isSuperseded || now() >= deadline) return false;
        if (buildLockReport(state, now()).kind !== 'held') return false;
        if (isStepWritten(state, now())) return true;
        return null; // Keep waiting.
      });
    },
    prove: (peers, limit = 5_000) => {
      const deadline = now() + limit;
      dispatch({ kind: 'prove' });
      const sentHeartbeat = state.beat;
      return waitUntil(transitions, () => {
        const answers = heartbeatAnswers(state, peers, sentHeartbeat);
        const isProven = answers.hasMajority && answers.silent.length === 0;
        if (isProven || state.phase.kind !== 'held' || now() >= deadline) return answers;
        return null; // Keep waiting.
      });
    },
    fenceOf: (peer) => {
      const why = whyCannotSend(state, peer, now());
      const folders = ports.get(peer)?.folders;
      if (why !== null || folders === undefined)
        return { ok: false, why: why ?? `${peer} is no known host of the cluster` };
      // The peer runs the command only if its lease has this token, and its lock record starts with this prefix.
      const claim = { token: leaseToken(state.record), prefix: recordPrefix(state.record) };
      return { ok: true, wrap: (command) => fence(command, folders, claim) };
    },
    leave: (how, changeEnding) => {
      ending = changeEnding;
      dispatch({ kind: 'leave', how });
      return waitUntil(transitions, result);
    },
  };
};
