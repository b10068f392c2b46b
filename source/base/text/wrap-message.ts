import type { Message } from './message.ts';
import { appendProse, formatLine, type Names, type Prose, renderLines } from './render.ts';
import { width } from './width.ts';

/** What wrapping keeps whole, with the spaces before it: a word, or a command. */
type Word = { readonly text: string; readonly isCommand?: boolean; readonly endsLine?: boolean };

const plainWords = (text: string): readonly Word[] =>
  (text.match(/ *[^ ]+/g) ?? []).map((word) => ({ text: word }));

const wordsOf = ({ text, commands = [] }: Prose): readonly Word[] => {
  const words: Word[] = [];
  let done = 0;
  for (const { start, end, endsLine } of commands) {
    const before = text.slice(done, start).trimEnd();
    // The line break between two commands takes the place of their semicolon.
    if (before !== ';') words.push(...plainWords(before));
    words.push({ text: text.slice(done + before.length, end), isCommand: true, endsLine });
    done = end;
  }
  return [...words, ...plainWords(text.slice(done))];
};

/**
 * Fills lines of `columns` with words and whole commands. All but the first begin with `margin`.
 * A word or command that is too wide is alone on its line.
 */
export const fillLines = (prose: Prose, columns: number, margin = ''): readonly Word[] => {
  const lines: Word[] = [];
  for (const word of wordsOf(prose)) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(word);
    else if (last.endsLine || width(last.text + word.text) > columns)
      lines.push({ ...word, text: margin + word.text.trimStart() });
    else lines[lines.length - 1] = { text: last.text + word.text, endsLine: word.endsLine };
  }
  return lines;
};

/**
 * Wraps a line between words. It keeps its indent, and the lines that continue it get two spaces more.
 * A command that is too wide is left to the terminal, whose line breaks are not copied.
 */
export const wrapLine = (line: string | Prose, columns: number | undefined): readonly string[] => {
  const prose = typeof line === 'string' ? { text: line } : line;
  if (!prose.commands && (!columns || width(prose.text) <= columns)) return [prose.text];
  const margin = ' '.repeat(prose.text.search(/\S|$/) + 2);
  return fillLines(prose, columns || Infinity, margin).map(({ text }) => text);
};

/**
 * Renders a message for printing, with `indent` before each line. Its sentences are wrapped if `columns` is given.
 * A command is never broken, so that it can be pasted.
 */
export const wrapMessage = (
  message: Message,
  names: Names,
  columns: number | undefined,
  indent = '',
): readonly string[] =>
  renderLines(message, { ...names, isShown: true }).flatMap((line) =>
    line.isCommand ? indent + formatLine(line) : wrapLine(appendProse({ text: indent }, line), columns),
  );
