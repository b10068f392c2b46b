import { clean } from './clean.ts';
import { MAX_JSON_DEPTH } from './json.ts';

/** The first error in a JSON text: its position, counted from 1, and an explanation for the user. */
export type JsonMistake = { readonly line: number; readonly column: number; readonly why: string };

/**
 * Matches one token: a string (to the end of its line if it is not closed), the start of a comment, punctuation, a bare
 * word, or a lone slash. Invalid JSON yields tokens too, so that the mistake can be explained.
 */
const TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|\/[/*]|[{}[\]:,]|[^ \t\r\n{}[\]:,"/]+|\//g;
const LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;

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

const mistakeAt = (text: string, index: number, why: string): JsonMistake => {
  const lines = text.slice(0, index).split('\n');
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1, why };
};

/** A text that is being parsed, with its open brackets (innermost last) and the token before the current one. */
type Parser = {
  readonly text: string;
  readonly open: OpenBracket[];
  previous: { readonly token: string; readonly index: number };
};

const afterValue = (open: readonly OpenBracket[]): Expected => (open.length === 0 ? 'end' : 'comma');

const closingBracket = ({ names }: OpenBracket): string => (names ? '}' : ']');

// Each `take` function consumes one token, and returns what must follow it, or why it is a mistake.

const takeValue = ({ text, open }: Parser, token: string, index: number): Expected | JsonMistake => {
  if (token === '{' || token === '[') {
    if (open.length === MAX_JSON_DEPTH) return mistakeAt(text, index, 'the brackets are nested too deeply');
    open.push({ index, names: token === '{' ? new Map() : null });
    return token === '{' ? 'name' : 'value';
  }
  if (LITERAL.test(token)) return afterValue(open);
  if (!token.startsWith('"')) return mistakeAt(text, index, whyUnexpected(token, 'value'));
  const value = readString(token);
  return typeof value === 'string' ? afterValue(open) : mistakeAt(text, index, value.why);
};

const takeName = ({ text, open }: Parser, token: string, index: number): Expected | JsonMistake => {
  const name = readString(token);
  if (typeof name !== 'string') return mistakeAt(text, index, name.why);
  const refusal = whyNameRefused(text, name, open.at(-1));
  if (refusal !== null) return mistakeAt(text, index, refusal);
  open.at(-1)?.names?.set(name, index);
  return 'colon';
};

const takeComma = ({ text, open }: Parser, token: string, index: number): Expected | JsonMistake => {
  const innermost = open.at(-1);
  const isInObject = Boolean(innermost?.names);
  if (token === ',') return isInObject ? 'name' : 'value';
  if (/^[}\]]/.test(token)) {
    const openingLine = lineAt(text, innermost?.index ?? 0);
    return mistakeAt(text, index, `this bracket doesn't match the one in line ${openingLine}`);
  }
  return mistakeAt(text, index, whyUnexpected(token, 'comma'));
};

const takeToken = (
  parser: Parser,
  token: string,
  index: number,
  expected: Expected,
): Expected | JsonMistake => {
  const { text, open, previous } = parser;
  const innermost = open.at(-1);
  if (innermost !== undefined && token === closingBracket(innermost)) {
    if (previous.token === ',')
      return mistakeAt(text, previous.index, 'JSON allows no comma after the last entry');
    const followsOpeningBracket = previous.index === innermost.index;
    if (expected === 'comma' || followsOpeningBracket) {
      open.pop();
      return afterValue(open);
    }
  }
  if (expected === 'value') return takeValue(parser, token, index);
  if (expected === 'name' && token.startsWith('"')) return takeName(parser, token, index);
  if (expected === 'colon' && token === ':') return 'value';
  if (expected === 'comma') return takeComma(parser, token, index);
  return mistakeAt(text, index, whyUnexpected(token, expected));
};

/**
 * Finds the first mistake in a JSON text; null if it has none. Unlike `JSON.parse` it always tells the line, and it
 * refuses what JavaScript would silently drop: a name that occurs twice in one object, and the name `__proto__`.
 */
export const findJsonMistake = (text: string): JsonMistake | null => {
  const parser: Parser = { text, open: [], previous: { token: '', index: 0 } };
  let expected: Expected = 'value';
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    const next = takeToken(parser, token, index, expected);
    if (typeof next !== 'string') return next;
    expected = next;
    parser.previous = { token, index };
  }
  const unclosed = parser.open.at(-1);
  if (unclosed !== undefined)
    return mistakeAt(text, unclosed.index, 'the file ends before this bracket is closed');
  return expected === 'end' ? null : mistakeAt(text, 0, 'the file is empty');
};
