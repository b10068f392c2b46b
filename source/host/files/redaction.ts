import { clean } from '../../base/text/clean.ts';
import { REDACTED } from '../../base/text/secret.ts';
import {
  COMMON_NAME,
  NAME_ALIAS,
  NUMERIC_SETTING,
  NUMERIC_VALUE,
  OPTIONS_WITH_VALUE,
  PATTERN_SETTING,
  PEER_WORD,
  PLAIN_VALUE,
  SHOWN_OPTION,
  SHOWN_VARIABLE,
} from '../../weave/harmless-patterns.ts';
import { splitArguments } from '../../weave/launch-arguments.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import { parseEnvironmentFile } from './environment-file.ts';
import { type Directive, findWeaveCalls, isLiteralToSystemd, referencedVariable } from './unit-directives.ts';

// Redacts settings and environment files for display: each line is shown up to the first word that is not known to
// be harmless.

/** One assignment, directive or comment of a file; it may have several lines. */
export type FilePart = {
  readonly text: string;
  /** The text without secrets. */
  readonly shown: string;
  /**
   * The name of the variable or directive, or a description if the name is hidden; null for comments and blank lines.
   */
  readonly sets: string | null;
  /** The variables that it assigns and `shown` may hide. A diff names them if it removes the part. */
  readonly variables?: readonly string[];
  /** Set for a directive such as `Description=`, which is only text: redacting it hides nothing that runs. */
  readonly isProse?: boolean;
  /** The value of a variable that holds arguments of `weave launch`, such as PEERS. It may have secrets. */
  readonly launchArguments?: string;
};

/**
 * Returns a function that tests a text against `pattern`.
 * Patterns are strings, because redact.awk, which redacts on the hosts themselves, uses the same ones.
 */
export const matcher = (pattern: string, flags = '') => {
  const expression = new RegExp(pattern, flags);
  return (text: string): boolean => expression.test(text);
};

const isCommonName = matcher(COMMON_NAME, 'i');
const isOnlyApiOption = matcher(String.raw`^-e ${API_VARIABLE}(?:=\d\.\d+)?$`);
const isNumeric = matcher(NUMERIC_VALUE);
/** Whether a word has the form of a peer's address or host name, so that it is safe to show. */
export const isPeer = matcher(PEER_WORD);
const isPlain = matcher(PLAIN_VALUE);
/**
 * Whether an option of `weave launch`, such as `--mtu`, is known to take no secret, so that its value is safe to show.
 */
export const isShownOption = matcher(SHOWN_OPTION);
const isShownVariable = matcher(SHOWN_VARIABLE, 'i');
const takesNumber = matcher(NUMERIC_SETTING, 'i');
const takesPattern = matcher(PATTERN_SETTING, 'i');

/** Whether a value has the format that its harmless setting takes. */
const hasExpectedFormat = (name: string, value: string): boolean => {
  if (takesPattern(name)) return !/[@'\n]/.test(value);
  if (takesNumber(name)) return isNumeric(value);
  return isPlain(value);
};

/** The variables that a unit passes to weave. They decide what may be shown of an environment file. */
export type PassedVariables = {
  /** The variables that hold whole arguments of `weave launch`, such as PEERS. */
  readonly holders: readonly string[];
  /** The variables that hold the value of a harmless option, such as MTU in `--mtu $MTU`. */
  readonly values: readonly string[];
  /** All variables that `weave launch` or `weave expose` refers to. */
  readonly names: readonly string[];
};

/** The variables that the standard systemd unit passes to weave: only PEERS. */
export const USUAL_VARIABLES: PassedVariables = { holders: ['PEERS'], values: [], names: [] };

/** Returns the names of the variables that `weave launch` and `weave expose` refer to in a unit. */
export const referencedVariables = (directives: readonly Directive[]): readonly string[] =>
  ['launch', 'expose']
    .flatMap((verb) => findWeaveCalls(directives, verb))
    .flatMap(({ words }) => words.flatMap(({ text }) => text.match(/(?<=\$\{?)[A-Za-z_]\w*/g) ?? []));

/**
 * Whether a variable's name is a known one. An unknown name is hidden, since it may be part of a misplaced password.
 */
export const isHarmlessName = (name: string, { holders, names }: PassedVariables): boolean =>
  isCommonName(name) || isShownVariable(name) || holders.includes(name) || names.includes(name);

const UNNAMED = 'a variable with a hidden name';
const variableInLine = (index: number): string => `the variable in line ${index + 1}`;

/** Replaces aliases such as `HIDDEN_NAME_123`, which hosts send for names that may be secret, by a description. */
export const describeHiddenNames = (text: string): string =>
  text.replace(new RegExp(`${NAME_ALIAS}\\d+`, 'g'), UNNAMED);

/** Matches the names of settings that are neither variables nor options: directives, and the parts of a launch line. */
const PART_OF_UNIT =
  /^(?:(?:Exec(?:Start|Stop|Reload)(?:Pre|Post)?|Script|after)(?: launch)?|weave expose|EnvironmentFile|Type|RemainAfterExit|Requires|Requisite|BindsTo|WantedBy|RequiredBy)(?: \(\d+\))?$/;

/**
 * Returns the name of a setting for a message, or a description if the name may be secret.
 * If the environment file with the text `file` sets the variable, its line number is given instead.
 */
const redactSettingName = (name: string, passed = USUAL_VARIABLES, file = ''): string => {
  if (/^--/.test(name))
    return isShownOption(name) || isCommonName(name) ? name : 'an option with a hidden name';
  // A setting may name its variable as `$PEERS` or as `options in PEERS`.
  const variable = name.replace(/^\$|^options in /, '');
  if (PART_OF_UNIT.test(name) || isHarmlessName(variable, passed)) return name;
  const entry = parseEnvironmentFile(file).entries.findLast((assignment) => assignment.name === name);
  return entry ? variableInLine(entry.firstLine) : UNNAMED;
};

/** Lists the names of settings for a message, each as `redactSettingName` gives it. */
export const listSettingNames = (names: readonly string[], passed = USUAL_VARIABLES, file = ''): string =>
  names.map((name) => clean(redactSettingName(name, passed, file), 80)).join(', ');

/** A word without its quotes, and as it is written. */
export type Word = { readonly text: string; readonly written: string };

/** The words of a line that may be shown. `isCut`: an unknown word was met, so the rest of the line is hidden. */
export type ShownWords = { readonly words: readonly string[]; readonly isCut: boolean };

/** Returns these words, with the rest of the line hidden. */
export const cutAfter = (words: readonly string[]): ShownWords => ({
  words: [...words, REDACTED],
  isCut: true,
});

/** Returns the words up to the first one that is not harmless. */
export const keepWhileHarmless = (
  all: readonly Word[],
  isHarmless: (text: string, at: number) => boolean,
): ShownWords => {
  const end = all.findIndex(({ text }, at) => !isHarmless(text, at));
  const words = all.map(({ written }) => written);
  return end < 0 ? { words, isCut: false } : cutAfter(words.slice(0, end));
};

/** Who expands the variables in a text. In the value of a variable, nobody does. */
export type Expander = 'nobody' | 'systemd' | 'shell';

/** Whether an option's value is a variable. `isInline`: it is a part of `--option=value`. */
function isReference(value: string, isInline: boolean, expander: Expander): boolean {
  if (expander === 'nobody' || referencedVariable(value) === undefined) return false;
  return expander === 'shell' || !isInline || !isLiteralToSystemd(`=${value}`);
}

/** Whether the value of an option may be shown. If the option may take a secret, only nothing may. */
const isHarmlessOptionValue = (option: string, value: string): boolean => {
  if (!isShownOption(option)) return value === '';
  const looksLikeOption = /^-./.test(value);
  return hasExpectedFormat(option, value) && !looksLikeOption;
};

/** Whether an option gives a password in one word. It may also begin a longer expression of a shell. */
const isLiteralPassword = (option: string, value: string): boolean =>
  /^--?password$/.test(option) && !/\$[({]|`/.test(value);

const uncut = (words: readonly string[]): ShownWords => ({ words, isCut: false });

/** Redacts one peer or option. If the value of the option is the next word, it consumes that word from `rest`. */
const redactArgument = (
  { text, written }: Word,
  rest: Iterator<Word, undefined>,
  expander: Expander,
): ShownWords => {
  // This splits `--mtu=1376` at the equals sign. A word without a leading dash is no option.
  const [, option, inlineValue] = /^(-[^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  if (option === undefined) return isPeer(text) ? uncut([written]) : cutAfter([]);
  const takesValue = OPTIONS_WITH_VALUE.has(option.replace(/^--?/, ''));
  if (!takesValue && !isShownOption(option)) return cutAfter([]);
  const valueWord = takesValue && inlineValue === undefined ? rest.next().value : undefined;
  const value = inlineValue ?? valueWord?.text ?? '';
  if (isHarmlessOptionValue(option, value) || isReference(value, !valueWord, expander))
    return uncut(valueWord ? [written, valueWord.written] : [written]);
  if (!isLiteralPassword(option, value)) return cutAfter([option]);
  return uncut([valueWord ? `${option} ${REDACTED}` : `${option}=${REDACTED}`]);
};

/** Redacts the arguments of `weave launch`. A password is exactly one word, so the words after it are still shown. */
export const redactArguments = (all: readonly Word[], expander: Expander): ShownWords => {
  const words: string[] = [];
  const rest = all.values();
  for (const word of rest) {
    const shown = redactArgument(word, rest, expander);
    words.push(...shown.words);
    if (shown.isCut) return { words, isCut: true };
  }
  return { words, isCut: false };
};

/** Redacts the value of a variable that holds arguments of `weave launch`. */
const redactArgumentList = (value: string): string => {
  // With backslashes it is not certain where a word ends.
  if (value.includes('\\')) return REDACTED;
  const { words } = redactArguments(splitArguments(value), 'nobody');
  return words.some((word) => word.endsWith(REDACTED)) ? words.join(' ') : value;
};

/** Redacts the value of a variable. A value without secrets is returned unchanged. */
export const redactValue = (name: string, value: string, { holders, values }: PassedVariables): string => {
  if (value === '') return value;
  if (holders.includes(name)) return redactArgumentList(value);
  if (name === DOCKER_ARGS_VARIABLE && isOnlyApiOption(value)) return value;
  if (isShownVariable(name)) return hasExpectedFormat(name, value) ? value : REDACTED;
  return values.includes(name) && isPlain(value) ? value : REDACTED;
};

/** Returns the names in those of the words that look like `JAVA_HOME=/opt/jdk`, and unlike a piece of a key. */
export const plainlyAssigned = (words: readonly string[]): readonly string[] =>
  words.flatMap((word) => /^([A-Z]{1,16}(?:_[A-Z]{1,16})*\d?)=[^=]/.exec(word)?.[1] ?? []);

/** Redacts an assignment of an environment file. The result has as many lines as the original. */
const assignmentPart = (text: string, line: number, passed: PassedVariables): FilePart => {
  const [assignment, extraAssignment] = parseEnvironmentFile(text).entries;
  const { name = '', value = '' } = assignment ?? {};
  const lineEnds = '\n'.repeat(text.split('\n').length - 1);
  if (!isHarmlessName(name, passed)) {
    const variables = plainlyAssigned([`${name}=${value}`]);
    return { text, shown: REDACTED + lineEnds, sets: variableInLine(line), variables };
  }
  // A carriage return ends a line for systemd too, so what looks like one line may hold another assignment.
  const mayHideAnotherLine = extraAssignment !== undefined || /\r(?!\n)/.test(text);
  const shownValue = mayHideAnotherLine ? REDACTED : redactValue(name, value, passed);
  const key = /^[^\r=]*=/.exec(text)?.[0] ?? `${name}=`;
  const shown = shownValue === value ? text : `${key}"${shownValue}${lineEnds}"`;
  const part = { text, shown, sets: name };
  return passed.holders.includes(name) && !extraAssignment ? { ...part, launchArguments: value } : part;
};

/** Hides the text of a comment, which may hold an old password. */
export const redactComment = (text: string): string => text.replace(/^(\s*[#;])\s*\S.*$/s, `$1 ${REDACTED}`);

/** What is shown of a line that can't be parsed. */
export const UNPARSABLE = { shown: '(unparsable line)', sets: 'an unparsable line' };

/** Splits an environment file into parts, each with its original and its redacted text. */
export const redactEnvironmentFile = (text: string, passed = USUAL_VARIABLES): readonly FilePart[] => {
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
    if (entry !== undefined) parts.push(assignmentPart(part, at, passed));
    else if (isUnparsable) parts.push({ text: part, ...UNPARSABLE });
    else parts.push({ text: part, shown: redactComment(part), sets: null });
    at = last;
  }
  return parts;
};
