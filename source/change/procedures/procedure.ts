import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { FileDiff } from '../../host/files/file-diff.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { Command } from '../../remote/command.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import { allPass, type Check, type CheckContext, runChecks, type SavedState } from '../checks/check.ts';
import type { UpgradeTarget } from './upgrade-goal.ts';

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
  | { readonly kind: 'look' }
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
  /** Hosts that must be read again before its checks. */
  readonly needsReadingOf: readonly HostAddress[];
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

/** A kind of change, for certain hosts. The steps may depend on the notes; their ids, number and order may not. */
export type Procedure = {
  readonly kind: string;
  readonly title: string;
  /** What its plan says below the title. */
  readonly about?: readonly string[];
  /** Another title, for where this step has nothing to do. */
  readonly without?: { readonly step: string; readonly title: string };
  /** What a person must remember when it is done. */
  readonly afterwards?: string;
  /** How to undo it then, where that is not the undoing of each step. */
  readonly undo?: string;
  /** Null if it is about the whole cluster. */
  readonly target: HostAddress | null;
  /** The members, and the target. */
  readonly hosts: readonly HostConfig[];
  /** It never leaves anything half done, so after a pause there is nothing to resume. */
  readonly needsNoResume?: true;
  /** The command that reads a host at this step; without a step, all that any step needs. The view has names and ports. */
  readonly readHost: (host: HostAddress, step?: string, view?: ClusterView) => Command<'reads'>;
  readonly steps: (notes: SavedState) => readonly Step[];
};

/** What `procedureOf` makes a procedure of. By default its target and hosts are those of the plan. */
export type ProcedureSpec = Pick<Procedure, 'title' | 'steps'> &
  Partial<Omit<Procedure, 'kind' | 'readHost'>> & {
    /** What it asks a host besides the usual. */
    readonly asks?: (...at: Parameters<Procedure['readHost']>) => ProbeOptions;
  };

export type ClusterPlan = {
  /** The id of the run. It names the backups of replaced files. */
  readonly id: string;
  readonly members: readonly HostConfig[];
  /** `known`: all hosts of the config. The script may come from one that is no peer. */
  readonly upgrade?: { readonly goal: UpgradeTarget; readonly known: readonly HostConfig[] };
};

export type Plan = ClusterPlan & {
  /** A member or not. */
  readonly target: HostConfig;
  /** The members without the target. */
  readonly others: readonly HostConfig[];
};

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
  needsReadingOf: given.on === null ? [] : [given.on],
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
): Step => step({ on: null, action: { kind: 'look' }, undo: 'Nothing to undo.', ...given });

/** One step of the same work on several peers. `title` gets the peer, or their number. */
export const onEachPeer = (name: string, on: HostAddress, title: (who: string) => string) => ({
  id: `${name}:${on}`,
  title: title(on),
  group: { id: name, title: (hosts: number) => title(`${hosts} peers`) },
  on,
});

export const preCheck = (given: Pick<Step, 'why' | 'preconditions'> & Partial<Step>): Step =>
  checkStep({ id: 'preflight', title: 'Pre-check', ...given });

export const finalCheck = (given: Pick<Step, 'preconditions'> & Partial<Step>): Step =>
  checkStep({ id: 'summary', title: 'Final check', why: 'Nothing is changed.', ...given });

/** Whether the reading is for the pre-check, or for a plan of all steps. */
export const atFirst = (step: string | undefined): boolean => step === undefined || step === 'preflight';
