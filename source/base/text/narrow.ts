/**
 * Whether a text has only characters that are known to be one grapheme and one column wide: ASCII, box drawing,
 * blocks and the symbols of the screens. Such a text needs no Unicode tables to be measured.
 */
export const isNarrow = (text: string): boolean => /^[ -~·–’“”•…─-◐✔✖]*$/.test(text);
