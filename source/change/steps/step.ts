import type { Millis } from '../../base/time.ts';
import type { FileDiff } from '../../host/files/file-diff.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { Command } from '../../remote/command.ts';
import { allPass, type Check, type CheckContext, runChecks } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';

/** One command on one host, a person's work, or only checks. */
type Action =
  | {
      readonly kind: 'command';
      /** As it would be sent now. Null if too little is known to make it. */
      readonly command: (context: CheckContext) => Command<'changes'> | null;
      /** Exit codes that mean that nothing was changed. */
      readonly unchanged?: readonly number[];
      /** After this exit code the step counts as skipped: a later one does its work in another way. */
      readonly skipsAt?: number;
      /** A sentence if it did nothing by its output, although it ended with exit code 0. */
      readonly didNothing?: (stdout: string) => string | null;
    }
  | { readonly kind: 'check-only' }
  /** `when`: what the person confirms, e.g. `the reboot has begun`. */
  | { readonly kind: 'human'; readonly instruction: string; readonly when: string };

type Sending = Extract<Action, { kind: 'command' }>;

export const sends = (command: Sending['command'], unchanged?: readonly number[]): Sending => ({
  kind: 'command',
  command,
  unchanged,
});

/** What can't be undone, or what only a person can check, is confirmed by a typed word. */
type Confirm = { readonly kind: 'key' } | { readonly kind: 'type'; readonly word: string };

export type Step = {
  readonly id: string;
  readonly title: string;
  /** One or two sentences: what it does, and why. */
  readonly why: string;
  /** The host that it changes, if any. */
  readonly on: HostAddress | null;
  /** The steps of a group are confirmed together. */
  readonly group?: { readonly id: string; readonly title: (hosts: number) => string };
  /** Path of the file that it changes. */
  readonly file?: string;
  /** How the file changes. Empty where it stays as it is. */
  readonly diff?: (context: CheckContext) => FileDiff | null;
  /** What its new file is called, if that says more than its lines: `the standard unit`. */
  readonly knownAs?: (context: CheckContext) => string | null;
  /** The facts of its host after it, for trying the later steps in the plan. Null if they can't be known. */
  readonly predict?: (facts: HostFacts, context: CheckContext) => HostFacts | null;
  /** It copies from another host, which the notes name. */
  readonly copies?: boolean;
  /** Why a person may skip it. Null, or missing, if they may not. */
  readonly optional?: string | ((context: CheckContext) => string | null);
  /** Why nobody is asked for this manual step, by the notes. Null if somebody is. */
  readonly autoSkipReason?: (notes: SavedState) => string | null;
  /** Nothing is half done here, or not `before` its command. A pause then frees the lock, and a new change does the rest. */
  readonly safeToAbandon?: 'always' | 'before';
  /** A person may give the change up here, to roll its host back. */
  readonly rollsBack?: boolean;
  /** The title of the whole change if this step has nothing to do, such as `Start h2` for a restart of a stopped peer. */
  readonly changeTitleIfIdle?: string;
  readonly preconditions: readonly Check[];
  /** More checks before the command is sent once more. */
  readonly retryChecks?: readonly Check[];
  readonly action: Action;
  /** Its result, seen on other peers where possible. */
  readonly postconditions: readonly Check[];
  /** How long the result may take, in ms. `Infinity`: as long as it takes. */
  readonly timeout: Millis;
  /** How long the result must stay true, in ms. */
  readonly stableFor: Millis;
  readonly confirm: Confirm;
  /** How to undo it by hand. */
  readonly undo: string | ((context: CheckContext) => string);
  /** What it waits for, in sentences. */
  readonly waitsFor?: (context: CheckContext) => readonly string[];
  /** What a person must do before its result can come, and the stopped peer whose start helps. Null if it comes by itself. */
  readonly needsHelp?: (
    context: CheckContext,
  ) => { readonly text: string; readonly start?: HostAddress } | null;
  /** Why its result can't come true any more. Null if it can. `since`: when the waiting began. */
  readonly failFastReason?: (context: CheckContext, since: Millis) => string | null;
  /** What continues on the hosts if this console ends now, as a sentence. */
  readonly continues?: (context: CheckContext) => string | null;
  readonly saveState?: (context: CheckContext) => SavedState;
};

/** Whether its result is there already, so that nothing has to run. */
export const isDone = ({ action, postconditions: after }: Step, context: CheckContext): boolean =>
  action.kind === 'command' && after.length > 0 && allPass(runChecks(after, context));

export const whyOptional = ({ optional }: Step, context: CheckContext | null): string | null =>
  typeof optional === 'function' ? context && optional(context) : (optional ?? null);

export const idsOf = (hosts: readonly HostConfig[]): readonly HostAddress[] =>
  hosts.map(({ address }) => address);

/** Throws RangeError for any other host. */
export const hostAmong = (hosts: readonly HostConfig[], id: HostAddress): HostConfig => {
  const host = hosts.find(({ address }) => address === id);
  if (host === undefined) throw new RangeError(`${id} is not a host of this change`);
  return host;
};

/** A step with the usual defaults. */
export const step = (
  given: Pick<Step, 'id' | 'title' | 'why' | 'on' | 'action' | 'undo'> & Partial<Step>,
): Step => ({
  preconditions: [],
  postconditions: [],
  timeout: 20_000,
  stableFor: 0,
  confirm: { kind: 'key' },
  ...given,
});

/** A step that only checks. */
export const checkStep = (
  given: Pick<Step, 'id' | 'title' | 'why' | 'preconditions'> & Partial<Step>,
): Step => step({ on: null, action: { kind: 'check-only' }, undo: nothingToUndo(), ...given });

/** One step of the same work on several peers. `title` gets the peer, or their number. */
export const onEachPeer = (name: string, on: HostAddress, title: (who: string) => string) => ({
  id: `${name}:${on}`,
  title: title(on),
  group: { id: name, title: (hosts: number) => title(`${hosts} peers`) },
  on,
});

export const preCheck = (given: Pick<Step, 'why' | 'preconditions'> & Partial<Step>): Step =>
  checkStep({ id: 'preflight', title: 'Pre-check', ...given });

/** The id of a change's last step. A log names its steps only by their ids. */
export const FINAL_CHECK_ID = 'summary';

export const finalCheck = (given: Pick<Step, 'preconditions'> & Partial<Step>): Step =>
  checkStep({ id: FINAL_CHECK_ID, title: 'Final check', why: 'Nothing is changed.', ...given });

const NOTHING = 'Nothing to undo';
const IMPOSSIBLE = 'Not possible';

/** The `undo` of a step that leaves nothing to undo. */
export const nothingToUndo = (reason?: string): string => `${NOTHING}${reason ? `: ${reason}` : ''}.`;

/** The `undo` of a step that can't be undone. */
export const cannotUndo = (advice?: string): string => `${IMPOSSIBLE}.${advice ? ` ${advice}` : ''}`;

/** Classifies an `undo` text. Logs of all releases store only the text, so its first words are part of their format. */
export const undoKind = (undo: string): 'none' | 'impossible' | 'manual' =>
  undo.startsWith(IMPOSSIBLE) ? 'impossible' : undo.startsWith(NOTHING) ? 'none' : 'manual';

/** Whether a step with this id, as a lock record has it, is one host's part of work on several. */
export const isStepOn = (stepId: string, host: HostAddress): boolean => stepId.endsWith(`:${host}`);
