import { memoize } from '../../base/memoize.ts';
import { listNames } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { isIpv4Range, isSameRange, rangesOverlap } from '../address.ts';
import { knownValue } from '../facts/known.ts';
import type { HostFacts } from '../host-facts.ts';
import { fatalObstacle, type Obstacle, possibleObstacle } from './obstacle.ts';
import { launchOption } from './startup.ts';

/** The address range that weave uses without `--ipalloc-range`. */
export const DEFAULT_RANGE = '10.32.0.0/12';

/**
 * Returns an obstacle if a route of the host overlaps weave's address range.
 * `running` is the range that the cluster uses.
 * `weave launch` refuses an overlap with its default range, and only warns of one with a given range.
 */
export const routeObstacle = memoize((facts: HostFacts, running: string | null): Obstacle | null => {
  const { routes, file, start } = facts;
  const option = launchOption(facts, 'ipalloc-range');
  const range = option ?? running ?? DEFAULT_RANGE;
  const overlapping = routes.known ? routes.value.filter((route) => rangesOverlap(route, range)) : [];
  if (overlapping.length === 0) return null;
  const overlap = (on: Message) =>
    msg`The route to ${listNames(overlapping)} on ${on} overlaps weave's range ${range}.`;
  const isChoiceOpen = running === null && option === null;
  const remedy = `Delete the route, or give ${isChoiceOpen ? 'create another --range' : 'all peers another --ipalloc-range'}.`;
  const mayHaveExplicitRange =
    option !== null || start.isRangeGiven || range !== DEFAULT_RANGE || file.state === 'unreadable';
  if (mayHaveExplicitRange)
    return possibleObstacle((on) => msg`${overlap(on)} Traffic may go the wrong way.`, remedy);
  return fatalObstacle((on) => msg`${overlap(on)} Weave can't start there.`, remedy);
});

/** Returns an obstacle if Docker has kept the network of an earlier weave, and the next one has another subnet. */
export function oldNetworkObstacle(facts: HostFacts, range: string | null): Obstacle | null {
  const old = knownValue(facts.pluginSubnet);
  const given = launchOption(facts, 'ipalloc-default-subnet') ?? launchOption(facts, 'ipalloc-range');
  const next = given ?? range ?? DEFAULT_RANGE;
  if (!old || !isIpv4Range(next) || isSameRange(old, next)) return null;
  return fatalObstacle(
    (on) =>
      msg`Docker on ${on} has kept the network "weave" with the subnet ${old}, on which no container of ${next} can start.`,
    'Remove the containers that use it, and then the network: docker network rm weave',
  );
}

/** Returns an obstacle if there are names in PEERS that don't resolve on a host. */
export const nameObstacle = (unresolved: readonly string[]): Obstacle | null => {
  if (unresolved.length === 0) return null;
  const names = listNames(unresolved.toSorted());
  const verb = unresolved.length === 1 ? "doesn't" : "don't";
  return fatalObstacle(
    (on) => msg`${names} ${verb} resolve on ${on} by /etc/hosts or DNS, so weave can't start there.`,
    'Use addresses in PEERS, or fix name resolution there.',
  );
};
