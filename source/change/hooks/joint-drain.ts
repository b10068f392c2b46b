import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { HOOK_TIME, RETURN_TIME } from '../../remote/hooks.ts';
import { RESTART_TIME } from '../../remote/unit.ts';
import { type Check, type CheckContext, check } from '../checks/check.ts';
import { warn } from '../checks/result.ts';
import { nobodyOf } from '../outages/describe.ts';
import type { JointOutage } from '../steps/step.ts';
import { type ChangeScope, finishesAlone, takesPeerOut, turnHosts } from '../steps/turn.ts';
import { TIME_LIMIT } from './describe.ts';
import { awaitsStop, canRun, hooksOn, mayRunWeave } from './state.ts';

// Hosts that are drained at once can't stand in for each other, so their outage begins with the drain.

/** The time for the checks between the drain and the stop, and for sending the commands. */
const CHECK_TIME: Millis = 120_000;

/** Returns the outage that a drain of these hosts begins; null if it is one peer's turn among others. */
export function jointDrainOn(
  context: CheckContext,
  hosts: readonly HostAddress[],
  change: ChangeScope,
): JointOutage | null {
  const isWholeSite = hosts.length === change.hosts.length;
  if (hosts.length < 2 && !isWholeSite) return null;
  const afterStart = hosts.some((id) => canRun(context, id, 'after-start')) ? RETURN_TIME + HOOK_TIME : 0;
  return {
    hosts,
    isWholeSite,
    atMost: HOOK_TIME + CHECK_TIME + RESTART_TIME + afterStart,
    isOver: (later, id) => hooksOn(later, id)?.debt === null && !awaitsStop(later, id, change.id),
  };
}

/** Says for a question when the outage begins, and when it ends at the latest. */
export const describeJointDrain = (drain: JointOutage): Message =>
  msg`${nobodyOf(drain)} serves from the first drain on, for at most ${formatDuration(drain.atMost)}.`;

function describeRisk(drain: JointOutage): Message {
  const who = drain.isWholeSite ? 'All hosts' : listHosts(drain.hosts);
  const rest = `The restart waits for the slowest before-stop, for up to ${TIME_LIMIT}, but you can stop waiting. The outage can be longer only if a check or a step does not pass.`;
  return msg`${who} are drained at once. ${describeJointDrain(drain)} ${rest}`;
}

export const JOINT_DRAIN_CHECK = 'joint-drain';

/** Returns the check by which the pre-check warns of such a drain; none if the change can't have one. */
export function jointDrainChecks(change: ChangeScope): readonly Check[] {
  const { turns, hosts } = change;
  const restarts = turns.filter((turn) => takesPeerOut(turn) && finishesAlone(turn)).map(turnHosts);
  const together = restarts.find((ids) => ids.length > 1 || hosts.length === 1);
  if (together === undefined) return [];
  const warning = check(JOINT_DRAIN_CHECK, 'No drain takes all hosts out of service', (context) => {
    const drained = together.filter((id) => canRun(context, id, 'before-stop') && mayRunWeave(context, id));
    const drain = jointDrainOn(context, drained, change);
    // `apply` compares the hooks themselves.
    return drain && { ...warn(describeRisk(drain)), varies: true };
  });
  return [{ ...warning, onlyInPlan: true, isQuiet: true }];
}
