import { listNames } from '../../base/text/formatting.ts';
import { bridgeMtu } from '../../cluster/traffic/path-faults.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { DEFAULT_MTUS, EXIT_MTU_UNCHANGED, type Mtu, setBridgeMtu } from '../../remote/bridge.ts';
import {
  type Check,
  type CheckContext,
  check,
  inconclusive,
  mergeIssues,
  readsHosts,
} from '../checks/check.ts';
import { checkHostFacts, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { lockHeldOnAll } from '../checks/service.ts';
import { hostAddresses, parallelAction, type Step, step } from './step.ts';

/** Returns the MTU of weave's bridge on a host; null if it has none, or that is not known. */
export const currentMtu = (context: CheckContext, id: HostAddress): number | null => {
  const path = lookUpHost(context, id).facts?.path;
  return path ? bridgeMtu(path) : null;
};

/** Checks that every bridge has this MTU. A host without a bridge passes: weave's start makes one with the MTU of the files. */
export const bridgesHaveMtu = (ids: readonly HostAddress[], mtu: Mtu): Check =>
  readsHosts(
    ids,
    check(
      'mtu',
      `Every bridge has ${mtu === 'default' ? 'the default MTU' : `the MTU ${mtu}`}`,
      (context) => {
        const wanted = mtu === 'default' ? DEFAULT_MTUS : [mtu];
        const others = ids.filter((id) => !wanted.includes(currentMtu(context, id) ?? wanted[0] ?? 0));
        return mergeIssues([
          others.length === 0 ? null : `The bridge on ${listNames(others)} has another MTU.`,
          ...ids.map((id) =>
            checkHostFacts(context, id, ({ path }) =>
              path?.bridge.known ? null : inconclusive(`The MTU of the bridge on ${id} is not known.`),
            ),
          ),
        ]);
      },
    ),
  );

/** Returns the step that gives the bridges and the containers of all `hosts` this MTU at the same time. */
export const setMtuStep = (
  hosts: readonly HostConfig[],
  mtu: Mtu,
  given: Pick<Step, 'id' | 'undo'> & Partial<Step>,
): Step => {
  const ids = hostAddresses(hosts);
  return step({
    title: `Set the MTU on ${ids.length} hosts`,
    why: 'A restart alone would not apply it. Containers keep running, with their addresses.',
    on: null,
    action: parallelAction(hosts, (host) => setBridgeMtu(host, mtu), [EXIT_MTU_UNCHANGED]),
    postconditions: [bridgesHaveMtu(ids, mtu)],
    ...given,
    preconditions: [...canRunAsRoot(...ids), lockHeldOnAll(ids), ...(given.preconditions ?? [])],
  });
};
