import { printParseErrorCode, visit } from 'jsonc-parser';
import { clean } from './clean.ts';
import { MAX_JSON_DEPTH } from './json.ts';

/** The first error in a JSON text: its position, counted from 1, and an explanation for the user. */
export type JsonMistake = { readonly line: number; readonly column: number; readonly why: string };

/** Explanations by the text at an error, for what the parser only calls an invalid symbol. */
const symbols: readonly (readonly [RegExp, string])[] = [
  [/^(?:\/[/*]|#)/, 'JSON has no comments'],
  [/^(?:<{7}|={7}|>{7})/, 'a merge has left a conflict marker here'],
  [/^['‘’“”„]/, 'JSON takes only straight double quotes (")'],
  [/^[\p{Z}\p{C}]/u, 'there is an invisible character here, such as a no-break space'],
];

const explanations: Partial<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  PropertyNameExpected:
    'a name in double quotes is expected here, and JSON allows no comma after the last entry',
  ValueExpected: 'a value is expected here, and JSON allows no comma after the last entry',
  ColonExpected: 'a colon is expected here',
  CommaExpected: 'a comma or a closing bracket is missing before this',
  CloseBraceExpected: 'a closing } is missing',
  CloseBracketExpected: 'a closing ] is missing',
  EndOfFileExpected: 'the end of the file is expected here',
  UnexpectedEndOfString: 'the closing quote is missing',
  InvalidUnicode: 'a backslash in text must be written twice (\\\\)',
  InvalidEscapeCharacter: 'a backslash in text must be written twice (\\\\)',
  InvalidCharacter: 'text in quotes has a tab or another control character',
};

const INVALID_VALUE = 'this must be text in double quotes, a number, true or false';

/**
 * Finds the first mistake in a JSON text; null if it has none. Unlike `JSON.parse` it quotes no value, since a file
 * given by mistake may hold secrets. It also refuses what JavaScript would silently drop: a name that occurs twice in
 * one object, and the name `__proto__`.
 */
export const findJsonMistake = (text: string): JsonMistake | null => {
  let mistake: JsonMistake | null = null;
  // Only an exception ends a visit. The parser counts from 0.
  const stop = (why: string, line: number, column: number): never => {
    mistake = { line: line + 1, column: column + 1, why };
    throw new SyntaxError(why);
  };
  /** For each open bracket, the names in it so far with their lines. */
  const open: Map<string, number>[] = [];
  const begin = (_offset: number, _length: number, line: number, column: number): void => {
    if (open.push(new Map()) > MAX_JSON_DEPTH) stop('the brackets are nested too deeply', line, column);
  };
  try {
    visit(
      text,
      {
        onObjectBegin: begin,
        onArrayBegin: begin,
        onObjectEnd: () => open.pop(),
        onArrayEnd: () => open.pop(),
        onObjectProperty: (name, _offset, _length, line, column) => {
          if (name === '__proto__') stop('"__proto__" can\'t be a name. Use another one', line, column);
          const first = open.at(-1)?.get(name);
          if (first) stop(`"${clean(name, 100)}" occurs twice, first in line ${first}`, line, column);
          open.at(-1)?.set(name, line + 1);
        },
        onError: (code, offset, _length, line, column) => {
          const [, symbol] = symbols.find(([pattern]) => pattern.test(text.slice(offset))) ?? [];
          const why = symbol ?? explanations[printParseErrorCode(code)] ?? INVALID_VALUE;
          stop(offset === text.length ? 'the file ends before the JSON is complete' : why, line, column);
        },
      },
      { disallowComments: true },
    );
  } catch (error) {
    if (mistake === null) throw error;
  }
  return mistake;
};
