import { listHosts, plural } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';
import { describeContainers, RESTART_SECONDS, unitResetsWeave } from '../checks/network/containers.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-steps.ts';
import { commandOf, receivingHosts, type Step, stepUndo } from '../steps/step.ts';

/** A loss of the weave network for the containers of some hosts. */
export type Outage = {
  readonly hosts: readonly HostAddress[];
  /** An estimate in seconds, if the same confirmation also starts weave again. */
  readonly lasts: number | 'until-started' | 'for-good';
};

/** Whether one of these steps can't be undone. */
export const isIrreversible = ({ context }: Run, steps: readonly Step[]): boolean =>
  steps.some((step) => stepUndo(step, context).kind === 'impossible');

/** Returns the outage caused by `steps`, which a person confirms together. Null if they leave weave running. */
export const outageOf = (run: Run, steps: readonly Step[]): Outage | null => {
  const withEffect = (list: readonly Step[], ...effects: readonly string[]) =>
    list.filter((candidate) => effects.includes(commandOf(candidate)?.weave ?? ''));
  const disruptive = withEffect(steps, 'stops', 'restarts', 'resets');
  const hosts = [...new Set(disruptive.flatMap((step) => receivingHosts(step, run.context)))];
  if (hosts.length === 0) return null;
  // A stop is final if any step of the change resets that host, even one that is confirmed later.
  if (withEffect(allSteps(run), 'resets').some(({ on }) => on === hosts[0]))
    return { hosts, lasts: 'for-good' };
  // Peers that restart together get one command. A single peer gets a stop and a start.
  if (withEffect(steps, 'restarts').length > 0) return { hosts, lasts: RESTART_SECONDS.together };
  return { hosts, lasts: withEffect(steps, 'starts').length > 0 ? RESTART_SECONDS.alone : 'until-started' };
};

function describeDuration(lasts: Outage['lasts'], slowness: number): string {
  if (lasts === 'for-good') return 'for good';
  if (lasts === 'until-started') return 'until weave is started again';
  return slowness > 1 ? `for about ${lasts} s, or longer on a slow host` : `for about ${lasts} s`;
}

/**
 * Says whose containers these steps cut off, and for how long. Null if they cut none off, as where weave is
 * down already.
 */
export const describeOutage = (run: Run, steps: readonly Step[]): Message | null => {
  const outage = outageOf(run, steps);
  const { context } = run;
  if (outage === null || context === null) return null;
  const { lasts } = outage;
  const hosts = outage.hosts.filter((id) => lasts === 'for-good' || !isWeaveStopped(context, id));
  const isResetByUnit = hosts.every((id) => unitResetsWeave(context, id));
  const time = describeDuration(isResetByUnit ? 'for-good' : lasts, waitFactor(context.view));
  if (hosts.some((id) => !lookUpHost(context, id).facts?.containers?.known))
    return msg`The containers on ${listHosts(hosts)} lose the weave network ${time}.`;
  const { total, occupied, names } = describeContainers(context, hosts);
  if (total === 0) return null;
  const verb = total === 1 ? 'loses' : 'lose';
  return msg`${plural(total, 'container')} on ${listHosts(occupied)} ${verb} the weave network ${time}: ${names}.`;
};
