import { width } from '../../base/text/width.ts';
import type { Dialog } from '../dialogs.ts';
import { blank, type Line, line, paragraph, span, wrap, wrapWithLabel } from '../text/spans.ts';

/** Draws the inside of a dialog: the question, an error if there is one, and the input field or the `y` and Esc keys. */
export function questionLines(
  { about, prompt, yes, hidden }: Dialog,
  { text, wrong }: { readonly text: string; readonly wrong?: string },
  room: number,
): readonly Line[] {
  const top = [
    ...about.flatMap((words, index) =>
      wrap(words, room).map((part) => line(part, index === 0 ? 'strong' : 'plain')),
    ),
    ...(about.length > 0 ? [blank] : []),
    ...(wrong === undefined ? [] : paragraph(wrong, room, 'critical')),
  ];
  if (yes) {
    const answers = wrapWithLabel(span('y  ', 'key'), prompt, room);
    const cancel = [span('Esc', 'key'), span('  cancel')];
    return width(prompt) + 20 > room
      ? [...top, ...answers, cancel]
      : [...top, [...answers.flat(), span('      '), ...cancel]];
  }
  // A long name that must be typed has lines of its own, so that all of it can be read.
  const needsOwnLine = width(prompt) + 11 > room;
  const typed = [...(hidden ? text.replaceAll(/./gsu, '*') : text)];
  const field: Line = [
    span(typed.slice(-Math.max(1, needsOwnLine ? room - 1 : room - width(prompt) - 3)).join('')),
    span('_', 'strong'),
  ];
  return needsOwnLine
    ? [...top, ...paragraph(`${prompt}:`, room, 'strong'), field]
    : [...top, [span(`${prompt}: `, 'strong'), ...field]];
}
