import { knownValue } from '../../host/facts/known.ts';
import { HOOK_NAMES, type Hook, type HookFacts, type HookName } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ConfirmedHooks, Occasion } from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { AwaitedApplication } from '../checks/result.ts';
import { isWaived } from '../decisions.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { type ChangeScope, type Turn, takesPeerOut, turnHosts } from '../steps/turn.ts';

// Which hooks a change runs. Its pre-check settles that, so that none runs which the plan has not named.

/** For each hook, the hosts on which it runs. */
export type HookHosts = Readonly<Record<HookName, readonly HostAddress[]>>;

const planned = defineState({
  ready: listField('hook-ready'),
  'before-stop': listField('hook-before-stop'),
  patch: listField('hook-patch'),
  'after-start': listField('hook-after-start'),
});

export const plannedHosts = (saved: SavedState, name: HookName): readonly HostAddress[] =>
  planned.read(saved)[name] ?? [];

export const runsHooks = (saved: SavedState): boolean =>
  HOOK_NAMES.some((name) => plannedHosts(saved, name).length > 0);

export const hooksOn = (context: CheckContext, id: HostAddress): HookFacts | undefined =>
  knownValue(lookUpHost(context, id).facts?.hooks);

export const findHook = (context: CheckContext, id: HostAddress, name: HookName): Hook | undefined =>
  hooksOn(context, id)?.hooks.find((hook) => hook.name === name);

export const canRun = (context: CheckContext, id: HostAddress, name: HookName): boolean =>
  findHook(context, id, name)?.flaws.length === 0;

/** Whether weave runs on a host, or may. */
export const mayRunWeave = (context: CheckContext, id: HostAddress): boolean =>
  (lookUpHost(context, id).container?.status ?? 'running') === 'running';

/** Returns, as saved state, which of the hosts on which a hook is `due` have one. It is empty on a site without hooks. */
export function captureHooks(context: CheckContext, due: HookHosts): SavedState {
  // A drained host is owed its after-start even if that must be mended, or installed again, first.
  const willOwe = (id: HostAddress) =>
    hooksOn(context, id)?.debt ||
    (findHook(context, id, 'after-start') &&
      due['before-stop'].includes(id) &&
      canRun(context, id, 'before-stop'));
  const runs = (id: HostAddress, name: HookName) =>
    canRun(context, id, name) || (name === 'after-start' && willOwe(id));
  const lists = HOOK_NAMES.map((name) => [name, due[name].filter((id) => runs(id, name))] as const);
  return planned.write(Object.fromEntries(lists.filter(([, ids]) => ids.length > 0)));
}

/** No unit or container has such a name. */
const awaitedName = (name: HookName): string => `the hook ${name}`;

/** Returns a hook as something that a person can go on without. */
export const awaitedHook = (host: HostAddress, name: HookName, hasFailed: boolean): AwaitedApplication => ({
  host,
  name: awaitedName(name),
  hasFailed,
  isHook: true,
});

/** Returns the planned hosts of a hook, except where a person has gone on without it. */
export const activeHosts = (saved: SavedState, name: HookName): readonly HostAddress[] =>
  plannedHosts(saved, name).filter((id) => !isWaived(saved, id, awaitedName(name)));

export const hostsToDrain = (turn: Turn, saved: SavedState): readonly HostAddress[] =>
  takesPeerOut(turn) ? activeHosts(saved, 'before-stop').filter((id) => turnHosts(turn).includes(id)) : [];

/** Whether this change has drained a host, and has yet to stop its weave. */
export function awaitsStop(context: CheckContext, id: HostAddress, change: string): boolean {
  const drain = hooksOn(context, id)?.drain;
  return drain?.change === change && drain.stoppedAt === null;
}

/** Returns what the hooks of a turn are told. */
export const occasionOf = (turn: Turn, { kind, id }: ChangeScope): Occasion => ({
  kind,
  id,
  turn: turnHosts(turn),
});

export const hostsWithHook = (name: HookName, turn: Turn, { saved }: ChangeScope): readonly HostAddress[] =>
  activeHosts(saved, name).filter((id) => turnHosts(turn).includes(id));

export function confirmedHooks(context: CheckContext, id: HostAddress): ConfirmedHooks {
  const digestOf = (name: HookName) =>
    activeHosts(context.saved, name).includes(id) ? findHook(context, id, name)?.digest : undefined;
  return {
    beforeStop: mayRunWeave(context, id) ? digestOf('before-stop') : undefined,
    afterStart: digestOf('after-start'),
  };
}
