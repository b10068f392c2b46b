import { hostsWithVerb } from '../base/text/formatting.ts';
import { msg } from '../base/text/message.ts';
import { describeFailedStep, describeWork } from '../cluster/describe/maintenance.ts';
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

/**
 * Notes the hosts in maintenance, or warns of a failed step. It stands for all that `isPlanned` hides. That stays hidden
 * after a failure, since its advice would have a colleague repair a host that the change still holds.
 */
export function reportMaintenance(context: FindingContext): readonly RawFinding<FindingId>[] {
  if (!context.maintenance) return [];
  const hosts = [...hostsInMaintenance(context)];
  const { failedStep, who } = context.maintenance;
  const work = `${describeWork(context.maintenance)}.`;
  if (failedStep)
    return [
      {
        id: 'being-changed',
        severity: 'warning',
        subject: ['failed-step'],
        peers: hosts,
        title: 'A step of the change has failed',
        because: `${describeFailedStep(failedStep)}. ${work}`,
        remedy: `Talk to ${who} before you touch a host: the change still holds the lock.`,
      },
    ];
  return findingAbout(hosts, {
    id: 'being-changed',
    severity: 'info',
    subject: ['maintenance'],
    title: msg`${hostsWithVerb(hosts, 'is', 'are')} in maintenance`,
    because: work,
    remedy: 'This is planned work, and needs no repair.',
  });
}
