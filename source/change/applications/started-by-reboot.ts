import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg, shellRef } from '../../base/text/message.ts';
import type { ContainerState } from '../../host/applications/container-states.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import { quote } from '../../remote/quote.ts';
import { type ContainerRisk, listSome } from '../checks/network/containers.ts';
import { runningContainers, type Workload, workloadOn } from './workload.ts';

// Foresees what is stopped now and runs again after a reboot, such as an old version that was kept for a rollback.

/** At its own start, Docker treats a container as if it had just exited. Only `unless-stopped` remembers a stop. */
function isStartedByDocker({ status, restartPolicy, restartCount, exit }: ContainerState): boolean {
  if (status !== 'exited') return false;
  const [policy, maxRetries] = restartPolicy.split(':');
  if (policy !== 'on-failure') return policy === 'always';
  return exit.code !== 0 && restartCount < (Number(maxRetries) || Number.POSITIVE_INFINITY);
}

/** A unit that has never run may fail a condition, and one that ends like a job is meant to run at every boot. */
const isStartedBySystemd = (unit: RelatedUnit, workload: Workload): boolean =>
  unit.isEnabled &&
  unit.runsContainers &&
  ['inactive', 'failed'].includes(unit.active) &&
  unit.activeAt !== null &&
  unit.triggeredBy.length === 0 &&
  (!unit.isOneshot || unit.remainsAfterExit) &&
  !runningContainers(workload).some((container) => container.unit === unit.name);

const STARTERS = [
  {
    find: ({ containers = [] }: Workload) => containers.filter(isStartedByDocker),
    one: 'a stopped container with a restart policy',
    several: 'stopped containers with a restart policy',
    remedy: 'docker update --restart no',
  },
  {
    find: (workload: Workload) =>
      [...(workload.units?.values() ?? [])].filter((unit) => isStartedBySystemd(unit, workload)),
    one: 'a stopped unit that is enabled',
    several: 'stopped units that are enabled',
    remedy: 'systemctl disable',
  },
] as const;

export const startsByReboot: ContainerRisk = (context, hosts) => {
  const warnings = STARTERS.flatMap(({ find, one, several, remedy }): readonly Message[] => {
    const found = hosts
      .map((id) => ({
        id,
        names: find(workloadOn(context, id))
          .map(({ name }) => name)
          .sort(),
      }))
      .filter(({ names }) => names.length > 0);
    return groupsBy(found, ({ names }) => names.join()).map((same) => {
      const { names } = same[0];
      const command = shellRef([remedy, ...names.map(quote)].join(' '));
      return msg`A reboot of ${listHosts(same)} starts ${names.length > 1 ? several : one}: ${listSome(names, ', ')}. To prevent that, run there: ${command}.`;
    });
  });
  return warnings.length > 0 ? joinMessages(warnings) : null;
};
