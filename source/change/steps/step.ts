import type { Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { Check, CheckContext, HostRead } from '../checks/check.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { allPass } from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import type { SavedState } from '../saved-state.ts';
import type { Action, HostCommand } from './action.ts';
import { type Undo, undoByHand } from './undo.ts';

// Defines `Step`, and what can be asked of one. `builders.ts` makes them. A change to the cluster, such as adding a peer, is a
// list of steps that a "procedure" builds and `engine/` runs. The first is the pre-check, and the last the final check.
// A `context` is the latest known state of the hosts.

/** The state of work that goes on by itself on a host, for as long as it takes. */
export type Progress = {
  /** The sentences that say what the work is waiting for. */
  readonly waitsFor: readonly string[];
  /** What the operator must do before the result can come, and a stopped peer whose `start` would help. */
  readonly help: { readonly text: Message; readonly start?: HostAddress } | null;
  /** A sentence about what keeps running if this console exits now. */
  readonly stillRuns: string | null;
};

/** How a step waits for its postconditions after its action. */
export type WaitPolicy = {
  /** How long the postconditions may take to pass, in ms. `Infinity` means no limit. */
  readonly timeout: Millis;
  /** How long the postconditions must keep passing, in ms. */
  readonly stableFor: Millis;
  /** A shorter `stableFor`, which applies while `isFinal` finds that the result will not change any more. */
  readonly whenFinal?: { readonly isFinal: (context: CheckContext) => boolean; readonly stableFor: Millis };
  /**
   * Returns why the result can't come any more, which fails the step at once, or null. `since` is when the wait
   * began.
   */
  readonly failFastReason?: (context: CheckContext, since: Millis) => Message | null;
  /** Whether the host shows that the command has run, so that a lost outcome is no cause for doubt. */
  readonly hasBegun?: (context: CheckContext) => boolean;
  /** Set if the command only begins the work. The peers are then polled faster, since a person watches it. */
  readonly progress?: (context: CheckContext) => Progress;
};

/** The hosts that a change works with, and what must answer there: their `weave`, or only `ssh`. */
export type Expected = { readonly hosts: readonly HostAddress[]; readonly answer: 'weave' | 'ssh' };

/** The steps that a host runs as one job. `steps` has their ids: first is the stop of weave, or its start. */
export type Job = { readonly change: string; readonly steps: readonly string[]; readonly start: string };

export type Stage = 'drain' | 'put-back' | 'update' | 'reboot' | 'restore' | 'after-start';

/** Hosts that serve nobody at the same time. */
export type JointOutage = {
  readonly hosts: readonly HostAddress[];
  /** Whether no other host is left that could serve. */
  readonly isWholeSite: boolean;
  /** How long they can be out of service if no check or step fails: the sum of all time limits. */
  readonly atMost: Millis;
  /** Whether a host shows that it serves again. */
  readonly isOver: (context: CheckContext, host: HostAddress) => boolean;
};

/** What makes a step the preparation of others, whose questions and checks cover it. See `engine/preparation.ts`. */
export type Preparation = {
  /** The ids of the steps that need its result. */
  readonly steps: readonly string[];
  readonly holds: (context: CheckContext, host: HostAddress) => boolean;
  /** Undoes it, if those steps are not to follow. */
  readonly takeBack: Step;
  /** Returns the outage that begins with it already, if there is one. */
  readonly outage: (context: CheckContext) => JointOutage | null;
};

/**
 * One step of a procedure, as data. The engine checks its preconditions, has the operator confirm it, performs its
 * action, and waits for its postconditions.
 */
export type Step = {
  /** The id of the step, unique in its procedure. Logs and lock records store it. */
  readonly id: string;
  /** The heading of the step, such as `Stop weave on 10.0.0.1`. */
  readonly title: Message;
  /** The text beside the key that confirms the step, such as `stop h1`, if the title is too long for that. */
  readonly label?: Message;
  /** One or two sentences for the operator: what the step does, and why. */
  readonly why: Message;
  /** Returns what a person should do before confirming the step. */
  readonly advice?: (context: CheckContext) => readonly Message[];
  /** The host that the step changes, or null if there is none, or if its action has several. */
  readonly on: HostAddress | null;
  /** Returns the title of a step for several hosts at once, if the change goes on with only these. */
  readonly titleFor?: (hosts: readonly HostAddress[]) => Message;
  /**
   * The group of steps that are shown and confirmed together. Its `title` and `label` get the number of their
   * hosts.
   */
  readonly group?: {
    readonly id: string;
    readonly title: (hosts: number) => Message;
    /** By default the group has the label of its steps. */
    readonly label?: (hosts: number) => Message;
    /** What the prompt to confirm the group says in place of the first step's `why`. */
    readonly why?: Message;
    /** The id of the group right before it, whose question also covers this one. It stays a task of its own. */
    readonly askedWith?: string;
    /**
     * Set if it is one peer's turn in a rolling change. After the first turn, a person may confirm all others at
     * once.
     */
    readonly isTurn?: true;
  };
  /** Set if a question that begins at this step would claim too much under the title of its group. */
  readonly hasOwnTitle?: true;
  /** What must be read besides what its checks declare, because its action or its saved state relies on it. */
  readonly reads?: readonly HostRead[];
  /** The checks that must pass, or be accepted or overridden, before the step can be confirmed. */
  readonly preconditions: readonly Check[];
  /**
   * The word that the operator types in place of a key, if the step can't be undone or only a person can check it.
   * Steps of a group that have the same word are confirmed together.
   */
  readonly confirmWord?: string;
  readonly action: Action;
  /** The checks that prove the result, on other peers where possible. If they pass beforehand, no command is sent. */
  readonly postconditions: readonly Check[];
  readonly wait: WaitPolicy;
  /** How to undo the step by hand. */
  readonly undo: Undo | ((context: CheckContext) => Undo);
  /** Returns what to add to the saved state when the step is done or skipped. Later steps and a resume read it. */
  readonly saveState?: (context: CheckContext) => SavedState;
  /** Like `saveState`, for what hosts soon forget. It is called until the step begins, which was entered at `since`. */
  readonly observe?: (context: CheckContext, since: Millis) => SavedState;
  /** Set if its checks must pass on evidence from after its question, and after any wait. */
  readonly rechecksAfterWait?: true;
  /** Set on a stop that ends an ongoing harm. It has no drain, and as a first step comes before the first traffic test. */
  readonly isUrgent?: true;
  /** Set if the step needs a running weave, and its effect lasts only until weave restarts. */
  readonly needsWeave?: true;
  /** Set on the pre-check: the hosts that the change can do without. Those that are absent then are saved as such. */
  readonly expects?: Expected;
  /** The hosts without which the change must end before this step. Without any other, it goes on. */
  readonly reliesOn?: readonly HostAddress[];
  /** What its host still needs if it is away and misses the step. The record of the change keeps that. */
  readonly ifLeftOut?: Message;
  /** Set if the step can't be undone, and its result may be on hosts that have not told the others yet. */
  readonly result?: { readonly what: Message; readonly on: readonly HostAddress[] };
  /** The reason or condition under which the operator may skip the step. If null or missing, the step is required. */
  readonly optional?: Message | ((context: CheckContext) => Message | null);
  /** Returns why the step is skipped without asking, judged by the saved state. Null if it is needed. */
  readonly autoSkipReason?: (saved: SavedState) => Message | null;
  /** The part of a turn that the step is, if no procedure has declared it. The engine doesn't look at this. */
  readonly stage?: Stage;
  /** Set if the step's result must hold until later steps have begun. */
  readonly prepares?: Preparation;
  /** Whether an earlier confirmation covers its first attempt, even one that another console has got. */
  readonly confirmedEarlier?: (context: CheckContext) => boolean;
  /** The job that the step is a part of. */
  readonly job?: Job;
  /** Set if the step stops a weave that is not to run again. That is no outage, and nobody is told to start it. */
  readonly staysStopped?: boolean;
  /** What it means to give up the change at this step. */
  readonly abandon?: {
    /**
     * When giving up leaves nothing half done: `always`, or only `before` the command is sent. A change that pauses
     * at such a point frees the cluster's lock.
     */
    readonly safe?: 'always' | 'before';
    /** Whether the operator may give up in order to roll the step's host back. */
    readonly rollsBack?: boolean;
  };
};

/** The fields that a builder of steps needs, and any others that replace its defaults. */
export type StepFields<Needed extends keyof Step> = Pick<Step, Needed> & Partial<Step>;

/** Returns how long the postconditions of a step must keep passing, by what is known now. */
export const stableTime = ({ wait }: Step, context: CheckContext | null): Millis =>
  context !== null && wait.whenFinal?.isFinal(context) ? wait.whenFinal.stableFor : wait.stableFor;

/** Returns the action of a step if it runs a command. */
export const commandOf = (step?: Step) => (step?.action.kind === 'command' ? step.action : undefined);

/** Returns the host that a person patches or reboots in this step, with the terms of that work. */
export const maintenanceOf = (step?: Step) =>
  step?.action.kind === 'human' && step.action.maintenance && step.on !== null
    ? { ...step.action.maintenance, host: step.on }
    : undefined;

/** Whether a host is patched or rebooted in this step, by a person or by a command. */
export const isHostWork = (step?: Step): boolean =>
  maintenanceOf(step) !== undefined || step?.stage === 'update' || step?.stage === 'reboot';

/** Whether one question can cover both steps. */
export const shareQuestion = ({ group: a }: Step, { group: b }: Step): boolean =>
  a !== undefined && b !== undefined && (a.askedWith ?? a.id) === (b.askedWith ?? b.id);

/** Whether the step stops or restarts weave. */
export function stopsWeave(step: Step): boolean {
  const effect = commandOf(step)?.weave;
  return effect === 'stops' || effect === 'restarts';
}

/** Whether the step starts or restarts weave. */
export function startsWeave(step: Step): boolean {
  const effect = commandOf(step)?.weave;
  return effect === 'starts' || effect === 'restarts';
}

/** Whether the step completes a start of weave, and so can be a part of its job. */
export const completesStart = (step?: Step): boolean =>
  step?.stage === 'restore' || step?.stage === 'after-start';

/** Returns the one of `steps` whose result must hold when `step` begins. */
export const preparationOf = (steps: readonly Step[], step: Step | undefined): Step | undefined =>
  step && steps.find(({ prepares }) => prepares?.steps.includes(step.id));

/** Returns the diff of the file that a step writes, if there is one and it can be computed. */
export const stepDiff = (step: Step, context: CheckContext) => commandOf(step)?.file?.diff?.(context);

/** Returns the traffic test of a step, if it has one. */
export const trafficOf = ({ action }: Step) => (action.kind === 'human' ? undefined : action.traffic);

/** Returns the one host whose start a step proves by its test. A stop tests only whether it may begin. */
export const provedHost = (step: Step): HostAddress | undefined =>
  commandOf(step)?.weave ? undefined : trafficOf(step)?.only;

/** Runs the checks that prove a step's result. The absence of its own host excuses none of them. */
export const runPostconditions = ({ postconditions, on }: Step, context: CheckContext) =>
  runChecks(postconditions, context, on);

/** Whether the step has a command and postconditions, and these all pass, so that the command need not run. */
export const isAlreadyDone = (step: Step, context: CheckContext): boolean =>
  step.action.kind === 'command' &&
  step.postconditions.length > 0 &&
  allPass(runPostconditions(step, context));

/** Returns the hosts that a step changes. */
export const stepHosts = ({ on, action }: StepFields<'on'>): readonly HostAddress[] => {
  if (action?.kind === 'command' && action.parallel) return action.parallel.hosts;
  return on === null ? [] : [on];
};

/**
 * Returns the commands that the step would send now, with their hosts. Empty if it has none, or they can't be
 * built.
 */
export const stepCommands = ({ on, action }: Step, context: CheckContext): readonly HostCommand[] => {
  if (action.kind !== 'command') return [];
  if (action.parallel) return action.parallel.commands(context) ?? [];
  const command = action.command(context);
  return command === null || on === null ? [] : [{ on, command }];
};

/**
 * Returns the hosts that would get the step's command now. They are fewer than `stepHosts` in the retry of a
 * parallel step.
 */
export const receivingHosts = (step: Step, context: CheckContext | null): readonly HostAddress[] => {
  const commands = context && step.on === null ? stepCommands(step, context) : [];
  return commands.length > 0 ? commands.map(({ on }) => on) : stepHosts(step);
};

/** Returns the heading of the question for a retry that leaves out some hosts of a parallel step; otherwise null. */
export const partialRetryTitle = (step: Step, context: CheckContext | null): Message | null => {
  const hosts = receivingHosts(step, context);
  const isPartial = context !== null && hosts.length < withoutLeftOutHosts(context, stepHosts(step)).length;
  if (!isPartial) return null;
  return commandOf(step)?.parallel?.retryTitle?.(hosts) || null;
};

/** Returns how to undo a step. A computed text needs a context. */
export const stepUndo = ({ undo }: Step, context: CheckContext | null): Undo => {
  if (typeof undo !== 'function') return undo;
  return context ? undo(context) : undoByHand('');
};

/** Returns why the operator may skip the step, or null if it is required. A computed reason needs a context. */
export const optionalReason = ({ optional }: Step, context: CheckContext | null): Message | null => {
  if (typeof optional !== 'function') return optional ?? null;
  return context === null ? null : optional(context);
};

/** Returns the SSH addresses of the hosts, which identify them. */
export const hostAddresses = (hosts: readonly HostConfig[]): readonly HostAddress[] =>
  hosts.map(({ address }) => address);

/** Returns the host with this address. Throws a RangeError if it is not among `hosts`. */
export const requireHost = (hosts: readonly HostConfig[], id: HostAddress): HostConfig => {
  const host = hosts.find(({ address }) => address === id);
  if (host === undefined) throw new RangeError(`${id} is not a host of this change`);
  return host;
};

/** The id of the step in which a person works on a host. In a rolling change, `:ADDRESS` follows. */
export const WORK_STEP_ID = 'work';

export const PRE_CHECK_ID = 'preflight';

/** The id of the step with which a rollback begins. */
export const ROLLBACK_CHECK_ID = 'rollback-check';

/** The id of a change's last step. A log names its steps only by their ids. */
export const FINAL_CHECK_ID = 'summary';

/** Whether a step id, such as `stop:10.0.0.1` from a lock record, names this host's part of work on several peers. */
export const isPerPeerStepId = (stepId: string, host: HostAddress): boolean => stepId.endsWith(`:${host}`);

/** Returns the hosts on which these steps delete weave's data. */
export const resetHostsOf = (steps: readonly Step[]): readonly HostAddress[] =>
  steps.filter((one) => commandOf(one)?.weave === 'resets').flatMap(stepHosts);
