/** ASCII, box drawing, blocks and the signs of the screens. Each is a grapheme of its own, one column wide. */
export const isNarrow = (text: string): boolean => /^[ -~·–’“”…─-◐✔✖]*$/.test(text);
