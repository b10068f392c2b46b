import { listHosts, plural } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { bridgeMtu } from '../../cluster/traffic/path-faults.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { DEFAULT_MTUS, EXIT_MTU_UNCHANGED, type Mtu, setBridgeMtu } from '../../remote/bridge.ts';
import { type Check, type CheckContext, checkOn } from '../checks/check.ts';
import { checkHostFacts, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { inconclusive } from '../checks/result.ts';
import { lockHeldOnAll } from '../checks/service/service.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { parallelAction } from './action.ts';
import { step } from './builders.ts';
import { restartTogetherStep } from './restart-together.ts';
import { hostAddresses, type Step, type StepFields } from './step.ts';
import type { Turn } from './turn.ts';

// Steps and checks for a change of the MTU, the largest packet size on the weave network. Weave takes the MTU from its
// files only when it creates its bridge, and the bridge outlives a restart. So a step sets it on the existing bridges.

/** Returns the MTU of weave's bridge on a host; null if it has none, or that is not known. */
export const currentMtu = (context: CheckContext, id: HostAddress): number | null => {
  const { facts } = lookUpHost(context, id);
  return facts && bridgeMtu(facts);
};

/** Returns the hosts whose bridge is known to have another MTU. */
const hostsWithOtherMtu = (
  context: CheckContext,
  ids: readonly HostAddress[],
  mtu: Mtu,
): readonly HostAddress[] =>
  ids.filter((id) => {
    const current = currentMtu(context, id);
    const accepted = mtu === 'default' ? DEFAULT_MTUS : [mtu];
    return current !== null && !accepted.includes(current);
  });

/**
 * Checks that every bridge has this MTU. A host without a bridge passes: weave's start makes one with the MTU
 * of the files.
 */
export const bridgesHaveMtu = (ids: readonly HostAddress[], mtu: Mtu): Check => {
  const title = mtu === 'default' ? 'Every bridge has the default MTU' : `Every bridge has the MTU ${mtu}`;
  return checkOn(ids, 'mtu', title, (context) => {
    const withOtherMtu = hostsWithOtherMtu(context, ids, mtu);
    return mergeIssues([
      withOtherMtu.length === 0 ? null : msg`The bridge on ${listHosts(withOtherMtu)} has another MTU.`,
      ...ids.map((id) =>
        checkHostFacts(context, id, ({ bridge }) => {
          if (bridge.known) return null;
          return inconclusive(msg`The MTU of the bridge on ${hostRef(id)} is not known.`);
        }),
      ),
    ]);
  });
};

/** Returns the step that gives the bridges and the containers of all `hosts` this MTU at the same time. */
export const setMtuStep = (
  hosts: readonly HostConfig[],
  mtu: Mtu,
  given: StepFields<'id' | 'undo'>,
): Step => {
  const ids = hostAddresses(hosts);
  return step({
    title: `Set the MTU on ${plural(ids.length, 'host')}`,
    label: 'set MTU',
    why: 'A restart alone would not apply it. Containers keep running, with their addresses.',
    on: null,
    action: parallelAction(hosts, (host) => setBridgeMtu(host, mtu), { unchanged: [EXIT_MTU_UNCHANGED] }),
    postconditions: [bridgesHaveMtu(ids, mtu)],
    ...given,
    preconditions: [...canRunAsRoot(...ids), lockHeldOnAll(ids), ...(given.preconditions ?? [])],
  });
};

const missedState = (stepId: string) => defineState({ missed: listField(`other-mtu-after-${stepId}`) });

/** Returns what the restart with this id must save for `mtuTurns`: the hosts whose bridge has another MTU. */
export const captureOtherMtus = (
  context: CheckContext,
  stepId: string,
  members: readonly HostConfig[],
  mtu: Mtu,
): SavedState =>
  missedState(stepId).write({ missed: hostsWithOtherMtu(context, hostAddresses(members), mtu) });

/**
 * Returns the turn of a `setMtuStep` and its `restart`, plus a second one for hosts that still have another MTU.
 * This can happen because weave uses the old MTU for any bridge that it creates before the restart. The restart records
 * these hosts in the saved state. When the steps are rebuilt from `saved`, the hosts get the MTU and a restart again.
 */
export const mtuTurns = (
  setMtu: Step,
  restart: Step,
  members: readonly HostConfig[],
  mtu: Mtu,
  saved: SavedState,
): readonly Turn[] => {
  const all = hostAddresses(members);
  const missed = members.filter(({ address }) =>
    missedState(restart.id).read(saved).missed?.includes(address),
  );
  const first = { edits: [setMtu], stop: restart };
  if (missed.length === 0) return [first];
  const names = listHosts(hostAddresses(missed));
  const shared = {
    why: msg`The bridge on ${names} got another MTU while this change was under way.`,
    group: {
      id: 'mtu-again',
      title: () => msg`Set the MTU again on ${names} and restart weave there`,
      label: () => 'set MTU again',
    },
    undo: restart.undo,
  };
  return [
    first,
    {
      edits: [setMtuStep(missed, mtu, { id: `${restart.id}-mtu`, ...shared })],
      stop: restartTogetherStep(missed, all, { id: `${restart.id}-again`, ...shared }),
    },
  ];
};
