import type { HostAddress } from '../host/inventory.ts';
import type { AwaitedApplication } from './checks/result.ts';
import { defineState, listField, type SavedState, saveEach } from './saved-state.ts';

// What a person has decided about the applications of each host, by their names.

export const decisionState = defineState({
  /** The change doesn't wait for these, up to its end. */
  waived: listField('waived'),
  /** These are known to be out, until they recover. */
  accepted: listField('accepted-out'),
});

export type NamedOnHost = { readonly host: HostAddress; readonly name: string };

export const isWaived = (saved: SavedState, host: HostAddress, name: string | null): boolean =>
  name !== null && (decisionState.read(saved, host).waived ?? []).includes(name);

export const isAccepted = (saved: SavedState, { host, name }: NamedOnHost): boolean =>
  (decisionState.read(saved, host).accepted ?? []).includes(name);

export const saveDecision = (
  saved: SavedState,
  decision: 'waived' | 'accepted',
  chosen: readonly NamedOnHost[],
) =>
  saveEach([...new Set(chosen.map(({ host }) => host))], (id) => {
    const names = chosen.filter(({ host }) => host === id).map(({ name }) => name);
    const earlier = decisionState.read(saved, id)[decision] ?? [];
    return decisionState.write({ [decision]: [...new Set([...earlier, ...names])] }, id);
  });

/** Returns, as saved state, the decision to go on without these. One that seems well still warns if it fails later. */
export const waiveAwaited = (saved: SavedState, awaited: readonly AwaitedApplication[]): SavedState => ({
  ...saveDecision(saved, 'waived', awaited),
  ...saveDecision(
    saved,
    'accepted',
    awaited.filter(({ seemsWell }) => !seemsWell),
  ),
});
