import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { EXIT_WOULD_RESTART, weaveReset } from '../../remote/weave.ts';
import { addressesHandedOver, sameRing } from '../checks/addresses/addresses.ts';
import { formatOwnedRanges } from '../checks/addresses/rmpeer.ts';
import type { CheckContext } from '../checks/check.ts';
import { confirmationName, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot, weaveFullyRemoved } from '../checks/hosts.ts';
import { allPeerListsEditable } from '../checks/membership/peer-lists.ts';
import { noPendingAllocations, notLastPeer } from '../checks/membership/peers.ts';
import { attachedContainers, warnOfContainersAtReset } from '../checks/network/containers.ts';
import { canHandOverAddresses, goneFromMesh, noPartition, runsForHandover } from '../checks/network/links.ts';
import { answeringPeerReports } from '../checks/reports.ts';
import { unitDisabled, warnIfNoUnit } from '../checks/service/service.ts';
import { dockerCompatible } from '../checks/service/start.ts';
import { changeState, removalState, type SavedState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { captureConnectTargets } from './peer-lists.ts';
import { type Step, step, waitUpTo } from './step.ts';
import { cannotUndo } from './undo.ts';
import { disableUnitStep } from './unit.ts';

/** How often weave sends its whole ring to other peers. A peer that the console can't ask is heard within that time. */
const gossipInterval: Millis = 30_000;

/**
 * Whether a round of gossip can bring no news of the handover: all peers `ids` answer, see nobody else, and agree
 * on the ring. The unit of the host that left must be at rest, too. Without a unit, nobody knows what might start
 * weave again.
 */
const isHandoverFinal = (context: CheckContext, id: HostAddress, ids: readonly HostAddress[]): boolean => {
  const unit = lookUpHost(context, id).facts?.unit;
  if (!unit?.known || unit.value.load !== 'loaded' || unit.value.active !== 'inactive') return false;
  const reports = answeringPeerReports(context, ids).map(({ report }) => report);
  if (reports.length < ids.length) return false;
  const names = new Set(reports.map(({ name }) => name));
  const seesOthers = reports.some(({ peers }) => peers.some(({ name }) => !names.has(name)));
  return !seesOthers && sameRing(ids).run(context).level === 'pass';
};

/** Returns the parts of a change in which a running peer hands its addresses over to the peers `ids`, and leaves. */
export const leaveCluster = (peer: HostConfig, ids: readonly HostAddress[]) => {
  const id = peer.address;
  const all = [...ids, id];
  const handoverChecks = [notLastPeer(id, ids), runsForHandover(id), canHandOverAddresses(id, ids)];
  const finalChecks = [addressesHandedOver(id, ids), goneFromMesh(id, ids)];
  const group = {
    id: 'leave',
    title: () => msg`Disable and reset weave on ${hostRef(id)}`,
    label: () => msg`reset ${hostRef(id)}`,
    why: 'Its addresses go to another peer. The unit is disabled first, or a reboot would bring it back as a cluster of its own.',
  };
  const asOneQuestion = (saved: SavedState) => ({
    group,
    confirmWord: changeState.read(saved).confirmWord ?? id,
  });
  return {
    /** The checks that another peer can take over its addresses now. */
    handoverChecks,
    /** The checks that weave can be reset on its host. */
    hostChecks: [...canRunAsRoot(id), dockerCompatible(id), warnIfNoUnit(id), warnOfContainersAtReset(id)],
    /** Returns the saved state about the peer, which can't be read after its reset. */
    saveState: (context: CheckContext): SavedState => {
      const { report } = lookUpHost(context, id);
      return {
        ...changeState.write({ confirmWord: confirmationName(context, id) }),
        ...removalState.write({
          peerName: report?.name ?? null,
          ownedRanges: report === null ? [] : formatOwnedRanges(report, report.name),
          containers: attachedContainers(context, id)
            .slice(0, 50)
            .map(({ name }) => name),
        }),
        ...captureConnectTargets(context, id, ids),
      };
    },
    /** Returns the steps that disable and reset weave there. */
    steps: (saved: SavedState): readonly Step[] => [
      disableUnitStep(peer, {
        why: 'Otherwise a reboot would bring it back as a cluster of its own. Weave keeps running for now.',
        preconditions: [warnIfNoUnit(id)],
        ...asOneQuestion(saved),
      }),
      step({
        id: 'reset',
        title: msg`Reset weave on ${hostRef(id)}`,
        label: msg`reset ${hostRef(id)}`,
        why: 'Its addresses go to another peer.',
        on: id,
        preconditions: [
          ...handoverChecks,
          noPartition(all),
          sameRing(all),
          noPendingAllocations(all),
          unitDisabled(id),
          warnIfNoUnit(id),
          allPeerListsEditable(ids),
        ],
        action: commandAction(() => weaveReset(peer), { unchanged: [EXIT_WOULD_RESTART], weave: 'resets' }),
        postconditions: [...finalChecks, weaveFullyRemoved(id), unitDisabled(id)],
        wait: waitUpTo(60_000, {
          stableFor: gossipInterval,
          whenFinal: { isFinal: (context) => isHandoverFinal(context, id, ids), stableFor: 5_000 },
        }),
        ...asOneQuestion(saved),
        undo: cannotUndo('To have the peer back, add it again.'),
      }),
    ],
    /** The checks that it is gone, and that the others own its addresses. */
    finalChecks,
  };
};
