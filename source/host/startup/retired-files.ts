import { joinArguments, parseArguments, parseLaunchArguments } from '../../weave/launch-arguments.ts';
import { DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import { withVariable } from '../files/environment-edit.ts';
import { fileItems, parseEnvironmentFile } from '../files/environment-file.ts';
import { isPeer } from '../files/redaction.ts';
import {
  applyEdits,
  type Directive,
  findWeaveCalls,
  isLiteralToSystemd,
  parseCommands,
  parseDirectives,
  runsInShell,
  splitUnitWords,
  type TextEdit,
  type Word,
} from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { analyzeStartup, passwordOptionVariable } from './startup.ts';

// Computes the files of a host that has left its cluster. They lose the list of peers and weave's password, and nothing
// else, so that `add` finds all that was the host's own.

/** A shorter password may be an ordinary word of a comment. */
const MIN_SEARCHED_LENGTH = 8;

/** Whether a text has one of these passwords. */
export const hasPassword = (text: string, passwords: readonly string[]): boolean =>
  passwords.some((password) => password.length >= MIN_SEARCHED_LENGTH && text.includes(password));

const PASSWORD_FOR_DOCKER = /(?:^|\s+)(?:-e\s*|--env[\s=]+)["']?WEAVE_PASSWORD=\S*/g;

/** Which parts to take out of a text. */
type Parts = { readonly facts: HostFacts; readonly keepsPeers?: true };

const isTaken = ({ keepsPeers }: Parts, { option }: { readonly option: string | null }): boolean =>
  option === 'password' || (option === null && !keepsPeers);

/** Returns what stays of a variable's value; null if the whole assignment goes. */
function retiredValue(parts: Parts, name: string, value: string): string | null {
  const { facts } = parts;
  const rest = (text: string) => (text === value ? value : text.trim() || null);
  if (name === 'WEAVE_PASSWORD' || name === passwordOptionVariable(facts)) return rest('');
  if (name === DOCKER_ARGS_VARIABLE) return rest(value.replace(PASSWORD_FOR_DOCKER, ''));
  if (name !== facts.file.variable && !analyzeStartup(facts).holders.includes(name)) return value;
  const all = parseLaunchArguments(value);
  const kept = all.filter((argument) => !isTaken(parts, argument));
  return kept.length === all.length ? value : rest(joinArguments(kept));
}

/** Returns what stays of one assignment of an environment file, with all its lines. */
function retiredAssignment(parts: Parts, text: string): string {
  // systemd ignores a line with `export`, but it has the password all the same.
  const [, prefix = '', line = text] = /^(\s*export\s+)(.*)$/s.exec(text) ?? [];
  const [entry] = parseEnvironmentFile(line).entries;
  const value = entry && retiredValue(parts, entry.name, entry.value);
  if (entry === undefined || value === entry.value) return text;
  return value ? prefix + withVariable(line, entry.name, value) : '';
}

/** Returns the edits that take the peers and the password out of a directive. */
function directiveEdits(parts: Parts, directive: Directive): readonly TextEdit[] {
  const { key, value, at } = directive;
  if (at === undefined) return [];
  // The blank in front of a word goes with it.
  const replace = ({ start, end }: Word, text = ''): TextEdit => ({
    start: at.value + start - (text === '' && value[start - 1] === ' ' ? 1 : 0),
    end: at.value + end,
    text,
  });
  const isLiteral = (text: string) => !/[$`]/.test(text.charAt(0));
  const words = key === 'Environment' ? splitUnitWords(value) : parseCommands(directive).flat();
  const variables = words.flatMap((word) => {
    const [, name, old = ''] = /^(\w+)=(.*)$/s.exec(word.text) ?? [];
    const isAssignment =
      name !== undefined && (key === 'Environment' || (name === 'WEAVE_PASSWORD' && isLiteral(old)));
    const rest = isAssignment ? retiredValue(parts, name, old) : old;
    return rest === old ? [] : replace(word, rest ? JSON.stringify(`${name}=${rest}`) : '');
  });
  if (
    key === 'Environment' &&
    words.length > 0 &&
    variables.filter(({ text }) => text === '').length === words.length
  )
    return [{ start: at.start, end: at.end, text: '' }];
  const launchArguments = findWeaveCalls([directive], 'launch')
    .flatMap((launch) => parseArguments(launch.words))
    .filter((argument) => isTaken(parts, argument))
    .filter(({ value, words }) =>
      runsInShell(directive) ? isLiteral(value) : words.every(({ text }) => isLiteralToSystemd(text)),
    )
    .filter(({ option, value }) => option !== null || isPeer(value));
  return [
    ...variables,
    ...launchArguments.flatMap((argument) => argument.words.map((word) => replace(word))),
  ];
}

const retiredDirectives = (parts: Parts, text: string): string =>
  applyEdits(
    text,
    parseDirectives(text, '').flatMap((directive) => directiveEdits(parts, directive)),
  );

/** Returns the text of a unit or a drop-in without weave's password. */
const withoutUnitPassword = (facts: HostFacts, text: string): string =>
  retiredDirectives({ facts, keepsPeers: true }, text);

/** Returns the text of a unit or a drop-in with the password put back where the file `model` has it. */
export function withUnitPassword(facts: HostFacts, text: string, model: string): string {
  let completed = withoutUnitPassword(facts, text);
  for (const { at } of parseDirectives(model, '')) {
    const line = `${model.slice(at?.start, at?.end).trimEnd()}\n`;
    const rest = withoutUnitPassword(facts, `[Service]\n${line}`).replace('[Service]\n', '');
    if (rest === line) continue;
    completed = rest
      ? completed.replace(rest, () => line)
      : completed.replace(/^\[Service\].*\n/m, (head) => head + line);
  }
  // A file that has the password already stays as it is.
  const linesOf = (whole: string) => whole.split('\n').sort().join();
  return linesOf(completed) === linesOf(text) ? text : completed;
}

const COMMENT_SIGN = /^\s*[#;]+\s*/;

/** Whether a line is a comment with one of the `passwords`, or a setting with an earlier one that was commented out. */
function isPasswordComment(facts: HostFacts, line: string, passwords: readonly string[]): boolean {
  if (!COMMENT_SIGN.test(line)) return false;
  const setting = line.replace(COMMENT_SIGN, '');
  const directive = `[Service]\n${setting}`;
  return (
    hasPassword(line, passwords) ||
    retiredAssignment({ facts, keepsPeers: true }, setting) !== setting ||
    withoutUnitPassword(facts, directive) !== directive
  );
}

/** Returns the text of an environment file on a host that has left. `passwords` are those that are in use. */
export const retiredEnvironmentText = (
  facts: HostFacts,
  text: string,
  passwords: readonly string[],
): string =>
  fileItems(text)
    .map((item) =>
      isPasswordComment(facts, item.text, passwords) ? '' : retiredAssignment({ facts }, item.text),
    )
    .join('');

/** Returns the text of a unit or a drop-in on a host that has left. */
export const retiredUnitText = (facts: HostFacts, text: string, passwords: readonly string[]): string =>
  retiredDirectives({ facts }, text).replace(/^.*\n?/gm, (line) =>
    isPasswordComment(facts, line, passwords) ? '' : line,
  );
