import type { Clock, Millis } from '../../base/time.ts';
import type { LockExit } from '../../change/describe/ended.ts';
import type { CheckDecisions } from '../../change/engine/open-run.ts';
import type { Run, RunEvent } from '../../change/engine/run.ts';
import type { Arguments, StoredParams } from '../../change/params.ts';
import type { NamedHosts } from '../../change/procedure.ts';
import type { ChangeKind } from '../../change/procedures/index.ts';
import type { PlanDocument } from '../../change/review/plan-schema.ts';
import type { Step } from '../../change/steps/step.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import type { AddressChange, HostAddress, HostConfig } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { LockRecord } from '../../lock/record.ts';
import type { TooFewDecision } from '../../lock/votes.ts';
import type { ChangingShell, Journal, RemoteShell } from '../../ports.ts';
import type { LockClient } from '../lock/lock-client.ts';
import type { LockPorts } from '../lock/lock-effects.ts';
import type { Session } from '../model.ts';
import type { LockView } from './lock-view.ts';

// The types through which screens and commands run a change. A change
// holds the cluster's lock, which needs a majority of the peers. A plan is the preview of a change: it runs the checks,
// but locks and changes nothing.

/** The events that a person can send to a change. */
export type HumanEvent = Extract<
  RunEvent,
  {
    kind:
      | 'confirmed'
      | 'acknowledged'
      | 'overridden'
      | 'retry'
      | 'skip'
      | 'work-done'
      | 'waive'
      | 'stop-waiting'
      | 'go-on-without'
      | 'pause'
      | 'give-up'
      | 'roll-back';
  }
>;

/** Everything that the screen of a change reads. Immutable. */
export type ChangeState = {
  readonly run: Run;
  readonly steps: readonly Step[];
  /** The change's log on this machine; empty for a plan. */
  readonly log: readonly JournalEntry[];
  /** The cleaned output of this change's commands, newest last. */
  readonly output: readonly string[];
  /** Ticket or reason; may be empty. */
  readonly reason: string;
  /** What has become of the lock, once the change has ended. */
  readonly lockExit?: LockExit;
  /** Why the config lacks the result of a finished change, and what to edit by hand. */
  readonly configAdvice?: readonly string[];
  readonly now: Millis;
};

/** A running change, or the plan of one. */
export interface ActiveChange {
  snapshot(): ChangeState;
  subscribe(listener: () => void): () => void;
  send(event: HumanEvent): void;
  /** Resolves once the change has ended and its lock is released, or kept for whoever resumes it. */
  readonly ended: Promise<void>;
}

/** A change that a person asks for. */
export type ChangeRequest = NamedHosts & {
  readonly kind: ChangeKind;
  /** Ticket or reason; may be empty. */
  readonly reason: string;
  /** The arguments as they were typed, and the parameters that `resolveParams` made of them. */
  readonly args?: Arguments;
  readonly params?: StoredParams;
  /** The plan that was reviewed. The change starts only if its plan under the lock is the same. */
  readonly reviewed?: PlanDocument;
};

/** Too few peers can be locked. `whyNot`: why a person can't continue without a majority; null if they can. */
type TooFewPeers = { readonly seen: TooFewDecision; readonly whyNot: string | null };

/** A person's consent to continue without a majority: what they saw, and the cluster's name as they typed it. */
export type TypedConsent = { readonly seen: TooFewDecision; readonly typed: string };

/** Why a change can't start. `lock` is set if the lock is the reason, and `shortage` if too few peers can be locked. */
export type Refusal = {
  readonly ok: false;
  readonly why: string;
  readonly lock: LockView | null;
  readonly shortage: TooFewPeers | null;
  /** How the plan differs from the reviewed one, if that is the reason. */
  readonly differences?: readonly string[];
};

/** Builds a `Refusal`. */
export const refuse = (
  why: string,
  lock: LockView | null = null,
  shortage: TooFewPeers | null = null,
): Refusal => ({ ok: false, why, lock, shortage });

/** The result of planning, starting or resuming a change: the active change, or why it was refused. */
export type StartResult = { readonly ok: true; readonly maintenance: ActiveChange } | Refusal;

/** Plans, starts and resumes changes, and reads and breaks the cluster's lock. A read-only session has none. */
export interface ChangeService {
  /**
   * Waits until it is known who is a peer. Also watches a target `[USER@]HOST` that isn't in the config. Rejects if
   * that is no address.
   */
  prepare(target: HostAddress | null): Promise<void>;
  /** Stops watching a target that `prepare` added, if its change was not started. */
  forget(target: HostAddress): void;
  /** Turns the arguments of a change into its parameters. Rejects if they are wrong. */
  resolveParams(kind: ChangeKind, args?: Arguments): Promise<StoredParams | undefined>;
  /** Runs the checks of a change without starting it. Locks and changes nothing. */
  plan(request: ChangeRequest): StartResult;
  /** Reads the state of the lock from the peers. */
  lock(): Promise<LockView>;
  /**
   * Takes the lock and starts a change. `survivors`: consent to continue without a majority, after a refusal with
   * `shortage`. `decided`: what a person accepted in the plan.
   */
  begin(request: ChangeRequest, survivors?: TypedConsent, decided?: CheckDecisions): Promise<StartResult>;
  /** Continues an unfinished change, if it is still the one that was shown. */
  resume(shown: LockRecord, survivors?: TypedConsent): Promise<StartResult>;
  /**
   * Removes the lock of an unfinished change, if it is still the one that was shown. `typed`: the first six characters
   * of its lock id.
   */
  breakLock(
    shown: LockView,
    typed: string,
    reason: string,
    survivors?: TypedConsent,
  ): Promise<{ readonly ok: true } | Refusal>;
}

/** The dependencies of a `ChangeService`. */
export type ChangeServiceParts = {
  readonly session: Session;
  readonly clock: Clock;
  readonly lockClient: (ports: LockPorts) => LockClient;
  /** Returns the read-only shell of a host. */
  readonly read: (id: HostAddress) => RemoteShell;
  /** Returns the shell that may change a host. */
  readonly change: (id: HostAddress) => ChangingShell;
  /** Finds out how to reach a host that isn't in the config. Rejects if that is no address. */
  readonly hostAt: (address: string) => Promise<HostConfig>;
  /** Finds out how to reach a host of the config at its new address. By default all its other settings stay. */
  readonly movedHost?: (change: AddressChange) => Promise<HostConfig>;
  readonly resolveParams: ChangeService['resolveParams'];
  readonly openJournal: (run: string) => Journal;
  /** The name of the person, by default that of the local user. */
  readonly who: string;
  /** The name of the machine on which the console runs. */
  readonly host: string;
  readonly version: string;
  /** The command line that the log gives for resuming a change. The default is `weave-console resume`. */
  readonly resume?: string;
  /** Called with the result of each test of the whole cluster's traffic. */
  readonly onTrafficTested?: (test: TrafficTest) => void;
  /** Called when all peers know the new address of a host. */
  readonly onMoved?: (change: AddressChange) => void;
  /** Called when the hosts have become a cluster, after `onAdded`. */
  readonly onCreated?: () => void;
  /** Called when a host became a peer. `clusterAddress` is its address in PEERS, if people log in at another one. */
  readonly onAdded: (host: HostAddress, clusterAddress?: string) => void;
};
