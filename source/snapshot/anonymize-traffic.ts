import { NOT_TESTED, type TrafficTest } from '../cluster/traffic/traffic-test.ts';
import type { Alias } from '../host/facts/disguise.ts';

/** The reasons for an untested host that are fixed texts, and so name nobody. Null means that it was tested. */
const NAMELESS_REASONS = [null, ...Object.values(NOT_TESTED)];

/**
 * Replaces the hosts of a traffic test with their pseudonyms, and drops what may identify a site: the firewall
 * rules that were found (`search`), and reasons in free text.
 */
export const anonymizeTraffic = (alias: Alias, test: TrafficTest): TrafficTest => ({
  ...test,
  hosts: test.hosts.map(({ id, notTested, search: _, ...host }) => ({
    ...host,
    id: alias(id),
    notTested: NAMELESS_REASONS.includes(notTested) ? notTested : 'its end of the test did not run',
  })),
  failedBefore: test.failedBefore?.map(alias),
  pairs: test.pairs.map((pair) => ({ ...pair, from: alias(pair.from), to: alias(pair.to) })),
});
