import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { removeTombstones, tombstonesUnchangedCodes } from '../../remote/tombstones.ts';
import { isPeerName } from '../../remote/weave.ts';
import { type Check, type CheckContext, passesIf } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { removedNameUnmarked } from '../checks/membership/tombstones.ts';
import { defineState, flagField, removalState, type SavedState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { perPeerFields, step } from './builders.ts';
import type { Step } from './step.ts';
import { nothingToUndo } from './undo.ts';

// Handles a replacement host that gets the peer name of the dead peer, because it has the same machine id or --name.
// This only shows once weave runs there. Reusing the name is safe: `weave rmpeer` has taken away its addresses, and the
// new host has no old data. But the other peers still have a tombstone that marks the name as removed, and causes
// warnings about the new peer. The "unmark" step deletes that tombstone.

const state = defineState({ isReused: flagField('name-reused') });
const isReused = ({ saved }: CheckContext): boolean => state.read(saved).isReused === true;

/** Returns the saved state that says whether weave on the host `id` runs with the peer name that was removed. */
export const captureReusedName = (context: CheckContext, id: HostAddress): SavedState => {
  const { peerName } = removalState.read(context.saved);
  return peerName && lookUpHost(context, id).report?.name === peerName ? state.write({ isReused: true }) : {};
};

/** Wraps a check so that it is skipped, and passes, if the new peer has reused the name. */
export const unlessNameReused = (original: Check): Check =>
  passesIf(isReused, original, 'The new peer has the removed peer name');

/** Checks that `host` has no tombstone for a reused name. If the name was not reused, there is nothing to delete. */
const reusedNameUnmarked = (host: HostAddress): Check =>
  passesIf((context) => !isReused(context), removedNameUnmarked(host), 'The new peer has another peer name');

const unmarkCommand = (peer: HostConfig) => (context: CheckContext) => {
  const { peerName } = removalState.read(context.saved);
  return peerName && isPeerName(peerName) ? removeTombstones(peer, [peerName]) : null;
};

/** Returns the step that deletes the tombstone of the removed name on `peer`, if the new peer `id` has that name. */
export const unmarkReusedNameStep = (peer: HostConfig, id: HostAddress): Step =>
  step({
    ...perPeerFields(
      'unmark',
      peer.address,
      (who) => msg`Unmark the peer name of ${hostRef(id)} on ${who}`,
      'unmark peer name',
    ),
    why: msg`${hostRef(id)} got the peer name that was removed, and has no old data.`,
    optional: msg`a peer with the mark keeps warning of ${hostRef(id)}`,
    preconditions: canRunAsRoot(peer.address),
    // `isRare` hides the step while its postcondition passes, as it does if the name was not reused.
    action: commandAction(unmarkCommand(peer), { unchanged: tombstonesUnchangedCodes, isRare: true }),
    postconditions: [reusedNameUnmarked(peer.address)],
    undo: nothingToUndo('the mark is only a warning'),
  });
