import { msg } from '../../../base/text/message.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { withCopiedFiles } from '../../../host/startup/copied-files.ts';
import { groupObstacles, isGap, type ObstacleResult } from '../../../host/startup/obstacle.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../check.ts';
import { type CheckedHost, lookUpHost, readableHosts, unreadableHostIssue } from '../host-lookup.ts';
import { mergeIssues, uncheckedFor } from '../merge-results.ts';
import { block, type CheckIssue, inconclusive, warn, warnOfGap } from '../result.ts';

// Makes checks of obstacles. An `Obstacle` is a reason why weave would not start on a host, with a remedy.

/** A function that returns the host whose environment file the others will get, or null if each keeps its own. */
export type CopySourceLookup = (context: CheckContext) => HostAddress | null;

const RESULT_BY_WEIGHT = { fatal: block, doubt: warn, unchecked: warnOfGap, undecided: inconclusive };

/** Turns each host's result into an issue, shared by hosts with the same one. */
export const obstaclesToIssues = (
  resultByHost: readonly (readonly [HostAddress, ObstacleResult])[],
): readonly CheckIssue[] => [
  ...groupObstacles(resultByHost.map(([host, result]) => [host, isGap(result) ? null : result])).map(
    ({ because, remedy, weight, causes }) => ({
      ...RESULT_BY_WEIGHT[weight](remedy ? msg`${because} ${remedy}` : because),
      causes,
    }),
  ),
  uncheckedFor(resultByHost.flatMap(([host, result]) => (isGap(result) ? { ...result, host } : []))),
];

/**
 * Runs `findObstacle` on each host for what would keep weave from starting, and returns one merged issue, or null. A
 * host that was not read gives an unknown result.
 */
export const checkObstacles = (
  hosts: readonly CheckedHost[],
  findObstacle: (facts: HostFacts, host: CheckedHost) => ObstacleResult,
): CheckIssue => {
  const obstacleIssues = obstaclesToIssues(
    hosts.map((host) => [host.id, host.facts === null ? null : findObstacle(host.facts, host)]),
  );
  const unknownIssues = hosts.filter(({ facts }) => facts === null).map(unreadableHostIssue);
  return mergeIssues([...obstacleIssues, ...unknownIssues]);
};

/**
 * Defines the check for one kind of obstacle, as a function of the hosts to check. Given a `copySource`, the check
 * judges each host as if it already had that host's files.
 */
export const obstacleCheck =
  (id: string, title: string, findObstacle: (facts: HostFacts, context: CheckContext) => ObstacleResult) =>
  (ids: readonly HostAddress[], copySource?: CopySourceLookup): Check =>
    // `starts` asks each host for the extra facts that decide whether weave can start.
    checkOn(readsOn(ids, 'starts'), id, title, (context) => {
      // Of several hosts, the unreadable ones are left to `hostsReachable`.
      const toCheck = ids.length === 1 ? ids : readableHosts(context, ids);
      const hosts = toCheck.map((host) => lookUpHost(context, host));
      const sourceId = copySource?.(context);
      const source = sourceId ? lookUpHost(context, sourceId).facts : null;
      const obstacleOn = (facts: HostFacts) =>
        findObstacle(source ? withCopiedFiles(facts, source) : facts, context);
      return checkObstacles(hosts, obstacleOn);
    });
