import { hasSpecialCharacters, hasUnknownOption } from '../../weave/launch-arguments.ts';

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

/** A comment, or `NAME=` with quoted texts and then plain text up to the end of the line. Other lines have only a name. */
const ITEM = new RegExp(
  String.raw`[#;][^\r\n]*|([^ \t\r\n#;][^=\r\n]*)(?:=((?:[ \t]*(?:${QUOTED}))*)[ \t]*((?:\\[\s\S]|[^\\\r\n])*\\?))?`,
  'g',
);

const unquote = (quoted: string): string =>
  [...quoted.matchAll(/'([^']*)'?|"((?:\\[\s\S]|[^"\\])*)\\?"?/g)]
    .map(
      ([, single, double = '']) =>
        single ??
        double.replace(/\\([\s\S])/g, (both, c: string) =>
          '"\\`$'.includes(c) ? c : c === '\n' ? '' : both,
        ),
    )
    .join('');

const withoutEscapes = (plain: string): string => {
  const signs = plain.match(/\\[\s\S]?|[^\\]/g) ?? [];
  const end = signs.findLastIndex((sign) => sign !== ' ' && sign !== '\t') + 1;
  return signs
    .slice(0, end)
    .map((sign) => (sign.startsWith('\\') ? sign.slice(1).replace(/[\r\n]/, '') : sign))
    .join('');
};

/**
 * Parses a file as systemd does for `EnvironmentFile=`: `parse_env_file_internal` in its `src/basic/env-file.c`, version 254
 * or later. Never throws. Lines that systemd ignores have no entry.
 */
export const parseEnvironmentFile = (text: string): EnvironmentFile => {
  const entries: EnvironmentEntry[] = [];
  const lineEnds = (part: string): number => part.split('\n').length - 1;
  let line = 0;
  let done = 0;
  for (const { 0: item, 1: name, 2: quoted, 3: plain = '', index } of text.matchAll(ITEM)) {
    const firstLine = line + lineEnds(text.slice(done, index));
    line = firstLine + lineEnds(item);
    done = index + item.length;
    if (name === undefined || quoted === undefined) continue;
    const value = unquote(quoted) + withoutEscapes(plain);
    entries.push({ name: name.replace(/[ \t]+$/, ''), value, firstLine, lastLine: line });
  }
  return { lines: text.match(/[^\n]*\n|[^\n]+/g) ?? [], entries };
};

/** Returns the value of the variable that has the list of peers, including options; empty if the file doesn't set it. */
export const listValue = (text: string, variable = 'PEERS'): string =>
  parseEnvironmentFile(text).entries.findLast(({ name }) => name === variable)?.value ?? '';

/** Returns why this program can't edit the list of peers in a file, as in `sets PEERS more than once`; null if it can. */
export const whyListNotEditable = (text: string, variable = 'PEERS'): string | null => {
  const lists = parseEnvironmentFile(text).entries.filter(({ name }) => name === variable);
  if (/\r(?!\n)/.test(text)) return 'has carriage returns inside its lines';
  if (lists.length > 1) return `sets ${variable} more than once`;
  // After an open quote, a new line would be part of the value.
  const last = parseEnvironmentFile(`${text.replace(/\n$/, '')}\nLAST=1\n`).entries.at(-1);
  if (lists.length === 0 && last?.name !== 'LAST') return 'ends inside a quotation or after a \\';
  if (lists[0]?.value.includes('#')) return `has a comment in the value of ${variable}`;
  if (hasSpecialCharacters(listValue(text, variable)))
    return `has quotes or special characters in ${variable}`;
  return hasUnknownOption(lists[0]?.value ?? '')
    ? `has an option in ${variable} that may carry a password`
    : null;
};
