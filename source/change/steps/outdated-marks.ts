import { hostRef, msg } from '../../base/text/message.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { removeTombstones, tombstonesUnchangedCodes } from '../../remote/tombstones.ts';
import { isPeerName } from '../../remote/weave.ts';
import { type CheckContext, mandatoryCheck } from '../checks/check.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { namesUnmarked } from '../checks/membership/tombstones.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { perPeerFields, step } from './builders.ts';
import type { Step } from './step.ts';
import { nothingToUndo } from './undo.ts';

// The mark of a removal stays if its host joins again by hand, or while a peer is away. `sync` deletes it.

const state = defineState({ names: listField('outdated-marks') });

const outdatedNames = ({ view }: CheckContext): readonly string[] =>
  view.outdatedMarks.map(({ name }) => name).filter(isPeerName);

export function captureOutdatedMarks(context: CheckContext): SavedState {
  const names = outdatedNames(context);
  return names.length > 0 ? state.write({ names }) : {};
}

/** Returns the steps that delete the marks which the pre-check has found to be out of date. */
export function deleteOutdatedMarksSteps(peers: readonly HostConfig[], saved: SavedState): readonly Step[] {
  const { names } = state.read(saved);
  if (names === undefined) return [];
  const stillAgree = mandatoryCheck('marks-outdated', 'The marked peers agree with all others', (context) =>
    names.every((name) => outdatedNames(context).includes(name))
      ? null
      : 'A marked peer no longer agrees with all others. Skip this step, and see the findings.',
  );
  return peers.map((peer) =>
    step({
      ...perPeerFields('unmark', peer.address, (who) => msg`Delete outdated marks on ${who}`, 'delete marks'),
      why: 'The peer that was marked as removed has joined again.',
      optional: msg`${hostRef(peer.address)} keeps warning of that peer`,
      preconditions: [...canRunAsRoot(peer.address), stillAgree],
      action: commandAction(() => removeTombstones(peer, names), { unchanged: tombstonesUnchangedCodes }),
      postconditions: [namesUnmarked(peer.address, () => names)],
      undo: nothingToUndo('the mark is only a warning'),
    }),
  );
}
