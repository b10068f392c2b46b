import { groupsBy } from '../../base/majority.ts';
import { hostsWithVerb, listHosts, listUpTo, plural } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { attachedContainers, describeContainers } from '../checks/network/containers.ts';
import { lossesOf, type Outage, type Risks } from '../engine/risks.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { describeJointDrain } from '../hooks/joint-drain.ts';
import { distinctNames } from '../row.ts';
import { type Step, startsWeave, stepHosts, stepUndo } from '../steps/step.ts';
import { buildTasks } from '../tasks/tasks.ts';

// Says what the operator risks by confirming some steps: whether one can't be undone, and whose containers lose
// the weave network for how long.

/** Whether one of these steps can't be undone. */
export const isIrreversible = ({ context }: Run, steps: readonly Step[]): boolean =>
  steps.some((step) => stepUndo(step, context).kind === 'impossible');

/** Returns the outages of a whole change, with those of the same length as one. `order` is a clause about their hosts. */
export function plannedOutages(
  run: Run,
  context: CheckContext,
): readonly (Outage & { readonly order: string })[] {
  const outages = buildTasks(run).flatMap(({ steps }) => lossesOf(run, context, steps));
  return groupsBy(outages, ({ lasts }) => (typeof lasts === 'number' ? 'timed' : lasts)).map((alike) => {
    // Hosts differ in speed, and the slowest stands for all.
    const { lasts } = alike.reduce((longest, one) => (one.lasts > longest.lasts ? one : longest));
    const hosts = [...new Set(alike.flatMap((outage) => outage.hosts))];
    const order = alike.length > 1 ? ', one host at a time' : ', all at the same time';
    return { hosts, lasts, order: hosts.length > 1 && lasts !== 'for-good' ? order : '' };
  });
}

export const areContainersKnown = (context: CheckContext, hosts: readonly HostAddress[]): boolean =>
  hosts.every((id) => lookUpHost(context, id).facts?.containers.known);

/** Says how long an outage lasts. `slowness` is above 1 if a host is slow now. */
export function describeDuration(lasts: Outage['lasts'], slowness = 1): string {
  if (lasts === 'for-good') return 'for good';
  if (lasts === 'until-started') return 'until weave is started again';
  return slowness > 1 ? `for about ${lasts} s, or longer on a slow host` : `for about ${lasts} s`;
}

/** Says how long containers are cut off by a reset after which weave starts again. Its proxy attaches those that still run. */
function describeReturn(context: CheckContext, hosts: readonly HostAddress[]): string {
  const { containers, total } = describeContainers(context, hosts);
  const proxied = containers.filter(({ method }) => method === 'proxy').length;
  const areAllListed = containers.length === total && areContainersKnown(context, hosts);
  if (areAllListed && proxied === total) return 'until weave is back, and may get another address';
  return areAllListed && proxied === 0
    ? 'until attached again by hand'
    : "until attached again, by weave's proxy or by hand";
}

/** Says how long the containers of an outage are without the weave network. */
export function describeTimeWithout(run: Run, context: CheckContext, { hosts, lasts }: Outage): string {
  const started = allSteps(run).filter(startsWeave).flatMap(stepHosts);
  const rejoins = lasts === 'for-good' && hosts.every((id) => started.includes(id));
  return rejoins ? describeReturn(context, hosts) : describeDuration(lasts, waitFactor(context.view));
}

/** Returns the names of the containers on these hosts, with their hosts where two have the same. */
export const containerNames = (context: CheckContext, hosts: readonly HostAddress[]): readonly Message[] =>
  distinctNames(
    hosts.flatMap((host) => attachedContainers(context, host).map(({ name }) => ({ name, host }))),
  );

const MAX_NAMED = 5;

/** Says that the containers on these hosts lose the weave network for that `time`. Null if they have none. */
export function describeLoss(
  context: CheckContext,
  hosts: readonly HostAddress[],
  time: string,
  names: Message = describeContainers(context, hosts).names,
): Message | null {
  if (!areContainersKnown(context, hosts))
    return msg`The containers on ${listHosts(hosts)} lose the weave network ${time}.`;
  const { total, occupied } = describeContainers(context, hosts);
  if (total === 0) return null;
  const verb = total === 1 ? 'loses' : 'lose';
  return msg`${plural(total, 'container')} on ${listHosts(occupied)} ${verb} the weave network ${time}: ${names}.`;
}

/** Says whose containers are cut off, and for how long. Null if there are none. */
export const describeOutage = (
  run: Run,
  context: CheckContext,
  outages: readonly Outage[],
): Message | null => {
  const losses = outages.flatMap(({ lasts, hosts }) => {
    const names = listUpTo(
      containerNames(context, hosts),
      MAX_NAMED,
      describeContainers(context, hosts).total,
    );
    return describeLoss(context, hosts, describeTimeWithout(run, context, { hosts, lasts }), names) ?? [];
  });
  return losses.length === 0 ? null : joinMessages(losses);
};

function describeStopped(names: readonly Message[]): Message | null {
  if (names.length === 0) return null;
  return names.length === 1
    ? msg`${names[0]} also stops with its unit, and stays down until the unit is started again.`
    : msg`${listUpTo(names, 3)} also stop with their units, and stay down until the units are started again.`;
}

/** Returns the warnings of a question, one for each kind of risk. */
export const describeRisks = (
  run: Run,
  context: CheckContext,
  { drain, losses, stopped, unfinished, silent }: Risks,
): readonly Message[] =>
  [
    drain && describeJointDrain(drain),
    describeOutage(run, context, losses),
    describeStopped(distinctNames(stopped)),
    unfinished.length > 0 &&
      msg`${listHosts(unfinished)} can't finish alone: if this console is lost, weave stays stopped.`,
    silent.length > 0 &&
      msg`${hostsWithVerb(silent, "doesn't", "don't")} answer now. If you go on, the cluster may get a peer that is down.`,
  ].flatMap((text) => text || []);
