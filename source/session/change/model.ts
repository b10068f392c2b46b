import type { Clock, Millis } from '../../base/time.ts';
import type { Decided } from '../../change/engine/open-run.ts';
import type { Run, RunEvent } from '../../change/engine/run.ts';
import type { Arguments, StoredParams } from '../../change/params.ts';
import type { ChangeKind } from '../../change/procedures/index.ts';
import type { Step } from '../../change/steps/step.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { LockRecord } from '../../lock/record.ts';
import type { TooFewDecision } from '../../lock/votes.ts';
import type { ChangingShell, Journal, RemoteShell } from '../../ports.ts';
import type { LockClient } from '../lock/lock-client.ts';
import type { LockPorts } from '../lock/lock-effects.ts';
import type { Session } from '../model.ts';
import type { LockView } from './lock-view.ts';

/** What a person may do with a change. */
export type HumanEvent = Extract<
  RunEvent,
  { kind: 'confirmed' | 'acknowledged' | 'overridden' | 'retry' | 'skip' | 'pause' | 'give-up' }
>;

/** Everything that the screen of a change reads. Immutable. */
export type ChangeState = {
  readonly run: Run;
  readonly steps: readonly Step[];
  /** Its log on this machine; empty for a plan. */
  readonly log: readonly JournalEntry[];
  /** Output of this change's commands, newest last. Cleaned. */
  readonly output: readonly string[];
  /** Ticket or reason; may be empty. */
  readonly reason: string;
  readonly now: Millis;
};

/** A running change, or the plan of one. */
export interface ActiveChange {
  snapshot(): ChangeState;
  subscribe(listener: () => void): () => void;
  send(event: HumanEvent): void;
  /** Resolves once it is over and its lock is released, or kept for whoever resumes the change. */
  readonly ended: Promise<void>;
}

export type ChangeRequest = {
  readonly kind: ChangeKind;
  /** Null for a change of the whole cluster. */
  readonly target: HostAddress | null;
  /** Ticket or reason; may be empty. */
  readonly reason: string;
  /** The arguments as they were typed, and the parameters that `resolveParams` made of them. */
  readonly args?: Arguments;
  readonly params?: StoredParams;
};

/** Too few peers can be locked. `whyNot`: why a person can't continue without a majority; null if they can. */
type TooFewPeers = { readonly seen: TooFewDecision; readonly whyNot: string | null };

/** A person's consent to continue without a majority: what they saw, and the cluster's name as they typed it. */
export type TypedConsent = { readonly seen: TooFewDecision; readonly typed: string };

/** Why a change can't start. `lock` and `shortage` are set if the lock is the reason. */
export type Refusal = {
  readonly ok: false;
  readonly why: string;
  readonly lock: LockView | null;
  readonly shortage: TooFewPeers | null;
};

export const refuse = (
  why: string,
  lock: LockView | null = null,
  shortage: TooFewPeers | null = null,
): Refusal => ({ ok: false, why, lock, shortage });

export type Started = { readonly ok: true; readonly maintenance: ActiveChange } | Refusal;

/** Starts changes. A read-only session has none. */
export interface MaintenanceService {
  /** Waits until it is known who is a peer. Also watches a target that isn't in the config. Rejects if that is no address. */
  prepare(target: HostAddress | null): Promise<void>;
  /** Stops watching a target that `prepare` added, if its change was not started. */
  forget(target: HostAddress): void;
  /** Turns the arguments of a change into its parameters. Rejects if they are wrong. */
  resolveParams(kind: ChangeKind, args?: Arguments): Promise<StoredParams | undefined>;
  /** Runs the checks of a change without starting it. Locks and changes nothing. */
  plan(request: ChangeRequest): Started;
  lock(): Promise<LockView>;
  /** `survivors`: only after a refusal with `shortage`. `decided`: what a person accepted in the plan. */
  begin(request: ChangeRequest, survivors?: TypedConsent, decided?: Decided): Promise<Started>;
  /** Continues an unfinished change, if it is still the one that was shown. */
  resume(shown: LockRecord, survivors?: TypedConsent): Promise<Started>;
  /** Gives up an unfinished change, if it is still the one that was shown. `typed`: the first six characters of its lock id. */
  breakLock(
    shown: LockView,
    typed: string,
    reason: string,
    survivors?: TypedConsent,
  ): Promise<{ readonly ok: true } | Refusal>;
}

export type ServiceParts = {
  readonly session: Session;
  readonly clock: Clock;
  readonly lockClient: (ports: LockPorts) => LockClient;
  readonly read: (id: HostAddress) => RemoteShell;
  readonly change: (id: HostAddress) => ChangingShell;
  /** Finds out how to reach a host that isn't in the config. Rejects if that is no address. */
  readonly stranger: (address: string) => Promise<HostConfig>;
  readonly resolveParams: MaintenanceService['resolveParams'];
  readonly openJournal: (run: string) => Journal;
  /** The user of this machine, and its name. */
  readonly who: string;
  readonly host: string;
  readonly version: string;
  /** The command that resumes a change of this cluster, if it needs options. */
  readonly resume?: string;
  /** Called when a host became a peer. */
  readonly onAdded: (host: HostAddress) => void;
};
