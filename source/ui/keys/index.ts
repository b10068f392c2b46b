import { targetsOldName } from '../../change/procedures/index.ts';
import { primePeer } from '../../change/procedures/prime.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import { replacePeer } from '../../change/procedures/replace.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import type { Finding } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ScreenContext } from '../screen-context.ts';
import { changeKeys } from './change.ts';
import { describeFinishKey, FINISH_KEY, findChangeToFinish, finishKey } from './finish.ts';
import { generalKeys, typingKeys } from './general.ts';
import type { KeyBinding, KeyContext, Label } from './key-binding.ts';
import { type KeyName, keyLabel } from './key-names.ts';
import { lockKeys } from './lock.ts';
import { dashboardKeys, pageKeys } from './pages.ts';
import { whyChangeCannotStart } from './refusals.ts';
import { searchKeys } from './search.ts';
import { startKeys } from './start.ts';

/** All key bindings, in the order of the key bar. The bar, the help and the list of actions are made from these. */
export const keyBindings: readonly KeyBinding[] = [
  ...changeKeys,
  ...searchKeys,
  finishKey,
  ...dashboardKeys,
  ...startKeys,
  ...lockKeys,
  ...pageKeys,
  ...typingKeys,
  ...generalKeys,
];

/** Returns the current label of a binding, which also says whether its key works. See `Label`. */
export const bindingLabel = ({ label = '' }: KeyBinding, where: KeyContext): Label =>
  typeof label === 'string' ? label : label(where);

/** Whether the key of a binding belongs to this screen and is not refused now. */
export const worksOn = (binding: KeyBinding, where: KeyContext): boolean =>
  binding.on.includes(where.on) && typeof bindingLabel(binding, where) === 'string';

/**
 * Returns the key bindings to run for one input event. An event can have several keys, as when text is pasted or a key
 * is held down. These are ignored, unless all of them are movement keys or all are Esc.
 */
export function findBindings(keys: readonly KeyName[], where: KeyContext): readonly KeyBinding[] {
  const onThisScreen = keyBindings.filter(({ on }) => on.includes(where.on));
  const bindingPerKey = keys.map((key) =>
    onThisScreen.find((binding) => binding.keys.includes(key) && bindingLabel(binding, where) !== null),
  );
  const mayRunTogether =
    bindingPerKey.every((binding) => binding?.moves) || keys.every((key) => key === 'esc');
  if (keys.length > 1 && !mayRunTogether) return [];
  // Several moves at once would scroll past lines of a question that were never on the screen.
  const scrollsQuestion = where.on === 'change' && bindingPerKey[0]?.moves;
  const taken = scrollsQuestion ? bindingPerKey.slice(0, 1) : bindingPerKey;
  return taken.filter((binding) => binding !== undefined);
}

/** Returns the bindings that the list of actions offers now. Those for one peer are about the peer under the cursor. */
export const actionMenuBindings = (context: ScreenContext): readonly KeyBinding[] => {
  const target = context.state.cursor ?? context.model.view.peers[0]?.id ?? null;
  const offered = [finishKey, ...dashboardKeys, ...startKeys, ...pageKeys].filter((binding) =>
    worksOn(binding, { context, on: 'dashboard', target }),
  );
  // Actions without a key, such as restarting all peers, come last.
  return offered.toSorted((a, b) => b.keys.length - a.keys.length);
};

/**
 * Returns the key that starts the fix of a finding, what that key does, and the peer to select first. Returns null if
 * the finding has no fix, no change can start now, or the key doesn't work for that peer.
 */
export function findFixKey(
  context: ScreenContext,
  finding: Finding,
): { readonly key: string; readonly does: string; readonly target: HostAddress | null } | null {
  const { fix, peers } = finding;
  if (whyChangeCannotStart(context) !== null) return null;
  const { view } = context.model;
  if (finding.finish && finding === findChangeToFinish(view))
    return { key: FINISH_KEY, does: describeFinishKey(view, finding.finish), target: null };
  if (fix === undefined || finding.finish) return null;
  const target = fix.target ?? peers[0] ?? null;
  const binding = keyBindings.find(({ starts }) => starts === fix.kind);
  if (binding === undefined) return null;
  const [key] = binding.keys;
  const label = bindingLabel(binding, { context, on: binding.on[0] ?? 'dashboard', target });
  if (key === undefined || typeof label !== 'string') return null;
  const caveat = fix.kind === removeDeadPeer.kind ? ': only if it is gone for good' : '';
  // The keys for sync and prime first open a page, so they need no selected peer.
  if (fix.kind === syncConfig.kind)
    return { key: keyLabel(key), does: 'compare the config, then sync it', target: null };
  if (fix.kind === primePeer.kind)
    return { key: keyLabel(key), does: 'see whether prime can finish, then run it', target: null };
  // No peer is selected for a reset, which finds its host itself, or for a weave peer name that no host has any more.
  const needsNoSelection = fix.kind === resetPeer.kind || targetsOldName(fix.kind, fix.target);
  return { key: keyLabel(key), does: `${label}${caveat}`, target: needsNoSelection ? null : fix.target };
}

/** Returns the key that replaces a dead peer, if the fix of this finding is to remove it. Otherwise returns null. */
export function findReplaceKey(context: ScreenContext, finding: Finding): ReturnType<typeof findFixKey> {
  const removal = finding.fix?.kind === removeDeadPeer.kind ? findFixKey(context, finding) : null;
  const key = replacePeer.key?.name;
  // The removal has no target if only a weave peer name is left of the dead peer. Then there is no host to replace.
  if (!removal?.target || key === undefined) return null;
  return { key: keyLabel(key), does: 'replace it with another host', target: removal.target };
}
