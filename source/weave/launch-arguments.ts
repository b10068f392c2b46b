import { OPTIONS_WITH_VALUE, SHOWN_OPTION } from './harmless-patterns.ts';

/** An argument of `weave launch` in a variable such as PEERS: one peer, or one option with its value. */
export type LaunchArgument = {
  /** The name of the option without dashes; null for a peer. */
  readonly option: string | null;
  /** The peer or the option's value, without quotes; empty for a switch. */
  readonly value: string;
  /** The argument exactly as it is written in the variable. */
  readonly written: string;
};

/** Matches one word, as systemd splits `$PEERS` on a command line (systemd.service(5)). */
const WORD = /(?:[^\s"']+|"[^"]*"|'[^']*'|["'])+/g;
const QUOTED = /"([^"]*)"|'([^']*)'/g;
const unquoted = (word: string): string => word.replace(QUOTED, '$1$2');

/** Splits the value of a variable such as PEERS into words, each without its quotes (`text`) and as it is `written`. */
export const splitArguments = (list: string) =>
  (list.match(WORD) ?? []).map((written) => ({ text: unquoted(written), written }));

/**
 * Groups the words after `weave launch` into arguments: a peer (`option` is null), or an option with its value. The old
 * option `--iprange` is returned as `ipalloc-range`.
 */
export const parseArguments = <Word extends { readonly text: string }>(all: readonly Word[]) => {
  // In `--mtu 1376`, the callback consumes `1376` from this iterator, so `Array.from` skips that word.
  const words = all.values();
  return Array.from(words, (word): Omit<LaunchArgument, 'written'> & { readonly words: readonly Word[] } => {
    const [, name, inlineValue] = /^--?([^=]*)(?:=(.*))?$/s.exec(word.text) ?? [];
    if (name === undefined) return { option: null, value: word.text, words: [word] };
    const takesNextWord = inlineValue === undefined && OPTIONS_WITH_VALUE.has(name);
    const next = takesNextWord ? words.next().value : undefined;
    return {
      option: name === 'iprange' ? 'ipalloc-range' : name,
      value: inlineValue ?? next?.text ?? '',
      words: next === undefined ? [word] : [word, next],
    };
  });
};

/** Parses the value of a variable such as PEERS into peers and options. */
export const parseLaunchArguments = (list: string): readonly LaunchArgument[] =>
  parseArguments(splitArguments(list)).map(({ words, ...argument }) => ({
    ...argument,
    written: words.map(({ written }) => written).join(' '),
  }));

/** Joins arguments into the value of a variable, each as it was written. */
export const joinArguments = (all: readonly LaunchArgument[]): string =>
  all.map(({ written }) => written).join(' ');

/** Returns the peers in the value of a variable such as PEERS, without the options. */
export const parsePeers = (list: string): readonly string[] =>
  parseLaunchArguments(list)
    .filter(({ option }) => option === null)
    .map(({ value }) => value);

/** Returns the options in the value of a variable such as PEERS, without the peers. */
export const parseLaunchOptions = (list: string): readonly LaunchArgument[] =>
  parseLaunchArguments(list).filter(({ option }) => option !== null);

/** Matches a word that needs no quoting, for a shell or for systemd. */
export const PLAIN_WORD = /^[\w@%+=:,./[\]-]+$/;

/**
 * Whether a list of arguments has characters that a shell and systemd may read differently. Only patterns and passwords
 * have a reason for special characters. Elsewhere they suggest that a shell expands the file.
 */
export const hasSpecialCharacters = (list: string): boolean =>
  parseLaunchArguments(list).some(({ option, written }) => {
    const takesAnyText =
      option === 'hostname-match' || option === 'hostname-replacement' || option === 'password';
    if (!takesAnyText) return !written.match(WORD)?.every((word) => PLAIN_WORD.test(unquoted(word)));
    const hasOpenQuote = /["']/.test(written.replace(QUOTED, ''));
    const hasCommandOrNonAscii = /`|\$\(|[^ -~]/.test(written);
    return hasOpenQuote || hasCommandOrNonAscii;
  });

const shownOption = new RegExp(SHOWN_OPTION);

const mayTakeSecret = (word: string): boolean => word.startsWith('-') && !shownOption.test(word);

/** Whether a list of arguments has `--password`, or any other option that is not known to be free of secrets. */
export const mayHoldPassword = (list: string): boolean => list.split(/[ \t\r\n"'\\]+/).some(mayTakeSecret);

/**
 * Whether launch arguments have an option that this program doesn't know: neither `--password` nor one of those that
 * hold no secret (`SHOWN_OPTION`). The word after such an option may be its value, or a peer.
 */
export const hasUnknownOption = (list: string): boolean =>
  parseLaunchOptions(list).some(({ option }) => option !== 'password' && mayTakeSecret(`--${option}`));
