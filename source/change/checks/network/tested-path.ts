import { cutOffContainers } from '../../../cluster/traffic/path-faults.ts';
import { type HostFacts, trafficPathOf } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';

// A traffic test sends real packets between hosts, so a step may reuse an earlier result to save time. This file tells
// whether anything on the path of those packets has changed since the test.

/** Whether a reading has the firewall and the bridge. One of the files alone has not. */
export const showsPath = (facts: HostFacts | null): facts is HostFacts =>
  facts?.path.rulesDigest !== undefined && facts.bridge.known;

/**
 * Returns what decides on a host whether packets get through, in a form to compare. Null if some of it is not
 * known.
 */
const pathFingerprint = (context: CheckContext, id: HostAddress): string | null => {
  const { report, facts } = lookUpHost(context, id);
  if (report === null || !showsPath(facts)) return null;
  const { rulesDigest, bridge, routerLinkFaults, downVxlan, unjudgedFilters } = trafficPathOf(facts);
  // A link that was opened again, as after a restart of weave, has another port at its inbound end.
  const links = report.connections
    .filter(({ state }) => state === 'established')
    .map(({ address, transport }) => `${address} ${transport?.name}`)
    .toSorted();
  return JSON.stringify([
    links,
    rulesDigest,
    unjudgedFilters,
    bridge,
    routerLinkFaults,
    downVxlan,
    cutOffContainers(facts),
  ]);
};

/**
 * Whether these hosts are known to have the same links, firewall rules and bridge `now` as at the time of a
 * traffic test.
 */
export const isPathAsTested = (
  tested: CheckContext,
  now: CheckContext,
  hosts: readonly HostAddress[],
): boolean =>
  hosts.every((id) => {
    const before = pathFingerprint(tested, id);
    return before !== null && before === pathFingerprint(now, id);
  });
