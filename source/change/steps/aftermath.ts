import { listUpTo } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { findAffected, findUnserved } from '../affected/affected.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { pinnedContainers } from '../checks/network/relocation.ts';
import { defineState, flagField, listField, numberField, type SavedState } from '../saved-state.ts';
import { alsoReading, alsoSaving } from './builders.ts';
import { describePasswordOutside } from './password-outside.ts';
import { describeSharedFiles } from './retire.ts';
import type { Step } from './step.ts';

// What the removal of a peer leaves to a person: shared files, names in use that nobody serves, and fixed addresses that can move now.

const state = defineState({
  namesInUse: listField('names-in-use'),
  /** How many more there were than the lock record has room for. */
  unsavedNames: numberField('names-in-use-more'),
  pinned: listField('pinned'),
  pinnedCount: numberField('pinned-count'),
  unserved: listField('end-unserved'),
  mayBeServed: flagField('end-unserved-doubt'),
});

const MAX_SAVED = 40;
const MAX_NAMED = 3;

/** Returns, as saved state, what depends on a peer before it leaves. */
export function captureDependence(context: CheckContext, id: HostAddress): SavedState {
  const names = (findAffected(context, [[id]])?.soleNames ?? []).flatMap(({ name, isInUse }) =>
    isInUse ? name : [],
  );
  const pinned = pinnedContainers(context, id);
  return state.write({
    ...(names.length > 0 && { namesInUse: names.slice(0, MAX_SAVED) }),
    ...(names.length > MAX_SAVED && { unsavedNames: names.length - MAX_SAVED }),
    ...(pinned.length > 0 && { pinned: pinned.slice(0, MAX_NAMED), pinnedCount: pinned.length }),
  });
}

/** Makes the final check look on the `others` for the names that were in use on the peer `id`. */
export function withOrphanedNamesCheck(
  final: Step,
  saved: SavedState,
  id: HostAddress,
  others: readonly HostAddress[],
): Step {
  const { namesInUse } = state.read(saved);
  if (namesInUse === undefined) return final;
  return alsoSaving(alsoReading(final, readsOn(others)), (context) => {
    const { names, isCertain } = findUnserved(context, namesInUse, id);
    return state.write({ unserved: names, ...(!isCertain && { mayBeServed: true }) });
  });
}

/** Says what is left to do about the files, the containers and the password of a removed peer; undefined if nothing is. */
export function describeAftermath(saved: SavedState, id: HostAddress): Message | undefined {
  const { unserved = [], mayBeServed, unsavedNames, pinned, pinnedCount } = state.read(saved);
  const sentences: Message[] = [describeSharedFiles(saved) ?? []].flat();
  const nobody = mayBeServed ? 'No host that could be read' : 'Nobody';
  if (unserved.length > 0)
    sentences.push(
      msg`${nobody} serves ${listUpTo(unserved, MAX_NAMED)}, which ${unserved.length === 1 ? 'was' : 'were'} in use.`,
    );
  if (unsavedNames) sentences.push(`Of the names in use, ${unsavedNames} more could not be checked.`);
  if (pinned) sentences.push(msg`${listUpTo(pinned, MAX_NAMED, pinnedCount)} can start on another host now.`);
  sentences.push(...[describePasswordOutside(saved, id) ?? []].flat());
  return sentences.length > 0 ? joinMessages(sentences) : undefined;
}
