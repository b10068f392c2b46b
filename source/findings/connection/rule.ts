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

// When a container can't look up a name or reach an address, the connection test searches the hosts for the firewall
// rule that drops its packets. This file turns the results of these searches into a diagnosis with a repair.

/** Returns "No rule was found.", followed by how each host was searched. Empty if there was no search. */
export const describeSearches = ({ searches }: ConnectionTest): Message =>
  searches ? describeSearch([...searches].map(([id, search]) => ({ id, ...search }))) : '';

/**
 * Whether the searches covered all firewall rules. Only then is it certain that a refused connection was refused by
 * the target. A packet trace covers all rules. Rule counters are enough only where all filters belong to iptables.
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
 * Describes the packets that a repair must let pass: those of the failed connection attempt, or else those of the name
 * lookup. Returns undefined if their source address is unknown.
 */
const testedFlow = (
  { space }: ClusterView,
  { request, lookup, suspect: failedAttempt }: ConnectionTest,
): Flow | undefined => {
  if (!failedAttempt) return lookup?.source ? { kind: 'lookup', source: lookup.source } : undefined;
  const { source, address: target, owner: targetContainer, exposedBy: targetPeer } = failedAttempt;
  if (source === null) return undefined;
  const isOnWeave = (targetContainer ?? targetPeer) !== undefined || rangesOverlap(target, space.range ?? '');
  return { kind: 'connection', source, target, port: request.port, isOnWeave };
};

const ONLY_THIS_ADDRESS = msg`A container may get another address when it restarts. If all containers have this fault, get their repair from: ${consoleCommand('traffic')}`;

/** Returns the diagnosis for the rules that were seen to drop these kinds of packets; null if there are none. */
export const blameRule = (view: ClusterView, test: ConnectionTest, ...kinds: readonly Drop['packets'][]) => {
  const { request, searches, suspect: failedAttempt } = test;
  const flow = testedFlow(view, test);
  const blockingHosts = [...(searches ?? [])].flatMap(([id, search]) => {
    const drops = search.drops.filter(({ packets }) => kinds.includes(packets));
    return drops.length > 0 ? { id, ...diagnoseDrops(view, id, drops, flow) } : [];
  });
  if (blockingHosts.length === 0) return null;
  const diagnosis = {
    cause: 'rule' as const,
    title: msg`The firewall of ${listHosts(blockingHosts)} stops the ${failedAttempt ? 'packets' : 'lookups'} of ${request.from.container.name}`,
    because: joinMessages(
      blockingHosts.map(({ id, because }) =>
        blockingHosts.length > 1 ? msg`On ${hostRef(id)}: ${because}` : because,
      ),
    ),
  };
  const canRepair = flow && blockingHosts.every(({ commands }) => commands?.length);
  if (!canRepair)
    return {
      ...diagnosis,
      remedy: 'Unless that is meant, add an exception for these packets before that rule.',
    };
  const repairs = blockingHosts.map(({ id, commands, afterwards }) =>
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
