import { parseArguments, splitArguments } from '../../weave/launch-arguments.ts';
import {
  type FileLocation,
  isLiteralToSystemd,
  referencedVariable,
  runsInShell,
  splitUnitWords,
  type WeaveCall,
} from '../files/unit-directives.ts';
import { isWeaveFile, usedVariables } from '../files/weave-variables.ts';
import type { FileState } from '../host-facts.ts';
import type { Argument, Startup, Variable } from './startup-model.ts';

// Works out the arguments that a systemd unit gives to `weave launch`, by collecting and expanding its variables.

/**
 * Collects the variables for weave. `hidden` has the digests of the secrets that were removed from the unit.
 * As in systemd, files override `Environment=`, and `NAME=VALUE weave` overrides both. The host's own variables
 * in a file such as /etc/environment are left out.
 */
export const collectVariables = (
  { directives, files, launch }: Pick<Startup, 'directives' | 'files' | 'launch'>,
  hidden: Readonly<Record<string, string>>,
): ReadonlyMap<string, Variable> => {
  const variables = new Map<string, Variable>();
  const addAssignments = (place: FileLocation, words: readonly { readonly text: string }[]) => {
    for (const { text } of words) {
      const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? [];
      if (name) variables.set(name, { value, digest: hidden[name.toUpperCase()] ?? null, place });
    }
  };
  const isUsed = usedVariables(directives);
  const addFile = (file: FileState) => {
    for (const [name, text] of Object.entries(file.settings)) {
      if (!isUsed(name) && !isWeaveFile(file.name)) continue;
      // `file.variable`, usually PEERS, was read in two parts: its options are in `settings`, its peers in `peers`.
      const value = name === file.variable ? [text, ...(file.peers ?? [])].join(' ').trim() : text;
      const digest = name === 'WEAVE_PASSWORD' ? file.passwordDigest : file.hidden[name.toUpperCase()];
      variables.set(name, { value, digest: digest ?? null, file });
    }
  };

  for (const directive of directives)
    if (directive.key === 'Environment') addAssignments(directive, splitUnitWords(directive.value));
  for (const file of files) addFile(file);
  // If PEERS has no options, it may be missing from `settings`, so that `addFile` has not seen it.
  for (const file of files)
    if (file.peers && !(file.variable in file.settings))
      variables.set(file.variable, { value: file.peers.join(' '), digest: null, file });
  // `before` has the words in front of the weave script, such as `env NAME=VALUE`.
  if (launch) addAssignments(launch.directive, launch.before);
  return variables;
};

type ExpandedWord = Pick<Argument, 'holder' | 'valueFrom'> & { readonly text: string };

/** Whether an argument is a password whose `$` nobody expands, as in `--password=$ecret`. */
const isLiteralPassword = (
  { option, words }: ReturnType<typeof parseArguments>[number],
  { directive }: WeaveCall,
): boolean =>
  option === 'password' && !runsInShell(directive) && words.every(({ text }) => isLiteralToSystemd(text));

/**
 * Expands the variables in the arguments of a launch. `$NAME` and `${NAME}` are treated alike: systemd splits only the
 * first into words, but the weave script then splits the second.
 *
 * Returns `all` arguments, each with the variable that it came from. In `--port $PORT $PEERS`, the option has PORT as
 * its `valueFrom`, and each argument from PEERS has PEERS as its `holder`. `holders` is then `['PEERS']`.
 */
export const expandArguments = (launch: WeaveCall, variables: Startup['variables']) => {
  const holders: string[] = [];
  const expand = (text: string) =>
    text.replace(/\$\{?([A-Za-z_]\w*)\}?/g, (_, name: string) => variables.get(name)?.value ?? '');
  const words: ExpandedWord[] = [];
  for (const argument of parseArguments(launch.words)) {
    const variable = referencedVariable(argument.value);
    const standsAlone = argument.option === null && variable !== undefined;
    if (standsAlone) {
      // Such as `$PEERS`, which expands to any number of arguments.
      holders.push(variable);
      for (const { text } of splitArguments(expand(argument.value))) words.push({ text, holder: variable });
    } else if (isLiteralPassword(argument, launch)) {
      words.push(...argument.words.map(({ text }) => ({ text: text.replaceAll('$$', () => '$') })));
    } else {
      for (const { text } of argument.words) words.push({ text: expand(text), valueFrom: variable });
    }
  }
  // The expanded words are parsed again, since a variable may have brought in options.
  const all = parseArguments(words).map(({ option, value, words: [first] }): Argument => {
    return { option, value, holder: first?.holder, valueFrom: first?.valueFrom };
  });
  return { holders, all };
};

/** Returns the names of the options that follow a peer. */
export const namesAfterPeers = (all: readonly Argument[]): readonly string[] => {
  const first = all.findIndex(({ option, value }) => option === null && value !== '');
  return first < 0 ? [] : all.slice(first).flatMap(({ option }) => option ?? []);
};
