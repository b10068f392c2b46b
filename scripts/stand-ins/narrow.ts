const STYLE = /\u001B\[[\d;]*m/g;
/** ASCII, box drawing, blocks and the signs of the screens. Each is a grapheme of its own, one column wide. */
const NARROW = /^[ -~\u00B7\u2013\u2019\u201C\u201D\u2026\u2500-\u25D0\u2714\u2716]*$/;

/** Columns of one styled line; null if it has any other character. */
export const narrowWidth = (text: string): number | null => {
  const plain = text.replace(STYLE, '');
  return NARROW.test(plain) ? plain.length : null;
};
