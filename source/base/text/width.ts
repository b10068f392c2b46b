import sliceAnsi from 'slice-ansi';
import stringWidth from 'string-width';
import { isNarrow } from './narrow.ts';

/** Whether a text has only printable ASCII characters. */
export const isPlainAscii = (text: string): boolean => /^[\x20-\x7e]*$/.test(text);

/** Returns the width of a printable text in terminal columns. */
export const width = (text: string): number => (isNarrow(text) ? text.length : stringWidth(text));

/** Shortens a text that is wider than `columns` terminal columns, and ends it with an ellipsis that counts as one. */
export const truncate = (text: string, columns: number): string => {
  if (width(text) <= columns) return text;
  return columns < 1 ? '' : `${sliceAnsi(text, 0, columns - 1)}…`;
};
