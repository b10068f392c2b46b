import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Command } from '../../remote/command.ts';
import { drainCommand, EXIT_NOT_DRAINED, INTERRUPT_LINE, putBackCommand } from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { type CommandAction, commandAction } from '../steps/action.ts';
import { step } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { receivingHosts, requireHost, type Step } from '../steps/step.ts';
import {
  type ChangeScope,
  finishesAlone,
  startOf,
  type Turn,
  takesPeerOut,
  turnHosts,
} from '../steps/turn.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { canDrain } from './checks.ts';
import { TIME_LIMIT } from './describe.ts';
import { drainFailure, hookFailure } from './failure.ts';
import { needsLink } from './held-back.ts';
import { jointDrainOn } from './joint-drain.ts';
import { saveDebtors } from './owing.ts';
import { warnOfUnplannedHooks } from './plan.ts';
import {
  awaitsStop,
  confirmedHooks,
  hostsToDrain,
  hostsWithHook,
  occasionOf,
  plannedHosts,
} from './state.ts';

// The step that drains the hosts of a turn, and the one that takes that back.

/** Returns what a plan and a question say of the drain of a host. */
function describeDrain(turn: Turn, hasAfterStart: boolean): Pick<Command, 'does' | 'brief'> {
  const sequel = hasAfterStart ? ', and after-start runs' : '';
  const does = `If before-stop fails or takes over ${TIME_LIMIT}, weave is left alone${sequel}.`;
  // The question of a host that starts again names after-start anyway.
  const brief = startOf(turn)
    ? `The hook before-stop must pass within ${TIME_LIMIT}, or weave is left alone.`
    : `The hook before-stop runs first. ${does}`;
  return { does, brief: { does: brief } };
}

const interrupt: CommandAction['interrupt'] = {
  line: INTERRUPT_LINE,
  decision: (hosts, after) => ({
    check: 'slow-drain',
    reason: msg`The hook before-stop still ran on ${listHosts(hosts)} after ${formatDuration(after)}. A person decided to stop waiting for it.`,
  }),
};

/** Returns the drain of a turn. It also precedes the step that disables the unit, since a failed hook must find that untouched. */
export function drainStep(turn: Turn, change: ChangeScope): Step | undefined {
  const { disable, stop } = turn;
  // The step stays where a person goes on without the hook, so that no later step moves.
  const hosts = plannedHosts(change.saved, 'before-stop').filter((id) => turnHosts(turn).includes(id));
  if (stop === undefined || !takesPeerOut(turn) || hosts.length === 0) return undefined;
  const dueHosts = (context: CheckContext) =>
    receivingHosts(stop, context).filter((id) => confirmedHooks(context, id).beforeStop !== undefined);
  const actionOf = (build: typeof drainCommand, more: Parameters<typeof commandAction>[1]): CommandAction => {
    const commandFor = (context: CheckContext, on: HostAddress) => {
      const hooks = { ...confirmedHooks(context, on), needsLink: needsLink(context, on, change) };
      return build(requireHost(change.hosts, on), occasionOf(turn, change), hooks);
    };
    const commands = (context: CheckContext) =>
      dueHosts(context).map((on) => ({ on, command: commandFor(context, on) }));
    return {
      ...commandAction((context) => commands(context)[0]?.command ?? null, more),
      parallel: { hosts, commands },
    };
  };
  const shared = { id: `drain-before-${stop.id}`, on: null, undo: nothingToUndo() };
  const takeBack = step({
    ...shared,
    title: msg`Put ${listHosts(hosts)} back into service`,
    why: 'Weave is not stopped after all.',
    stage: 'put-back',
    // Where the result of after-start is not known, the host's watchdog takes over, and its file keeps the debt.
    action: actionOf(putBackCommand, { failure: hookFailure, isWatched: true }),
  });
  return step({
    ...shared,
    title: msg`Drain ${listHosts(hosts)}`,
    why: 'The hook before-stop takes the host out of service while weave still runs.',
    stage: 'drain',
    action: actionOf(
      (host, occasion, hooks) => ({
        ...drainCommand(host, occasion, hooks),
        ...describeDrain(turn, hooks.afterStart !== undefined),
      }),
      {
        failure: drainFailure,
        interrupt,
        saveBefore: (context) => saveDebtors(context, hostsWithHook('after-start', turn, change), change),
      },
    ),
    prepares: {
      steps: disable ? [disable.id, stop.id] : [stop.id],
      holds: (context, id) => awaitsStop(context, id, change.id),
      takeBack,
      outage: (context) => (finishesAlone(turn) ? jointDrainOn(context, dueHosts(context), change) : null),
    },
  });
}

/** Warns at the stop of a hook that has come after the pre-check, and so won't run. */
export const noUnplannedHooks = (turn: Turn): Safeguard | undefined =>
  takesPeerOut(turn) ? { preconditions: [warnOfUnplannedHooks(turn)] } : undefined;

/** For the steps that need the drain: its hooks must be able to run, and stay the ones that were confirmed. */
export function drainGuard(turn: Turn, { saved }: ChangeScope): Safeguard | undefined {
  const ids = hostsToDrain(turn, saved);
  if (ids.length === 0) return undefined;
  return {
    preconditions: [canDrain(ids)],
    unchanged: [EXIT_NOT_DRAINED],
    alsoConfirmed: (context) => ids.map((id) => confirmedHooks(context, id)),
  };
}
