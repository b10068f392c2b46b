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

// Checks of the settings without which a peer that starts doesn't join the running ones.

/**
 * Checks that the host `id` will dial the port on which the `others` run. Weave dials its own, unless PEERS
 * names one.
 */
export const dialsPortOfOthers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  predictable(
    hostCheck(
      id,
      `same-port:${id}`,
      msg`${hostRef(id)} starts with the port of the others`,
      (facts, context) => {
        const own = nextOptions(facts)('port') ?? '';
        const ports = factsOfHosts(context, others).map((one) => runningOptions(one)('port'));
        const dialled = (launchPeers(facts) ?? []).map((entry) => portSuffix(entry).slice(1) || own);
        const isKnown =
          [own, ...ports].every((port) => Number(port) > 0) && ports.length > 0 && dialled.length > 0;
        if (!isKnown || dialled.some((port) => ports.includes(port))) return null;
        const theirs = mostCommon(ports) ?? ports[0];
        const advice = msg`Correct WEAVE_PORT or --port there first. If all files are right, run ${consoleCommand('restart', '--together')}.`;
        return msg`Weave on ${hostRef(id)} would dial port ${dialled[0] ?? own}, but the other peers run with ${theirs}. ${advice}`;
      },
    ),
  );

const seedOf = (facts: HostFacts): string | undefined =>
  /^seed=(.+)/.exec(launchOption(facts, 'ipalloc-init') ?? '')?.[1]?.toLowerCase();

/**
 * Checks that the host `id` will take the address data of the `others` when it starts without any. With a
 * seed it makes its own at once, and refuses data from another seed.
 */
export const takesDataOfOthers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  predictable(
    hostCheck(id, `same-seed:${id}`, msg`${hostRef(id)} has no seed of its own`, (facts, context) => {
      const seed = seedOf(facts);
      if (!seed || factsOfHosts(context, others).some((one) => seedOf(one) === seed)) return null;
      const advice = 'Take that option out of its files first.';
      return msg`${hostRef(id)} has another --ipalloc-init seed= than ${listHosts(others)}, so it would start as a cluster of its own. ${advice}`;
    }),
  );
