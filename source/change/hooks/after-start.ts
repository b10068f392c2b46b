import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HookRun } from '../../host/hooks.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { afterStartCommand, EXIT_UNLINKED, type Occasion } from '../../remote/hooks.ts';
import { type Check, type CheckContext, checkOn } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { checkFactsOfEach, lookUpHost } from '../checks/host-lookup.ts';
import { inconclusive } from '../checks/result.ts';
import { lockHeldOnAll } from '../checks/service/service.ts';
import type { SavedState } from '../saved-state.ts';
import { type CommandAction, commandAction, parallelAction } from '../steps/action.ts';
import { step, waitUpTo } from '../steps/builders.ts';
import { hostAddresses, requireHost, type Step } from '../steps/step.ts';
import { type ChangeScope, finishesAlone, startOf, type Turn, turnHosts } from '../steps/turn.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { whyUnfit } from './checks.ts';
import { savePayments } from './debt.ts';
import { TIME_LIMIT } from './describe.ts';
import { afterStartFailure, describeFailure } from './failure.ts';
import { needsLink, whyBusy, whyUnlinked, whyUntested } from './held-back.ts';
import { canRun, captureHooks, findHook, hooksOn, occasionOf, plannedHosts } from './state.ts';

const nothingIsOwed = (ids: readonly HostAddress[]): Check =>
  checkOn(
    ids,
    'hook-after-start',
    msg`The hook after-start is no longer owed on ${listHosts(ids)}`,
    (context) =>
      checkFactsOfEach(context, ids, ({ hooks }, id) => {
        if (!hooks.known)
          return inconclusive(msg`The hooks of ${hostRef(id)} can't be read: ${hooks.because}.`);
        const { debt } = hooks.value;
        if (debt?.failure) return describeFailure(id, debt.failure);
        return debt && msg`The hook after-start has yet to pass on ${hostRef(id)}.`;
      }),
  );

/** Returns the last attempt of after-start, if that has failed. A wait for a link is no failure. */
function failureOf(context: CheckContext, id: HostAddress): HookRun | null {
  const failure = hooksOn(context, id)?.debt?.failure;
  return failure && !failure.awaitsLink ? failure : null;
}

const failureOn =
  (ids: readonly HostAddress[]): Step['wait']['failFastReason'] =>
  (context, since) => {
    const failures = ids.flatMap((id) => {
      const failure = hooksOn(context, id)?.debt?.failure;
      const isBusy = knownValue(lookUpHost(context, id).facts?.running);
      const isFinal = areRead(context, [id], since) && !isBusy;
      return failure && isFinal ? describeFailure(id, failure) : [];
    });
    if (failures.length === 0) return null;
    return msg`${joinMessages(failures.slice(0, 3))} Until it passes, the host may be out of service, and no other peer is touched.`;
  };

const plannedAmong = (ids: readonly HostAddress[], { hosts, saved }: ChangeScope): readonly HostConfig[] =>
  hosts.filter(
    ({ address }) => ids.includes(address) && plannedHosts(saved, 'after-start').includes(address),
  );

export const hostsWithAfterStart = (turn: Turn, change: ChangeScope): readonly HostConfig[] =>
  plannedAmong(turnHosts(turn), change);

type AfterStartOptions = {
  readonly stepId: string;
  /** The host of the step; null if it works on several at once. */
  readonly on: HostAddress | null;
  /** What the hook is told. It runs on those hosts of `turn` for which it is planned. */
  readonly occasion: Occasion;
  readonly awaitsUnits?: (id: HostAddress) => boolean;
  /** The traffic test that must pass first. */
  readonly traffic?: CommandAction['traffic'];
};

/** Returns the step that puts hosts back into service; undefined if none of them is to run the hook. */
function afterStartStep(
  { stepId, on, occasion, awaitsUnits = () => false, traffic }: AfterStartOptions,
  change: ChangeScope,
): Step | undefined {
  const hosts = plannedAmong(occasion.turn, change);
  if (hosts.length === 0) return undefined;
  const ids = hostAddresses(hosts);
  const isPaid = (id: HostAddress, context: CheckContext) => hooksOn(context, id)?.debt === null;
  const hasFailed = (id: HostAddress, context: CheckContext) => failureOf(context, id) !== null;
  const commandFor = (id: HostAddress, context: CheckContext, withUnits: boolean) =>
    afterStartCommand(requireHost(hosts, id), occasion, {
      awaitsUnits: withUnits,
      needsLink: needsLink(context, id, change),
    });
  // Whoever tries again has been told of a unit that is down.
  const command = (host: HostConfig, context: CheckContext) => ({
    ...commandFor(host.address, context, awaitsUnits(host.address) && !hasFailed(host.address, context)),
    brief: { does: 'The hook after-start runs once weave is back.' },
  });
  const titleFor = (some: readonly HostAddress[]) => msg`Run the hook after-start on ${listHosts(some)}`;
  const whyHeld = (context: CheckContext, id: HostAddress) =>
    whyUnlinked(context, id, change) ??
    (context.traffic?.step === stepId ? whyUntested(context, id, change) : null);
  const held = (context: CheckContext) =>
    ids.flatMap((id) => {
      const result = whyHeld(context, id);
      if (result === null) return [];
      const anyway = { awaitsUnits: false, needsLink: false };
      return { on: id, result, command: afterStartCommand(requireHost(hosts, id), occasion, anyway) };
    });
  return step({
    id: stepId,
    title: titleFor(ids),
    label: 'run after-start',
    why: `It puts the host back into service, and may take up to ${TIME_LIMIT}.`,
    on,
    undo: nothingToUndo('it only puts the host into service'),
    stage: 'after-start',
    optional: (context) =>
      ids.some((id) => hasFailed(id, context) || !canRun(context, id, 'after-start'))
        ? 'the hook stays owed, and the host may stay out of service'
        : null,
    preconditions: [
      lockHeldOnAll(ids),
      checkOn(ids, 'hook-fit', 'The hook after-start can run', (context) =>
        checkFactsOfEach(context, ids, (_, id) =>
          isPaid(id, context) ? null : whyUnfit(context, id, 'after-start'),
        ),
      ),
      checkOn(ids, 'can-serve', msg`The network of ${listHosts(ids)} is back`, (context) =>
        checkFactsOfEach(context, ids, (_, id) => whyBusy(context, id) ?? whyHeld(context, id)),
      ),
    ],
    action: {
      ...(on === null
        ? parallelAction(hosts, command, { retry: { isDone: isPaid, title: titleFor } })
        : commandAction((context) => command(requireHost(hosts, on), context))),
      inJob: (id, context) => commandFor(id, context, awaitsUnits(id)),
      held,
      failure: afterStartFailure,
      isWatched: true,
      leftWaiting: EXIT_UNLINKED,
      traffic,
      alsoConfirmed: (context) => ids.map((id) => findHook(context, id, 'after-start')?.digest),
    },
    postconditions: [nothingIsOwed(ids)],
    wait: waitUpTo(20_000, { failFastReason: failureOn(ids) }),
    saveState: (context) => savePayments(context, ids),
  });
}

/** Returns that step for a turn. With `traffic`, the host stays out of service until that test has passed. */
export function afterStartOfTurn(
  turn: Turn,
  change: ChangeScope,
  awaitsUnits: (id: HostAddress) => boolean,
  traffic: CommandAction['traffic'],
): Step | undefined {
  const start = startOf(turn);
  if (start === undefined) return undefined;
  const { on, autoSkipReason } = start;
  const stepId = `hook-after-${start.id}`;
  const hook = afterStartStep(
    { stepId, on, occasion: occasionOf(turn, change), awaitsUnits, traffic },
    change,
  );
  if (hook === undefined) return undefined;
  const undo = finishesAlone(turn) ? start.undo : hook.undo;
  return { ...hook, undo, abandon: { rollsBack: start.abandon?.rollsBack }, autoSkipReason };
}

// Lets a change that starts no weave run the after-start that an earlier change had to leave owed.

/** Returns, as saved state, that after-start is to run on a host if it is owed there. */
export const captureDebt = (context: CheckContext, id: HostAddress): SavedState =>
  captureHooks(context, {
    ready: [],
    'before-stop': [],
    patch: [],
    'after-start': hooksOn(context, id)?.debt ? [id] : [],
  });

/** Returns the step that runs it; none if nothing was owed. */
export function debtSteps(on: HostAddress, change: ChangeScope): readonly Step[] {
  const occasion = { kind: change.kind, id: change.id, turn: [on] };
  const hook = afterStartStep({ stepId: 'hook-after-boot', on, occasion }, change);
  return hook ? [{ ...hook, optional: 'the hook stays owed, and the host may stay out of service' }] : [];
}
