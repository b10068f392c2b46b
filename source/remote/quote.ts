const NEEDS_NO_QUOTES = /^[\w@%+:,./-]+$/;

/**
 * Quotes a text as one word of POSIX sh. Throws RangeError on NUL, which no argument can contain. Also works in
 * fish, where a backslash inside quotes escapes another backslash or a quote: there it goes outside of the quotes.
 */
export const quote = (text: string): string => {
  if (text.includes('\0')) throw new RangeError('an argument cannot hold a NUL byte');
  if (NEEDS_NO_QUOTES.test(text)) return text;
  // Each special character closes the quotes, stands behind a backslash, and opens them again.
  const escaped = text.replace(/'|\\(?=[\\']|$)/g, (special) => `'\\${special}'`);
  return `'${escaped}'`;
};

/** Splits a line of words that `quote` has made, and returns their texts. */
export const unquoteWords = (line: string): string[] =>
  (line.match(/(?:'[^']*'|\\.|[^\s'])+/g) ?? []).map((word) => word.replace(/'([^']*)'|\\(.)/g, '$1$2'));

/** Adapts a quoted command line to csh, where newlines and exclamation marks are special even inside quotes. */
export const escapeForCsh = (line: string): string => line.replace(/[\n!]/g, '\\$&');

/**
 * Returns the text if it matches `form`, and otherwise throws a RangeError that says it is not `what`. Use it for
 * arguments that a script interprets, where quoting is not enough.
 */
export const requireMatch = (text: string, form: RegExp, what: string): string => {
  if (!form.test(text)) throw new RangeError(`not ${what}: ${JSON.stringify(text)}`);
  return text;
};
