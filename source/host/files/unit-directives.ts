import { memoize } from '../../base/memoize.ts';

// Parses systemd units into directives, commands and words, to find where they call weave. All keep their offsets, so
// that a unit can be edited in place.

/** A line of a file on a host, counted from 1. */
export type FileLocation = { readonly path: string; readonly line: number };

/** `KEY=VALUE` of a unit, a drop-in, or a script that the unit runs. */
export type Directive = FileLocation & {
  /**
   * A key of systemd, or one that the probe makes up for a script that the unit runs: `Script` for a command in it, and
   * `ScriptSets` for a line that may set the arguments of `weave launch`.
   */
  readonly key: string;
  readonly value: string;
  /**
   * Offsets into the file: of the directive, of its value, and of the end of its line.
   * Set only if the whole file is known.
   */
  readonly at?: { readonly start: number; readonly value: number; readonly end: number };
};

/** A word of a command line without its quotes. `start` and `end` are offsets into the directive's value. */
export type Word = { readonly text: string; readonly start: number; readonly end: number };

/** Formats a location as `/etc/systemd/system/weave.service:7`, with the path as `displayPath` gives it. */
export const formatLocation = ({ path, line }: FileLocation): string => `${displayPath(path)}:${line}`;

/** Returns a path for display: without the folder in which a simulated host keeps its files. */
export const displayPath = (path: string): string => path.replace(/^\/.*\/hosts\/h\d+(?=\/)/, '');

const COMMENT = '[#;].*';
const SECTION = String.raw`\[(.*)\][ \t]*`;
/** A line that ends with a backslash, and the comment lines after it. */
const CONTINUED_LINE = String.raw`.*\\\r?\n(?:[ \t]*${COMMENT}\r?\n)*`;
const ASSIGNMENT = String.raw`(\w[\w-]*)[ \t]*=[ \t]*((?:${CONTINUED_LINE})*.*)`;
/** Matches a comment, a `[SECTION]`, or `KEY=VALUE` with its continued lines. It captures section, key and value. */
const LINE = new RegExp(String.raw`^\ufeff?[ \t]*(?:${COMMENT}|${SECTION}|${ASSIGNMENT})(?:\r?\n)?`, 'gm');

/** Matches a backslash at the end of a line, with the comment lines that follow it. */
const CONTINUATION = /\\\r?\n(?:[ \t]*[#;].*\r?\n)*/g;

/**
 * Whether systemd ignores a directive because it is in the wrong section. Only the keys that matter here are checked.
 */
const isMisplaced = (key: string, section: string): boolean => {
  if (/^(?:Exec|Environment|Type$|RemainAfterExit$)/.test(key)) return section !== 'Service';
  if (key === 'WantedBy' || key === 'RequiredBy') return section !== 'Install';
  return false;
};

/**
 * Parses a unit file as systemd does.
 * Continued lines are joined by spaces of the same length, so that offsets stay valid.
 */
export const parseDirectives = (text: string, path: string): readonly Directive[] => {
  let section = '';
  const directives: Directive[] = [];
  for (const match of text.matchAll(LINE)) {
    const [whole, heading, key, rawValue = ''] = match;
    if (heading !== undefined) section = heading;
    if (key === undefined || isMisplaced(key, section)) continue;
    const value = rawValue.replace(CONTINUATION, (gap) => ' '.repeat(gap.length)).trimEnd();
    const start = match.index;
    const valueEnd = start + whole.replace(/\r?\n$/, '').length;
    const line = text.slice(0, start).split('\n').length;
    const at = { start, value: valueEnd - rawValue.length, end: start + whole.length };
    directives.push({ path, line, key, value, at });
  }
  return directives;
};

/**
 * Returns the directives that take effect. As in systemd, an empty value resets the earlier directives with its key.
 */
export const effectiveDirectives = (all: readonly Directive[]): readonly Directive[] =>
  all.filter(({ key }, at) => {
    // This is no directive of systemd, so an empty value resets nothing.
    if (key === 'ScriptSets') return true;
    const isReset = all.slice(at).some((later) => later.key === key && later.value === '');
    return !isReset;
  });

const QUOTED = String.raw`"(?:\\.|[^"\\])*"|'[^']*'`;
const UNIT_WORD = new RegExp(String.raw`(?:${QUOTED}|\\.|\S)+`, 'g');
/** Matches a word or an operator of a shell. `$(...)` and text in backticks (\x60) stay in one word. */
const SHELL_WORD = new RegExp(
  String.raw`(?:${QUOTED}|\$\([^)]*\)|\x60[^\x60]*\x60|\\.|>&|[^\s;&|])+|[;&|]+`,
  'g',
);
/** Matches sh, bash, dash or ash, also after a path or systemd's prefix `-`. */
const SHELL = /(?:^|[/-])(?:ba|da|a)?sh$/;

const withoutQuotes = (word: string): string => word.replace(/"((?:\\.|[^"\\])*)"|'([^']*)'/g, '$1$2');
const withoutEscapes = (word: string): string => word.replace(/\\(.)/g, '$1');

/** Returns the matches of `pattern` as words without quotes and escapes. `offset` is added to their positions. */
const split = (text: string, pattern: RegExp, offset: number): readonly Word[] =>
  [...text.matchAll(pattern)].map(({ 0: raw, index }) => ({
    text: withoutEscapes(withoutQuotes(raw)),
    start: offset + index,
    end: offset + index + raw.length,
  }));

/** Splits the value of `Environment=` or of a command into words, as systemd does. */
export const splitUnitWords = (value: string): readonly Word[] => split(value, UNIT_WORD, 0);

/** Whether a word belongs to a redirection: `2>/dev/null`, `>`, or the file name after a lone `>`. */
const isRedirection = (word: Word, previous: Word | undefined): boolean =>
  /^\d*[<>]/.test(word.text) || /^\d*[<>]+$/.test(previous?.text ?? '');

/** Splits a shell script into words, without redirections. `$$` becomes `$`, as systemd passes it to the shell. */
const shellWords = (text: string, offset: number): readonly Word[] =>
  split(text, SHELL_WORD, offset)
    .filter((word, at, all) => !isRedirection(word, all[at - 1]))
    .map((word) => ({ ...word, text: word.text.replaceAll('$$', () => '$').replace(/^"(.*)"$/, '$1') }));

/** Returns the script of `sh -c SCRIPT`, if these words are such a command. */
const scriptOf = ([program, flag, script]: readonly Word[]): Word | undefined =>
  program && SHELL.test(program.text) && /^-[a-z]*c[a-z]*$/.test(flag?.text ?? '') ? script : undefined;

/** Whether a shell runs the commands of a directive, and so expands their variables. */
export const runsInShell = ({ key, value }: Directive): boolean =>
  key === 'Script' || scriptOf(splitUnitWords(value)) !== undefined;

/** Returns the commands that a directive runs, each as its words. For `sh -c` these are the commands of its script. */
export const parseCommands = memoize(({ key, value }: Directive): readonly (readonly Word[])[] => {
  if (!/^Exec|^Script$/.test(key)) return [];
  const outer = key === 'Script' ? shellWords(value, 0) : splitUnitWords(value);
  const script = scriptOf(outer);
  // The offsets leave out the quotes around the script.
  const words = script ? shellWords(value.slice(script.start + 1, script.end - 1), script.start + 1) : outer;
  const commands: Word[][] = [[]];
  for (const word of words) {
    if (/^[;&|]+$/.test(word.text)) commands.push([]);
    else commands.at(-1)?.push(word);
  }
  return commands.filter(({ length }) => length > 0);
});

/** A call of the weave script in a unit, such as `weave launch $PEERS`. */
export type WeaveCall = {
  readonly directive: Directive;
  /** The words in front of the script, such as `env NAME=VALUE`. */
  readonly before: readonly Word[];
  readonly script: Word;
  /** The subcommand, such as `launch`. */
  readonly verb: Word;
  /** The arguments after the subcommand. */
  readonly words: readonly Word[];
};

/** Matches a path whose file name contains "weave", but no `NAME=VALUE`. */
const WEAVE_SCRIPT = /^[^=]*weave[^/=]*$/i;

/** Finds the calls of the weave script with this subcommand, such as `launch`. */
export const findWeaveCalls = (directives: readonly Directive[], verb: string): readonly WeaveCall[] =>
  directives.flatMap((directive) =>
    parseCommands(directive).flatMap((all) => {
      const at = all.findIndex(({ text }, index) => WEAVE_SCRIPT.test(text) && all[index + 1]?.text === verb);
      const script = all[at];
      const subcommand = all[at + 1];
      return script && subcommand
        ? { directive, before: all.slice(0, at), script, verb: subcommand, words: all.slice(at + 2) }
        : [];
    }),
  );

/** Returns the name in `$NAME` or `${NAME}`; undefined for any other word. */
export const referencedVariable = (word: string): string | undefined =>
  /^\$\{?([A-Za-z_]\w*)\}?$/.exec(word)?.[1];

/** Whether systemd leaves the `$` in a word as it is. It expands `$NAME` only as a word of its own. */
export const isLiteralToSystemd = (word: string): boolean => !/^\$\w+$|\$\{/.test(word);

/** An edit that replaces the text between two offsets. */
export type TextEdit = { readonly start: number; readonly end: number; readonly text: string };

/** Applies edits to a text. They must not overlap. Insertions at the same offset keep their order. */
export const applyEdits = (text: string, edits: readonly TextEdit[]): string =>
  // From the end of the text backwards, so that the offsets of the remaining edits stay valid.
  // Of two insertions at one offset the later must be applied first, hence the reversal before the stable sort.
  edits
    .toReversed()
    .toSorted((a, b) => b.start - a.start || b.end - a.end)
    .reduce((rest, edit) => rest.slice(0, edit.start) + edit.text + rest.slice(edit.end), text);
