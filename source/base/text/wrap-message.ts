import { type Message, partsOf } from './message.ts';
import { formatLine, type Names, render, renderLines } from './render.ts';
import { width } from './width.ts';

/** Stands for a space at which no line may end. It is a control character, which no clean text has. */
const GLUE = '\0';

/** Wraps a line between words. It keeps its indent, and the lines that continue it get two spaces more. */
export const wrapLine = (text: string, columns: number | undefined): readonly string[] => {
  const widthOf = (some: string) => width(some.replaceAll(GLUE, ' '));
  if (!columns || widthOf(text) <= columns) return [text];
  const margin = ' '.repeat(text.search(/\S|$/) + 2);
  const lines: string[] = [];
  let current = '';
  for (const word of text.match(/ *[^ ]+/g) ?? []) {
    if (current === '' || widthOf(current + word) <= columns) current += word;
    else {
      lines.push(current);
      current = margin + word.trimStart();
    }
  }
  return [...lines, current];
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
): readonly string[] => {
  const parts = partsOf(message).map((part) => {
    const isInSentence = typeof part !== 'string' && part.kind === 'command' && !part.hasOwnLine;
    return isInSentence ? render({ parts: [part] }, names).replaceAll(' ', GLUE) : part;
  });
  return renderLines({ parts }, names)
    .flatMap((line) => wrapLine(indent + formatLine(line), line.isCommand ? undefined : columns))
    .map((text) => text.replaceAll(GLUE, ' '));
};
