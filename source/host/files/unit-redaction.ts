import { isHarmlessText } from '../../base/text/harmless-words.ts';
import { REDACTED } from '../../base/text/secret.ts';
import {
  ADDRESS_WORD,
  EXPOSED_WORD,
  PATH_WORD,
  PROGRAM_WORD,
  SECRET_NAME,
  UNIT_NAME,
} from '../../weave/harmless-patterns.ts';
import { parseArguments } from '../../weave/launch-arguments.ts';
import {
  cutAfter,
  type Expander,
  type FilePart,
  isHarmlessName,
  isPeer,
  isShownOption,
  keepWhileHarmless,
  matcher,
  type PassedVariables,
  plainlyAssigned,
  redactArguments,
  redactComment,
  redactValue,
  referencedVariables,
  type ShownWords,
  UNPARSABLE,
  USUAL_VARIABLES,
  type Word,
} from './redaction.ts';
import { findWeaveCalls, parseDirectives, referencedVariable, splitUnitWords } from './unit-directives.ts';

// Redacts systemd units for display: each line is shown up to the first word that is not known to be harmless.
// `passed` are the variables that the unit passes to weave, whose names are therefore safe to show.
// A `Word` is judged by its `text`, which has no quotes, and shown as it is `written`. `isCut` means that the rest of
// the line is hidden.

const isAddress = matcher(ADDRESS_WORD);
const isExposed = matcher(EXPOSED_WORD);
const isPath = matcher(PATH_WORD);
const isProgram = matcher(PROGRAM_WORD);
const isUnitName = matcher(UNIT_NAME);
const namesSecret = matcher(SECRET_NAME, 'i');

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

/** Returns what may be shown of the words of `Environment=`. It stops at the first one that can't be redacted. */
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

/** Joins two redacted parts of a line. If the first is cut, all after it stays hidden. */
const followedBy = (first: ShownWords, redactRest: () => ShownWords): ShownWords => {
  if (first.isCut) return first;
  const { words, isCut } = redactRest();
  return { words: [...first.words, ...words], isCut };
};

/** Puts a harmless word in front of redacted ones. */
const prepend = ({ written }: Word, { words, isCut }: ShownWords): ShownWords => ({
  words: [written, ...words],
  isCut,
});

/** Redacts the script of `sh -c`, which stays one word. */
const redactShellScript = (script: Word, passed: PassedVariables): ShownWords => {
  // In `a; b` the semicolon must become a word of its own to be seen as an operator.
  const scriptWords = unitWords(script.text.replace(/;(?=\s)/g, ' ;'));
  const { words, isCut } = redactCommands(scriptWords, passed, 'shell');
  const hidesNothing = !words.some((word) => word.includes(REDACTED));
  return { words: [hidesNothing ? script.written : `'${words.join(' ')}'`], isCut };
};

/** Redacts the arguments of `weave expose`: addresses, and a host name after `-h`. */
const redactExposeArguments = (args: readonly Word[]): ShownWords =>
  keepWhileHarmless(args, (text, at) => isExposed(text) || (args[at - 1]?.text === '-h' && isPeer(text)));

const redactProgramArguments = (
  program: string,
  args: readonly Word[],
  passed: PassedVariables,
  expander: Expander,
): ShownWords => {
  const runsAnotherProgram = /(?:^|[/-])(?:env|exec)$/.test(program);
  if (runsAnotherProgram) return redactCommands(args, passed, expander);

  const [first, second] = args;
  const runsScript = /sh$/.test(program) && first && second && /^-[elux]*c$/.test(first.text);
  if (runsScript) {
    const hideScriptArguments = () => keepWhileHarmless(args.slice(2), () => false);
    return followedBy(prepend(first, redactShellScript(second, passed)), hideScriptArguments);
  }

  const isWeave = /weave[^/]*$/i.test(program);
  if (isWeave && first?.text === 'launch') return prepend(first, redactArguments(args.slice(1), expander));
  if (isWeave && first?.text === 'expose') return prepend(first, redactExposeArguments(args.slice(1)));
  return keepWhileHarmless(
    args,
    (text) =>
      USUAL_ARGUMENT.test(text) ||
      isPath(text) ||
      isAddress(text) ||
      isHarmlessName(referencedVariable(text) ?? '', passed),
  );
};

/** Matches what separates two commands: `;`, `&&`, `||` or `|`. */
const SHELL_OPERATOR = /^(?:;|&&|\|\|?)$/;

/** Redacts the commands of an `Exec` directive, or of the script that it gives to a shell. */
const redactCommands = (all: readonly Word[], passed: PassedVariables, expander: Expander): ShownWords => {
  const [first, ...rest] = all;
  if (first === undefined) return { words: [], isCut: false };

  const end = all.findIndex(({ written }) => SHELL_OPERATOR.test(written));
  const operator = all[end];
  if (operator) {
    const firstCommand = redactCommands(all.slice(0, end), passed, expander);
    return followedBy(firstCommand, () =>
      prepend(operator, redactCommands(all.slice(end + 1), passed, expander)),
    );
  }

  const isAssignment = /^\w+=/.test(first.text);
  if (isAssignment)
    return followedBy(redactAssignments([first], passed), () => redactCommands(rest, passed, expander));
  if (!isProgram(first.text)) return cutAfter([]);
  return prepend(first, redactProgramArguments(first.text, rest, passed, expander));
};

/** Directives whose value is free text for people. */
const PROSE = /^(?:Description|Documentation)$/;
/** Directives whose value is data for the service. */
const DATA = /^(?:SetCredential|StandardInput(?:Text|Data))/;
/** Directives that take one name. */
const TAKES_NAME = /^(?:User|Group|SyslogIdentifier)$/;

/** Returns what may be shown of a directive's value. Which words are harmless depends on its key. */
const redactDirective = (key: string, all: readonly Word[], passed: PassedVariables): ShownWords => {
  if (key.startsWith('Exec')) return redactCommands(all, passed, 'systemd');
  if (key === 'Environment') return redactAssignments(all, passed);
  return keepWhileHarmless(all, (text, at) => {
    if (DATA.test(key)) return false;
    if (key === 'EnvironmentFile') return at === 0 && /^-?[/%][\w./%*?@+-]*$/.test(text);
    if (TAKES_NAME.test(key)) return at === 0 && /^[a-z_][a-z\d_-]*$/.test(text);
    // In "password sunshine" the second word looks harmless, but may be the secret.
    if (PROSE.test(key) && namesSecret(all[at - 1]?.text ?? '')) return false;
    // Systemd allows modifiers in front of a path, as in `ConditionPathExists=!/etc/x`.
    return isHarmlessText(text) || isUnitName(text) || isPath(text.replace(/^[-!|+]+/, ''));
  });
};

const isComment = (line: string): boolean => /^\s*[#;]/.test(line);

/** Redacts one logical line of a unit: a comment, a section heading, or a directive with its continuation lines. */
const unitPart = (lines: readonly string[], passed: PassedVariables): FilePart => {
  const text = lines.join('\n');
  if (isComment(text)) return { text, shown: redactComment(text), sets: null };
  const isHeadingOrBlank = /^\ufeff?\s*(?:\[(?:Unit|Service|Install)\])?\s*$/.test(text);
  if (isHeadingOrBlank) return { text, shown: text, sets: null };
  // Systemd joins continued lines without the comments between them.
  const code = lines.filter((line) => !isComment(line));
  const joined = code.map((line, at) => (at < code.length - 1 ? line.replace(/\\$/, ' ') : line)).join('');
  const [, keyAndEquals = '', key, value = ''] = /^(\s*([^=\s[]+)\s*=)(.*)$/s.exec(joined) ?? [];
  if (key === undefined) return { text, ...UNPARSABLE };
  if (!isHarmlessText(key)) return { text, shown: REDACTED, sets: 'a directive with a hidden name' };
  const { words } = redactDirective(key, unitWords(value), passed);
  const hidesNothing = !words.some((word) => word.includes(REDACTED));
  const shown = hidesNothing
    ? lines.map((line) => (isComment(line) ? redactComment(line) : line)).join('\n')
    : keyAndEquals + words.join(' ');
  const variables = key === 'Environment' ? plainlyAssigned(unitWords(value).map((word) => word.text)) : [];
  return { text, shown, sets: key, isProse: PROSE.test(key), ...(variables.length > 0 && { variables }) };
};

/** Returns the variables that the launch line in the text of a unit passes to weave. */
const findPassedVariables = (text: string): PassedVariables => {
  const directives = parseDirectives(text, '');
  const all = findWeaveCalls(directives, 'launch').flatMap(({ words }) => parseArguments(words));
  const argumentVariables = [...USUAL_VARIABLES.holders];
  const optionValueVariables: string[] = [];
  for (const [at, { option, value }] of all.entries()) {
    const name = referencedVariable(value);
    if (!name || namesSecret(name)) continue;
    // The word after an unknown option may be its value, and so a secret.
    const previous = all[at - 1];
    const followsUnknownOption =
      previous?.option && previous.value === '' && !isShownOption(`--${previous.option}`);
    if (followsUnknownOption) continue;
    // A variable holds either whole arguments, as `$PEERS` does, or the value of an option, as in `--mtu $MTU`.
    if (option === null) argumentVariables.push(name);
    if (isShownOption(`--${option}`)) optionValueVariables.push(name);
  }
  return {
    holders: argumentVariables,
    values: optionValueVariables,
    names: referencedVariables(directives),
  };
};

/** Splits a unit or a drop-in into parts, each with its original and its redacted text. */
export const redactUnit = (text: string): readonly FilePart[] => {
  const passed = findPassedVariables(text);
  const parts: FilePart[] = [];
  let pendingLines: string[] = [];
  // All of these end a line for systemd.
  const lines = text === '' ? [] : text.replace(/(?:\r\n|\n\r|[\r\n])$/, '').split(/\r\n|\n\r|[\r\n]/);
  for (const line of lines) {
    pendingLines.push(line);
    // An odd number of backslashes at its end continues a line. A comment within a continued line doesn't end it.
    const isContinued = isComment(line) ? pendingLines.length > 1 : /(?<!\\)(?:\\\\)*\\$/.test(line);
    if (isContinued) continue;
    parts.push(unitPart(pendingLines, passed));
    pendingLines = [];
  }
  return pendingLines.length === 0 ? parts : [...parts, unitPart(pendingLines, passed)];
};
