import { URL_ACCOUNT } from '../text/secret.ts';
import { parseEnvironmentFile } from './environment-file.ts';
import { hasUnknownOption, mayHoldPassword, withoutPassword } from './launch-arguments.ts';
import { SECRET_TEXT, SHOWN_VARIABLE } from './readable-variables.ts';

/** Shown in place of a value that may be secret. */
export const BLANK = '(removed)';

/** One assignment, directive or comment of a file; it may have several lines. */
export type FilePart = {
  readonly text: string;
  /** The text without secrets. */
  readonly shown: string;
  /** Name of the variable or directive; null for comments and blank lines. */
  readonly sets: string | null;
};

const shownVariable = new RegExp(SHOWN_VARIABLE);
const secretText = new RegExp(SECRET_TEXT);

/** Hides a value that may be secret, and keeps the number of lines. */
const shownAssignment = (text: string, list: string | null, isHarmless: boolean): string => {
  const at = text.indexOf('=');
  const [key, raw] = [text.slice(0, at), text.slice(at + 1)];
  const name = key.trim().toUpperCase();
  const hide =
    list === null
      ? !(isHarmless || shownVariable.test(name)) || secretText.test(raw.toLowerCase())
      : mayHoldPassword(raw);
  const isKnown = list !== null && !raw.includes('\n') && !hasUnknownOption(list) && !/\\|'/.test(list);
  if (hide && isKnown) return `${key}="${withoutPassword(list, BLANK)}"`;
  const value = raw.trim().replace(/^"([^"\\]*)"$|^'([^']*)'$/, '$1$2');
  if (!hide || value === '') return text;
  return `${key}="${BLANK}${'\n'.repeat(raw.split('\n').length - 1)}"`;
};

/** Comments are hidden: one may hold an old password. */
const shownComment = (text: string): string => text.replace(/^(\s*[#;])\s*\S.*$/s, `$1 ${BLANK}`);

/** The variables that the unit passes to weave: as arguments, and as the value of a harmless option. */
export type PassedVariables = { readonly holders: readonly string[]; readonly values: readonly string[] };

/** Splits an environment file into parts and hides its secrets. */
export const environmentParts = (
  text: string,
  { holders, values }: PassedVariables = { holders: ['PEERS'], values: [] },
): readonly FilePart[] => {
  const { lines, entries } = parseEnvironmentFile(text);
  const parts: FilePart[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    const entry = entries.find(({ firstLine }) => firstLine === at);
    const last = entry?.lastLine ?? at;
    const part = lines
      .slice(at, last + 1)
      .join('')
      .replace(/\r?\n$/, '');
    // Systemd ignores such a line, but a shell that reads the file runs it.
    const isUnparsable = entry === undefined && /^\s*[^\s#;]/.test(part);
    parts.push({
      text: part,
      shown:
        entry !== undefined
          ? shownAssignment(
              part,
              holders.includes(entry.name) ? entry.value : null,
              values.includes(entry.name),
            )
          : isUnparsable
            ? '(unparsable line)'
            : shownComment(part),
      sets: entry?.name ?? (isUnparsable ? 'an unparsable line' : null),
    });
    at = last;
  }
  return parts;
};

/** Text before a secret, such as `WEAVE_PASSWORD=`, `--password ` or `Authorization: `. */
const BEFORE_SECRET =
  /(?:--[\w-]*(?:pass|pw|secret|token|key|cred|auth|private)[\w-]*\s+|[\w-]*(?:pass|pw|secret|token|key|cred|auth|private)[\w-]*["']?(?:=|:\s*))(?=\S)/gi;

/** End of the word that starts at `from`, including its quotes. */
const endOfWord = (line: string, from: number): number => {
  let outer = '';
  let quote = '';
  for (let at = 0; at < line.length; at += 1) {
    if (at === from) outer = quote;
    const c = line.charAt(at);
    if (c === '\\') at += 1;
    else if (c === quote) {
      if (at >= from && quote === outer) return at;
      quote = at >= from ? outer : '';
    } else if (/["']/.test(c) && (quote === '' || (at >= from && quote === outer))) quote = c;
    else if (at >= from && quote === '' && /\s/.test(c)) return at;
  }
  return line.length;
};

/** Hides the secrets of a line that a name gives away. */
const withoutNamedSecrets = (line: string): string => {
  let [out, done] = ['', 0];
  for (const found of line.matchAll(BEFORE_SECRET)) {
    const from = found.index + found[0].length;
    const end = endOfWord(line, from);
    // `--password $VARIABLE` shows no secret. Systemd expands variables only in commands.
    const variable = found[0].startsWith('-') && /^\$\{?\w+\}?$/.test(line.slice(from, end));
    if (from < done || variable) continue;
    out += line.slice(done, from) + BLANK;
    done = end;
  }
  return (out + line.slice(done)).replace(URL_ACCOUNT, `://${BLANK}@`);
};

const isComment = (line: string): boolean => /^\s*[#;]/.test(line);

/** The start of a directive. Names such as `PassEnvironment=` only sound secret. */
const PLAIN_DIRECTIVE = /^\s*(?!SetCredential)[A-Za-z][\w-]*\s*=/;

const unitPart = (lines: readonly string[]): FilePart => {
  const text = lines.join('\n');
  // Systemd joins continued lines without the comments between them.
  const joined = lines
    .filter((line, at) => at === 0 || !isComment(line))
    .map((line, at, all) => (at < all.length - 1 ? line.replace(/\\$/, ' ') : line))
    .join('');
  const key = isComment(joined) ? '' : (PLAIN_DIRECTIVE.exec(joined)?.[0] ?? '');
  const shown = key + withoutNamedSecrets(joined.slice(key.length));
  const sets = isComment(joined) ? null : (/^\s*([^=\s[]+)\s*=/.exec(joined)?.[1] ?? null);
  return { text, shown: shown === joined ? text : shown, sets };
};

/** Splits a unit into parts and hides only what is named as a secret: people must see all that it runs. */
export const unitParts = (text: string): readonly FilePart[] => {
  const parts: FilePart[] = [];
  let open: string[] = [];
  // All of these end a line for systemd.
  const lines = text === '' ? [] : text.replace(/(?:\r\n|\n\r|[\r\n])$/, '').split(/\r\n|\n\r|[\r\n]/);
  for (const line of lines) {
    open.push(line);
    const goesOn = isComment(line) ? open.length > 1 : /(?<!\\)(?:\\\\)*\\$/.test(line);
    if (goesOn) continue;
    parts.push(unitPart(open));
    open = [];
  }
  return open.length === 0 ? parts : [...parts, unitPart(open)];
};
