import type { Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { FileDiff } from '../../host/files/file-diff.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { Command, Outcome } from '../../remote/command.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import type { AwaitedApplication, AwaitedResult, CheckRecord } from '../checks/result.ts';
import type { SavedState } from '../saved-state.ts';

// Defines the action of a step (see `step.ts`): a command on one or several hosts, manual work by the operator, or
// nothing but checks. An action is only a description. Nothing here sends a command.

/** A command, and the host that gets it. */
export type HostCommand = { readonly on: HostAddress; readonly command: Command<'changes'> };

/** How a command ended on one host. */
export type HostOutcome = { readonly on: HostAddress; readonly outcome: Outcome };

/** A host that a later step would serve if it weren't for `result`, with the command that does so anyway. */
export type HeldHost = HostCommand & { readonly result: AwaitedResult };

/** Why a command has not had its result, as its output tells. */
export type Failure = {
  readonly why: Message;
  readonly changed: 'no' | 'maybe';
  /** What a person may decide to go on without. */
  readonly waivable?: readonly AwaitedApplication[];
};

/** The file that a command changes, which a person sees in place of the command. */
export type ChangedFile = {
  readonly path: string;
  /** Returns the file's diff, which has no lines if the file stays as it is. Null if it can't be computed. */
  readonly diff?: (context: CheckContext) => FileDiff | null;
  /** Returns a name for the new file, such as `the standard unit`, if that says more than its lines. */
  readonly knownAs?: (context: CheckContext) => string | null;
  /** Whether the file is copied from another host. A change that is resumed before the copy repeats its pre-check. */
  readonly isCopy?: boolean;
  /** Set if its host leaves the cluster, so that weave need not start with the file. */
  readonly isRetired?: true;
};

/** An action that runs one command on one host, or on several at once. */
export type CommandAction = {
  readonly kind: 'command';
  /** Returns the command as it would be sent now, or null if too little is known to build it. */
  readonly command: (context: CheckContext) => Command<'changes'> | null;
  /**
   * Set if several hosts get a command at the same time. The step's `on` is null then, and `command` is the first
   * of them.
   */
  readonly parallel?: {
    readonly hosts: readonly HostAddress[];
    readonly commands: (context: CheckContext) => readonly HostCommand[] | null;
    /** Returns the heading of the question if a retry goes only to these of the hosts. */
    readonly retryTitle?: (hosts: readonly HostAddress[]) => Message;
  };
  /**
   * A name that lets consecutive steps run as a batch: once the first is verified, the others with that name are sent
   * together. Only for edits that restart nothing and are independent between peers. See `engine/batch.ts`.
   */
  readonly batch?: string;
  /** Exit codes that mean that nothing was changed. */
  readonly unchanged?: readonly number[];
  /** Returns the hosts that wait for this step, and that a person may send its command to early. See `engine/detour.ts`. */
  readonly held?: (context: CheckContext) => readonly HeldHost[];
  /** Says why the command has failed in a detour, where no postcondition judges it. Null if the run may go on. */
  readonly failure?: (outcomes: readonly HostOutcome[]) => Failure | null;
  /** Set if a `line` on its input ends the command early. `decision` is what the log says of a person who sends it. */
  readonly interrupt?: {
    readonly line: string;
    readonly decision: (hosts: readonly HostAddress[], after: Millis) => { check: string; reason: Message };
  };
  /** Set if the command may wait for long, so that its hosts are read while it runs. */
  readonly isWatched?: true;
  /** Set if the commands depend on the last moment. The confirmation and the review of the step before cover them. */
  readonly varies?: true;
  /** The exit code by which a job leaves the step to the console, whose checks can wait without a limit. */
  readonly leftWaiting?: number;
  /** The test that the step's preconditions judge. */
  readonly traffic?: StepTraffic;
  /** Returns what must stay the same besides the command for a confirmation to hold, as data that JSON can hold. */
  readonly alsoConfirmed?: (context: CheckContext) => unknown;
  /** A sentence that is shown once above the command, whatever its hosts. */
  readonly proviso?: Message;
  /** Another way to do the work, if the command fails with a certain exit code. */
  readonly fallback?: {
    readonly code: number;
    /** The id of the later step that takes over. */
    readonly step: string;
    /** The verb that completes "HOST could not ...", such as `pull`. */
    readonly couldNot: string;
  };
  /** Returns a failure message if the output shows that the command did nothing despite exit code 0, or null. */
  readonly didNothing?: (stdout: string) => Message | null;
  /** Further preconditions that apply if the command may have been sent before. */
  readonly retryChecks?: readonly Check[];
  /** Returns what to add to the saved state just before the command is sent: what the postconditions compare with. */
  readonly saveBefore?: (context: CheckContext) => SavedState;
  /**
   * Wraps the command for a host as it is sent, to save something there first. Like the lock's fence, that is not part
   * of what a person confirms, since it depends on the last moment.
   */
  readonly saveOnHost?: (sent: HostCommand, context: CheckContext) => Command<'changes'>;
  /** Returns a host's command for a job, if `command` needs facts from after the job's start. Null if it gets none. */
  readonly inJob?: (host: HostAddress, context: CheckContext) => Command<'changes'> | null;
  readonly file?: ChangedFile;
  /**
   * Returns the facts of the host after the command, on which the plan tries the later steps. Null if they can't
   * be known.
   */
  readonly predict?: (facts: HostFacts, context: CheckContext) => HostFacts | null;
  /**
   * What the command does to weave. By this, the console warns of the outage, saves the list of containers before a
   * stop or restart, and tests the traffic after a start.
   */
  readonly weave?: 'stops' | 'starts' | 'restarts' | 'resets';
  /** Set for a command that is seldom needed. Plans and progress hide its step while the postconditions pass. */
  readonly isRare?: true;
};

/**
 * The traffic test that runs before the checks of a step: between those of `hosts` whose weave answers, or `only`
 * to and from one.
 */
export type StepTraffic = {
  readonly hosts: readonly HostAddress[];
  readonly only?: HostAddress;
  /** Whether the pairs without the host `only` are tested, too, so that the result can serve the final check. */
  readonly withOtherPairs?: boolean;
  /**
   * The age up to which the step may reuse an earlier test, unless a command or the hosts show a reason against it.
   * This lets the test of a host that joins begin while the step that started weave there is still being verified.
   */
  readonly reuseFor?: Millis;
  /** Set for the last test of a change, which also covers the hosts that were left out and are back. */
  readonly isFinal?: true;
};

/** An action that changes no host, so that the preconditions are all that its step does. */
type CheckAction = {
  readonly kind: 'check-only';
  readonly traffic?: StepTraffic;
  /** Returns the warnings that later steps will have, so that a person accepts them in the pre-check. */
  readonly laterWarnings?: (context: CheckContext) => readonly CheckRecord[];
};

/** Manual work. `when` is the statement that the operator confirms, such as `the reboot has begun`. */
type ManualAction = {
  readonly kind: 'human';
  readonly instruction: Message;
  readonly when: Message;
  /** Set for work on a host whose weave is stopped. A reboot of that host is then expected, and ends the step. */
  readonly maintenance?: { readonly mustReboot: boolean; readonly caution: Message | null };
};

/** What a step does once it is confirmed. */
export type Action = CommandAction | CheckAction | ManualAction;

/** Returns the action that runs `command` on the step's host. */
export const commandAction = (
  command: CommandAction['command'],
  more?: Omit<CommandAction, 'kind' | 'command' | 'parallel'>,
): CommandAction => ({ kind: 'command', command, ...more });

/** How a parallel step is retried after it has worked on some of its hosts. */
type PartialRetry = {
  /** Whether the command has had its effect on this host, so that a retry leaves the host out. */
  readonly isDone: (host: HostAddress, context: CheckContext) => boolean;
  readonly title: (hosts: readonly HostAddress[]) => Message;
};

/**
 * Returns the action that runs a command on all `hosts` at the same time. None is sent unless all can be built. If
 * `retry` finds every host done although the step's result is missing, all get the command again.
 */
export const parallelAction = (
  hosts: readonly HostConfig[],
  commandFor: (host: HostConfig, context: CheckContext) => Command<'changes'> | null,
  { unchanged, retry }: { readonly unchanged?: readonly number[]; readonly retry?: PartialRetry } = {},
): CommandAction => {
  const commands = (context: CheckContext) => {
    const present = hosts.filter(({ address }) => withoutLeftOutHosts(context, [address]).length > 0);
    const pending = present.filter(({ address }) => !retry?.isDone(address, context));
    const receivers = pending.length > 0 ? pending : present;
    const all = receivers.flatMap((host) => {
      const command = commandFor(host, context);
      return command === null ? [] : { on: host.address, command };
    });
    return all.length === receivers.length ? all : null;
  };
  return {
    ...commandAction((context) => commands(context)?.[0]?.command ?? null, { unchanged }),
    parallel: { hosts: hosts.map(({ address }) => address), commands, retryTitle: retry?.title },
  };
};

/** Returns the action of a step on the host `on`, with other texts for its commands. */
export function withShownCommands(
  action: CommandAction,
  on: HostAddress | null,
  show: (sent: HostCommand, context: CheckContext) => Pick<Command, 'does'>,
): CommandAction {
  const shown = (sent: HostCommand, context: CheckContext) => ({ ...sent.command, ...show(sent, context) });
  const { parallel } = action;
  if (parallel === undefined) {
    const command = (context: CheckContext) => {
      const given = action.command(context);
      return given && on !== null ? shown({ on, command: given }, context) : given;
    };
    return { ...action, command };
  }
  const commands = (context: CheckContext) =>
    parallel.commands(context)?.map((sent) => ({ ...sent, command: shown(sent, context) })) ?? null;
  return {
    ...action,
    command: (context) => commands(context)?.[0]?.command ?? null,
    parallel: { ...parallel, commands },
  };
}
