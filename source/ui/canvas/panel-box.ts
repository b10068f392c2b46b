import type { Panel, PanelLine } from '../../change/describe/panel.ts';
import { keyLabelForAction } from '../keys/change.ts';
import { alignLeftRight, type Box, boxTextWidth, wrapWithLabel } from './box.ts';
import type { Tone } from './palette.ts';
import { blank, exactWrap, type Line, line, lineWidth, span } from './spans.ts';

const boxTone: Readonly<Record<Panel['kind'], Tone>> = {
  plan: 'plain',
  decision: 'plain',
  busy: 'info',
  warning: 'warning',
  unknown: 'warning',
  bad: 'critical',
  good: 'good',
};

/** Replaces a `-`/`+` pair of PEERS lines that is wider than `room` with one line for each removed or added peer. */
function shortenPeersDiff(lines: readonly PanelLine[], room: number): readonly PanelLine[] {
  return lines.flatMap((one, index): readonly PanelLine[] => {
    const next = lines[index + 1];
    const before = lines[index - 1];
    const isPair = (a?: PanelLine, b?: PanelLine): boolean =>
      /^-.*PEERS=/.test(a?.text ?? '') &&
      /^\+.*PEERS=/.test(b?.text ?? '') &&
      Math.max(a?.text.length ?? 0, b?.text.length ?? 0) > room;
    if (isPair(before, one)) return [];
    if (!isPair(one, next) || next === undefined) return [one];
    const words = (text: string): readonly string[] => text.replace(/^[-+] *PEERS=|["']/g, '').split(/\s+/);
    const onlyIn = (own: PanelLine, other: PanelLine, said: string) =>
      words(own.text)
        .filter((word) => !words(other.text).includes(word))
        .map((word) => ({ ...own, text: `${said} ${word}` }));
    return [...onlyIn(one, next, '- PEERS: remove'), ...onlyIn(next, one, '+ PEERS: add')];
  });
}

/**
 * Lays out the panel of a change as a box that ends with its keys. `field`, the lines of an open dialog, replaces the
 * keys.
 */
export function panelBox(panel: Panel, columns: number, field: readonly Line[] | null = null): Box {
  const room = boxTextWidth(columns);
  const drawn = shortenPeersDiff(panel.lines, room - 2).flatMap((one, index): readonly Line[] => {
    if (one.text === '') return [blank];
    const tone: Tone = index === 0 && one.tone === 'plain' ? 'strong' : one.tone;
    const indent = ' '.repeat(one.indent ?? 0);
    if (one.right !== undefined) return [alignLeftRight([span(indent + one.text, tone)], one.right, room)];
    // A command or a line of a file is never cut: a person must see all that they confirm.
    if (one.keep)
      return exactWrap(one.text, room - indent.length - 2).map((part, index) =>
        line(indent + (index === 0 ? '' : '  ') + part, tone),
      );
    // Text after a label or a symbol wraps with a hanging indent.
    const label = /^(?:\w+(?: \w+){0,2} {2,}|[✔✖▲?◐·] )/.exec(one.text)?.[0] ?? '';
    return wrapWithLabel(indent + label, one.text.slice(label.length), room, tone);
  });
  const keys: Line[] = [];
  for (const { action, does } of panel.actions.filter((one) => one.does !== '')) {
    const parts = [span(keyLabelForAction(action), 'strong'), span(`  ${does}`)];
    const last = keys.at(-1);
    if (last !== undefined && lineWidth(last) + 6 + lineWidth(parts) <= room)
      keys[keys.length - 1] = [...last, span('      '), ...parts];
    else keys.push(parts);
  }
  const last = field ?? keys;
  return {
    title: panel.title,
    tone: boxTone[panel.kind],
    alarming: panel.kind === 'unknown',
    lines: last.length === 0 ? drawn : [...drawn, blank, ...last],
  };
}
