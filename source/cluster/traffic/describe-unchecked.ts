import { groupsBy } from '../../base/majority.ts';
import { endSentence, listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import type { BridgeFacts, UnjudgedFilter } from '../../host/bridge-facts.ts';
import type { ClusterView } from '../cluster-view.ts';
import { uncheckedPeers, untestedFilters } from './path-faults.ts';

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

/**
 * Returns sentences about the peers whose firewall may or may not let containers talk: first those that could not be
 * checked, say for lack of root, then those with a packet filter that only a traffic test can judge.
 */
export const describeUnchecked = (view: Pick<ClusterView, 'peers' | 'traffic'>): readonly Message[] => {
  const unchecked = groupsBy(uncheckedPeers(view), ({ because }) => because).map((group) => {
    const hosts = listHosts(group);
    const { because } = group[0];
    return endSentence(
      msg`Not checked on ${hosts}: whether the firewall lets containers talk, because ${because}`,
    );
  });
  // Hosts with the same filters share one sentence.
  const untested = groupsBy(untestedFilters(view), (facts) => describeFilters(facts, 1)).map((group) => {
    const filters = msg`${listHosts(group)} ${describeFilters(group[0], group.length)}`;
    return msg`${filters}; only a test can tell whether containers can talk: ${consoleCommand('traffic')}`;
  });
  return [...unchecked, ...untested];
};
