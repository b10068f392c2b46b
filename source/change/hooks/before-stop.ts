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
import type { SavedState } from '../saved-state.ts';
import { type CommandAction, type HostOutcome, type Refusal, withShownCommands } from '../steps/action.ts';
import { alsoSaving, commandOf, receivingHosts, requireHost, type Step, stepHosts } from '../steps/step.ts';
import { canDrain } from './checks.ts';
import { saveDebts, savePayments } from './debt.ts';
import { TIME_LIMIT } from './describe.ts';
import { describeFailure } from './failure.ts';
import { activeHosts, awaitedHook, findHook, type HookedChange, hooksOn, mayRunWeave } from './state.ts';

// before-stop is the first part of the command that stops weave, so a host needs no console between the two. Where
// something must happen in between, such as the drain of other hosts, it is the step's preparation instead.

const hostsWith = (saved: SavedState, step: Step, name: HookName): readonly HostAddress[] =>
  activeHosts(saved, name).filter((id) => stepHosts(step).includes(id));

function confirmedHooks(context: CheckContext, id: HostAddress): ConfirmedHooks {
  const digestOf = (name: HookName) =>
    activeHosts(context.saved, name).includes(id) ? findHook(context, id, name)?.digest : undefined;
  return {
    beforeStop: mayRunWeave(context, id) ? digestOf('before-stop') : undefined,
    afterStart: digestOf('after-start'),
  };
}

/** Whether this change has drained a host, and has yet to stop its weave. */
export function awaitsStop(context: CheckContext, id: HostAddress, change: string): boolean {
  const drain = hooksOn(context, id)?.drain;
  return drain?.change === change && drain.stoppedAt === null;
}

function refusalByHook(outcomes: readonly HostOutcome[]): Refusal | null {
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
  const sentences: Message[] = [...describe(failed), 'Weave and its unit are as they were.'];
  if (paid.length > 0) sentences.push(msg`The hook after-start has put ${hostsOf(paid)} back.`);
  if (unpaid.length > 0)
    sentences.push(...describe(unpaid), msg`So ${hostsOf(unpaid)} may be out of service.`);
  return {
    why: joinMessages(sentences),
    leavesWork: unpaid.length > 0,
    waivable: failed.map(({ on }) => awaitedHook(on, 'before-stop', true)),
  };
}

/** Makes a step show before-stop where `isShown`, and explain its failure. */
export function announcingDrain(
  step: Step,
  saved: SavedState,
  change: HookedChange,
  isShown: (context: CheckContext, id: HostAddress) => boolean = () => true,
): Step {
  const action = commandOf(step);
  const ids = hostsWith(saved, step, 'before-stop');
  if (action === undefined || ids.length === 0) return step;
  const shown = withShownCommands(action, step.on, ({ on, command: { says, does } }, context) => {
    const { beforeStop, afterStart } = confirmedHooks(context, on);
    if (beforeStop === undefined || !isShown(context, on)) return {};
    const sequel = afterStart === undefined ? '' : ', and after-start runs';
    const note = `If before-stop fails or takes over ${TIME_LIMIT}, weave is left alone${sequel}.`;
    return {
      says: [
        hookLine({ address: on }, 'before-stop', { ...change, turn: stepHosts(step) }),
        ...(says ? [says] : []),
      ].join(' && '),
      does: does ? msg`${does} ${note}` : note,
    };
  });
  return {
    ...step,
    preconditions: [...step.preconditions, canDrain(ids)],
    action: {
      ...shown,
      unchanged: [...(action.unchanged ?? []), EXIT_NOT_DRAINED],
      alsoConfirmed: (context) => ids.map((id) => confirmedHooks(context, id)),
      refusal: refusalByHook,
      whileRunning: (context) =>
        ids.some((id) => confirmedHooks(context, id).beforeStop && isShown(context, id))
          ? `The hook before-stop runs first. Each hook may take up to ${TIME_LIMIT}.`
          : null,
    },
  };
}

/** Makes a step send its commands only once before-stop has passed on all of its hosts. */
export function drainingAhead(step: Step, saved: SavedState, change: HookedChange): Step {
  const action = commandOf(step);
  if (action === undefined || hostsWith(saved, step, 'before-stop').length === 0) return step;
  const preparations: CommandAction['preparations'] = (context) => {
    const turn = receivingHosts(step, context);
    return turn.flatMap((on) => {
      const hooks = confirmedHooks(context, on);
      if (hooks.beforeStop === undefined) return [];
      const given = [requireHost(change.hosts, on), { ...change, turn }, hooks] as const;
      return { on, command: drainCommand(...given), cancel: putBackCommand(...given) };
    });
  };
  return { ...step, action: { ...action, preparations } };
}

/** Makes the command of a step leave after-start owed. With `drains`, it runs before-stop unless that has just passed. */
export function wrappedInHooks(step: Step, saved: SavedState, change: HookedChange, drains: boolean): Step {
  const action = commandOf(step);
  const debtors = hostsWith(saved, step, 'after-start');
  const ids = [...debtors, ...(drains ? hostsWith(saved, step, 'before-stop') : [])];
  if (action === undefined || ids.length === 0) return step;
  const fate = action.weave === 'resets' ? 'leaves' : 'stays';
  const saveOnHost: CommandAction['saveOnHost'] = (sent, context) => {
    const inner = action.saveOnHost?.(sent, context) ?? sent.command;
    if (!ids.includes(sent.on)) return inner;
    const hooks = { ...confirmedHooks(context, sent.on), ...(!drains && { beforeStop: undefined }) };
    const occasion = { ...change, turn: stepHosts(step) };
    return withHooksAround(requireHost(change.hosts, sent.on), occasion, hooks, fate, inner);
  };
  const saveBefore = (context: CheckContext) => ({
    ...action.saveBefore?.(context),
    ...saveDebts(context.saved, debtors),
  });
  const wrapped = { ...step, action: { ...action, saveOnHost, saveBefore } };
  return fate === 'leaves' ? alsoSaving(wrapped, (context) => savePayments(context, debtors)) : wrapped;
}
