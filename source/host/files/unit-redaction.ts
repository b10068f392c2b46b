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
  type FilePart,
  isHarmlessName,
  isPeer,
  isShownOption,
  keepWhileHarmless,
  matcher,
  type PassedVariables,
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

// Redacts systemd units for display, by the same rule as environment files.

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
