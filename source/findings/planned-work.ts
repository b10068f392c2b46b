import { hostsWithVerb } from '../base/text/formatting.ts';
import { msg } from '../base/text/message.ts';
import { describeWork } from '../cluster/describe/maintenance.ts';
import { hostsInMaintenance, isInMaintenance } from '../cluster/maintenance.ts';
import { type FindingContext, findingAbout, type RawFinding } from './finding.ts';
import { type FindingId, traitsOf } from './table.ts';

/**
 * Whether planned work explains a finding: it is about hosts in maintenance alone, or about settings while the work
 * edits them. No work plans a refused login, or addresses that are used twice.
 */
export function isPlanned(context: FindingContext, finding: RawFinding<FindingId>): boolean {
  const { severity, peers, aliases = [], culprits = peers, denies, mayPass } = finding;
  const { isDanger, isAboutSettings } = traitsOf(finding);
  if (!context.maintenance || (denies === 'login' && !mayPass)) return false;
  if (isAboutSettings && context.maintenance.edits) return true;
  if (isDanger && severity === 'critical') return false;
  const isInTurn = (id: string) => isInMaintenance(context, id);
  return culprits.length > 0 ? culprits.every(isInTurn) : aliases.some(isInTurn);
}

/** Notes the hosts in maintenance. It stands for all that `isPlanned` hides. */
export function reportMaintenance(context: FindingContext) {
  if (!context.maintenance) return [];
  const hosts = [...hostsInMaintenance(context)];
  return findingAbout(hosts, {
    id: 'being-changed',
    severity: 'info',
    subject: ['maintenance'],
    title: msg`${hostsWithVerb(hosts, 'is', 'are')} in maintenance`,
    because: `${describeWork(context.maintenance)}.`,
    remedy: 'This is planned work, and needs no repair.',
  });
}
