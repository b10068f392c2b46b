import { listHosts, plural } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';
import { describeContainers, RESTART_SECONDS } from '../checks/network/containers.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-steps.ts';
import { commandOf, receivingHosts, type Step, stepUndo } from '../steps/step.ts';

/** The hosts whose containers lose the weave network, and for about how many seconds, if the console brings it back at once. */
export type Outage = {
  readonly hosts: readonly HostAddress[];
  readonly lasts: number | 'until-started' | 'for-good';
};

/** Whether one of these steps can't be undone. */
export const isIrreversible = ({ context }: Run, steps: readonly Step[]): boolean =>
  steps.some((one) => stepUndo(one, context).kind === 'impossible');

/** Returns the outage that these steps of one question cause, or null if they leave weave running. */
export const outageOf = (run: Run, steps: readonly Step[]): Outage | null => {
  const doing = (list: readonly Step[], ...effects: readonly string[]) =>
    list.filter((one) => effects.includes(commandOf(one)?.weave ?? ''));
  const cutting = doing(steps, 'stops', 'restarts', 'resets');
  const hosts = [...new Set(cutting.flatMap((one) => receivingHosts(one, run.context)))];
  if (hosts.length === 0) return null;
  if (doing(allSteps(run), 'resets').some(({ on }) => on === hosts[0])) return { hosts, lasts: 'for-good' };
  if (doing(steps, 'restarts').length > 0) return { hosts, lasts: RESTART_SECONDS.together };
  return { hosts, lasts: doing(steps, 'starts').length > 0 ? RESTART_SECONDS.alone : 'until-started' };
};

/** Says whose containers these steps cut off, and for how long. Null if they cut none off, as where weave is down already. */
export const describeOutage = (run: Run, steps: readonly Step[]): Message | null => {
  const [outage, { context }] = [outageOf(run, steps), run];
  if (outage === null || context === null) return null;
  const { lasts } = outage;
  const hosts = outage.hosts.filter((id) => lasts === 'for-good' || !isWeaveStopped(context, id));
  const slow = waitFactor(context.view) > 1 ? ', or longer on a slow host' : '';
  const time =
    typeof lasts === 'number'
      ? `for about ${lasts} s${slow}`
      : { 'for-good': 'for good', 'until-started': 'until weave is started again' }[lasts];
  if (hosts.some((id) => !lookUpHost(context, id).facts?.containers?.known))
    return msg`The containers on ${listHosts(hosts)} lose the weave network ${time}.`;
  const { total, occupied, names } = describeContainers(context, hosts);
  if (total === 0) return null;
  return msg`${plural(total, 'container')} on ${listHosts(occupied)} ${total === 1 ? 'loses' : 'lose'} the weave network ${time}: ${names}.`;
};
