import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Confirmation, JournalEntry } from '../../journal/entry.ts';
import type { Command, Outcome, Progress } from '../../remote/command.ts';
import type { CheckContext, CheckRecord } from '../checks/check.ts';
import type { Procedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';

/** Since when a step is in its phase, and what its checks said last. */
type Checked<Name> = {
  readonly phase: Name;
  readonly since: Millis;
  readonly checks: readonly CheckRecord[];
};

export type StepPhase =
  | { readonly phase: 'waiting' }
  /** Its hosts are being read. */
  | { readonly phase: 'checking'; readonly since: Millis }
  /** A check blocks, is unknown, or warns and was not accepted. */
  | Checked<'blocked'>
  | (Checked<'ready'> & {
      /** Only this number confirms it. Whatever changes on the screen gets a new one. */
      readonly confirmationId: number;
      /** What was shown, and will be sent. Null if nothing is sent. */
      readonly command: Command<'changes'> | null;
      /** What a person sees of this step and of the rest of its group, with secrets, by step id. */
      readonly shown: ReadonlyMap<string, Secret>;
    })
  | {
      readonly phase: 'running';
      readonly since: Millis;
      readonly attempt: number;
      readonly progress?: Progress;
    }
  /** The command may have run: the connection broke, or nobody could see the result. */
  | (Checked<'uncertain'> & { readonly why: string })
  | (Checked<'verifying'> & {
      readonly outcome: Outcome | null;
      /** When its command was sent, if that was in this session. */
      readonly began?: Millis;
      /** Since when the result is there. Null if it is not. */
      readonly heldSince: Millis | null;
    })
  | (Checked<'failed'> & { readonly why: string; readonly changed: 'no' | 'maybe' })
  /** `already`: nothing had to run. `took`: from the command to its verified result. */
  | { readonly phase: 'done'; readonly already: boolean; readonly took?: Millis }
  | { readonly phase: 'skipped' };

export type PhaseOf<Name extends StepPhase['phase']> = Extract<StepPhase, { phase: Name }>;

/** The lock, as this run sees it. `none`: only a plan, so nothing can be sent. `lost` is final. */
export type LockState =
  | { readonly kind: 'none' }
  | { readonly kind: 'held' }
  | { readonly kind: 'suspended'; readonly why: string }
  | { readonly kind: 'lost'; readonly why: string };

/** A change in progress. Only `transition` makes the next one. */
export type Run = {
  readonly id: string;
  readonly procedure: Procedure;
  readonly notes: SavedState;
  /** Index of the current step; the number of steps at the end. */
  readonly at: number;
  readonly phases: readonly StepPhase[];
  /** Accepted warnings: `STEP/CHECK` and their sentence. With another sentence they must be accepted again. */
  readonly acknowledged: ReadonlyMap<string, string>;
  /** Accepted bytes, on whichever host they are written. */
  readonly accepted: readonly Secret[];
  /** Overridden checks, as `acknowledged`, and a person's reason. */
  readonly overridden: ReadonlyMap<string, { readonly because: string; readonly reason: string }>;
  readonly lock: LockState;
  /** The highest confirmation or attempt so far. No number is used twice. */
  readonly lastNumber: number;
  /** Steps whose command may have run, by id. */
  readonly sent: ReadonlySet<string>;
  /** When a person confirmed each manual step in this session, by step id. */
  readonly doneByHand: ReadonlyMap<string, Millis>;
  /** What was confirmed for a whole group. It covers only steps that still show exactly that. */
  readonly confirmedGroup: ReadonlyMap<string, Secret> | null;
  /** Why a person skips these steps, by their ids: they answered for a whole group. */
  readonly skipping: ReadonlyMap<string, string>;
  /** Pauses when the running command is verified. */
  readonly pausing: boolean;
  /** It ends for a rollback, which needs the lock. */
  readonly isGivenUp?: true;
  readonly context: CheckContext | null;
  readonly ended: { readonly at: Millis; readonly how: 'finished' | 'paused' | 'lost-lock' } | null;
};

export type RunEvent =
  | { readonly kind: 'context'; readonly context: CheckContext }
  | {
      readonly kind: 'confirmed';
      readonly confirmationId: number;
      readonly typed?: string;
      /** Also confirms the rest of its group. */
      readonly group?: boolean;
    }
  | { readonly kind: 'acknowledged'; readonly check: string }
  | { readonly kind: 'overridden'; readonly check: string; readonly reason: string; readonly typed: string }
  | { readonly kind: 'outcome'; readonly attempt: number; readonly outcome: Outcome }
  /** Check again. After a failure the step starts anew, and is confirmed again. */
  | { readonly kind: 'retry' }
  | { readonly kind: 'skip'; readonly reason: string }
  | { readonly kind: 'pause' }
  | { readonly kind: 'give-up' }
  | { readonly kind: 'progress'; readonly attempt: number; readonly progress: Progress }
  | { readonly kind: 'lock'; readonly lock: LockState };

export type EventOf<Kind extends RunEvent['kind']> = Extract<RunEvent, { kind: Kind }>;

/** What the performer has to do, in this order. */
export type RunEffect =
  /** Read these hosts. `renews`: a reading in progress is enough. */
  | { readonly kind: 'inspect'; readonly hosts: readonly HostAddress[]; readonly renews?: true }
  /** Send the command: its intent is in the journal before, its outcome afterwards. */
  | {
      readonly kind: 'run';
      readonly step: string;
      readonly on: HostAddress;
      readonly attempt: number;
      readonly command: Command<'changes'>;
      readonly confirmed?: Confirmation;
    }
  | { readonly kind: 'journal'; readonly entry: RunNote }
  /** Write the step and the notes into the lock record, so that anybody can resume. */
  | { readonly kind: 'record'; readonly step: string; readonly notes: SavedState }
  | { readonly kind: 'close'; readonly how: 'finished' | 'paused' | 'lost-lock' };
type Unstamped<Entry> = Entry extends unknown ? Omit<Entry, 'at' | 'run'> : never;

/** An entry of the journal, besides commands and their outcomes. */
export type RunNote = Unstamped<
  Exclude<JournalEntry, { kind: 'opened' | 'arrived' | 'intent' | 'outcome' | 'closed' }>
>;
