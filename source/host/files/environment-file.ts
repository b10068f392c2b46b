import { hasSpecialCharacters, hasUnknownOption } from '../../weave/launch-arguments.ts';

// Parses the files that a systemd unit names in `EnvironmentFile=`. They look like shell, as in
// PEERS="10.0.0.1 10.0.0.2", but have rules of their own: `$X` is not expanded, and `#` after a value is part of it.

/** One `NAME=value`. `firstLine` and `lastLine` are indexes into `lines`. */
type EnvironmentEntry = {
  readonly name: string;
  readonly value: string;
  readonly firstLine: number;
  readonly lastLine: number;
};

/** A parsed environment file. `lines.join('')` gives the file back, byte for byte. */
type EnvironmentFile = {
  /** Raw lines with their line ends. */
  readonly lines: readonly string[];
  /** In file order. If a name is set twice, the last one counts. */
  readonly entries: readonly EnvironmentEntry[];
};

/** The pattern of quoted text. A quote that is never closed ends with the file. */
const QUOTED = String.raw`'[^']*(?:'|$)|"(?:\\[\s\S]|[^"\\])*(?:"|\\?$)`;

const COMMENT = String.raw`[#;][^\r\n]*`;
const NAME = String.raw`[^ \t\r\n#;][^=\r\n]*`;
/** The pattern of plain text up to the end of the line. A backslash continues the line. */
const UNQUOTED = String.raw`(?:\\[\s\S]|[^\\\r\n])*\\?`;

/**
 * Matches a comment, an assignment, or a line without `=`. It captures the name, the quoted start of the value, and the
 * unquoted rest: `A="x" "y" z` gives `A`, `"x" "y"` and `z`.
 */
const ITEM = new RegExp(
  String.raw`${COMMENT}|(${NAME})(?:=((?:[ \t]*(?:${QUOTED}))*)[ \t]*(${UNQUOTED}))?`,
  'g',
);

/** Resolves the escapes within double quotes. Before an ordinary character, the backslash stays. */
const unescapeDoubleQuoted = (text: string): string =>
  text.replace(/\\([\s\S])/g, (sequence, character: string) => {
    if (character === '\n') return '';
    return '"\\`$'.includes(character) ? character : sequence;
  });

/** Returns the content of a series of quoted texts. */
const unquote = (quoted: string): string =>
  [...quoted.matchAll(/'([^']*)'?|"((?:\\[\s\S]|[^"\\])*)\\?"?/g)]
    .map(([, single, double = '']) => single ?? unescapeDoubleQuoted(double))
    .join('');

/** Resolves the escapes in unquoted text, and drops the blanks at its end unless they are escaped. */
const withoutEscapes = (plain: string): string => {
  const tokens = plain.match(/\\[\s\S]?|[^\\]/g) ?? [];
  const end = tokens.findLastIndex((token) => token !== ' ' && token !== '\t') + 1;
  return tokens
    .slice(0, end)
    .map((token) => (token.startsWith('\\') ? token.slice(1).replace(/[\r\n]/, '') : token))
    .join('');
};

/**
 * Parses a file as systemd does for `EnvironmentFile=`: `parse_env_file_internal` in its `src/basic/env-file.c`,
 * version 254 or later. Never throws. Lines that systemd ignores have no entry.
 */
export const parseEnvironmentFile = (text: string): EnvironmentFile => {
  const entries: EnvironmentEntry[] = [];
  const lineEnds = (part: string): number => part.split('\n').length - 1;
  let line = 0;
  let offset = 0;
  for (const match of text.matchAll(ITEM)) {
    const [item, name, quoted, plain = ''] = match;
    const { index } = match;
    const firstLine = line + lineEnds(text.slice(offset, index));
    line = firstLine + lineEnds(item);
    offset = index + item.length;
    // Skip comments and lines without `=`. In an assignment without quotes, `quoted` is empty, not undefined.
    if (name === undefined || quoted === undefined) continue;
    const value = unquote(quoted) + withoutEscapes(plain);
    entries.push({ name: name.replace(/[ \t]+$/, ''), value, firstLine, lastLine: line });
  }
  return { lines: text.match(/[^\n]*\n|[^\n]+/g) ?? [], entries };
};

/** An assignment with all its lines, or any other line, whose `name` is null. `text` includes the line end. */
export type FileItem = { readonly name: string | null; readonly text: string };

/** Splits a file into items. Their texts together give the file back. */
export function fileItems(text: string): readonly FileItem[] {
  const { lines, entries } = parseEnvironmentFile(text);
  const items: FileItem[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    const entry = entries.find(({ firstLine }) => firstLine === at);
    const last = entry?.lastLine ?? at;
    items.push({ name: entry?.name ?? null, text: lines.slice(at, last + 1).join('') });
    at = last;
  }
  return items;
}

/**
 * Returns the value of the variable that has the list of peers, including options; empty if the file doesn't set it.
 */
export const listValue = (text: string, variable = 'PEERS'): string =>
  parseEnvironmentFile(text).entries.findLast(({ name }) => name === variable)?.value ?? '';

/**
 * Returns why this program can't edit the list of peers in a file, as in `sets PEERS more than once`; null if it can.
 */
export const whyListNotEditable = (text: string, variable = 'PEERS'): string | null => {
  const lists = parseEnvironmentFile(text).entries.filter(({ name }) => name === variable);
  if (/\r(?!\n)/.test(text)) return 'has carriage returns inside its lines';
  if (lists.length > 1) return `sets ${variable} more than once`;
  // A test assignment is appended. If it is not parsed as one, an open quote or a backslash has swallowed it.
  const last = parseEnvironmentFile(`${text.replace(/\n$/, '')}\nLAST=1\n`).entries.at(-1);
  if (lists.length === 0 && last?.name !== 'LAST') return 'ends inside a quotation or after a \\';
  if (lists[0]?.value.includes('#')) return `has a comment in the value of ${variable}`;
  if (hasSpecialCharacters(listValue(text, variable)))
    return `has quotes or special characters in ${variable}`;
  return hasUnknownOption(lists[0]?.value ?? '')
    ? `has an option in ${variable} that may carry a password`
    : null;
};
