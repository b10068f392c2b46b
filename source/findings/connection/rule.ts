import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ConnectionTest } from '../../cluster/connection/connection-test.ts';
import { diagnoseDrops } from '../../cluster/traffic/diagnosis.ts';
import { type Drop, describeSearch } from '../../cluster/traffic/drop.ts';
import type { Flow } from '../../cluster/traffic/exceptions.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { rangesOverlap } from '../../host/address.ts';
import { repairOn } from '../finding.ts';

/** Says how the hosts were searched for a rule in vain; nothing if they were not. */
export const describeSearches = ({ searches }: ConnectionTest): Message =>
  searches ? describeSearch([...searches].map(([id, search]) => ({ id, ...search }))) : '';

/**
 * Whether the search would have seen any firewall rule on the hosts. Only then does a refusal surely come from the
 * target. A trace sees all rules; counters see only those of iptables.
 */
export const sawAllRules = (view: ClusterView, { searches = new Map() }: ConnectionTest): boolean =>
  [...searches].every(([id, { method }]) => {
    const filters = trafficPaths(view).find((path) => path.id === id)?.unjudgedFilters;
    return (
      method === 'trace' ||
      (method === 'counters' && filters?.every(({ kind }) => kind.startsWith('iptables')))
    );
  });

/**
 * Returns the packets that a test has asked about; undefined if the container did not tell from which address it sends.
 */
const testedFlow = (
  { space }: ClusterView,
  { request, lookup, suspect }: ConnectionTest,
): Flow | undefined => {
  if (!suspect) return lookup?.source ? { kind: 'lookup', source: lookup.source } : undefined;
  const { source, address: target, owner, exposedBy } = suspect;
  if (source === null) return undefined;
  const isOnWeave = (owner ?? exposedBy) !== undefined || rangesOverlap(target, space.range ?? '');
  return { kind: 'connection', source, target, port: request.port, isOnWeave };
};

const ONLY_THIS_ADDRESS = msg`A container may get another address when it restarts. If all containers have this fault, get their repair from: ${consoleCommand('traffic')}`;

/** Returns the diagnosis for the rules that were seen to drop these kinds of packets; null if there are none. */
export const blameRule = (view: ClusterView, test: ConnectionTest, ...kinds: readonly Drop['packets'][]) => {
  const { request, searches, suspect } = test;
  const flow = testedFlow(view, test);
  const found = [...(searches ?? [])].flatMap(([id, search]) => {
    const drops = search.drops.filter(({ packets }) => kinds.includes(packets));
    return drops.length > 0 ? { id, ...diagnoseDrops(view, id, drops, flow) } : [];
  });
  if (found.length === 0) return null;
  const diagnosis = {
    cause: 'rule' as const,
    title: msg`The firewall of ${listHosts(found)} stops the ${suspect ? 'packets' : 'lookups'} of ${request.from.container.name}`,
    because: joinMessages(
      found.map(({ id, because }) => (found.length > 1 ? msg`On ${hostRef(id)}: ${because}` : because)),
    ),
  };
  const canRepair = flow && found.every(({ commands }) => commands?.length);
  if (!canRepair)
    return {
      ...diagnosis,
      remedy: 'Unless that is meant, add an exception for these packets before that rule.',
    };
  const repairs = found.map(({ id, commands, afterwards }) =>
    repairOn([id], {
      advice: msg`Unless that is meant, let only these packets pass on ${hostRef(id)}:`,
      commands,
      afterwards,
    }),
  );
  return {
    ...diagnosis,
    remedy: joinMessages([...repairs.map(({ remedy }) => remedy), ONLY_THIS_ADDRESS]),
    repair: repairs.flatMap(({ repair = [] }) => repair),
  };
};
