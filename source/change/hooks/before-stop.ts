import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import { type HookName, parseHookRuns } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type ConfirmedHooks,
  drainCommand,
  EXIT_NOT_DRAINED,
  hookLine,
  putBackCommand,
  withHooksAround,
} from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { defineState, listField } from '../saved-state.ts';
import {
  type CommandAction,
  type Drain,
  type HookFailure,
  type HostOutcome,
  withShownCommands,
} from '../steps/action.ts';
import { alsoChecking, alsoSaving, alsoSavingBefore } from '../steps/builders.ts';
import {
  commandOf,
  isAlreadyDone,
  receivingHosts,
  requireHost,
  type Step,
  stepCommands,
} from '../steps/step.ts';
import {
  type ChangeScope,
  isMaintenance,
  startOf,
  type Turn,
  takesPeerOut,
  turnHosts,
} from '../steps/turn.ts';
import { canDrain } from './checks.ts';
import { saveDebts, savePayments } from './debt.ts';
import { TIME_LIMIT } from './describe.ts';
import { describeFailure } from './failure.ts';
import { needsLink, saveLinkNeeds } from './held-back.ts';
import { activeHosts, awaitedHook, awaitsStop, findHook, hooksOn, mayRunWeave, occasionOf } from './state.ts';
import { warnOfUnplannedHooks } from './warnings.ts';

// The drain of a turn, and the debt that its stop leaves. `engine/drain.ts` sends the drain, and takes it back.

const hostsWith = (name: HookName, turn: Turn, { saved }: ChangeScope): readonly HostAddress[] =>
  activeHosts(saved, name).filter((id) => turnHosts(turn).includes(id));

function confirmedHooks(context: CheckContext, id: HostAddress): ConfirmedHooks {
  const digestOf = (name: HookName) =>
    activeHosts(context.saved, name).includes(id) ? findHook(context, id, name)?.digest : undefined;
  return {
    beforeStop: mayRunWeave(context, id) ? digestOf('before-stop') : undefined,
    afterStart: digestOf('after-start'),
  };
}

function findFailure(outcomes: readonly HostOutcome[]): HookFailure | null {
  const runs = outcomes.flatMap(({ on, outcome }) =>
    outcome.kind === 'exited' ? parseHookRuns(outcome.stdout.split('\n')).map((run) => ({ on, ...run })) : [],
  );
  const select = (name: HookName, hasPassed: boolean) =>
    runs.filter((run) => run.name === name && run.hasPassed === hasPassed);
  const [failed, unpaid] = [select('before-stop', false), select('after-start', false)];
  if (failed.length + unpaid.length === 0) return null;
  const describe = (some: typeof runs) => some.slice(0, 2).map((run) => describeFailure(run.on, run));
  const hostsOf = (some: typeof runs) => listHosts(some.map(({ on }) => on));
  const paid = select('after-start', true);
  const sentences: Message[] = [...describe(failed), 'Weave was not stopped.'];
  if (paid.length > 0) sentences.push(msg`The hook after-start has put ${hostsOf(paid)} back.`);
  if (unpaid.length > 0)
    sentences.push(...describe(unpaid), msg`So ${hostsOf(unpaid)} may be out of service.`);
  return {
    why: joinMessages(sentences),
    leavesDebt: unpaid.length > 0,
    waivable: failed.map(({ on }) => awaitedHook(on, 'before-stop', true)),
  };
}

const saveDebtors = (context: CheckContext, ids: readonly HostAddress[], change: ChangeScope) => ({
  ...saveDebts(context.saved, ids),
  ...saveLinkNeeds(context, ids, change),
});

const drainOf = (step: Step, turn: Turn, change: ChangeScope): Drain => ({
  commands: (context) =>
    receivingHosts(step, context).flatMap((on) => {
      const hooks = { ...confirmedHooks(context, on), needsLink: needsLink(context, on, change) };
      if (hooks.beforeStop === undefined) return [];
      const given = [requireHost(change.hosts, on), occasionOf(turn, change), hooks] as const;
      return { on, command: drainCommand(...given), putBack: putBackCommand(...given) };
    }),
  holds: (context, id) => awaitsStop(context, id, change.id),
  failure: findFailure,
  saveBefore: (context) => saveDebtors(context, hostsWith('after-start', turn, change), change),
});

/** Returns the action with before-stop in front of its commands, as a person would paste them. */
function withDrainShown(action: CommandAction, step: Step, turn: Turn, change: ChangeScope): CommandAction {
  const { disable } = turn;
  return withShownCommands(action, step.on, ({ on, command: { says, does } }, context) => {
    const { beforeStop, afterStart } = confirmedHooks(context, on);
    const isShownEarlier = disable && disable.id !== step.id && !isAlreadyDone(disable, context);
    if (beforeStop === undefined || isShownEarlier) return {};
    const sequel = afterStart === undefined ? '' : ', and after-start runs';
    const note = `If before-stop fails or takes over ${TIME_LIMIT}, weave is left alone${sequel}.`;
    // The question of a host that starts again names after-start anyway.
    const lead = startOf(turn)
      ? `The hook before-stop must pass within ${TIME_LIMIT}, or weave is left alone.`
      : `The hook before-stop runs first. ${note}`;
    const hook = hookLine({ address: on }, 'before-stop', occasionOf(turn, change));
    return {
      says: says ? `${hook} && ${says}` : hook,
      does: does ? msg`${does} ${note}` : note,
      brief: { lead, says, does },
    };
  });
}

/** Gives the stop of a turn its drain. The step that disables the unit gets it, too, since a failed hook must find that untouched. */
export function withDrain(given: Step, turn: Turn, change: ChangeScope): Step {
  const action = commandOf(given);
  if (action === undefined || !takesPeerOut(turn)) return given;
  const ids = hostsWith('before-stop', turn, change);
  const step = alsoChecking(given, given.id === turn.stop?.id ? [warnOfUnplannedHooks(turnHosts(turn))] : []);
  if (ids.length === 0) return step;
  return {
    ...alsoChecking(step, [canDrain(ids)]),
    action: {
      ...withDrainShown(action, step, turn, change),
      drain: drainOf(step, turn, change),
      // The log has the drain as a command of its own.
      saveOnHost: ({ on, command }, context) => {
        const { says, does } = stepCommands(given, context).find((one) => one.on === on)?.command ?? command;
        const alone = { ...command, says, does };
        return action.saveOnHost?.({ on, command: alone }, context) ?? alone;
      },
      unchanged: [...(action.unchanged ?? []), EXIT_NOT_DRAINED],
      alsoConfirmed: (context) => ids.map((id) => confirmedHooks(context, id)),
    },
  };
}

/** The host of the last maintenance, and the checksum of the after-start that a person has confirmed with its stop. */
const maintenanceState = defineState({ confirmed: listField('hook-confirmed') });

/** Whether the stop has announced the return of a host to service, which has not been tried yet. */
export const wasReturnConfirmed = (context: CheckContext, id: HostAddress): boolean =>
  maintenanceState.read(context.saved).confirmed?.[0] === id && hooksOn(context, id)?.debt?.failure === null;

/** Whether after-start is still the one that the stop has announced. */
export function isConfirmedHook(context: CheckContext, id: HostAddress): boolean {
  const digest = maintenanceState.read(context.saved).confirmed?.[1];
  return digest !== undefined && digest === confirmedHooks(context, id).afterStart;
}

/** Makes the stop of a maintenance announce after-start, so that its confirmation covers that hook. */
function withAfterStartAnnounced(stop: Step, id: HostAddress): Step {
  const action = commandOf(stop);
  if (action === undefined) return stop;
  const note = 'Once weave, its units and its names are back, after-start runs without another question.';
  const shown = withShownCommands(action, id, ({ command: { does } }, context) =>
    findHook(context, id, 'after-start') ? { does: does ? msg`${does} ${note}` : note } : {},
  );
  const alsoConfirmed = (context: CheckContext) => confirmedHooks(context, id);
  return alsoSavingBefore({ ...stop, action: { ...shown, alsoConfirmed } }, (context) =>
    maintenanceState.write({ confirmed: [id, confirmedHooks(context, id).afterStart ?? ''] }),
  );
}

/** Makes the stop or the start of a turn leave after-start owed. The host refuses a stop whose drain doesn't hold. */
export function withAfterStartDebt(step: Step, turn: Turn, change: ChangeScope): Step {
  const action = commandOf(step);
  const isStop = step.id === turn.stop?.id;
  const needsDrain = isStop && takesPeerOut(turn);
  const debtors = hostsWith('after-start', turn, change);
  const ids = [...debtors, ...(needsDrain ? hostsWith('before-stop', turn, change) : [])];
  if (action === undefined || ids.length === 0) return step;
  const fate = action.weave === 'resets' ? 'leaves' : 'stays';
  const saveOnHost: CommandAction['saveOnHost'] = (sent, context) => {
    const inner = action.saveOnHost?.(sent, context) ?? sent.command;
    if (!ids.includes(sent.on)) return inner;
    const hooks = {
      ...confirmedHooks(context, sent.on),
      ...(!needsDrain && { beforeStop: undefined }),
      needsLink: needsLink(context, sent.on, change),
    };
    return withHooksAround(requireHost(change.hosts, sent.on), occasionOf(turn, change), hooks, fate, inner);
  };
  const owing = alsoSavingBefore({ ...step, action: { ...action, saveOnHost } }, (context) =>
    saveDebtors(context, debtors, change),
  );
  if (fate === 'leaves') return alsoSaving(owing, (context) => savePayments(context, debtors));
  const [debtor] = debtors;
  return debtor && isStop && isMaintenance(turn) ? withAfterStartAnnounced(owing, debtor) : owing;
}
