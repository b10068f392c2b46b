import type { Message } from '../../base/text/message.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { Command, Outcome, Progress } from '../../remote/command.ts';
import type { CheckContext } from '../checks/check.ts';
import type { AwaitedApplication, CheckRecord } from '../checks/result.ts';
import type { Procedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import type { HostCommand, HostOutcome } from '../steps/action.ts';
import type { JointOutage, Step } from '../steps/step.ts';
import type { StepOutcome } from './parallel-outcome.ts';

// The types of the engine that carries out a change. The pure function `transition` takes a `Run` and a `RunEvent`, and
// returns the next `Run` with the `RunEffect`s to perform. Their results come back as further events.

/** A phase with the time at which the step entered it, and the latest check results. */
type CheckedPhase<Name> = {
  readonly phase: Name;
  readonly since: Millis;
  readonly checks: readonly CheckRecord[];
};

/** One thing that a person accepts with a step. */
export type Risk = {
  /** What happens on which host or at which step, such as `cut-off 10.0.0.1`. */
  readonly what: string;
  /** The container. A risk without one stands for all. */
  readonly name?: string;
  /** Set for the container of a short job. One stands for all, since a busy host always has a new one. */
  readonly isJob?: boolean;
};

/** What a person is asked to confirm, as data. `describe/` puts it into words. */
export type Question = {
  /** The fingerprint of each step by its id. It is a secret, since a changed password must make a difference. */
  readonly steps: ReadonlyMap<string, Secret>;
  readonly risks: readonly Risk[];
};

/** A person's yes, for the log: the run as it was on the screen, and the ids of the confirmed steps. */
export type Answer = { readonly asked: Run; readonly steps: readonly string[] };

/** What a person has confirmed. Only `consent.ts` looks inside. */
export type Consent = {
  /** The steps that may start without a further question, and the risks that were accepted with them. */
  readonly given?: Question;
  /** An answer that becomes `given` once its `step` has passed its checks. */
  readonly pending?: Question & {
    readonly step: string;
    readonly at: Millis;
    readonly isEarly: boolean;
    readonly answer: Answer;
  };
  /** The risks with a name that any answer has accepted. Trouble doesn't make a person forget them. */
  readonly known?: readonly Risk[];
  /** The steps that have used up a confirmation, even if their command then ran nowhere. */
  readonly used?: readonly string[];
  /** The word that the operator has typed for a manual step. */
  readonly typedWord?: string;
};

/** A person's decision against a step, which waits until its preparation is taken back on these hosts. */
export type Leaving = {
  readonly hosts: readonly HostAddress[];
  readonly event:
    | { readonly kind: 'pause' | 'give-up' | 'roll-back' }
    | { readonly kind: 'skip'; readonly reason: string };
};

/** Another step that runs while the run stays at its current one. See `detour.ts`. */
export type Detour = {
  readonly step: Step;
  readonly hosts: readonly HostAddress[];
  /** The hosts on which its command has ended, while it runs on others. */
  readonly ended?: readonly HostAddress[];
  readonly isInterrupted?: true;
  readonly purpose:
    | { readonly kind: 'prepare' }
    /** It takes a preparation back, because a person has decided against the step. */
    | { readonly kind: 'leave'; readonly leaving: Leaving }
    /** The same, because the preparation has failed on other hosts. */
    | { readonly kind: 'fail'; readonly outcomes: readonly HostOutcome[] }
    /** A person has brought a later step forward. The current one was in this `phase`. */
    | { readonly kind: 'early'; readonly phase: StepPhase };
};

export type DatedOutage = JointOutage & { readonly since: Millis; readonly until?: Millis };

/** The state of one step. The usual order is waiting, checking, ready, running, verifying, done. */
export type StepPhase =
  | { readonly phase: 'waiting' }
  /** Its hosts are being read: before its question, or once more after the answer. */
  | {
      readonly phase: 'checking';
      readonly since: Millis;
      /** Set after its preparation was taken back: what to do once its hosts are read. */
      readonly leaving?: Leaving;
    }
  /** A check blocks, is unknown, or warns and was not accepted. */
  | CheckedPhase<'blocked'>
  /** The step waits for the operator's confirmation. */
  | (CheckedPhase<'ready'> & {
      /** The number that a confirmation must carry. It changes whenever the question has something new. */
      readonly confirmationId: number;
      /** The command that was shown, and will be sent. Null if nothing is sent. */
      readonly command: Command<'changes'> | null;
      /** If the step runs on several hosts at once: the commands for all hosts but the first. */
      readonly alongside?: readonly HostCommand[];
      readonly question: Question;
    })
  | {
      readonly phase: 'running';
      readonly since: Millis;
      /** The number of this sending of the command. Outcomes and progress with another number are ignored. */
      readonly attempt: number;
      readonly progress?: Progress;
      /** Set if it is not the step's own command that runs. */
      readonly detour?: Detour;
    }
  /** The command may have run: the connection broke, or nobody could see the result. */
  | (CheckedPhase<'uncertain'> & { readonly why: Message })
  /** The action is over, and the step waits for its postconditions. */
  | (CheckedPhase<'verifying'> & {
      /** How the command ended. Null for manual work, or if the outcome was never seen. */
      readonly outcome: Outcome | null;
      /** When its command was sent, if that was in this session. */
      readonly began?: Millis;
      /** Since when the postconditions pass without a break. Null if they don't pass. */
      readonly heldSince: Millis | null;
      /** The readings for the next steps, which begin shortly before the result has held for long enough. */
      readonly readAhead?: { readonly since: Millis; readonly hosts: readonly HostAddress[] };
    })
  /** The step did not reach its result. `changed` says whether its host may have been changed. */
  | (CheckedPhase<'failed'> & {
      readonly why: Message;
      readonly changed: 'no' | 'maybe';
      readonly waivable?: readonly AwaitedApplication[];
    })
  /** `already`: nothing had to run. `took`: from the command to its verified result. */
  | { readonly phase: 'done'; readonly already: boolean; readonly took?: Millis }
  /**
   * `failure`: the error of its command, if a later step does the work in another way. `isLeftOut`: its host was
   * accepted as absent.
   */
  | { readonly phase: 'skipped'; readonly failure?: Message; readonly isLeftOut?: true };

/** The variant of `StepPhase` with this name. */
export type PhaseOf<Name extends StepPhase['phase']> = Extract<StepPhase, { phase: Name }>;

/**
 * The state of the maintenance lock, as the run sees it. `none` is for a plan, which can't send anything. While
 * the lock is `suspended` the run doesn't go on. `lost` is final.
 */
export type RunLock =
  | { readonly kind: 'none' }
  | { readonly kind: 'held' }
  | { readonly kind: 'suspended'; readonly why: string; readonly since?: Millis }
  | { readonly kind: 'lost'; readonly why: string };

/** A host that has got the command of a preparation. */
type Prepared = {
  readonly on: HostAddress;
  readonly takeBack: Command<'changes'>;
  /** The id of the step whose confirmation has begun it. */
  readonly step: string;
  readonly isRepeated: boolean;
  /** How often it has run again since the last confirmation. */
  readonly renewals: number;
  /** The boot in which it was sent. */
  readonly bootId?: string;
  /** Set if it must run again before its step. */
  readonly isStale?: true;
};

/** A repeat of the final check for the sake of one host, which began at `since`. */
export type Retest = {
  readonly host: HostAddress;
  /**
   * `only-linked`: so far only the other peers see it.
   * `failed`: it was absent and has not passed, perhaps because its links are still coming up.
   */
  readonly cause: 'only-linked' | 'failed';
  readonly since: Millis;
};

/** The state of a change in progress. It is immutable: `transition` returns the next state. */
export type Run = {
  readonly id: string;
  readonly procedure: Procedure;
  /** The saved state: what steps have stored for later steps, and for a resume. */
  readonly saved: SavedState;
  /** Index of the current step; the number of steps at the end. */
  readonly at: number;
  /** The phase of each step, by index. */
  readonly phases: readonly StepPhase[];
  /** The warnings that the operator has accepted, by `STEP/CHECK`. A warning that changes must be accepted again. */
  readonly acknowledged: ReadonlyMap<string, CheckRecord>;
  /** Like `acknowledged`, for warnings about a file: each content is accepted once, for all hosts that get it. */
  readonly accepted: readonly Secret[];
  /** The overridden checks, by `STEP/CHECK`: the check's result and the operator's `reason`. */
  readonly overridden: ReadonlyMap<string, CheckRecord & { readonly reason: string }>;
  readonly lock: RunLock;
  /** The highest confirmation id or attempt number so far. No number is used twice. */
  readonly lastNumber: number;
  /** The ids of the steps whose command may have run. */
  readonly sent: ReadonlySet<string>;
  /** The preparations that this session has sent, and that were neither used nor taken back. */
  readonly prepared: readonly Prepared[];
  /** Those of this session. */
  readonly jointOutages?: readonly DatedOutage[];
  /** When a person confirmed each manual step in this session, by step id. */
  readonly doneByHand: ReadonlyMap<string, Millis>;
  readonly consent: Consent;
  /** The run as it is expected to be at its next question, while that is shown already. See `ask-ahead.ts`. */
  readonly ahead?: Run;
  /** The operator's reason for each step of a group that they skipped as a whole, by step id. */
  readonly skipping: ReadonlyMap<string, string>;
  /** The steps at which the operator went on without an application, in this session. */
  readonly waivedAt?: readonly string[];
  /** Why the final check was repeated, in this session. */
  readonly retests?: readonly Retest[];
  /** Whether a pause was requested while a command ran. The run pauses once that step is complete. */
  readonly pausing: boolean;
  /** Set if the run ended before its last step for good: by the operator, or for lack of a host that it relies on. */
  readonly isGivenUp?: true;
  /** The failure that made the engine switch to the rollback. It is shown when the operator is asked to confirm. */
  readonly rollbackCause?: Message;
  /** The latest check context, or null before the first one arrives. */
  readonly context: CheckContext | null;
  /** The readings of the plan that was approved. They only serve to show its steps until the hosts are read again. */
  readonly planContext?: CheckContext | null;
  /** When and how the run ended, or null while it goes on. */
  readonly ended: { readonly at: Millis; readonly how: 'finished' | 'paused' | 'lost-lock' } | null;
};

/** The command of a later step that is sent along with that of the current one. */
export type BatchCommand = HostCommand & { readonly step: string };

/** How a `BatchCommand` ended. */
export type BatchOutcome = { readonly step: string; readonly outcome: Outcome };

/** An input to `transition`: new readings, an action of the operator, news of a command, or a change of the lock. */
export type RunEvent =
  | { readonly kind: 'context'; readonly context: CheckContext }
  | {
      readonly kind: 'confirmed';
      readonly confirmationId: number;
      /** What the operator typed. It must match the step's `confirmWord`, if there is one. */
      readonly typed?: string;
      /** Also confirms the rest of its group. */
      readonly group?: boolean;
      /** In a change that goes peer by peer, also confirms the remaining peers, as far as their steps do the same. */
      readonly rest?: boolean;
    }
  /** Accept the warning of this check. */
  | { readonly kind: 'acknowledged'; readonly check: string }
  /** Go on despite a failed check. `typed` must be the cluster's name. */
  | { readonly kind: 'overridden'; readonly check: string; readonly reason: string; readonly typed: string }
  | {
      readonly kind: 'outcome';
      readonly attempt: number;
      readonly outcome: StepOutcome;
      /** The outcomes of which `outcome` is the sum. */
      readonly ofHosts?: readonly HostOutcome[];
      readonly batch?: readonly BatchOutcome[];
    }
  /** A command that can be interrupted has ended on this host, and may go on elsewhere. */
  | { readonly kind: 'host-ended'; readonly attempt: number; readonly host: HostAddress }
  /** Interrupt the preparation that keeps all hosts out of service, and go on to its step. */
  | { readonly kind: 'stop-waiting' }
  /** Check again. After a failure the step starts anew, and is confirmed again. */
  | { readonly kind: 'retry' }
  | { readonly kind: 'skip'; readonly reason: string }
  /** The work on a host is done, and needs no reboot. */
  | { readonly kind: 'work-done' }
  | { readonly kind: 'pause' }
  /** Go on without these hosts, which must all be in the way of the current step. */
  | { readonly kind: 'go-on-without'; readonly hosts: readonly HostAddress[] }
  /** Stop waiting for these applications. */
  | { readonly kind: 'waive'; readonly applications: readonly AwaitedApplication[] }
  /** End the run where it is, and release the lock. */
  | { readonly kind: 'give-up' }
  /** Undo the change within this run, by switching to the steps of the procedure's `rollback`. */
  | { readonly kind: 'roll-back' }
  | { readonly kind: 'progress'; readonly attempt: number; readonly progress: Progress }
  | { readonly kind: 'lock'; readonly lock: RunLock };

/** The variant of `RunEvent` of this kind. */
export type EventOf<Kind extends RunEvent['kind']> = Extract<RunEvent, { kind: Kind }>;

/** A side effect that a transition asks for. The effect runner performs them in order. */
export type RunEffect =
  /** Read these hosts. */
  | {
      readonly kind: 'inspect';
      readonly hosts: readonly HostAddress[];
      /** A step whose traffic test must run, too. */
      readonly testsFor?: Step;
      /** Set if that test may rely on what was read or tested from then on. */
      readonly since?: Millis;
      /** Set for a mere refresh: a reading or test that is already in progress is not repeated. */
      readonly renews?: true;
      /** Set if no earlier test may stand in for it. */
      readonly isAnew?: true;
    }
  /**
   * Evaluate the current step: at once, since what it needs may be known already, or with a new poll `after` this
   * time.
   */
  | { readonly kind: 'evaluate'; readonly after?: Millis }
  /** Send the command: its intent is in the journal before, its outcome afterwards. */
  | {
      readonly kind: 'run';
      readonly step: string;
      readonly on: HostAddress;
      readonly attempt: number;
      readonly command: Command<'changes'>;
      /** The commands that other hosts get at the same time. The step has one outcome for all. */
      readonly alongside?: readonly HostCommand[];
      /** The commands of later steps that are sent at the same time. Each has its own outcome. */
      readonly batch?: readonly BatchCommand[];
      /** Set if the hosts get a job: the commands of later steps that it contains. */
      readonly jobCommands?: readonly BatchCommand[];
      /** Set if the run stays at another step. `recordedAs` is the step at which a resume would begin. */
      readonly detour?: { readonly stage: Step['stage']; readonly recordedAs: string };
      /** The input that ends the commands early: on an `interrupt`, or once one of them has failed. */
      readonly interruptLine?: string;
      /** Set if a host that can't get its command must keep no other waiting. */
      readonly isEachAlone?: true;
      /** Set if the command is the first that this answer allows. */
      readonly answer?: Answer;
    }
  /** Log a person's statement about manual work. Without an `answer`, no question was asked. */
  | { readonly kind: 'said'; readonly step: string; readonly words: string; readonly answer?: Answer }
  /** Interrupt the command that runs. Its outcome follows as usual. */
  | { readonly kind: 'interrupt' }
  | { readonly kind: 'journal'; readonly entry: RunJournalEntry }
  /** Write the step and the saved state into the lock record, so that anybody can resume. */
  | { readonly kind: 'record'; readonly step: string; readonly saved: SavedState }
  | { readonly kind: 'close'; readonly how: 'finished' | 'paused' | 'lost-lock' };

/** The variant of `RunEffect` of this kind. */
export type EffectOf<Kind extends RunEffect['kind']> = Extract<RunEffect, { kind: Kind }>;

/** A journal entry without its time and the id of its run. The condition applies `Omit` to each variant separately. */
type Unstamped<Entry> = Entry extends unknown ? Omit<Entry, 'at' | 'run'> : never;

/**
 * A journal entry that a transition can ask for. Those for opening, closing, entering a step and commands come from
 * other effects or the session.
 */
export type RunJournalEntry = Unstamped<
  Exclude<JournalEntry, { kind: 'opened' | 'arrived' | 'intent' | 'outcome' | 'said' | 'closed' }>
>;
