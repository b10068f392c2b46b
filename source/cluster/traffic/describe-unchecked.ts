import { groupsBy } from '../../base/majority.ts';
import { endSentence, listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import type { BridgeFacts } from '../../host/bridge-facts.ts';
import type { ClusterView } from '../cluster-view.ts';
import { uncheckedPeers, untestedFilters } from './path-faults.ts';

/**
 * Names the packet filters whose effect only a traffic test can tell, as words to follow `hostCount` host names:
 * `runs firewalld` for one, `run firewalld` for more.
 */
export const describeFilters = (
  { unjudgedFilters, runsUfw, hasFirewalldChains }: BridgeFacts,
  hostCount: number,
): string => {
  const names: string[] = [];
  const unread: string[] = [];
  for (const filter of unjudgedFilters) {
    if (filter.kind === 'unread') unread.push(`may have rules that ${filter.program} failed to list`);
    else if (filter.kind === 'iptables' && hasFirewalldChains) names.push('firewalld');
    else if (filter.kind === 'iptables') names.push(runsUfw ? 'ufw' : 'iptables with rules for some packets');
    else names.push(filter.table ? `${filter.kind} with table ${filter.table}` : filter.kind);
  }
  const verb = hostCount === 1 ? 'runs' : 'run';
  const running = names.length > 0 ? [`${verb} ${names.join(' and ')}`] : [];
  return [...running, ...unread].join(', and ');
};

/** Returns a sentence for each reason why the path of traffic on some peers is not checked. */
export const describeUnchecked = (view: Pick<ClusterView, 'peers' | 'traffic'>): readonly Message[] => {
  const unchecked = groupsBy(uncheckedPeers(view), ({ because }) => because).map((group) => {
    const hosts = listHosts(group);
    const { because } = group[0];
    return endSentence(
      msg`Not checked on ${hosts}: whether the firewall lets containers talk, because ${because}`,
    );
  });
  // Hosts are grouped by the words that each would get alone.
  const untested = groupsBy(untestedFilters(view), (path) => describeFilters(path, 1)).map((group) => {
    const filters = msg`${listHosts(group)} ${describeFilters(group[0], group.length)}`;
    return msg`${filters}; only a test can tell whether containers can talk: ${consoleCommand('traffic')}`;
  });
  return [...unchecked, ...untested];
};
