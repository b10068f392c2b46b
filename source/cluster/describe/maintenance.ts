import { plural } from '../../base/text/formatting.ts';
import type { ClusterView, Maintenance } from '../cluster-view.ts';
import { hostsInMaintenance } from '../maintenance.ts';
import { hostDisplayName, type StatusText } from './peer-status.ts';

/** The most characters of host names in a headline. Longer ones are only counted. */
const MAX_NAMES_LENGTH = 20;

/** Says who does what, why and since when: `anna@laptop since 10:02 UTC: Patch all hosts, host 2 of 5 (CHG-7)`. */
export const describeWork = ({ who, since, title, position, reason }: Maintenance): string =>
  `${who} since ${since.slice(11, 16)} UTC: ${title}${position && `, ${position}`}${reason && ` (${reason})`}`;

export const describeFailedStep = (title: string): string =>
  `"${title}" has failed, and waits for the operator`;

/** Returns the headline for planned work; null if there is none that has a host out of service or edits files. */
export function maintenanceHeadline(view: ClusterView): StatusText | null {
  const hosts = [...hostsInMaintenance(view)];
  const short = 'maintenance';
  if (hosts.length === 0) return view.maintenance?.edits ? { tone: 'info', text: short } : null;
  const names = hosts.map((id) => hostDisplayName(view, id)).join(' ');
  const who = names.length > MAX_NAMES_LENGTH || hosts.length > 3 ? plural(hosts.length, 'host') : names;
  return { tone: 'info', text: `${who} in maintenance`, short };
}
