import { isHarmlessText } from '../../base/text/harmless-words.ts';
import { REDACTED } from '../../base/text/secret.ts';
import {
  ADDRESS_WORD,
  COMMON_NAME,
  EXPOSED_WORD,
  NAME_ALIAS,
  NUMERIC_SETTING,
  NUMERIC_VALUE,
  OPTIONS_WITH_VALUE,
  PATH_WORD,
  PATTERN_SETTING,
  PEER_WORD,
  PLAIN_VALUE,
  PROGRAM_WORD,
  SECRET_NAME,
  SHOWN_OPTION,
  SHOWN_VARIABLE,
  UNIT_NAME,
} from '../../weave/harmless-patterns.ts';
import { parseArguments, splitArguments } from '../../weave/launch-arguments.ts';
import { parseEnvironmentFile } from './environment-file.ts';
import {
  type Directive,
  findWeaveCalls,
  parseDirectives,
  referencedVariable,
  splitUnitWords,
} from './unit-directives.ts';

// Redacts environment files and systemd units for display: each line is shown up to the first word that is not known to be
// harmless.

/** One assignment, directive or comment of a file; it may have several lines. */
export type FilePart = {
  readonly text: string;
  /** The text without secrets. */
  readonly shown: string;
  /** The name of the variable or directive, or a description if the name is hidden; null for comments and blank lines. */
  readonly sets: string | null;
  /** Set for a directive such as `Description=`, which is only text: redacting it hides nothing that runs. */
  readonly isProse?: boolean;
};

const matcher = (pattern: string, flags = '') => {
  const expression = new RegExp(pattern, flags);
  return (text: string): boolean => expression.test(text);
};

const isAddress = matcher(ADDRESS_WORD);
const isCommonName = matcher(COMMON_NAME, 'i');
const isExposed = matcher(EXPOSED_WORD);
const isNumeric = matcher(NUMERIC_VALUE);
const isPath = matcher(PATH_WORD);
const isPeer = matcher(PEER_WORD);
const isPlain = matcher(PLAIN_VALUE);
const isProgram = matcher(PROGRAM_WORD);
const isShownOption = matcher(SHOWN_OPTION);
const isShownVariable = matcher(SHOWN_VARIABLE, 'i');
const isUnitName = matcher(UNIT_NAME);
const namesSecret = matcher(SECRET_NAME, 'i');
const takesNumber = matcher(NUMERIC_SETTING, 'i');
const takesPattern = matcher(PATTERN_SETTING, 'i');

/** Whether a value has the format that its harmless setting takes. */
const hasExpectedFormat = (name: string, value: string): boolean =>
  takesPattern(name) ? !/[@'\n]/.test(value) : takesNumber(name) ? isNumeric(value) : isPlain(value);

/** The variables that a unit passes to weave. They decide what may be shown of an environment file. */
export type PassedVariables = {
  /** The variables that hold whole arguments of `weave launch`, such as PEERS. */
  readonly holders: readonly string[];
  /** The variables that hold the value of a harmless option. */
  readonly values: readonly string[];
  /** All variables that `weave launch` or `weave expose` refers to. */
  readonly names: readonly string[];
};

const USUAL_VARIABLES: PassedVariables = { holders: ['PEERS'], values: [], names: [] };

/** Returns the names of the variables that `weave launch` and `weave expose` refer to in a unit. */
export const referencedVariables = (directives: readonly Directive[]): readonly string[] =>
  ['launch', 'expose']
    .flatMap((verb) => findWeaveCalls(directives, verb))
    .flatMap(({ words }) => words.flatMap(({ text }) => text.match(/(?<=\$\{?)[A-Za-z_]\w*/g) ?? []));

const isHarmlessName = (name: string, { holders, names }: PassedVariables): boolean =>
  isCommonName(name) || isShownVariable(name) || holders.includes(name) || names.includes(name);

const UNNAMED = 'a variable with a hidden name';
const variableInLine = (index: number): string => `the variable in line ${index + 1}`;

/** Replaces each alias that a host sent for a hidden variable name by "a variable with a hidden name". */
export const describeHiddenNames = (text: string): string =>
  text.replace(new RegExp(`${NAME_ALIAS}\\d+`, 'g'), UNNAMED);

/** Matches the names of settings that are neither variables nor options: directives, and the parts of a launch line. */
const PART_OF_UNIT =
  /^(?:(?:Exec(?:Start|Stop|Reload)(?:Pre|Post)?|Script|after)(?: launch)?|weave expose|EnvironmentFile|Type|RemainAfterExit|Requires|Requisite|BindsTo|WantedBy|RequiredBy)(?: \(\d+\))?$/;

/**
 * Returns the name of a setting for a message, or a description if the name may be secret. Checks read whole files, so they
 * know such names. If the environment file with the text `file` sets the variable, its line number is given instead.
 */
export const redactSettingName = (name: string, passed = USUAL_VARIABLES, file = ''): string => {
  if (/^--/.test(name))
    return isShownOption(name) || isCommonName(name) ? name : 'an option with a hidden name';
  if (PART_OF_UNIT.test(name) || isHarmlessName(name.replace(/^\$|^options in /, ''), passed)) return name;
  const entry = parseEnvironmentFile(file).entries.findLast((one) => one.name === name);
  return entry ? variableInLine(entry.firstLine) : UNNAMED;
};

/** A word without its quotes, and as it is written. */
type Word = { readonly text: string; readonly written: string };

/** The words of a line that may be shown. `isCut`: an unknown word was met, so the rest of the line is hidden. */
type ShownWords = { readonly words: readonly string[]; readonly isCut: boolean };

const cutAfter = (words: readonly string[]): ShownWords => ({ words: [...words, REDACTED], isCut: true });

const keepWhileHarmless = (
  all: readonly Word[],
  isHarmless: (text: string, at: number) => boolean,
): ShownWords => {
  const end = all.findIndex(({ text }, at) => !isHarmless(text, at));
  const words = all.map(({ written }) => written);
  return end < 0 ? { words, isCut: false } : cutAfter(words.slice(0, end));
};

/** Redacts the arguments of `weave launch`. A password is exactly one word, so the words after it are still shown. */
const redactArguments = (all: readonly Word[]): ShownWords => {
  const words: string[] = [];
  const rest = all.values();
  for (const { text, written } of rest) {
    const [, option, attached] = /^(-[^=]*)(?:=(.*))?$/s.exec(text) ?? [];
    if (option === undefined) {
      if (!isPeer(text)) return cutAfter(words);
      words.push(written);
      continue;
    }
    const takesValue = OPTIONS_WITH_VALUE.has(option.replace(/^--?/, ''));
    if (!takesValue && !isShownOption(option)) return cutAfter(words);
    const next = takesValue && attached === undefined ? rest.next().value : undefined;
    const value = attached ?? next?.text ?? '';
    const isHarmless = isShownOption(option)
      ? hasExpectedFormat(option, value) && !/^-./.test(value)
      : value === '' || referencedVariable(value) !== undefined;
    if (isHarmless) words.push(written, ...(next ? [next.written] : []));
    else if (!/^--?password$/.test(option) || /[$`]/.test(value)) return cutAfter([...words, option]);
    else words.push(`${option}${next ? ' ' : '='}${REDACTED}`);
  }
  return { words, isCut: false };
};

/** Redacts the value of a variable. A value without secrets is returned unchanged. */
const redactValue = (name: string, value: string, { holders, values }: PassedVariables): string => {
  if (value === '') return value;
  const isHarmless = isShownVariable(name)
    ? hasExpectedFormat(name, value)
    : values.includes(name) && isPlain(value);
  if (!holders.includes(name)) return isHarmless ? value : REDACTED;
  if (value.includes('\\')) return REDACTED;
  const { words } = redactArguments(splitArguments(value));
  return words.some((word) => word.endsWith(REDACTED)) ? words.join(' ') : value;
};

/** Redacts an assignment of an environment file. The result has as many lines as the original. */
const assignmentPart = (text: string, line: number, passed: PassedVariables): FilePart => {
  const [{ name, value } = { name: '', value: '' }, second] = parseEnvironmentFile(text).entries;
  const lineEnds = '\n'.repeat(text.split('\n').length - 1);
  if (!isHarmlessName(name, passed)) return { text, shown: REDACTED + lineEnds, sets: variableInLine(line) };
  // A carriage return ends a line for systemd, too.
  const shown = second || /\r(?!\n)/.test(text) ? REDACTED : redactValue(name, value, passed);
  const key = /^[^\r=]*=/.exec(text)?.[0] ?? `${name}=`;
  return { text, shown: shown === value ? text : `${key}"${shown}${lineEnds}"`, sets: name };
};

/** Hides the text of a comment, which may hold an old password. */
const redactComment = (text: string): string => text.replace(/^(\s*[#;])\s*\S.*$/s, `$1 ${REDACTED}`);

const UNPARSABLE = { shown: '(unparsable line)', sets: 'an unparsable line' };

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
    else
      parts.push({ text: part, ...(isUnparsable ? UNPARSABLE : { shown: redactComment(part), sets: null }) });
    at = last;
  }
  return parts;
};

const unitWords = (value: string): readonly Word[] =>
  splitUnitWords(value).map(({ text, start, end }) => ({ text, written: value.slice(start, end) }));

/** Redacts `NAME=VALUE` in a unit; null if the name is not known to be harmless. */
const redactAssignment = ({ text, written }: Word, passed: PassedVariables): string | null => {
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined || !isHarmlessName(name, passed)) return null;
  const shown = redactValue(name, value, passed);
  if (shown === value) return written;
  return /^["']/.test(written) || shown.includes(' ') ? `"${name}=${shown}"` : `${name}=${shown}`;
};

const redactAssignments = (all: readonly Word[], passed: PassedVariables): ShownWords => {
  const words: string[] = [];
  for (const word of all) {
    const shown = redactAssignment(word, passed);
    if (shown === null) return cutAfter(words);
    words.push(shown);
  }
  return { words, isCut: false };
};

/** Verbs and switches of weave, Docker and the programs that units of weave usually run. */
const USUAL_ARGUMENT =
  /^(?:attach|logs|wait|start|stop|kill|rm|pull|setup|reset|hide|status|prime|weave|weavedb|weaveplugin|docker|infinity|link|set|up|down|br_netfilter|openvswitch|vxlan|--force|--follow|-[fq]|\d{1,4}|\/dev\/null|\d?>&?(?:\d|\/dev\/null))$/;

const followedBy = (first: ShownWords, rest: () => ShownWords): ShownWords => {
  if (first.isCut) return first;
  const { words, isCut } = rest();
  return { words: [...first.words, ...words], isCut };
};

/** Redacts the commands of an `Exec` directive, or of the script that it gives to a shell. */
const redactCommands = (all: readonly Word[], passed: PassedVariables): ShownWords => {
  const [first, second, third] = all;
  if (first === undefined) return { words: [], isCut: false };
  const firstThen = (word: string, rest: () => ShownWords) =>
    followedBy({ words: [word], isCut: false }, rest);
  const end = all.findIndex(({ written }) => /^(?:;|&&|\|\|?)$/.test(written));
  if (end >= 0)
    return followedBy(redactCommands(all.slice(0, end), passed), () =>
      firstThen(all[end]?.written ?? '', () => redactCommands(all.slice(end + 1), passed)),
    );
  if (/^\w+=/.test(first.text))
    return followedBy(redactAssignments([first], passed), () => redactCommands(all.slice(1), passed));
  if (!isProgram(first.text)) return cutAfter([]);
  return firstThen(first.written, () => {
    if (/(?:^|[/-])(?:env|exec)$/.test(first.text)) return redactCommands(all.slice(1), passed);
    if (/sh$/.test(first.text) && second && third && /^-[elux]*c$/.test(second.text)) {
      const script = redactCommands(unitWords(third.text.replace(/;(?=\s)/g, ' ;')), passed);
      const isWhole = !script.words.some((word) => word.includes(REDACTED));
      const words = [second.written, isWhole ? third.written : `'${script.words.join(' ')}'`];
      return followedBy({ words, isCut: script.isCut }, () => keepWhileHarmless(all.slice(3), () => false));
    }
    const verb = /weave[^/]*$/i.test(first.text) ? second : undefined;
    const rest = all.slice(2);
    if (verb?.text === 'launch') return firstThen(verb.written, () => redactArguments(rest));
    if (verb?.text === 'expose')
      return firstThen(verb.written, () =>
        keepWhileHarmless(
          rest,
          (text, at) => isExposed(text) || (rest[at - 1]?.text === '-h' && isPeer(text)),
        ),
      );
    return keepWhileHarmless(
      all.slice(1),
      (text) =>
        USUAL_ARGUMENT.test(text) ||
        isPath(text) ||
        isAddress(text) ||
        isHarmlessName(referencedVariable(text) ?? '', passed),
    );
  });
};

const PROSE = /^(?:Description|Documentation)$/;
/** Directives whose value is data for the service. */
const DATA = /^(?:SetCredential|StandardInput(?:Text|Data))/;
/** Directives that take one name. */
const TAKES_NAME = /^(?:User|Group|SyslogIdentifier)$/;

const redactDirective = (key: string, all: readonly Word[], passed: PassedVariables): ShownWords => {
  if (key.startsWith('Exec')) return redactCommands(all, passed);
  if (key === 'Environment') return redactAssignments(all, passed);
  return keepWhileHarmless(all, (text, at) => {
    if (DATA.test(key)) return false;
    if (key === 'EnvironmentFile') return at === 0 && /^-?[/%][\w./%*?@+-]*$/.test(text);
    if (TAKES_NAME.test(key)) return at === 0 && /^[a-z_][a-z\d_-]*$/.test(text);
    // The word after one such as "password" may be an ordinary word, too.
    if (PROSE.test(key) && namesSecret(all[at - 1]?.text ?? '')) return false;
    return isHarmlessText(text) || isUnitName(text) || isPath(text.replace(/^[-!|+]+/, ''));
  });
};

const isComment = (line: string): boolean => /^\s*[#;]/.test(line);

const unitPart = (lines: readonly string[], passed: PassedVariables): FilePart => {
  const text = lines.join('\n');
  if (isComment(text)) return { text, shown: redactComment(text), sets: null };
  if (/^\ufeff?\s*(?:\[(?:Unit|Service|Install)\])?\s*$/.test(text)) return { text, shown: text, sets: null };
  // Systemd joins continued lines without the comments between them.
  const code = lines.filter((line) => !isComment(line));
  const joined = code.map((line, at) => (at < code.length - 1 ? line.replace(/\\$/, ' ') : line)).join('');
  const [, start = '', key, value = ''] = /^(\s*([^=\s[]+)\s*=)(.*)$/s.exec(joined) ?? [];
  if (key === undefined) return { text, ...UNPARSABLE };
  if (!isHarmlessText(key)) return { text, shown: REDACTED, sets: 'a directive with a hidden name' };
  const { words } = redactDirective(key, unitWords(value), passed);
  const isWhole = !words.some((word) => word.includes(REDACTED));
  const shown = isWhole
    ? lines.map((line) => (isComment(line) ? redactComment(line) : line)).join('\n')
    : start + words.join(' ');
  return { text, shown, sets: key, isProse: PROSE.test(key) };
};

/** Returns the variables that the launch line in the text of a unit passes to weave. */
const findPassedVariables = (text: string): PassedVariables => {
  const directives = parseDirectives(text, '');
  const all = findWeaveCalls(directives, 'launch').flatMap(({ words }) => parseArguments(words));
  // The word after an unknown option may be its value.
  const isSwitchUnknown = (at: number) =>
    Boolean(all[at]?.option) && all[at]?.value === '' && !isShownOption(`--${all[at]?.option}`);
  const used = (isWanted: (option: string | null) => boolean) =>
    all.flatMap(({ option, value }, at) => {
      const name = referencedVariable(value);
      return name && !namesSecret(name) && !isSwitchUnknown(at - 1) && isWanted(option) ? name : [];
    });
  return {
    holders: [...USUAL_VARIABLES.holders, ...used((option) => option === null)],
    values: used((option) => isShownOption(`--${option}`)),
    names: referencedVariables(directives),
  };
};

/** Splits a unit or a drop-in into parts, each with its original and its redacted text. */
export const redactUnit = (text: string): readonly FilePart[] => {
  const passed = findPassedVariables(text);
  const parts: FilePart[] = [];
  let open: string[] = [];
  // All of these end a line for systemd.
  const lines = text === '' ? [] : text.replace(/(?:\r\n|\n\r|[\r\n])$/, '').split(/\r\n|\n\r|[\r\n]/);
  for (const line of lines) {
    open.push(line);
    const goesOn = isComment(line) ? open.length > 1 : /(?<!\\)(?:\\\\)*\\$/.test(line);
    if (goesOn) continue;
    parts.push(unitPart(open, passed));
    open = [];
  }
  return open.length === 0 ? parts : [...parts, unitPart(open, passed)];
};
