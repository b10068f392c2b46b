import { width } from '../base/text/width.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { KeyHint } from './body.ts';
import { bindingLabel, keyBindings, worksOn } from './keys/index.ts';
import { type KeyName, keyLabel } from './keys/key-names.ts';
import type { ScreenContext } from './screen-context.ts';
import { isChangeOpen } from './screen-context.ts';
import { type Line, span } from './text/spans.ts';
import type { ScreenName } from './ui-state.ts';

// Chooses the hints for the key bar, such as `m links`, and fits them into the width of the terminal.

/** The keys whose hints are dropped last from a narrow bar. `keyBindings` defines what each key does. */
const essentialKeys: readonly KeyName[] = ['y', 'enter', 'esc', '?', ':', 'l', 'P'];
const essentialOnDashboard: readonly KeyName[] = ['q', 't', '/', 'C', 'p'];
const showChangeKey: KeyName = 'w';
const showLinksKey: KeyName = 'm';

/** Returns the keys that work now and have a label. `target` is the peer that the keys act on. */
export function keyHints(context: ScreenContext, target: HostAddress | null = null): readonly KeyHint[] {
  const on = context.state.at.screen;
  const lacksLinks = context.model.view.missingLinks.length > 0;
  const isEssential = (key: KeyName): boolean => {
    if (essentialKeys.includes(key)) return true;
    if (key === showChangeKey) return isChangeOpen(context.change);
    if (on !== 'dashboard') return false;
    return essentialOnDashboard.includes(key) || (key === showLinksKey && lacksLinks);
  };
  const hints = new Map<string, KeyHint>();
  for (const binding of keyBindings) {
    if (!binding.on.includes(on)) continue;
    const label = bindingLabel(binding, { context, on, target });
    const key = binding.keys.map(keyLabel).join(' ');
    const belongsOnBar = typeof label === 'string' && label !== '';
    if (!belongsOnBar || hints.has(key)) continue;
    // A label may name a host. `nameless` is the same label without that name, for a narrow bar.
    const nameless = bindingLabel(binding, { context, on, target, isNameless: true });
    const hasHostName = typeof nameless === 'string' && nameless !== label;
    hints.set(key, {
      key,
      label,
      isEssential: binding.keys.some(isEssential),
      ...(hasHostName && { nameless }),
    });
  }
  return [...hints.values()];
}

/** The columns between two keys of the bar. */
export const hintGap = 2;

/** The columns reserved for a host name in a label, with its space. A longer name stays only if room is left. */
const roomForName = 3;

const barWidth = (hints: readonly KeyHint[], labelWidth = ({ label }: KeyHint) => width(label)): number =>
  hints.reduce((sum, hint) => sum + width(hint.key) + 1 + labelWidth(hint) + hintGap, -hintGap);

/** Removes the host names from the labels, from right to left, until the hints fit. */
function withFewerNames(hints: readonly KeyHint[], columns: number): readonly KeyHint[] {
  const at = hints.findLastIndex(({ label, nameless = label }) => nameless !== label);
  const hint = hints[at];
  if (hint?.nameless === undefined || barWidth(hints) <= columns) return hints;
  return withFewerNames(hints.with(at, { ...hint, label: hint.nameless }), columns);
}

/** Picks the hint to drop next, from the right: optional hints first, then essential ones, help and quit last. */
function indexToDrop(hints: readonly KeyHint[]): number {
  const lastOptional = hints.findLastIndex(({ isEssential }) => !isEssential);
  if (lastOptional >= 0) return lastOptional;
  const lastEssential = hints.findLastIndex(({ key }) => key !== '?' && key !== 'q');
  // The first hint always stays.
  return lastEssential > 0 ? lastEssential : hints.length - 1;
}

/**
 * Returns the hints that fit into `columns`. Hints are dropped until the rest would fit with short host names. If the
 * real names are too long, they are then removed from the labels.
 */
export function fittingHints(hints: readonly KeyHint[], columns: number): readonly KeyHint[] {
  const widthWithShortNames = barWidth(hints, ({ label, nameless = label }) =>
    Math.min(width(label), width(nameless) + roomForName),
  );
  if (widthWithShortNames <= columns || hints.length <= 1) return withFewerNames(hints, columns);
  return fittingHints(hints.toSpliced(indexToDrop(hints), 1), columns);
}

/** Draws the keys that a screen lists inside its pane: one line for each working key with an `offer` text. */
export const offeredKeys = (context: ScreenContext, on: ScreenName): readonly Line[] =>
  keyBindings
    .filter((binding) => binding.offer !== undefined && worksOn(binding, { context, on, target: null }))
    .map(({ keys, offer }) => [span(keys.map(keyLabel).join(' '), 'key'), span(`  ${offer}`)]);
