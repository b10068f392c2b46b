import { isNarrow } from '../../source/base/text/narrow.ts';

const STYLE = /\u001B\[[\d;]*m/g;

/** Columns of one styled line; null if it has any other character. */
export const narrowWidth = (text: string): number | null => {
  const plain = text.replace(STYLE, '');
  return isNarrow(plain) ? plain.length : null;
};
