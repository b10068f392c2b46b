import type { HostAddress } from '../host/inventory.ts';
import { type Line, lineWidth, span } from './canvas/spans.ts';
import { bindingLabel, keyBindings } from './keys/index.ts';
import { type KeyName, keyLabel } from './keys/key-names.ts';
import type { ScreenContext } from './screen-context.ts';
import type { ScreenName } from './ui-state.ts';

/** The keys that stay on the bar when others are dropped for lack of room. */
const essentialKeys: readonly KeyName[] = ['y', 'enter', 'esc', '?', ':', 'l', 'P'];

/**
 * Draws the last line of a screen: the keys that work now and have a label. If the line is too wide, keys that aren't
 * essential are dropped from its end, `scrollKey` first. `target` is the peer that the keys act on.
 */
export function keyBar(
  context: ScreenContext,
  on: ScreenName,
  target: HostAddress | null = null,
  scrollKey?: readonly [key: KeyName, label: string],
): Line {
  const shown = new Map<string, { readonly keys: readonly KeyName[]; readonly label: string }>();
  for (const command of keyBindings) {
    const { keys } = command;
    const label = command.on.includes(on) ? bindingLabel(command, { context, on, target }) : null;
    if (typeof label === 'string' && label !== '' && !shown.has(keys.join()))
      shown.set(keys.join(), { keys, label });
  }
  if (scrollKey) shown.set(scrollKey[0], { keys: [scrollKey[0]], label: scrollKey[1] });
  const bar = (): Line =>
    [...shown.values()].flatMap(({ keys, label }, at) => [
      span(at === 0 ? ' ' : '  '),
      span(keys.map(keyLabel).join(' '), 'strong'),
      span(` ${label}`),
    ]);
  const lacksLinks = context.model.view.missingLinks.length > 0;
  const isKept = (key: KeyName) =>
    essentialKeys.includes(key) ||
    (on === 'grid' && (key === 'q' || key === 't' || (key === 'm' && lacksLinks)));
  while (lineWidth(bar()) > context.columns) {
    const [last] = [...shown].findLast(([, { keys }]) => !keys.some(isKept)) ?? [];
    if (last === undefined) break;
    shown.delete(last);
  }
  return bar();
}

/** Draws one line for each key that has an `offer` and works now, for the box of a screen. */
export const offeredKeys = (context: ScreenContext, on: ScreenName): readonly Line[] =>
  keyBindings.flatMap((command) =>
    command.offer !== undefined &&
    command.on.includes(on) &&
    typeof bindingLabel(command, { context, on, target: null }) === 'string'
      ? [[span(command.keys.map(keyLabel).join(' '), 'strong'), span(`  ${command.offer}`)]]
      : [],
  );
