import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ConnectionTest } from '../../cluster/connection/connection-test.ts';
import { diagnoseDrops } from '../../cluster/traffic/diagnosis.ts';
import { type Drop, describeSearch } from '../../cluster/traffic/drop.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { repairOn } from '../finding.ts';

/** Says how the hosts were searched for a rule in vain; nothing if they were not. */
export const describeSearches = ({ searches }: ConnectionTest): Message =>
  searches ? describeSearch([...searches].map(([id, search]) => ({ id, ...search }))) : '';

/** Whether no rule on the hosts can have escaped the search. Only then is a refusal the target's own. Counters miss nftables. */
export const sawAllRules = (view: ClusterView, { searches = new Map() }: ConnectionTest): boolean =>
  [...searches].every(([id, { method }]) => {
    const filters = trafficPaths(view).find((path) => path.id === id)?.unjudgedFilters;
    return (
      method === 'trace' ||
      (method === 'counters' && filters?.every(({ kind }) => kind.startsWith('iptables')))
    );
  });

/** Returns the diagnosis for the rules that were seen to drop these kinds of packets; null if there are none. */
export const blameRule = (
  view: ClusterView,
  { request, searches, suspect }: ConnectionTest,
  ...kinds: readonly Drop['packets'][]
) => {
  const found = [...(searches ?? [])].flatMap(([id, search]) => {
    const drops = search.drops.filter(({ packets }) => kinds.includes(packets));
    return drops.length > 0 ? { id, ...diagnoseDrops(view, id, drops) } : [];
  });
  if (found.length === 0) return null;
  const repairs = found.map(({ id, commands, afterwards }) =>
    repairOn([id], {
      advice: msg`Unless that is meant, let weave's packets pass on ${hostRef(id)}:`,
      commands,
      afterwards,
    }),
  );
  return {
    cause: 'rule' as const,
    title: msg`The firewall of ${listHosts(found)} stops the ${suspect ? 'packets' : 'lookups'} of ${request.from.container.name}`,
    because: joinMessages(
      found.map(({ id, because }) => (found.length > 1 ? msg`On ${hostRef(id)}: ${because}` : because)),
    ),
    // The repairs open the way between containers, and no other.
    ...(suspect && !suspect.owner
      ? { remedy: `Unless that is meant, add an exception for ${suspect.address} before that rule.` }
      : {
          remedy: joinMessages(repairs.map(({ remedy }) => remedy)),
          repair: repairs.flatMap(({ repair = [] }) => repair),
        }),
  };
};
