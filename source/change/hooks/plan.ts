import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { HOOK_NAMES, HOOKS_FOLDER, type HookName, hookPath } from '../../host/hooks.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { quote } from '../../remote/quote.ts';
import { type Check, type CheckContext, check } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { type CheckIssue, warn, warnOfGap, withCommands } from '../checks/result.ts';
import { alsoChecking, alsoSaving } from '../steps/builders.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import {
  type ChangeScope,
  hostsOfTurns,
  mayPatch,
  startOf,
  type Turn,
  takesPeerOut,
  turnHosts,
} from '../steps/turn.ts';
import { describeFlaws } from './describe.ts';
import { canRun, captureHooks, findHook, type HookHosts, hooksOn, plannedHosts } from './state.ts';

// What the pre-check saves about hooks, and its warnings about those that will not run although somebody may count on them.

const warning: typeof check = (...given) => ({ ...check(...given), onlyInPlan: true, isQuiet: true });

function fileIssue(context: CheckContext, id: HostAddress, name: HookName, due: HookHosts): CheckIssue {
  const hook = findHook(context, id, name);
  const isDrained = due['before-stop'].includes(id) && canRun(context, id, 'before-stop');
  const risk =
    name === 'after-start' && isDrained ? ' Without it, the host stays drained after its before-stop.' : '';
  if (hook !== undefined && hook.flaws.length > 0) {
    const { text, commands } = describeFlaws(id, hook);
    return withCommands(warn(msg`${text}${risk}`), id, commands);
  }
  const miss = hooksOn(context, id)?.nearMisses.find((candidate) => candidate.name === name);
  if (miss === undefined) return null;
  const text = msg`${hookPath(miss.file)} on ${hostRef(id)} will not run: the hook must be a file named ${name}.${risk}`;
  return withCommands(warn(text), id, [`mv ${quote(hookPath(miss.file))} ${hookPath(name)}`]);
}

function hooksCanRun(id: HostAddress, due: HookHosts): readonly Check[] {
  const names = HOOK_NAMES.filter((name) => due[name].includes(id));
  const run = (context: CheckContext): CheckIssue => {
    const fact = lookUpHost(context, id).facts?.hooks;
    if (fact?.known === false && fact.reason !== 'unasked')
      return warnOfGap(msg`The hooks of ${hostRef(id)} can't be read, so none will run: ${fact.because}.`);
    return mergeIssues(names.map((name) => fileIssue(context, id, name, due)));
  };
  return names.length === 0
    ? []
    : [warning(`hook-files:${id}`, msg`The hooks of ${hostRef(id)} can run`, run)];
}

const hasHooksOfPeers = (id: HostAddress, peers: readonly HostAddress[]): Check =>
  warning(`hooks-of-peers:${id}`, msg`${hostRef(id)} has the hooks of its peers`, (context) => {
    const ownersOf = (name: HookName) => peers.filter((peer) => findHook(context, peer, name));
    const lacking = HOOK_NAMES.filter((name) => !findHook(context, id, name) && ownersOf(name).length > 0);
    if (lacking.length === 0 || hooksOn(context, id) === undefined) return null;
    const owners = listHosts([...new Set(lacking.flatMap(ownersOf))]);
    return warn(
      msg`${hostRef(id)} lacks hooks of ${owners}: ${lacking.join(', ')}. Hooks are never copied. If it needs them, put them into ${HOOKS_FOLDER} there.`,
    );
  });

/** Returns the checks of a plan. The hosts `joining` are new. */
function hookWarnings(
  hosts: readonly HostConfig[],
  due: HookHosts,
  joining: readonly HostAddress[],
): readonly Check[] {
  const all = hostAddresses(hosts);
  const peers = all.filter((id) => !joining.includes(id));
  return [...all.flatMap((id) => hooksCanRun(id, due)), ...joining.map((id) => hasHooksOfPeers(id, peers))];
}

/** Warns of hooks that were installed or mended on the hosts of a turn after the pre-check. */
export const warnOfUnplannedHooks = (turn: Turn): Check =>
  warning('hooks-planned', 'The plan has named every hook', (context) =>
    mergeIssues(
      turnHosts(turn).map((id) => {
        const names = HOOK_NAMES.filter(
          (name) =>
            (name !== 'patch' || mayPatch(turn)) &&
            canRun(context, id, name) &&
            !plannedHosts(context.saved, name).includes(id),
        );
        if (names.length === 0) return null;
        return warn(
          msg`${hostRef(id)} has hooks that the plan of this change did not name, so they will not run: ${names.join(', ')}. To have them run, end this change and start it again.`,
        );
      }),
    ),
  );

/** Returns the hosts on which a change would run each hook, if it is there. */
function dueHosts({ turns, hosts }: ChangeScope): HookHosts {
  const drained = hostsOfTurns(turns, takesPeerOut);
  return {
    ready: drained.length > 0 ? hostAddresses(hosts) : [],
    'before-stop': drained,
    patch: hostsOfTurns(turns, mayPatch),
    'after-start': hostsOfTurns(turns, (turn) => takesPeerOut(turn) || startOf(turn)),
  };
}

/** Makes the pre-check warn of hooks that can't run, and save which will. The hosts `joining` are new. */
export function withHookPlan(preCheck: Step, change: ChangeScope, joining: readonly HostAddress[]): Step {
  const due = dueHosts(change);
  if (due['after-start'].length === 0) return preCheck;
  const warned = alsoChecking(preCheck, hookWarnings(change.hosts, due, joining));
  return alsoSaving(warned, (context) => captureHooks(context, due));
}
