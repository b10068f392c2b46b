import { rangesOverlap } from '../../host/address.ts';
import { isUp, type RelatedUnit } from '../../host/applications/units.ts';
import { relinkCommands, survivesReset } from '../../host/containers.ts';
import { knownValue } from '../../host/facts/known.ts';
import { quote } from '../../remote/quote.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { Attachment } from './baseline.ts';
import type { Comparison } from './compare.ts';
import { isRestarting } from './health.ts';
import { unitOn } from './running.ts';
import { typedSystemctl } from './stopped-units.ts';
import { isRunning, type SeenContainer } from './workload.ts';

// Chooses the commands that bring an application back. No verdict depends on them.

/** Weave gives an address in its default `subnet` by itself. */
function attachCommand(name: string, { addresses }: Attachment, subnet: string): string {
  const prefixLength = (cidr: string) => cidr.split('/')[1];
  const isDefault = (address: string) =>
    prefixLength(address) === prefixLength(subnet) && rangesOverlap(address, subnet);
  return addresses.every(isDefault) ? `weave attach ${name}` : `weave attach ${addresses.join(' ')} ${name}`;
}

function containerCommands(
  container: SeenContainer,
  before: Attachment | null,
  subnet: string,
  wasReset: boolean,
) {
  const { name, link } = container;
  if (link?.brokenLink) return relinkCommands(link);
  const start = isRunning(container) ? [] : [`docker start ${name}`];
  switch (before?.method) {
    case 'proxy':
    case 'sidecar':
      return isRunning(container) ? [`docker restart ${name}`] : start;
    case 'attach':
      return [...start, attachCommand(name, before, subnet)];
    case 'plugin':
      return wasReset || isRunning(container) ? [`docker network connect weave ${name}`, ...start] : start;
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
  const { report, facts } = lookUpHost(context, host);
  const { attachment } = application;
  const lacksEntryPoint =
    wasReset && attachment?.method === 'proxy' && !survivesReset(knownValue(facts?.containers), current.id);
  if (lacksEntryPoint && !current.link?.brokenLink) return null;
  return containerCommands(current, attachment, report?.ipam?.defaultSubnet ?? '', wasReset);
}
