import { clean } from './clean.ts';

/** The first error in a JSON text: its position, counted from 1, and an explanation for the user. */
export type JsonMistake = { readonly line: number; readonly column: number; readonly why: string };

/** A string up to the end of its line, a comment mark, punctuation, or a bare word. */
const TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|\/[/*]|[{}[\]:,]|[^ \t\r\n{}[\]:,"/]+|\//g;
const LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const MAX_DEPTH = 100;

const expectations = {
  value: 'a value',
  name: 'a name in double quotes',
  colon: 'a colon',
  comma: 'a comma or a closing bracket',
  end: 'the end of the file',
} as const;
type Expected = keyof typeof expectations;

/** Explains why a token is not allowed at its position. It never quotes the token: a file given by mistake may hold secrets. */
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

/**
 * Finds the first mistake in a JSON text; null if it has none. Unlike `JSON.parse` it always tells the line, and it refuses
 * what JavaScript would silently drop: a name that occurs twice in one object, and the name `__proto__`.
 */
export const findJsonMistake = (text: string): JsonMistake | null => {
  const at = (index: number, why: string): JsonMistake => {
    const lines = text.slice(0, index).split('\n');
    return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1, why };
  };
  /** The brackets that are open. For an object, `names` has the position of each of its keys. */
  const open: { readonly index: number; readonly names: Map<string, number> | null }[] = [];
  const afterValue = (): Expected => (open.length === 0 ? 'end' : 'comma');
  let expected: Expected = 'value';
  let previous = { token: '', index: 0 };
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    const inner = open.at(-1);
    const closes = inner !== undefined && token === (inner.names ? '}' : ']');
    if (closes && previous.token === ',')
      return at(previous.index, 'JSON allows no comma after the last entry');
    if (closes && (expected === 'comma' || previous.index === inner.index)) {
      open.pop();
      expected = afterValue();
    } else if (expected === 'comma' && token === ',') expected = inner?.names ? 'name' : 'value';
    else if (expected === 'colon' && token === ':') expected = 'value';
    else if (expected === 'value' && (token === '{' || token === '[')) {
      if (open.length === MAX_DEPTH) return at(index, 'the brackets are nested too deeply');
      open.push({ index, names: token === '{' ? new Map() : null });
      expected = token === '{' ? 'name' : 'value';
    } else if (expected === 'value' && LITERAL.test(token)) expected = afterValue();
    else if ((expected === 'value' || expected === 'name') && token.startsWith('"')) {
      const name = readString(token);
      if (typeof name !== 'string') return at(index, name.why);
      if (expected === 'name') {
        const first = inner?.names?.get(name);
        if (name === '__proto__') return at(index, '"__proto__" can\'t be a name. Use another one');
        if (first !== undefined)
          return at(index, `"${clean(name, 100)}" occurs twice, first in line ${at(first, '').line}`);
        inner?.names?.set(name, index);
      }
      expected = expected === 'name' ? 'colon' : afterValue();
    } else if (expected === 'comma' && /^[}\]]/.test(token))
      return at(index, `this bracket doesn't match the one in line ${at(inner?.index ?? 0, '').line}`);
    else return at(index, whyUnexpected(token, expected));
    previous = { token, index };
  }
  const unclosed = open.at(-1);
  if (unclosed !== undefined) return at(unclosed.index, 'the file ends before this bracket is closed');
  return expected === 'end' ? null : at(0, 'the file is empty');
};
