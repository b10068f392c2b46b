import { clean } from './clean.ts';

/** The first error in a JSON text: its position, counted from 1, and an explanation for the user. */
export type JsonMistake = { readonly line: number; readonly column: number; readonly why: string };

/**
 * Matches one token: a string (to the end of its line if it is not closed), the start of a comment, punctuation, a bare
 * word, or a lone slash. Invalid JSON yields tokens too, so that the mistake can be explained.
 */
const TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|\/[/*]|[{}[\]:,]|[^ \t\r\n{}[\]:,"/]+|\//g;
const LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const MAX_DEPTH = 100;

/** The states of the parser: what must come next, and how a message words that. A name is an object's key. */
const expectations = {
  value: 'a value',
  name: 'a name in double quotes',
  colon: 'a colon',
  comma: 'a comma or a closing bracket',
  end: 'the end of the file',
} as const;
type Expected = keyof typeof expectations;

/**
 * Explains why a token is not allowed at its position.
 * It never quotes the token: a file given by mistake may hold secrets.
 */
const whyUnexpected = (token: string, expected: Expected): string => {
  if (/^(?:\/[/*]|#)/.test(token)) return 'JSON has no comments';
  if (/^(?:<{7}|={7}|>{7})/.test(token)) return 'a merge has left a conflict marker here';
  if (/^['‘’“”„]/.test(token)) return 'JSON takes only straight double quotes (")';
  if (/^[\p{Z}\p{C}]/u.test(token)) return 'there is an invisible character here, such as a no-break space';
  if (expected === 'comma' && /^["{[]/.test(token)) return 'a comma is missing before this';
  if (expected === 'value' && /^[^{}[\]:,]/.test(token))
    return 'a value must be text in double quotes, a number, true or false';
  return `${expectations[expected]} is expected here`;
};

/** Returns the value of a string token, or the reason why it is invalid. */
const readString = (token: string): string | { readonly why: string } => {
  try {
    return JSON.parse(token) as string;
  } catch {
    if (token.length < 2 || !token.endsWith('"')) return { why: 'the closing quote is missing' };
    return {
      why: token.includes('\\')
        ? 'a backslash in text must be written twice (\\\\)'
        : 'text in quotes has a tab or another control character',
    };
  }
};

/** A bracket that is still open. Here and below, `index` is an offset in the text. */
type OpenBracket = {
  readonly index: number;
  /** The names that an object has so far, each with its offset. Null for an array. */
  readonly names: Map<string, number> | null;
};

const lineAt = (text: string, index: number): number => text.slice(0, index).split('\n').length;

/** Returns why an object can't have this name; null if it can. */
const whyNameRefused = (text: string, name: string, object: OpenBracket | undefined): string | null => {
  if (name === '__proto__') return '"__proto__" can\'t be a name. Use another one';
  const first = object?.names?.get(name);
  if (first === undefined) return null;
  return `"${clean(name, 100)}" occurs twice, first in line ${lineAt(text, first)}`;
};

/**
 * Finds the first mistake in a JSON text; null if it has none. Unlike `JSON.parse` it always tells the line, and it
 * refuses what JavaScript would silently drop: a name that occurs twice in one object, and the name `__proto__`.
 */
export const findJsonMistake = (text: string): JsonMistake | null => {
  const mistakeAt = (index: number, why: string): JsonMistake => {
    const lines = text.slice(0, index).split('\n');
    return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1, why };
  };
  const open: OpenBracket[] = [];
  const afterValue = (): Expected => (open.length === 0 ? 'end' : 'comma');
  let previous = { token: '', index: 0 };

  // Each `take` function consumes one token, and returns what must follow it, or why it is a mistake.
  const takeValue = (token: string, index: number): Expected | JsonMistake => {
    if (token === '{' || token === '[') {
      if (open.length === MAX_DEPTH) return mistakeAt(index, 'the brackets are nested too deeply');
      open.push({ index, names: token === '{' ? new Map() : null });
      return token === '{' ? 'name' : 'value';
    }
    if (LITERAL.test(token)) return afterValue();
    if (!token.startsWith('"')) return mistakeAt(index, whyUnexpected(token, 'value'));
    const value = readString(token);
    return typeof value === 'string' ? afterValue() : mistakeAt(index, value.why);
  };

  const takeName = (token: string, index: number): Expected | JsonMistake => {
    const name = readString(token);
    if (typeof name !== 'string') return mistakeAt(index, name.why);
    const refusal = whyNameRefused(text, name, open.at(-1));
    if (refusal !== null) return mistakeAt(index, refusal);
    open.at(-1)?.names?.set(name, index);
    return 'colon';
  };

  const takeToken = (token: string, index: number, expected: Expected): Expected | JsonMistake => {
    const innermost = open.at(-1);
    const isInObject = Boolean(innermost?.names);
    const closingBracket = isInObject ? '}' : ']';
    if (innermost !== undefined && token === closingBracket) {
      if (previous.token === ',')
        return mistakeAt(previous.index, 'JSON allows no comma after the last entry');
      const followsOpeningBracket = previous.index === innermost.index;
      if (expected === 'comma' || followsOpeningBracket) {
        open.pop();
        return afterValue();
      }
    }
    if (expected === 'value') return takeValue(token, index);
    if (expected === 'name' && token.startsWith('"')) return takeName(token, index);
    if (expected === 'colon' && token === ':') return 'value';
    if (expected === 'comma' && token === ',') return isInObject ? 'name' : 'value';
    if (expected === 'comma' && /^[}\]]/.test(token))
      return mistakeAt(
        index,
        `this bracket doesn't match the one in line ${lineAt(text, innermost?.index ?? 0)}`,
      );
    return mistakeAt(index, whyUnexpected(token, expected));
  };

  let expected: Expected = 'value';
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    const next = takeToken(token, index, expected);
    if (typeof next !== 'string') return next;
    expected = next;
    previous = { token, index };
  }
  const unclosed = open.at(-1);
  if (unclosed !== undefined) return mistakeAt(unclosed.index, 'the file ends before this bracket is closed');
  return expected === 'end' ? null : mistakeAt(0, 'the file is empty');
};
