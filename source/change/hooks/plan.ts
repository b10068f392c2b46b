import type { HostAddress } from '../../host/inventory.ts';
import { alsoChecking, alsoSaving } from '../steps/builders.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import { type ChangeScope, hostsOfTurns, startOf, takesPeerOut } from '../steps/turn.ts';
import { captureHooks, type HookHosts } from './state.ts';
import { hookWarnings } from './warnings.ts';

/** Returns the hosts on which a change would run each hook, if it is there. */
function dueHosts({ turns, hosts }: ChangeScope): HookHosts {
  const drained = hostsOfTurns(turns, takesPeerOut);
  return {
    ready: drained.length > 0 ? hostAddresses(hosts) : [],
    'before-stop': drained,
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
