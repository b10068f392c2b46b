import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HookName } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { hookLine, type Occasion } from '../../remote/hooks.ts';
import { type Check, type CheckContext, checkOn } from '../checks/check.ts';
import { checkFactsOfEach, lookUpHost } from '../checks/host-lookup.ts';
import { block, inconclusive, pass, withCommands } from '../checks/result.ts';
import { debtAdvice } from './debt.ts';
import { describeFlaws } from './describe.ts';
import { describeFailure } from './failure.ts';
import { awaitedHook, awaitsStop, findHook, hooksOn, mayRunWeave, plannedHosts } from './state.ts';

/** Returns the result that blocks because a planned hook can't run; null if it can. */
export function whyUnfit(context: CheckContext, id: HostAddress, name: HookName) {
  if (hooksOn(context, id) === undefined)
    return inconclusive(msg`The hooks of ${hostRef(id)} can't be read now.`);
  const hook = findHook(context, id, name);
  const debt = hooksOn(context, id)?.debt;
  const host = lookUpHost(context, id).state?.peer;
  if (hook === undefined && name === 'after-start' && debt && host) {
    const advice = debtAdvice(host, { flaws: [{ kind: 'no-file', path: '' }] });
    return withCommands(block(advice.text), id, advice.commands);
  }
  if (hook === undefined)
    return block(msg`The hook ${name} on ${hostRef(id)} was deleted during this change.`);
  const { text, commands } = describeFlaws(id, hook);
  return hook.flaws.length === 0 ? null : withCommands(block(text), id, commands);
}

/** Without the file of after-start a host notes no debt, and would stay drained while all looks well. */
function whyNoWayBack(context: CheckContext, id: HostAddress) {
  const isPlanned = plannedHosts(context.saved, 'after-start').includes(id);
  if (!isPlanned || findHook(context, id, 'after-start')) return null;
  return block(
    msg`The hook after-start on ${hostRef(id)} is missing, so nothing would undo before-stop. Install it again.`,
  );
}

/** Checks that those of these hosts whose weave runs can still be drained, and put back. */
export const canDrain = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'hook-before-stop', msg`The hook before-stop can run on ${listHosts(ids)}`, (context) =>
    checkFactsOfEach(context, ids, ({ running }, id) => {
      if (!mayRunWeave(context, id)) return null;
      // A drain outlives the console or the connection that has sent it, and the host would refuse a second one.
      if (knownValue(running) && !context.isRetry)
        return inconclusive(
          msg`A command of this change still runs on ${hostRef(id)}, probably its hook before-stop. Wait until it has ended.`,
        );
      const issue = whyUnfit(context, id, 'before-stop') ?? whyNoWayBack(context, id);
      return issue && { ...issue, awaited: awaitedHook(id, 'before-stop', true) };
    }),
  );

/** Checks that `ready` passes on those of these hosts whose weave runs. Each reading for this check runs the hook. */
export const hostsAreReady = (ids: readonly HostAddress[], occasion: Occasion): Check =>
  checkOn(
    ids.map((host) => ({ host, occasion })),
    'hook-ready',
    'The hook ready passes on every running peer that has one',
    (context) => {
      // A host that was drained for this stop need not be ready.
      const running = ids.filter((id) => mayRunWeave(context, id) && !awaitsStop(context, id, occasion.id));
      const issue = checkFactsOfEach(context, running, ({ ready }, id) => {
        const unfit = whyUnfit(context, id, 'ready');
        const awaited = awaitedHook(id, 'ready', unfit?.level === 'block');
        if (unfit) return { ...unfit, awaited };
        if (!ready.known)
          return {
            ...inconclusive(msg`The hook ready on ${hostRef(id)} has no result: ${ready.because}.`),
            awaited,
          };
        if (ready.value.hasPassed) return null;
        const line = hookLine({ address: id }, 'ready', occasion);
        return { ...withCommands(block(describeFailure(id, ready.value)), id, [line]), awaited };
      });
      return (
        issue ?? (running.length === 0 ? null : pass(msg`The hook ready passes on ${listHosts(running)}`))
      );
    },
  );
