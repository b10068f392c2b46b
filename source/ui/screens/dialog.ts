import { width } from '../../base/text/width.ts';
import type { Dialog } from '../dialogs.ts';
import { blank, type Line, paragraph, span, wrapWithLabel } from '../text/spans.ts';

/** Draws the keys of a yes/no question, on one line if they fit. */
function yesNoLines(prompt: string, room: number): readonly Line[] {
  const confirm = wrapWithLabel(span('y  ', 'key'), prompt, room);
  const cancel = [span('Esc', 'key'), span('  cancel')];
  const widthOfKeys = 'y  '.length + '      Esc  cancel'.length;
  if (width(prompt) + widthOfKeys > room) return [...confirm, cancel];
  return [[...confirm.flat(), span('      '), ...cancel]];
}

/** Draws a prompt and its input field, which shows the end of a text that is too long. */
function inputLines(prompt: string, text: string, room: number): readonly Line[] {
  const field = (columns: number): Line => {
    const visible = [...text].slice(-Math.max(1, columns)).join('');
    return [span(visible), span('_', 'strong')];
  };
  // A long name that must be typed has lines of its own, so that all of it can be read.
  const leavesNoRoomToType = width(prompt) + 11 > room;
  if (leavesNoRoomToType) return [...paragraph(`${prompt}:`, room, 'strong'), field(room - 1)];
  return [[span(`${prompt}: `, 'strong'), ...field(room - width(prompt) - 3)]];
}

/**
 * Draws the inside of a dialog: the question, an error if there is one, and the input field or the `y` and
 * Esc keys.
 */
export function questionLines(
  { about, prompt, yes, hidden }: Dialog,
  { text, wrong }: { readonly text: string; readonly wrong?: string },
  room: number,
): readonly Line[] {
  const lines = about.flatMap((words, index) => paragraph(words, room, index === 0 ? 'strong' : 'plain'));
  if (about.length > 0) lines.push(blank);
  if (wrong !== undefined) lines.push(...paragraph(wrong, room, 'critical'));
  if (yes) return [...lines, ...yesNoLines(prompt, room)];
  const shownText = hidden ? text.replaceAll(/./gsu, '*') : text;
  return [...lines, ...inputLines(prompt, shownText, room)];
}
