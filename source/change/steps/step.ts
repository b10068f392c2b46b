import type { Millis } from '../../base/time.ts';
import type { FileDiff } from '../../host/files/file-diff.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { Command } from '../../remote/command.ts';
import { allPass, type Check, type CheckContext, type CheckRecord, runChecks } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';

/** A command, and the host that gets it. */
export type HostCommand = { readonly on: HostAddress; readonly command: Command<'changes'> };

/** What a step does: it runs one command on one host or on several at once, asks the operator for manual work, or only runs checks. */
type Action =
  | {
      readonly kind: 'command';
      /** Returns the command as it would be sent now, or null if too little is known to build it. */
      readonly command: (context: CheckContext) => Command<'changes'> | null;
      /** Set if several hosts get a command at the same time. The step's `on` is null then, and `command` is the first of them. */
      readonly parallel?: {
        readonly hosts: readonly HostAddress[];
        readonly commands: (context: CheckContext) => readonly HostCommand[] | null;
        /** Returns the heading of the question if a retry goes only to these of the hosts. */
        readonly retryTitle?: (hosts: readonly HostAddress[]) => string;
      };
      /** Exit codes that mean that nothing was changed. */
      readonly unchanged?: readonly number[];
      /** The exit code at which the step counts as skipped, because a later one does its work in another way. */
      readonly skipsAt?: number;
      /** Returns a failure message if the output shows that the command did nothing despite exit code 0, or null. */
      readonly didNothing?: (stdout: string) => string | null;
    }
  | { readonly kind: 'check-only' }
  /** Manual work. `when` is the statement that the operator confirms, such as `the reboot has begun`. */
  | { readonly kind: 'human'; readonly instruction: string; readonly when: string };

/** An action that runs a command. */
type CommandAction = Extract<Action, { kind: 'command' }>;

/** Returns the action that runs `command`. `unchanged` lists the exit codes that mean that nothing was changed. */
export const commandAction = (
  command: CommandAction['command'],
  unchanged?: readonly number[],
): CommandAction => ({
  kind: 'command',
  command,
  unchanged,
});

/** How a parallel step is retried after it has worked on some of its hosts. */
type PartialRetry = {
  /** Whether the command has had its effect on this host, so that a retry leaves the host out. */
  readonly isDone: (host: HostAddress, context: CheckContext) => boolean;
  readonly title: (hosts: readonly HostAddress[]) => string;
};

/**
 * Returns the action that runs a command on all `hosts` at the same time. None is sent unless all can be built. If `retry`
 * finds every host done although the step's result is missing, all get the command again.
 */
export const parallelAction = (
  hosts: readonly HostConfig[],
  commandFor: (host: HostConfig, context: CheckContext) => Command<'changes'> | null,
  { unchanged, retry }: { readonly unchanged?: readonly number[]; readonly retry?: PartialRetry } = {},
): CommandAction => {
  const commands = (context: CheckContext) => {
    const pending = hosts.filter(({ address }) => !retry?.isDone(address, context));
    const receivers = pending.length > 0 ? pending : hosts;
    const all = receivers.flatMap((host) => {
      const command = commandFor(host, context);
      return command === null ? [] : { on: host.address, command };
    });
    return all.length === receivers.length ? all : null;
  };
  return {
    ...commandAction((context) => commands(context)?.[0]?.command ?? null, unchanged),
    parallel: { hosts: hostAddresses(hosts), commands, retryTitle: retry?.title },
  };
};

/** How a step is confirmed: by a key, or by a typed word if it can't be undone or only the operator can check it. */
type ConfirmMethod = { readonly kind: 'key' } | { readonly kind: 'type'; readonly word: string };

/** What a step is, what it does, and how it is checked and confirmed. */
type StepBasics = {
  /** The id of the step, unique in its procedure. Logs and lock records store it. */
  readonly id: string;
  /** The heading of the step, such as `Stop weave on 10.0.0.1`. */
  readonly title: string;
  /** One or two sentences for the operator: what the step does, and why. */
  readonly why: string;
  /** The host that the step changes, or null if there is none, or if its action has several. */
  readonly on: HostAddress | null;
  /** The group of steps that are shown and confirmed together. Its `title` gets the number of their hosts. */
  readonly group?: {
    readonly id: string;
    readonly title: (hosts: number) => string;
    /** Set if it is one peer's turn in a rolling change. After the first turn, a person may confirm all others at once. */
    readonly isTurn?: true;
  };
  /** The checks that must pass, or be accepted or overridden, before the step can be confirmed. */
  readonly preconditions: readonly Check[];
  /** Returns the warnings that later steps will have, so that a person accepts them here. Only a pre-check has it. */
  readonly laterWarnings?: (context: CheckContext) => readonly CheckRecord[];
  /** Further preconditions that apply if the command may have been sent before. */
  readonly retryChecks?: readonly Check[];
  /** How the operator confirms the step. */
  readonly confirm: ConfirmMethod;
  /** What the step does once it is confirmed. */
  readonly action: Action;
  /** The checks that prove the result, on other peers where possible. If they pass beforehand, no command is sent. */
  readonly postconditions: readonly Check[];
  /** The text that tells the operator how to undo the step by hand. */
  readonly undo: string | ((context: CheckContext) => string);
  /** Returns what to add to the saved state when the step is done or skipped. Later steps and a resume read it. */
  readonly saveState?: (context: CheckContext) => SavedState;
  /** Returns what to add to the saved state just before the command is sent: what its postconditions compare with. */
  readonly saveBefore?: (context: CheckContext) => SavedState;
};

/** How a step changes its host's files, for showing and trying the change in advance. */
type StepFileEffects = {
  /** The path of the file that the step changes. */
  readonly file?: string;
  /** Returns the file's diff, which has no lines if the file stays as it is. Null if it can't be computed. */
  readonly diff?: (context: CheckContext) => FileDiff | null;
  /** Returns a name for the new file, such as `the standard unit`, if that says more than its lines. */
  readonly knownAs?: (context: CheckContext) => string | null;
  /** Returns the facts of the host after the step, on which the plan tries the later steps. Null if they can't be known. */
  readonly predict?: (facts: HostFacts, context: CheckContext) => HostFacts | null;
  /** Whether the step copies from another host. If such a step is still ahead, a resume starts at the pre-check again. */
  readonly copies?: boolean;
};

/** When a step may be skipped, and what it means to pause or give up at it. */
type StepSkipping = {
  /** The reason or condition under which the operator may skip the step. If null or missing, the step is required. */
  readonly optional?: string | ((context: CheckContext) => string | null);
  /** Returns why the step is skipped without asking, judged by the saved state. Null if it is needed. */
  readonly autoSkipReason?: (saved: SavedState) => string | null;
  /** The step whose work this one does if that has failed, and what its hosts then `couldNot`, such as `pull`. */
  readonly standsInFor?: { readonly step: string; readonly couldNot: string };
  /** Set for a step that usually has nothing to do. Plans and progress hide it while its postconditions pass. */
  readonly isRare?: true;
  /** The title of the whole change if this step has nothing to do, such as `Start h2` for a restart of a stopped peer. */
  readonly changeTitleIfIdle?: string;
  /**
   * When nothing is half done at this step: `always`, or only `before` its command is sent. A pause then frees the lock,
   * and a new change does the rest.
   */
  readonly safeToAbandon?: 'always' | 'before';
  /** Whether the operator may give up the change at this step, to roll its host back. */
  readonly rollsBack?: boolean;
};

/** What a step has to do with the traffic of containers. */
type StepTraffic = {
  /**
   * What it does to weave on its hosts. The containers there are saved at a stop or restart, and a traffic test follows a
   * start. After a restart, the final check is that test.
   */
  readonly weave?: 'stops' | 'starts' | 'restarts';
  /** The traffic test that runs before its checks: between those of `hosts` whose weave answers, or `only` to and from one. */
  readonly traffic?: { readonly hosts: readonly HostAddress[]; readonly only?: HostAddress };
};

/** How a step waits for its postconditions after its action. */
type StepWaiting = {
  /** How long the postconditions may take to pass, in ms. `Infinity` means no limit. */
  readonly timeout: Millis;
  /** How long the postconditions must keep passing, in ms. */
  readonly stableFor: Millis;
  /** Returns sentences that say what the step is waiting for. */
  readonly waitsFor?: (context: CheckContext) => readonly string[];
  /**
   * Returns what the operator must do before the result can come, and in `start` a stopped peer whose start would help.
   * Null if the result comes by itself.
   */
  readonly needsHelp?: (
    context: CheckContext,
  ) => { readonly text: string; readonly start?: HostAddress } | null;
  /**
   * Returns why the result can't come any more, which fails the step at once, or null. `since` is when the waiting began.
   */
  readonly failFastReason?: (context: CheckContext, since: Millis) => string | null;
  /** Returns a sentence about what keeps running on the hosts if this console exits now, or null. */
  readonly continues?: (context: CheckContext) => string | null;
};

/**
 * One step of a procedure, as data. The engine checks its preconditions, has the operator confirm it, performs its action,
 * and waits for its postconditions.
 */
export type Step = StepBasics & StepFileEffects & StepSkipping & StepWaiting & StepTraffic;

/** Whether the step has a command and postconditions, and these all pass, so that the command need not run. */
export const isAlreadyDone = ({ action, postconditions }: Step, context: CheckContext): boolean =>
  action.kind === 'command' && postconditions.length > 0 && allPass(runChecks(postconditions, context));

/** Returns the hosts that a step changes. */
export const stepHosts = ({ on, action }: Pick<Step, 'on'> & Partial<Step>): readonly HostAddress[] =>
  (action?.kind === 'command' && action.parallel?.hosts) || (on === null ? [] : [on]);

/** Returns the commands that the step would send now, with their hosts. Empty if it has none, or they can't be built. */
export const stepCommands = ({ on, action }: Step, context: CheckContext): readonly HostCommand[] => {
  if (action.kind !== 'command') return [];
  if (action.parallel) return action.parallel.commands(context) ?? [];
  const command = action.command(context);
  return command === null || on === null ? [] : [{ on, command }];
};

/** Returns the hosts that would get the step's command now. They are fewer than `stepHosts` in the retry of a parallel step. */
export const receivingHosts = (step: Step, context: CheckContext | null): readonly HostAddress[] => {
  const commands = context && step.on === null ? stepCommands(step, context) : [];
  return commands.length > 0 ? commands.map(({ on }) => on) : stepHosts(step);
};

/** Returns the heading of the question for a retry that leaves out some hosts of a parallel step; otherwise null. */
export const partialRetryTitle = (step: Step, context: CheckContext | null): string | null => {
  const hosts = receivingHosts(step, context);
  const isPartial = step.action.kind === 'command' && hosts.length < stepHosts(step).length;
  return (isPartial && step.action.parallel?.retryTitle?.(hosts)) || null;
};

/** Returns why the operator may skip the step, or null if it is required. A computed reason needs a context. */
export const optionalReason = ({ optional }: Step, context: CheckContext | null): string | null =>
  typeof optional === 'function' ? context && optional(context) : (optional ?? null);

/** Returns the SSH addresses of the hosts, which identify them. */
export const hostAddresses = (hosts: readonly HostConfig[]): readonly HostAddress[] =>
  hosts.map(({ address }) => address);

/** Returns the host with this address. Throws a RangeError if it is not among `hosts`. */
export const requireHost = (hosts: readonly HostConfig[], id: HostAddress): HostConfig => {
  const host = hosts.find(({ address }) => address === id);
  if (host === undefined) throw new RangeError(`${id} is not a host of this change`);
  return host;
};

/** Builds a step. By default it has no checks, is confirmed by a key, and waits up to 20 seconds for its result. */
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

/** Builds a step that only runs checks and changes no host. */
export const checkStep = (
  given: Pick<Step, 'id' | 'title' | 'why' | 'preconditions'> & Partial<Step>,
): Step => step({ on: null, action: { kind: 'check-only' }, undo: nothingToUndo(), ...given });

/**
 * Returns the id, title, group and host of one peer's step in the group `name`, which does the same work on several peers.
 * `title` gets the peer's address, or a count such as `3 peers`.
 */
export const perPeerFields = (name: string, on: HostAddress, title: (who: string) => string) => ({
  id: `${name}:${on}`,
  title: title(on),
  group: { id: name, title: (hosts: number) => title(`${hosts} peers`) },
  on,
});

/** Builds the first step of a change, which checks that the change is safe before anything is changed. */
export const preCheck = (given: Pick<Step, 'why' | 'preconditions'> & Partial<Step>): Step =>
  checkStep({ id: 'preflight', title: 'Pre-check', ...given });

/** The id of a change's last step. A log names its steps only by their ids. */
export const FINAL_CHECK_ID = 'summary';

/** Builds the last step of a change, which checks the overall result. */
export const finalCheck = (given: Pick<Step, 'preconditions'> & Partial<Step>): Step =>
  checkStep({ id: FINAL_CHECK_ID, title: 'Final check', why: 'Nothing is changed.', ...given });

const NOTHING_TO_UNDO = 'Nothing to undo';
const UNDO_IMPOSSIBLE = 'Not possible';

/** Returns the `undo` text of a step that leaves nothing to undo. */
export const nothingToUndo = (reason?: string): string => `${NOTHING_TO_UNDO}${reason ? `: ${reason}` : ''}.`;

/** Returns the `undo` text of a step that can't be undone. */
export const cannotUndo = (advice?: string): string => `${UNDO_IMPOSSIBLE}.${advice ? ` ${advice}` : ''}`;

/** Classifies an `undo` text. Logs of all releases store only the text, so its first words are part of their format. */
export const undoKind = (undo: string): 'none' | 'impossible' | 'manual' =>
  undo.startsWith(UNDO_IMPOSSIBLE) ? 'impossible' : undo.startsWith(NOTHING_TO_UNDO) ? 'none' : 'manual';

/** Whether a step id, such as `stop:10.0.0.1` from a lock record, names this host's part of work on several peers. */
export const isPerPeerStepId = (stepId: string, host: HostAddress): boolean => stepId.endsWith(`:${host}`);
