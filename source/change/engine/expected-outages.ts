import type { HostAddress } from '../../host/inventory.ts';
import { unitResetsWeave } from '../checks/network/containers.ts';
import { estimateRestart } from '../outages/estimate.ts';
import { commandOf, receivingHosts, type Step } from '../steps/step.ts';
import type { Run } from './run.ts';
import { allSteps } from './run-update.ts';

// A step's action declares what it does to weave: `stops`, `starts`, `restarts` or `resets`.

/** A loss of the weave network for the containers of some hosts. */
export type Outage = {
  readonly hosts: readonly HostAddress[];
  /** An estimate in seconds, if the same confirmation also starts weave again. `for-good` stands for any reset. */
  readonly lasts: number | 'until-started' | 'for-good';
};

export const withEffect = (steps: readonly Step[], ...effects: readonly string[]): readonly Step[] =>
  steps.filter((step) => effects.includes(commandOf(step)?.weave ?? ''));

/** Whether the unit of a host resets weave, or any step of the change does, even one that is confirmed later. */
const willBeReset = (run: Run, id: HostAddress): boolean => {
  if (run.context !== null && unitResetsWeave(run.context, id)) return true;
  return withEffect(allSteps(run), 'resets').some(({ on }) => on === id);
};

const timeUntilBack = ({ context }: Run, steps: readonly Step[], hosts: Outage['hosts']): Outage['lasts'] => {
  // Peers that restart together get one command. A single peer gets a stop and a start.
  if (withEffect(steps, 'restarts').length > 0) return estimateRestart(context, hosts, 'together');
  if (withEffect(steps, 'starts').length > 0) return estimateRestart(context, hosts, 'alone');
  return 'until-started';
};

/** Returns the outages caused by `steps`, which a person confirms together. None if they leave weave running. */
export const outagesOf = (run: Run, steps: readonly Step[]): readonly Outage[] => {
  const disruptive = withEffect(steps, 'stops', 'restarts', 'resets');
  const hosts = [...new Set(disruptive.flatMap((step) => receivingHosts(step, run.context)))];
  const outages: Outage[] = [
    { hosts: hosts.filter((id) => willBeReset(run, id)), lasts: 'for-good' },
    { hosts: hosts.filter((id) => !willBeReset(run, id)), lasts: timeUntilBack(run, steps, hosts) },
  ];
  return outages.filter((outage) => outage.hosts.length > 0);
};
