import { rangesOverlap } from '../../host/address.ts';
import { isUp, type RelatedUnit } from '../../host/applications/units.ts';
import { relinkCommands, survivesReset } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { quote } from '../../remote/quote.ts';
import { type ContainerAction, typedAction } from '../../remote/revive.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import { typedSystemctl } from '../../remote/unit.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { containersOn, unitOn } from '../checks/running.ts';
import type { Attachment } from './baseline.ts';
import type { Comparison } from './compare.ts';
import { isRestarting } from './health.ts';
import { isRunning, type SeenContainer, workloadOn } from './workload.ts';

// Chooses the commands that bring an application back. No verdict depends on them.

/**
 * Returns the addresses with which to attach a container again. They may be fixed ones, so it asks for the same, unless
 * weave has forgotten them or given one away. Weave then chooses in its default subnet.
 */
function addressesToClaim(
  context: CheckContext,
  host: HostAddress,
  { addresses }: Attachment,
  wasReset: boolean,
): readonly string[] {
  const subnet = lookUpHost(context, host).report?.ipam?.defaultSubnet ?? '';
  const prefixLength = (cidr: string) => cidr.split('/')[1];
  const isDefault = (address: string) =>
    prefixLength(address) === prefixLength(subnet) && rangesOverlap(address, subnet);
  const isTaken = (address: string) =>
    workloadOn(context, host).containers?.some(({ link }) => link?.addresses.includes(address));
  return addresses.every(isDefault) && (wasReset || addresses.some(isTaken)) ? [] : addresses;
}

/** Returns what brings a container back that no unit runs. */
export function containerActions(
  context: CheckContext,
  host: HostAddress,
  container: SeenContainer,
  before: Attachment | null,
  wasReset: boolean,
): readonly ContainerAction[] {
  const { name, isTask } = container;
  // A task that is started by hand would run beside its replacement.
  if (isTask && !(isRunning(container) && before?.method === 'attach')) return [];
  const start = isRunning(container) ? [] : [{ verb: 'start', name } as const];
  switch (before?.method) {
    case 'proxy':
    case 'sidecar':
      return isRunning(container) ? [{ verb: 'restart', name }] : start;
    case 'attach':
      return [
        ...start,
        { verb: 'attach', name, addresses: addressesToClaim(context, host, before, wasReset) },
      ];
    case 'plugin':
      return wasReset || isRunning(container) ? [{ verb: 'connect', name }, ...start] : start;
    default:
      return start;
  }
}

function startUnitCommands(unit: RelatedUnit): readonly string[] {
  if (unit.load !== 'loaded' || isRestarting(unit)) return [];
  const start = typedSystemctl(isUp(unit) ? 'restart' : 'start', unit.name);
  // It may have reached its start limit.
  return unit.active === 'failed' ? [typedSystemctl('reset-failed', unit.name), start] : [start];
}

/** Returns what a person can run on its host for an application that is not back; null if it must be recreated. */
export function repairCommands(
  context: CheckContext,
  { host, application, current, verdict }: Comparison,
  wasReset: boolean,
): readonly string[] | null {
  if (verdict.state !== 'failed' && verdict.state !== 'lost') return [];
  if (application.kind === 'unit') {
    const unit = unitOn(context, host, application.name);
    return unit?.load === 'loaded'
      ? [`journalctl -n 20 -u ${quote(unit.name)}`, ...startUnitCommands(unit)]
      : [];
  }
  if (current?.status === 'restarting') return [`docker logs --tail 20 ${current.name}`];
  if (current?.status === 'paused') return [`docker unpause ${current.name}`];
  const owner = unitOn(context, host, application.unit);
  if (owner) return startUnitCommands(owner);
  if (!current) return null;
  if (current.link?.brokenLink) return relinkCommands(current.link);
  const { attachment } = application;
  const lacksEntryPoint =
    wasReset && attachment?.method === 'proxy' && !survivesReset(containersOn(context, host), current.id);
  if (lacksEntryPoint) return null;
  return containerActions(context, host, current, attachment, wasReset).map((action) =>
    typedAction(action, weaveOn(context.view, host)),
  );
}
