import sliceAnsi from 'slice-ansi';
import stringWidth from 'string-width';

export const isPlainAscii = (text: string): boolean => /^[\x20-\x7e]*$/.test(text);

/** Width of printable text in terminal columns. */
export const width = (text: string): number => (isPlainAscii(text) ? text.length : stringWidth(text));

/** Cuts `text` to `columns`, with an ellipsis. */
export const truncate = (text: string, columns: number): string => {
  if (width(text) <= columns) return text;
  return columns < 1 ? '' : `${sliceAnsi(text, 0, columns - 1)}…`;
};
