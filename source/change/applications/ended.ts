import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import type { Application } from './baseline.ts';

/** The names of a host's applications that have ended or were deleted, and so have left its baseline. */
export const endedState = defineState({
  names: listField('ended'),
  /** Those of them that were no jobs. */
  services: listField('ended-services'),
  /** Those that have left it because they failed before the first stop. A person may still bring them back. */
  failed: listField('failed-early'),
});

export function formerNamesOn(saved: SavedState, id: HostAddress): readonly string[] {
  const { names = [], failed = [] } = endedState.read(saved, id);
  return [...names, ...failed];
}

const joined = (earlier: readonly string[], more: readonly Application[]) => [
  ...new Set([...earlier, ...more.map(({ name }) => name)]),
];

export const saveFailedEarly = (
  saved: SavedState,
  id: HostAddress,
  failed: readonly Application[],
): SavedState =>
  failed.length > 0
    ? endedState.write({ failed: joined(endedState.read(saved, id).failed ?? [], failed) }, id)
    : {};

export function saveEnded(saved: SavedState, id: HostAddress, ended: readonly Application[]): SavedState {
  if (ended.length === 0) return {};
  const { names = [], services = [] } = endedState.read(saved, id);
  const allServices = joined(
    services,
    ended.filter(({ role }) => role === 'service'),
  );
  return endedState.write(
    { names: joined(names, ended), ...(allServices.length > 0 && { services: allServices }) },
    id,
  );
}

const MAX_NAMED = 4;

/** Names or counts them, services first. Undefined if there are none. */
export function describeEnded(saved: SavedState, ids: readonly HostAddress[]): Message | undefined {
  const ended = ids.flatMap((id) => {
    const { names = [], services = [] } = endedState.read(saved, id);
    return names.map((name) => ({
      text: msg`${name} on ${hostRef(id)}`,
      isService: services.includes(name),
    }));
  });
  const all = ended.toSorted((a, b) => Number(b.isService) - Number(a.isService)).map(({ text }) => text);
  const rest = all.length > MAX_NAMED ? ` and ${all.length - MAX_NAMED} more` : '';
  return all.length > 0 ? msg`${joinMessages(all.slice(0, MAX_NAMED), ', ')}${rest}` : undefined;
}
