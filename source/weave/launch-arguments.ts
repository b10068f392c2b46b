import { SHOWN_OPTION, TAKES_VALUE } from './readable-variables.ts';

/** What PEERS gives to `weave launch`: one peer, or one option with its value. */
export type LaunchArgument = {
  /** Without dashes; null for a peer. */
  readonly option: string | null;
  /** Without quotes; empty for a switch. */
  readonly value: string;
  readonly written: string;
};

/** A word as systemd splits `$PEERS` on a command line (systemd.service(5)). */
const WORD = /(?:[^\s"']+|"[^"]*"|'[^']*'|["'])+/g;
const QUOTED = /"([^"]*)"|'([^']*)'/g;
const unquoted = (word: string): string => word.replace(QUOTED, '$1$2');

/** The words of a variable that stands for several arguments. */
export const splitArguments = (
  list: string,
): readonly { readonly text: string; readonly written: string }[] =>
  (list.match(WORD) ?? []).map((written) => ({ text: unquoted(written), written }));

/** Groups words into peers, and options with their values. */
export const parseArguments = <Word extends { readonly text: string }>(all: readonly Word[]) => {
  const words = all.values();
  return Array.from(words, (word): Omit<LaunchArgument, 'written'> & { readonly words: readonly Word[] } => {
    const [, name, attached] = /^--?([^=]*)(?:=(.*))?$/s.exec(word.text) ?? [];
    if (name === undefined) return { option: null, value: word.text, words: [word] };
    const next = attached === undefined && TAKES_VALUE.has(name) ? words.next().value : undefined;
    return {
      option: name === 'iprange' ? 'ipalloc-range' : name,
      value: attached ?? next?.text ?? '',
      words: next === undefined ? [word] : [word, next],
    };
  });
};

/** `list` is the value of a variable such as PEERS. */
export const launchArguments = (list: string): readonly LaunchArgument[] =>
  parseArguments(splitArguments(list)).map(({ words, ...argument }) => ({
    ...argument,
    written: words.map(({ written }) => written).join(' '),
  }));

export const asWritten = (all: readonly LaunchArgument[]): string =>
  all.map(({ written }) => written).join(' ');

export const peersIn = (list: string): readonly string[] =>
  launchArguments(list).flatMap(({ option, value }) => (option === null ? [value] : []));

export const optionsIn = (list: string): readonly LaunchArgument[] =>
  launchArguments(list).filter(({ option }) => option !== null);

/** The value of an option such as `port`; null if it isn't given. The last one counts. */
export const optionValue = (list: string | undefined, name: string): string | null =>
  launchArguments(list ?? '').findLast(({ option }) => option === name)?.value ?? null;

/** A word that neither a shell nor systemd changes. */
export const PLAIN_WORD = /^[\w@%+=:,./[\]-]+$/;

/** Only patterns and passwords have a reason for special characters. Elsewhere they hint at a file that a shell expands. */
export const hasSpecialWord = (list: string): boolean =>
  launchArguments(list).some(({ option, written }) =>
    option === 'hostname-match' || option === 'hostname-replacement' || option === 'password'
      ? /["']/.test(written.replace(QUOTED, '')) || /`|\$\(|[^ -~]/.test(written)
      : !written.match(WORD)?.every((word) => PLAIN_WORD.test(unquoted(word))),
  );

const shownOption = new RegExp(SHOWN_OPTION);

const isUnknown = (word: string): boolean => word.startsWith('-') && !shownOption.test(word);

export const mayHoldPassword = (list: string): boolean => list.split(/[ \t\r\n"'\\]+/).some(isUnknown);

/** The word after an option that weave doesn't have may be its value, or a peer. */
export const hasUnknownOption = (list: string): boolean =>
  optionsIn(list).some(({ option }) => option !== 'password' && isUnknown(`--${option}`));
