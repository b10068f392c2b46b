import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { isReset } from '../../host/peer-state.ts';
import { addressesTakenOver, safeToRunRmpeer } from '../checks/addresses/rmpeer.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import {
  deadHostNotBack,
  noPeerSeesDeadHost,
  refusesSsh,
  warnIfSshRefused,
} from '../checks/membership/dead-host.ts';
import { describeDeadPeerName, findDeadPeerName } from '../checks/membership/dead-peer-name.ts';
import { captureExpulsion, describeExpulsion } from '../checks/membership/expulsion.ts';
import { allPeerListsEditable } from '../checks/membership/peer-lists.ts';
import { notLastPeer, peerNamesUnique, sameNetworkSettings } from '../checks/membership/peers.ts';
import { fullMesh } from '../checks/network/links.ts';
import { lockHeldOn, unitDisabled } from '../checks/service/service.ts';
import type { TargetedInput } from '../procedure.ts';
import { removalState, type SavedState } from '../saved-state.ts';
import { describeAftermath } from './aftermath.ts';
import { captureConnectTargets } from './peer-lists.ts';
import { captureEditable, retireFilesSteps, wasEditable } from './retire.ts';
import { addTombstoneStep, allPeersKnown, captureDeadPeer, confirmDeadStep, rmpeerStep } from './rmpeer.ts';
import { hostAddresses, type Step } from './step.ts';
import type { ChecklistItem } from './turn.ts';
import { disableUnitStep } from './unit.ts';

/** Tells the operator when the steps that disable weave at boot may be skipped. */
const whenToSkipDisabling = 'only if the host will be deleted or reinstalled';

/**
 * Returns the checks and steps for removing a dead peer, `target`, from which a procedure builds its checklist. The
 * remaining peers take over its container addresses with `weave rmpeer`.
 * `isReinstalled`: a new installation now runs at the dead host's address.
 */
export const reclaimDeadPeer = (plan: TargetedInput, isReinstalled = false) => {
  const { id: run, target, newHosts, others } = plan;
  const id = target.address;
  const remaining = hostAddresses(others);
  const removal = { run, id, others, joining: hostAddresses(newHosts), isReinstalled };
  const disableAgain = disableUnitStep(target, {
    id: 'disable-again',
    title: msg`Disable weave at boot on ${hostRef(id)}: it is back`,
    label: 'disable weave',
    why: msg`${hostRef(id)} came back during this change, and still has its old data.`,
    optional: whenToSkipDisabling,
    preconditions: [lockHeldOn(id)],
    saveState: (context) => captureEditable(context, id),
    orAway: true,
  });
  return {
    /** The checks that the target is dead, and that the remaining peers agree on which addresses it owns. */
    preconditions: [
      notLastPeer(id, remaining),
      ...safeToRunRmpeer(id, remaining, run),
      warnIfSshRefused(id),
      fullMesh(remaining),
      peerNamesUnique(remaining),
      ...sameNetworkSettings(remaining),
      peersComeFromFile(remaining),
      allPeersKnown(removal),
    ],
    /** Returns the line of the plan that says which peer the target is. */
    describe: (context: CheckContext): readonly Message[] => {
      const line = describeDeadPeerName(id, findDeadPeerName(context, id));
      return line === null ? [] : [line];
    },
    initialState: removalState.write({ chosenFor: id }),
    /** Returns the facts about the target that the first step saves for the later ones. */
    saveState: (context: CheckContext): SavedState => ({
      ...captureDeadPeer(context, remaining, id),
      ...removalState.write({ refusedSsh: refusesSsh(context, id) ? [id] : [] }),
      ...(isReset(lookUpHost(context, id)) && !isReinstalled && removalState.write({ resetHost: id })),
      ...captureConnectTargets(context, id, remaining),
      ...captureExpulsion(context, id),
      ...(!isReinstalled && lookUpHost(context, id).report === null && captureEditable(context, id)),
    }),
    /**
     * Returns the steps that confirm that the target is dead, mark it as removed on each peer, and run rmpeer.
     * `laterNeeds` are preconditions of the caller's later steps. They are checked before rmpeer, which can't be
     * undone.
     */
    steps: (saved: SavedState, laterNeeds: readonly Check[] = []): readonly ChecklistItem[] => [
      confirmDeadStep(removal, saved),
      {
        disable: disableUnitStep(target, {
          why: 'Otherwise a reboot would bring it back, and it would take its old addresses.',
          optional: whenToSkipDisabling,
          // The step also counts as done if SSH can't reach the host.
          orAway: true,
        }),
      },
      ...others.map((peer) => addTombstoneStep(removal, peer)),
      rmpeerStep(removal, saved, [
        ...(isReinstalled ? [] : [allPeerListsEditable(remaining)]),
        ...laterNeeds,
      ]),
    ],
    /** Returns the steps on the dead host, if it answers by now. They go before the final check. */
    cleanUp: (saved: SavedState): readonly Step[] => [
      disableAgain,
      ...(wasEditable(saved) || removalState.read(saved).resetHost ? retireFilesSteps(plan, saved) : []),
    ],
    /** Returns the checks that `peers` have taken over the target's addresses, and no longer see the target. */
    nameIsGone: (peers: readonly HostConfig[]) => [
      addressesTakenOver(id, hostAddresses(peers)),
      noPeerSeesDeadHost(id, hostAddresses(peers)),
    ],
    /** The checks that weave neither runs on the dead host, nor starts there at boot. */
    hostStaysOut: [deadHostNotBack(id), unitDisabled(id, { orAway: true })],
    /** Returns what a person must remember afterwards. `more` is for a host that was not reset. */
    afterwards: (saved: SavedState, more: Message = ''): Message | undefined => {
      const reminder = msg`Reset ${hostRef(id)} before weave ever starts there again: it still has its old data.${more}`;
      const expulsion = describeExpulsion(saved, id);
      const needsReset = expulsion === undefined && !removalState.read(saved).resetHost;
      // The expulsion ends with commands.
      const sentences = [
        needsReset ? reminder : [],
        describeAftermath(saved, id) ?? [],
        expulsion ?? [],
      ].flat();
      return sentences.length > 0 ? joinMessages(sentences) : undefined;
    },
  };
};
