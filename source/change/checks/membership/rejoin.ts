import { mostCommon } from '../../../base/majority.ts';
import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { portSuffix } from '../../../host/address.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { nextOptions, runningOptions } from '../../../host/startup/launch-obstacles.ts';
import { launchOption, launchPeers } from '../../../host/startup/startup.ts';
import { type Check, predictable } from '../check.ts';
import { factsOfHosts, hostCheck } from '../host-lookup.ts';

// Checks that a starting peer will join the running ones: it needs the same port and no conflicting seed.

/**
 * Checks that the host `id` will dial the port on which the `others` run. Weave dials each entry of PEERS on the port
 * that it listens on itself, unless the entry has a port, as in `10.0.0.2:7000`.
 */
export const dialsPortOfOthers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  predictable(
    hostCheck(
      id,
      `same-port:${id}`,
      msg`${hostRef(id)} starts with the port of the others`,
      (facts, context) => {
        const hostPort = nextOptions(facts)('port') ?? '';
        const otherPorts = factsOfHosts(context, others).map((other) => runningOptions(other)('port'));
        const dialled = (launchPeers(facts) ?? []).map((entry) => portSuffix(entry).slice(1) || hostPort);
        const arePortsKnown =
          [hostPort, ...otherPorts].every((port) => Number(port) > 0) &&
          otherPorts.length > 0 &&
          dialled.length > 0;
        if (!arePortsKnown || dialled.some((port) => otherPorts.includes(port))) return null;
        const clusterPort = mostCommon(otherPorts) ?? otherPorts[0];
        const advice = msg`Correct WEAVE_PORT or --port there first. If all files are right, run ${consoleCommand('restart', '--together')}.`;
        return msg`Weave on ${hostRef(id)} would dial port ${dialled[0] ?? hostPort}, but the other peers run with ${clusterPort}. ${advice}`;
      },
    ),
  );

/** Returns the peer names in `--ipalloc-init seed=`, among which weave divides the IP range without a vote. */
const seedOf = (facts: HostFacts): string | undefined =>
  /^seed=(.+)/.exec(launchOption(facts, 'ipalloc-init') ?? '')?.[1]?.toLowerCase();

/**
 * Checks that the host `id` will take the address data of the `others` when it starts without any. A peer with
 * a seed divides the IP range by itself at once, and then refuses the data of peers that had a different seed.
 */
export const takesDataOfOthers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  predictable(
    hostCheck(id, `same-seed:${id}`, msg`${hostRef(id)} has no seed of its own`, (facts, context) => {
      const seed = seedOf(facts);
      if (!seed || factsOfHosts(context, others).some((other) => seedOf(other) === seed)) return null;
      const advice = 'Take that option out of its files first.';
      return msg`${hostRef(id)} has another --ipalloc-init seed= than ${listHosts(others)}, so it would start as a cluster of its own. ${advice}`;
    }),
  );
