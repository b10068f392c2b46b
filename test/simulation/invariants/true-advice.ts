import { allHosts, type ClusterView } from '../../../source/cluster/cluster-view.ts';
import { syncSources } from '../../../source/cluster/describe/sync-sources.ts';
import { hasAddressConflict } from '../../../source/cluster/ipam/quorum.ts';
import { collectFindings, type Finding, isDanger } from '../../../source/findings/index.ts';
import { type Offer, offersOf } from '../bad-day/advice.ts';
import type { Site } from '../person.ts';
import { addressOf } from '../world/host.ts';
import { listIn } from './files.ts';
import { troublesOf } from './owners.ts';

/** Says how a change would go against what people have done with a host; null if it wouldn't. */
export function harmOf({ kind, target, newHosts = [] }: Offer, view: ClusterView, { hosts, history }: Site) {
  const word = target ?? (kind === 'align' ? syncSources(view)[0]?.id : null);
  const host = hosts.find(({ words }) => words.includes(word ?? ''));
  if (host === undefined) return null;
  const listOf = ({ environmentFile } = host) => listIn(environmentFile, hosts) ?? [];
  const members = hosts.filter(({ address }) => history.members.has(address));
  const isWithoutData = host.machine.host.volume === null;
  const joining = [
    ...newHosts.map((one) => addressOf(hosts, one)),
    ...(kind === 'add-peer' || kind === 'restart-peer' || (kind === 'wipe-peer' && isWithoutData)
      ? [host.address]
      : []),
    ...(kind === 'align' ? listOf().filter((one) => members.some((on) => !listOf(on).includes(one))) : []),
  ];
  const back = joining.find((address) => history.gone.has(address));
  if (back) return `brings the removed ${back} back`;
  // A sync writes only the files of hosts that have a row.
  const synced = members.filter(({ words }) => view.peers.some(({ id }) => words.includes(id)));
  const isDropped = ({ address, weaver }: typeof host) =>
    weaver !== null &&
    address !== host.address &&
    !listOf().includes(address) &&
    synced.some((on) => listOf(on).includes(address));
  const dropped = kind === 'align' ? members.find(isDropped) : undefined;
  if (dropped) return `takes the working ${dropped.id} out of PEERS`;
  const stops = ['remove-peer', 'reclaim-peer', 'wipe-peer'].includes(kind);
  return stops && host.weaver !== null && members.includes(host) ? `stops the working ${host.id}` : null;
}

/** Returns the harm of a finding's key, or of its advice if that leaves no choice. */
function forcedHarm(finding: Finding, view: ClusterView, site: Site): string | null {
  const harms = offersOf(finding).map((offer) => harmOf(offer, view, site));
  const hasKey = (finding.fix ?? finding.finish) !== undefined;
  return hasKey || !harms.includes(null) ? (harms[0] ?? null) : null;
}

/** Holds the dashboard against the hosts: it calls stale those that are, and forces nobody to undo what people did. */
export function judgeAdvice(view: ClusterView, site: Site): void {
  const { hosts, log } = site;
  const findings = collectFindings(view);
  const violate = (text: string) =>
    log.violate(
      'true-advice',
      `${text} The findings: ${findings.map(({ title }) => title).join('; ') || 'none'}.`,
    );
  const rivals = troublesOf(hosts).flatMap(({ owners }) => owners);
  const watched = allHosts(view).map(({ peer }) => addressOf(hosts, peer.address));
  log.count('dashboards judged', rivals.length > 0 ? 'with stale data' : 'without stale data');
  if (rivals.length === 0 && hasAddressConflict(view))
    violate('No address has two owners, and a host is called stale.');
  if (
    rivals.length > 0 &&
    rivals.every(({ address }) => watched.includes(address)) &&
    !findings.some(isDanger)
  )
    violate('A host has stale data, and nothing is critical.');
  for (const finding of findings) {
    const harm = forcedHarm(finding, view, site);
    if (harm !== null) violate(`The advice for "${finding.title}" ${harm}.`);
  }
}
