import { commandSections } from '../../change/describe/commands.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { Tone } from '../text/palette.ts';
import { blank, exactWrap, type Line, plainText, span, wrap } from '../text/spans.ts';
import type { ScreenOf } from '../ui-state.ts';
import { drawPage } from './page.ts';

/**
 * Draws the searchable page that shows what a step will do, and its exact command. `dialogLines`: the search dialog,
 * while it is open.
 */
export function commandScreen(
  context: ScreenContext,
  { scroll, search = '', match = 0 }: ScreenOf<'command'>,
  dialogLines: readonly Line[] | null = null,
): Drawing {
  const { change, columns } = context;
  const sections = change === null ? [] : commandSections(change.run, change.output);
  const lines: Line[] = [];
  /** The index in `lines` at which each search match begins. */
  const matches: number[] = [];
  const add = (text: string, wrappedLines: readonly string[], indent: number, tone: Tone) => {
    const isMatch = search !== '' && text.toLowerCase().includes(search.toLowerCase());
    const isCurrentMatch = isMatch && matches.length === match;
    const mark = isCurrentMatch ? '▸' : ' ';
    if (isMatch) matches.push(lines.length);
    for (const part of wrappedLines)
      lines.push([span(mark + ' '.repeat(indent)), span(part, isMatch ? 'inverse' : tone)]);
  };
  for (const section of sections) {
    if (section.title !== '') {
      lines.push(blank);
      add(section.title, wrap(section.title, columns - 2), 0, 'strong');
    }
    for (const { text, commands, keep: isVerbatim, tone, indent = 0 } of section.lines) {
      const room = columns - indent - 2;
      add(text, isVerbatim ? exactWrap(text, room) : wrap({ text, commands }, room), indent, tone);
    }
  }
  const found =
    matches.length === 0 ? 'not found' : `${Math.min(match + 1, matches.length)} of ${matches.length}`;
  const title = search === '' ? 'WHAT WILL HAPPEN' : `WHAT WILL HAPPEN   "${search}": ${found}`;
  const drawn = drawPage(context, {
    title: dialogLines === null ? title : dialogLines.map(plainText).join(' '),
    lines,
    scroll,
    name: 'the command',
  });
  const text = sections
    .flatMap((section) => [section.title, ...section.lines.map((each) => each.text)])
    .join('\n');
  return { ...drawn, matches, subject: { name: 'the command', text: () => text.trim() } };
}
