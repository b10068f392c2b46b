import { listHosts, plural } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { findDependents } from '../../host/applications/dependents.ts';
import { isUp } from '../../host/applications/units.ts';
import type { Container } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { isWeaveStopped } from '../checks/host-lookup.ts';
import {
  attachedContainers,
  type ContainerRisk,
  containerCheck,
  listSome,
  lossByResettingUnit,
  unitResetsWeave,
} from '../checks/network/containers.ts';
import { applicationsOn, containerStatesOn, unitOn } from '../checks/running.ts';
import { listApplications } from './list.ts';
import { startsByReboot } from './started-by-reboot.ts';
import { runningContainers, workloadOn } from './workload.ts';

// Foresees which containers won't come back by themselves after a reboot of their host.

/** Returns why a container won't be on the weave network after a reboot of its host; null if it will. */
const whyLostByReboot = ({ method, restartPolicy }: Container): string | null => {
  if (method === 'attach') return 'attached by hand';
  // At boot, Docker needs the plugin to start this container, and gives up before systemd has started weave.
  if (method === 'plugin') return 'on --net weave';
  if (restartPolicy === null) return 'restart policy not known';
  if (restartPolicy === 'always' || restartPolicy === 'unless-stopped') return null;
  return `restart policy ${restartPolicy}`;
};

/** Whether a unit starts the container after a reboot: at boot once weave runs, or because the change starts it. */
function isStartedByUnit(context: CheckContext, id: HostAddress, container: Container): boolean {
  const facts = applicationsOn(context, id);
  const state = containerStatesOn(context, id)?.find((one) => one.id === container.id);
  const owner = unitOn(context, id, state?.unit ?? null);
  if (!facts || !owner || !isUp(owner) || owner.isTransient) return false;
  return findDependents(facts).all.includes(owner) || (owner.isEnabled && container.method !== 'attach');
}

/** Returns the services on a host that are off the weave network, and that no unit or restart policy starts again. */
function unkeptBystanders(context: CheckContext, host: HostAddress) {
  const workload = workloadOn(context, host);
  const ids = listApplications(workload).flatMap((one) =>
    one.kind === 'container' && !one.attachment && one.unit === null && one.role !== 'job' ? one.id : [],
  );
  return runningContainers(workload).filter((one) => ids.includes(one.id) && !one.hasRestartPolicy);
}

/** Returns the containers that a reboot leaves behind, and whether the change can offer to bring each back. */
export const leftByReboot = (context: CheckContext, hosts: readonly HostAddress[]) =>
  hosts.flatMap((host) => {
    const attached = (unitResetsWeave(context, host) ? [] : attachedContainers(context, host))
      .filter((container) => !isStartedByUnit(context, host, container))
      .map((container) => ({ ...container, why: whyLostByReboot(container) }));
    const others = unkeptBystanders(context, host).map((one) => ({ ...one, why: 'restart policy no' }));
    return [...attached, ...others].flatMap(({ id, name, why }) => {
      const state = containerStatesOn(context, host)?.find((one) => one.id === id);
      if (why === null || state?.isTask) return [];
      const isOffered = state !== undefined && !state.isAutoRemoved && state.unit === null;
      return { host, name, why: state?.isAutoRemoved ? 'deleted by --rm' : why, isOffered };
    });
  });

export function describeLeftByReboot(left: ReturnType<typeof leftByReboot>): Message | null {
  if (left.length === 0) return null;
  const hosts = listHosts([...new Set(left.map(({ host }) => host))]);
  const names = listSome(
    left.map(({ name, why }) => `${name} (${why})`),
    ', ',
  );
  return msg`If you reboot ${hosts}, ${plural(left.length, 'container')} won't come back without help: ${names}.`;
}

const lossByReboot: ContainerRisk = (context, hosts) =>
  describeLeftByReboot(leftByReboot(context, hosts).filter(({ isOffered }) => !isOffered));

/**
 * Warns of the containers that won't be back after a restart of weave on these hosts, or after their reboot, and of the
 * stopped ones that a reboot starts.
 */
export const warnOfContainersAtMaintenance = (ids: readonly HostAddress[]): Check =>
  containerCheck(
    ids,
    msg`Each container on ${listHosts(ids)} comes back by itself, or this change can bring it back`,
    (context, id) => !isWeaveStopped(context, id),
    [lossByResettingUnit, lossByReboot, startsByReboot],
  );
