import type { BridgeFacts, UnjudgedFilter } from '../../host/bridge-facts.ts';

/** Returns the name of a packet filter. Rules of iptables are named after the firewall that manages them. */
const filterName = (
  filter: Exclude<UnjudgedFilter, { kind: 'unread' }>,
  { runsUfw, hasFirewalldChains }: BridgeFacts,
): string => {
  if (filter.kind !== 'iptables')
    return filter.table ? `${filter.kind} with table ${filter.table}` : filter.kind;
  if (hasFirewalldChains) return 'firewalld';
  return runsUfw ? 'ufw' : 'iptables with rules for some packets';
};

/**
 * Names the packet filters whose effect only a traffic test can tell, as words to follow `hostCount` host names:
 * `runs firewalld` for one, `run firewalld` for more.
 */
export const describeFilters = (facts: BridgeFacts, hostCount: number): string => {
  const names: string[] = [];
  const unread: string[] = [];
  for (const filter of facts.unjudgedFilters) {
    if (filter.kind === 'unread') unread.push(`may have rules that ${filter.program} failed to list`);
    else names.push(filterName(filter, facts));
  }
  const verb = hostCount === 1 ? 'runs' : 'run';
  const running = names.length > 0 ? [`${verb} ${names.join(' and ')}`] : [];
  return [...running, ...unread].join(', and ');
};
