import { parseArguments } from '../../weave/launch-arguments.ts';
import { withLaunchOption, withoutVariable } from '../files/environment-edit.ts';
import { type FileItem, fileItems, listValue } from '../files/environment-file.ts';
import {
  applyEdits,
  type Directive,
  findWeaveCalls,
  parseCommands,
  parseDirectives,
  splitUnitWords,
  type TextEdit,
} from '../files/unit-directives.ts';
import { isWeaveFile, usedVariables } from '../files/weave-variables.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { nextPassword, passwordOptionVariable } from './settings-edit.ts';
import { analyzeStartup } from './startup.ts';

// Computes the files of a host that has left its cluster: they have neither a password nor a list of peers. The texts
// need each file's `content`, which is read only for a change.

const NAMES_PASSWORD = /WEAVE_PASSWORD|(?:^|[\s"'=])--?password[\s=]/;
const SECRET_VARIABLE = /passw|secret|token/i;
/** A shorter password may be an ordinary word of a line that has no secret. */
const MIN_SEARCHED_LENGTH = 8;

/** Whether a line has the password, or is a comment that may have an earlier one. */
function mayHavePassword(facts: HostFacts, text: string): boolean {
  const password = nextPassword(facts) ?? '';
  return NAMES_PASSWORD.test(text) || (password.length >= MIN_SEARCHED_LENGTH && text.includes(password));
}

/** Returns the text of an environment file without secrets, and without the list of peers; null if it was not read. */
export function retiredEnvironmentText(facts: HostFacts, file: FileState): string | null {
  if (file.content === null) return null;
  let text = file.content.reveal();
  if (file.name === facts.file.name) text = withoutVariable(text, facts.file.variable);
  // Beside a password, such a variable may have options that are the host's own.
  for (const name of analyzeStartup(facts).holders)
    if (listValue(text, name)) text = withLaunchOption(text, name, 'password', null) ?? text;
  const isSecret = ({ name, text: line }: FileItem) =>
    name === passwordOptionVariable(facts) ||
    (isWeaveFile(file.name)
      ? mayHavePassword(facts, line) || SECRET_VARIABLE.test(name ?? '')
      : /weave/i.test(line) && mayHavePassword(facts, line));
  return fileItems(text)
    .flatMap((item) => (isSecret(item) ? [] : item.text))
    .join('');
}

/** Whether the file with the list of peers has nothing of its host's, so that it can be deleted as a whole. */
export function isOnlyWeaves(facts: HostFacts, file: FileState): boolean {
  const text = retiredEnvironmentText(facts, file);
  if (text === null) return false;
  const isUsed = usedVariables(analyzeStartup(facts).directives);
  return isWeaveFile(file.name) && fileItems(text).every(({ name }) => name === null || isUsed(name));
}

/** Returns the edits that take the literal passwords out of a directive. */
function passwordEdits(directive: Directive): readonly TextEdit[] {
  const { key, value, at } = directive;
  if (at === undefined) return [];
  const words = key === 'Environment' ? splitUnitWords(value) : parseCommands(directive).flat();
  const variables = words.filter(({ text }) =>
    key === 'Environment'
      ? NAMES_PASSWORD.test(text) || SECRET_VARIABLE.test(text.replace(/=.*/s, ''))
      : /^WEAVE_PASSWORD=[^$`]/.test(text),
  );
  if (key === 'Environment' && variables.length > 0 && variables.length === words.length)
    return [{ start: at.start, end: at.end, text: '' }];
  const options = findWeaveCalls([directive], 'launch')
    .flatMap((launch) => parseArguments(launch.words))
    .filter(({ option, value }) => option === 'password' && !/^[$`]/.test(value))
    .flatMap((argument) => argument.words);
  // The blank in front of a word goes with it.
  return [...variables, ...options].map(({ start, end }) => ({
    start: at.value + start - (value[start - 1] === ' ' ? 1 : 0),
    end: at.value + end,
    text: '',
  }));
}

/** Returns the text of a unit or a drop-in without secrets. */
export const retiredUnitText = (facts: HostFacts, text: string): string =>
  applyEdits(text, parseDirectives(text, '').flatMap(passwordEdits)).replace(
    /^[ \t]*[#;].*\n?/gm,
    (comment) => (mayHavePassword(facts, comment) && /password[\s=]+[^\s$]/i.test(comment) ? '' : comment),
  );
