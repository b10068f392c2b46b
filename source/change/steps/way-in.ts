import type { HostConfig } from '../../host/inventory.ts';
import { type Check, mandatory } from '../checks/check.ts';
import { sshAvoidsWeave } from '../checks/network/ssh-path.ts';
import { warn } from '../checks/result.ts';
import { commandOf, type Step, stepHosts, stopsWeave } from './step.ts';

const takesWeaveDown = (step: Step): boolean => stopsWeave(step) || commandOf(step)?.weave === 'resets';

/** Whether the step stops one peer, which then starts again by itself. The way in is lost only if that fails. */
const comesBackAlone = (step: Step): boolean => step.job !== undefined && commandOf(step)?.weave === 'stops';

function checkFor(steps: readonly Step[], hosts: readonly HostConfig[]): Check {
  const stopped = [...new Set(steps.flatMap(stepHosts))];
  if (steps.every(comesBackAlone)) return sshAvoidsWeave(hosts, stopped, warn);
  const check = sshAvoidsWeave(hosts, stopped);
  return steps.some((step) => commandOf(step)?.weave === 'restarts') ? mandatory(check) : check;
}

/**
 * Keeps a change from cutting its own SSH connections. The pre-check looks at all steps that take weave down. Those
 * that it would block look at their own host again, because whoever resumes may come in another way.
 */
export function withWayInChecks(steps: readonly Step[], hosts: readonly HostConfig[]): readonly Step[] {
  return steps.map((step, index) => {
    const guarded = (index === 0 ? steps : [step]).filter(takesWeaveDown);
    if (guarded.length === 0 || comesBackAlone(step)) return step;
    const reached = index === 0 ? hosts : hosts.filter(({ address }) => stepHosts(step).includes(address));
    return { ...step, preconditions: [...step.preconditions, checkFor(guarded, reached)] };
  });
}
