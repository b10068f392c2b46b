import type { Message } from '../base/text/message.ts';
import type { ClusterView, RunningChange } from '../cluster/cluster-view.ts';
import type { MemberSelection } from '../cluster/members/queries.ts';
import type { AddressChange, HostAddress, HostConfig } from '../host/inventory.ts';
import type { Command } from '../remote/command.ts';
import type { ProbeOptions } from '../remote/read-host.ts';
import type { PeerName } from '../weave/peer-report.ts';
import type { CheckContext } from './checks/check.ts';
import type { ArgumentSpec, Arguments, ParamsSpec, Prompt } from './params.ts';
import type { SavedState } from './saved-state.ts';
import type { Step } from './steps/step.ts';
import type { ChecklistItem, Turn } from './steps/turn.ts';

// A `ProcedureSpec` declares a kind of change. Its `build` turns hosts and parameters into a `Checklist` of steps
// and turns, which `buildProcedure` completes to a `Procedure`.

/** The hosts, parameters and run id from which a procedure builds its steps. */
export type ProcedureInput<Params = unknown> = {
  /** The id of the run. It names the backups of replaced files. */
  readonly id: string;
  /** The peers that the change works with. */
  readonly members: readonly HostConfig[];
  /** All hosts of the config, including those that are no peers. */
  readonly knownHosts: readonly HostConfig[];
  readonly params: Params;
};

/** The input of a procedure that is about one host. */
export type TargetedInput<Params = unknown> = ProcedureInput<Params> & {
  readonly target: HostConfig;
  /** The hosts that the command names after the target, which the change adds. */
  readonly newHosts: readonly HostConfig[];
  /** The members without the target and the new hosts. */
  readonly others: readonly HostConfig[];
};

/** An alternative to a plan: the arguments to override when it is planned again, or a question for them. */
export type PlanChoice = {
  /** The description in the plan. */
  readonly does: string;
  /** The short text in the key bar. */
  readonly label: string;
} & ({ readonly args: Arguments } | { readonly prompt: Prompt });

/** The title and steps of one change, as a procedure builds them. */
export type Checklist = {
  readonly title: Message;
  /** Another title, used if `step` has nothing to do: `Start h2` for a restart of a stopped peer. */
  readonly titleWithout?: { readonly step: string; readonly title: Message };
  /** Returns the steps and turns, of which the first is a `preCheck`. What a step saves may add steps, but only after it. */
  readonly steps: (saved: SavedState) => readonly ChecklistItem[];
  /** Set if a person works on each host in turn. The screens then list the hosts instead of the steps. */
  readonly isPatchDay?: boolean;
  /** Lines that the plan shows below the title. */
  readonly about?: readonly Message[];
  /** Returns further lines for the plan, which depend on what the hosts say. */
  readonly aboutHosts?: (context: CheckContext) => readonly Message[];
  /** What a run starts with besides its parameters. */
  readonly initialState?: SavedState;
  /** Returns the alternative that the plan offers, if any, such as typing a password instead of generating one. */
  readonly choice?: (context: CheckContext) => PlanChoice | undefined;
  /**
   * The steps that undo the unfinished change, to which a person can switch at any step. They begin with the
   * same pre-check, which doesn't run again.
   */
  readonly rollback?: Pick<Checklist, 'title' | 'steps'> & {
    /** Whether the state before the change is one to go back to. */
    readonly isPossible: (saved: SavedState) => boolean;
    /**
     * Whether the change itself may be why weave failed to start on these hosts. The rollback is then offered at
     * once.
     */
    readonly isCalledFor: (context: CheckContext, started: readonly HostAddress[]) => boolean;
  };
  /** The change that undoes this one if it is given up, as long as the step `before` has not begun. */
  readonly wayBack?: { readonly kind: 'remove-peer'; readonly target: HostAddress; readonly before?: string };
  /** What a person must remember when the change is done. */
  readonly afterwards?: Message | ((saved: SavedState) => Message | undefined);
  /** How to undo the finished change, if that is not done by undoing each step. */
  readonly undo?: Message;
  /** The host that the change is about, if that is not the target of the input. */
  readonly target?: HostAddress | null;
  /** The hosts that the change may read and change. By default these are the members and the target. */
  readonly hosts?: readonly HostConfig[];
  /**
   * The hosts besides the target whose weave data the change deletes. The traffic test before the change
   * leaves them out.
   */
  readonly resetHosts?: readonly HostAddress[];
  /** The address that the config here gets at the end. That is worth a run even if no peer needs a change. */
  readonly addressChange?: AddressChange;
  /** Set if the change never leaves anything half done, so that a pause leaves nothing to resume. */
  readonly needsNoResume?: true;
};

/** A procedure that is built for certain hosts and parameters, and so is ready to be planned or run. */
export type Procedure = Omit<Checklist, 'steps'> &
  Required<Pick<Checklist, 'target' | 'hosts'>> & {
    readonly kind: string;
    readonly turns: (saved: SavedState) => readonly Turn[];
    /** Returns all steps: the checklist's own, and those that its turns need. */
    readonly steps: (saved: SavedState) => readonly Step[];
    /** The hosts that the command names after the target, if there are any. */
    readonly newHosts?: readonly HostAddress[];
    /** The hosts that the change is about. */
    readonly subjects?: readonly HostAddress[];
    /** The observers, if it is a change of all other peers. */
    readonly leftOutObservers?: readonly HostAddress[];
    /** The saved state that a run starts with, including the parameters. */
    readonly initialState: SavedState;
    /** Returns what to add to the saved state at any step, whenever there are new readings. */
    readonly observe?: (context: CheckContext) => SavedState;
    /** Returns what the step at `position` needs to know of a host. */
    readonly readOptions: (host: HostAddress, position?: ReadPosition) => ProbeOptions;
    /** Returns the command that reads that. */
    readonly readHost: (host: HostAddress, position?: ReadPosition) => Command<'reads'>;
  };

/** Returns the hosts without which a change must end before this step. One that it is about is needed for each required step there. */
export const requiredHosts = (
  { subjects = [] }: Procedure,
  { on, optional, reliesOn = [] }: Step,
): readonly HostAddress[] =>
  on !== null && subjects.includes(on) && optional === undefined ? [...reliesOn, on] : reliesOn;

/** The step for which a host is read, by default the pre-check. The view supplies the names and ports of peers. */
export type ReadPosition = {
  /** Whether the step's action has begun, and only its result is awaited. */
  readonly isVerifying?: boolean;
  /** Whether the host may be at its hook after-start, so that its applications are of interest. */
  readonly isWatched?: boolean;
  readonly at?: number;
  readonly saved?: SavedState;
  readonly view?: ClusterView;
  /** Set if the caller has just read what polling reads of the host. */
  readonly mayBorrow?: boolean;
  /** Set if no trial may run, since trials write. */
  readonly isReadOnly?: boolean;
  /** Set if a person has started the change, whose readings may then load a kernel module. */
  readonly isStarted?: boolean;
};

/** The hosts that a person names for a change: its target, and the hosts after it, which the change adds. */
export type NamedHosts = {
  /** The host to change; null for a change of the whole cluster. */
  readonly target: HostAddress | null;
  readonly newHosts?: readonly HostAddress[];
};

/** What every procedure declares, whether it changes one host or the whole cluster. */
type Declaration<Kind extends string, Params> = {
  /** The name under which logs, lock records and JSON store this procedure. It must never change. */
  readonly kind: Kind;
  /** The command that people type, such as `add`. */
  readonly command: string;
  /** One line for the help. */
  readonly description: string;
  /** The change as a verb phrase, such as `restart all peers`. By default it is the command and the host. */
  readonly phrase?: (host: string | null, newHosts: readonly string[]) => string;
  readonly params?: ParamsSpec<Params>;
  /** The key that starts it in the console. Without a key it is only in the list of actions. */
  readonly key?: { readonly name: string; readonly isOffered?: (view: ClusterView) => boolean };
  /** The flag that selects this procedure instead of the other one with the same command. */
  readonly variant?: { readonly flag: string } & Omit<ArgumentSpec, 'syntax'>;
  /**
   * Whether to run this procedure instead of its command's default one. For example, `replace` has a separate
   * procedure for a dead peer.
   */
  readonly isChosen?: (asked: NamedHosts, view: ClusterView) => boolean;
  /** Which hosts it works with, if these are not the peers. */
  readonly members?: MemberSelection;
  /** What it does to the peers while it runs, so that the console doesn't report that as a fault. */
  readonly effect?: RunningChange['effect'];
  /** Set if it can run without a majority, because it repairs a peer that is dead, stopped or stale. */
  readonly runsWithoutMajority?: true;
  /** Set if it needs no systemd unit, and so also works where Kubernetes or a Docker plugin starts weave. */
  readonly worksOnAnyPlatform?: true;
  /**
   * Set if it gets no guard, hook, job, restore or traffic test, because it also runs where nobody can accept a
   * warning. It must not stop, start or reset weave.
   */
  readonly skipsTurnSafeguards?: true;
  /** Set if it undoes an earlier change, and so also starts the units that have failed after that one. */
  readonly isWayBack?: true;
  /** Set if a new change of this kind does only the work that a paused one has left. */
  readonly isIncremental?: true;
};

/** The part of the declaration for a procedure that changes the whole cluster, and so has no target. */
type ClusterScope<Params> = {
  readonly scope: 'cluster';
  build(input: ProcedureInput<Params>): Checklist;
};

/** The part of the declaration for a procedure that is about one host, its target. */
type HostScope<Params> = {
  /**
   * What its target is: a host that is no peer yet (`spare`), a peer (`member`), or any host of the config (`host`).
   */
  readonly scope: 'spare' | 'member' | 'host';
  /** How many hosts the command names after the target. They are no peers yet, and need not be in the config. */
  readonly newHosts?: 'one' | 'any';
  build(input: TargetedInput<Params>): Checklist;
  /** Builds it for a peer name that no host has any more, if it accepts such a target. */
  buildForOldName?(input: ProcedureInput<Params>, name: PeerName): Checklist;
  /** The question of the command line if the target is missing. */
  readonly targetQuestion?: string;
  /** Chooses the target where a finding suggests the change without one. */
  readonly defaultTarget?: (view: ClusterView) => HostAddress | undefined;
};

/**
 * The declaration of a procedure. The command line, `plan`, keys, lock, resume, history and rehearsal all
 * work from it.
 */
export type ProcedureSpec<Kind extends string = string, Params = unknown> = Declaration<Kind, Params> &
  (ClusterScope<Params> | HostScope<Params>);

/** Whether a procedure works with this many hosts after its target. */
export const takesNewHosts = (spec: ProcedureSpec, count: number): boolean => {
  const wanted = spec.scope === 'cluster' ? undefined : spec.newHosts;
  return wanted === 'any' || count === (wanted === 'one' ? 1 : 0);
};

/** Declares a procedure, with the type of its parameters inferred. List the result in `procedures/index.ts`. */
export const defineProcedure = <Kind extends string, Params>(
  spec: ProcedureSpec<Kind, Params>,
): ProcedureSpec<Kind> => spec;
