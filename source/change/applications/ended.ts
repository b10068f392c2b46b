import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';

/** The names of a host's applications that have ended or were deleted, and so have left its baseline. */
export const endedState = defineState({ names: listField('ended') });

const MAX_NAMED = 4;

/** Names or counts them. Undefined if there are none. */
export function describeEnded(saved: SavedState, ids: readonly HostAddress[]): Message | undefined {
  const all = ids.flatMap((id) =>
    (endedState.read(saved, id).names ?? []).map((name) => msg`${name} on ${hostRef(id)}`),
  );
  const rest = all.length > MAX_NAMED ? ` and ${all.length - MAX_NAMED} more` : '';
  return all.length > 0 ? msg`${joinMessages(all.slice(0, MAX_NAMED), ', ')}${rest}` : undefined;
}
