import { type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';
import { type CommandAction, withShownCommands } from './action.ts';
import type { Step } from './step.ts';

/** What one concern needs of a step, as data. Lists and saved state add up, and no two concerns set the same other field. */
export type Safeguard = Partial<
  Pick<
    Step,
    | 'preconditions'
    | 'reads'
    | 'saveState'
    | 'observe'
    | 'rechecksAfterWait'
    | 'confirmedEarlier'
    | 'group'
    | 'job'
    | 'postconditions'
    | 'wait'
  > &
    Pick<CommandAction, 'saveBefore' | 'saveOnHost' | 'unchanged' | 'alsoConfirmed' | 'proviso' | 'traffic'>
> & {
  /** Returns a sentence to show after the command of a host. */
  readonly sequel?: (context: CheckContext, host: HostAddress) => Message | undefined;
};

const isSet = <Value>(value: Value | undefined): value is Value => value !== undefined;

function savingAll<Args extends unknown[]>(given: readonly (((...args: Args) => SavedState) | undefined)[]) {
  const savers = given.filter(isSet);
  if (savers.length <= 1) return savers[0];
  return (...args: Args): SavedState => Object.assign({}, ...savers.map((save) => save(...args)));
}

function actionOf(declared: CommandAction, on: Step['on'], safeguards: readonly Safeguard[]): CommandAction {
  const all = [declared, ...safeguards];
  const scripts = all.flatMap(({ saveOnHost }) => saveOnHost ?? []);
  const confirmed = all.flatMap(({ alsoConfirmed }) => alsoConfirmed ?? []);
  const action: CommandAction = {
    ...declared,
    unchanged: all.flatMap(({ unchanged = [] }) => unchanged),
    proviso: all.find(({ proviso }) => proviso)?.proviso,
    traffic: all.find(({ traffic }) => traffic)?.traffic,
    saveBefore: savingAll(all.map(({ saveBefore }) => saveBefore)),
    alsoConfirmed: (context) => confirmed.map((read) => read(context)),
    // On the host, the script of a later safeguard runs first.
    saveOnHost: (sent, context) =>
      scripts.reduce((command, script) => script({ ...sent, command }, context), sent.command),
  };
  const sequel = safeguards.find((one) => one.sequel)?.sequel;
  if (sequel === undefined) return action;
  return withShownCommands(action, on, ({ on: host, command: { does } }, context) => {
    const text = sequel(context, host);
    return { does: does && text ? msg`${does} ${text}` : (does ?? text) };
  });
}

/** Builds a step from what a procedure has declared, and what each of the safeguards needs. */
export function assembleStep(declared: Step, given: readonly (Safeguard | undefined)[]): Step {
  const safeguards = given.filter(isSet);
  if (safeguards.length === 0) return declared;
  const all: readonly Safeguard[] = [declared, ...safeguards];
  const last = <Field extends keyof Safeguard>(field: Field) => all.findLast((one) => one[field])?.[field];
  const { action, on } = declared;
  return {
    ...declared,
    preconditions: all.flatMap(({ preconditions = [] }) => preconditions),
    reads: all.flatMap(({ reads = [] }) => reads),
    saveState: savingAll(all.map(({ saveState }) => saveState)),
    observe: savingAll(all.map(({ observe }) => observe)),
    rechecksAfterWait: last('rechecksAfterWait'),
    confirmedEarlier: last('confirmedEarlier'),
    group: last('group'),
    job: last('job'),
    postconditions: last('postconditions') ?? [],
    wait: last('wait') ?? declared.wait,
    action: action.kind === 'command' ? actionOf(action, on, safeguards) : action,
  };
}
