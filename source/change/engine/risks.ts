import { addedHosts } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { isWeaveStopped } from '../checks/host-lookup.ts';
import { unitResetsWeave } from '../checks/network/containers.ts';
import { containersStoppingWithWeave } from '../checks/running.ts';
import { estimateRestart } from '../outages/estimate.ts';
import {
  commandOf,
  isHostWork,
  type JointOutage,
  preparationOf,
  receivingHosts,
  type Step,
  stepHosts,
} from '../steps/step.ts';
import { isUnreachable } from './absence.ts';
import type { Run } from './run.ts';
import { allSteps } from './run-update.ts';

// What a person risks by confirming some steps, as data. It follows from what their actions declare to do to weave.

/** A loss of the weave network for the containers of some hosts. */
export type Outage = {
  readonly hosts: readonly HostAddress[];
  /** An estimate in seconds, if the same confirmation also starts weave again. `for-good` stands for any reset. */
  readonly lasts: number | 'until-started' | 'for-good';
};

const withEffect = (steps: readonly Step[], ...effects: readonly string[]): readonly Step[] =>
  steps.filter((step) => effects.includes(commandOf(step)?.weave ?? ''));

const receiversOf = (steps: readonly Step[], context: CheckContext | null): readonly HostAddress[] => [
  ...new Set(steps.flatMap((step) => receivingHosts(step, context))),
];

/** Whether the unit of a host resets weave, or any step of the change does, even one that is confirmed later. */
const willBeReset = (run: Run, id: HostAddress): boolean => {
  if (run.context !== null && unitResetsWeave(run.context, id)) return true;
  return withEffect(allSteps(run), 'resets').some(({ on }) => on === id);
};

const timeUntilBack = ({ context }: Run, steps: readonly Step[], hosts: Outage['hosts']): Outage['lasts'] => {
  // Peers that restart together get one command. A single peer gets a stop and a start.
  if (withEffect(steps, 'restarts').length > 0) return estimateRestart(context, hosts, 'together');
  if (withEffect(steps, 'starts').length > 0 && !steps.some(isHostWork))
    return estimateRestart(context, hosts, 'alone');
  return 'until-started';
};

/** Returns the outages caused by `steps`, which a person confirms together. None if they leave weave running. */
export const outagesOf = (run: Run, steps: readonly Step[]): readonly Outage[] => {
  const hosts = receiversOf(withEffect(steps, 'stops', 'restarts', 'resets'), run.context);
  const outages: Outage[] = [
    { hosts: hosts.filter((id) => willBeReset(run, id)), lasts: 'for-good' },
    { hosts: hosts.filter((id) => !willBeReset(run, id)), lasts: timeUntilBack(run, steps, hosts) },
  ];
  return outages.filter((outage) => outage.hosts.length > 0);
};

/** Returns those outages without the hosts that lose nothing, because their weave is down already. */
export const lossesOf = (run: Run, context: CheckContext, steps: readonly Step[]): readonly Outage[] =>
  outagesOf(run, steps).flatMap(({ lasts, hosts: all }) => {
    const hosts = all.filter((id) => lasts === 'for-good' || !isWeaveStopped(context, id));
    return hosts.length > 0 ? { lasts, hosts } : [];
  });

/** Returns the outage that begins with the preparation of `steps` already; null if they have none. */
export const jointOutageIn = (run: Run, steps: readonly Step[]): JointOutage | null =>
  steps
    .map((step) => run.context && preparationOf(allSteps(run), step)?.prepares?.outage(run.context))
    .find(Boolean) ?? null;

/** Returns all that a question about these steps warns of. */
export function risksOf(run: Run, context: CheckContext, steps: readonly Step[]) {
  const stops = withEffect(steps, 'stops', 'restarts').filter(({ staysStopped }) => !staysStopped);
  return {
    drain: jointOutageIn(run, steps),
    losses: lossesOf(run, context, steps),
    /** The containers that a restart doesn't only cut off, but stops with their units. */
    stopped: receiversOf(stops, context).flatMap((host) =>
      containersStoppingWithWeave(context, host).map((name) => ({ name, host })),
    ),
    /** The hosts on which weave stays stopped if the console is lost. */
    unfinished: withEffect(stops, 'stops').flatMap((step) => (step.job ? [] : stepHosts(step))),
    /** The hosts that the change adds, and that have stopped answering. The steps on other peers don't notice that. */
    silent: addedHosts(context.view.change).filter((id) => isUnreachable(context, id)),
  };
}

export type Risks = ReturnType<typeof risksOf>;
