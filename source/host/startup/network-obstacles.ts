import { memoize } from '../../base/memoize.ts';
import { listNames } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { rangesOverlap } from '../address.ts';
import { knownValue } from '../facts/known.ts';
import type { HostFacts } from '../host-facts.ts';
import { iptablesBackend, isVersion, LAST_WITH_LEGACY } from '../release.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, possibleObstacle, uncheckedObstacle } from './obstacle.ts';
import { launchOption } from './startup.ts';

/**
 * Returns an obstacle if this weave and its host use different kinds of iptables.
 * The router then puts its rules in other tables than Docker's, or dies at its start.
 */
export const iptablesObstacle = (facts: HostFacts, weave = nextVersion(facts)): Obstacle | null => {
  const iptables = knownValue(facts.iptables);
  if (!isVersion(weave)) return null;
  if (iptablesBackend(weave) === 'legacy') {
    if (!iptables?.needsWeaveRules) return null;
    const risk = "Docker's policy may then drop all packets between containers.";
    return possibleObstacle(
      (on) => msg`iptables on ${on} uses nf_tables, and weave ${weave} writes legacy rules. ${risk}`,
      'Switch the host to iptables-legacy and reboot it first, or use weave 2.9.0 or later.',
    );
  }
  if (iptables === undefined)
    return uncheckedObstacle(
      (on) => msg`The iptables backend on ${on} is not known, and weave ${weave} needs nft.`,
      'Check that iptables -V there says nf_tables.',
    );
  if (iptables.backend !== 'legacy') return null;
  const risk = 'Weave may not start, or traffic may be dropped.';
  return possibleObstacle(
    (on) => msg`iptables on ${on} is legacy, and weave ${weave} always uses nft. ${risk}`,
    `Use weave ${LAST_WITH_LEGACY}, or switch the host to iptables-nft and reboot it first.`,
  );
};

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
  const remedy = 'Delete the route, or give all peers another --ipalloc-range.';
  const mayHaveExplicitRange =
    option !== null || start.isRangeGiven || range !== DEFAULT_RANGE || file.state === 'unreadable';
  if (mayHaveExplicitRange)
    return possibleObstacle((on) => msg`${overlap(on)} Traffic may go the wrong way.`, remedy);
  return fatalObstacle((on) => msg`${overlap(on)} Weave can't start there.`, remedy);
});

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
