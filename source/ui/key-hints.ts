import { width } from '../base/text/width.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { KeyHint } from './body.ts';
import { bindingLabel, keyBindings, worksOn } from './keys/index.ts';
import { type KeyName, keyLabel } from './keys/key-names.ts';
import type { ScreenContext } from './screen-context.ts';
import { isChangeOpen } from './screen-context.ts';
import { type Line, span } from './text/spans.ts';
import type { ScreenName } from './ui-state.ts';

const essentialKeys: readonly KeyName[] = ['y', 'enter', 'esc', '?', ':', 'l', 'P'];
const essentialOnDashboard: readonly KeyName[] = ['q', 't', '/', 'C', 'p'];

/** Returns the keys that work now and have a label. `target` is the peer that the keys act on. */
export function keyHints(context: ScreenContext, target: HostAddress | null = null): readonly KeyHint[] {
  const on = context.state.at.screen;
  const lacksLinks = context.model.view.missingLinks.length > 0;
  const isEssential = (key: KeyName): boolean => {
    if (essentialKeys.includes(key)) return true;
    if (key === 'w') return isChangeOpen(context.change);
    if (on !== 'dashboard') return false;
    return essentialOnDashboard.includes(key) || (key === 'm' && lacksLinks);
  };
  const hints = new Map<string, KeyHint>();
  for (const binding of keyBindings) {
    if (!binding.on.includes(on)) continue;
    const label = bindingLabel(binding, { context, on, target });
    const key = binding.keys.map(keyLabel).join(' ');
    const belongsOnBar = typeof label === 'string' && label !== '';
    if (!belongsOnBar || hints.has(key)) continue;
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

/** Takes the names out of the labels, from the last one on, until the hints fit. */
function withFewerNames(hints: readonly KeyHint[], columns: number): readonly KeyHint[] {
  const at = hints.findLastIndex(({ label, nameless = label }) => nameless !== label);
  const hint = hints[at];
  if (hint?.nameless === undefined || barWidth(hints) <= columns) return hints;
  return withFewerNames(hints.with(at, { ...hint, label: hint.nameless }), columns);
}

function indexToDrop(hints: readonly KeyHint[]): number {
  const lastOptional = hints.findLastIndex(({ isEssential }) => !isEssential);
  if (lastOptional >= 0) return lastOptional;
  const lastEssential = hints.findLastIndex(({ key }) => key !== '?' && key !== 'q');
  // The first hint always stays.
  return lastEssential > 0 ? lastEssential : hints.length - 1;
}

/**
 * Returns the hints that fit into `columns`. They are dropped from the end: the essential ones later, and
 * help and quit last.
 */
export function fittingHints(hints: readonly KeyHint[], columns: number): readonly KeyHint[] {
  const needed = barWidth(hints, ({ label, nameless = label }) =>
    Math.min(width(label), width(nameless) + roomForName),
  );
  if (needed <= columns || hints.length <= 1) return withFewerNames(hints, columns);
  return fittingHints(hints.toSpliced(indexToDrop(hints), 1), columns);
}

/** Draws one line for each key that has an `offer` and works now, for the pane of a screen. */
export const offeredKeys = (context: ScreenContext, on: ScreenName): readonly Line[] =>
  keyBindings
    .filter((binding) => binding.offer !== undefined && worksOn(binding, { context, on, target: null }))
    .map(({ keys, offer }) => [span(keys.map(keyLabel).join(' '), 'key'), span(`  ${offer}`)]);
