import { commandLines, hostRef, joinMessages, type Message } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { UNDO_PREFIXES, type Undo } from '../steps/undo.ts';
import { isPlainName } from './plain-name.ts';

// Prepares the stored texts of a change for display: sentences, undo advice, warnings and titles.
// Lock records store only plain text, as do the fields of a log that have no `parts`. It is parsed back into a
// `Message`, in which hosts and commands are marked, so that "Stop 10.0.0.16" can be shown as "Stop h6".

/** The names of hosts by address, as a log has them. */
export type LoggedNames = ReadonlyMap<HostAddress, string>;

/** Matches a word that may be an address, and an address in brackets behind it: `h6 (10.0.0.16)`. */
const WORD = /([\w.:/@%-]*\w)(?: \(([^ )]+)\))?/g;
/** The endings of a text after which an address must stay an address. A quote or a bracket may open before it. */
const BEFORE_LITERAL_ADDRESS = [
  /\b(?:old|new) address '?\[?$/,
  /\bssh-keygen -R '?\[?$/,
  // In these commands and options, other addresses may come first.
  /\bweave-console move(?: \S+)? '?\[?$/,
  /\bweave (?:connect|forget)(?: [\d.:]+)* '?\[?$/,
  / --(?:peers|cluster) '?(?:\S+,)?$/,
];
/**
 * Matches the end of a text after which an argument of this program follows, such as `weave-console restart `.
 * One flag or one address (a word that ends in a digit) may come first: `weave-console replace 10.0.0.16 `.
 */
const BEFORE_ARGUMENT = /\bweave-console [a-z-]+ (?:--[a-z]+ |\S*\d )?$/;

/** Whether an address that follows `textBefore` may be shown as the name of its host. */
const canShowAsName = (names: LoggedNames, address: string, textBefore: string): boolean => {
  if (!names.has(address)) return false;
  if (BEFORE_LITERAL_ADDRESS.some((ending) => ending.test(textBefore))) return false;
  // In a command, the name must be safe to paste, and must mean only one host.
  if (BEFORE_ARGUMENT.test(textBefore)) return isPlainName(names, names.get(address));
  return true;
};

/** Returns the address that a match of `WORD` may stand for, and how it is written: `10.0.0.16` or `h6 (10.0.0.16)`. */
const readMention = (names: LoggedNames, match: RegExpMatchArray) => {
  const [whole, word = '', inBrackets = ''] = match;
  // The log has the name of 10.0.0.16 either as `h6` or as `h6 (10.0.0.16)`.
  const loggedName = names.get(inBrackets);
  if (loggedName === word || loggedName === whole) return { address: inBrackets, written: whole };
  return { address: word, written: word };
};

/** Reads a sentence as a message, in which each address that stands for a known host becomes a reference to it. */
const readSentence = (names: LoggedNames, text: string): Message => {
  const parts: Message[] = [];
  let end = 0;
  for (const match of text.matchAll(WORD)) {
    const { index } = match;
    const { address, written } = readMention(names, match);
    if (!canShowAsName(names, address, text.slice(0, index))) continue;
    parts.push(text.slice(end, index), hostRef(address));
    end = index + written.length;
  }
  return joinMessages([...parts, text.slice(end)], '');
};

/** Reads a text of a log as a message. An indented line is a command. Other lines are joined by spaces. */
export const readLoggedText = (names: LoggedNames, text: string): Message => {
  const parts: Message[] = [];
  let followsSentence = false;
  for (const line of text.split('\n')) {
    if (line.startsWith(' ')) parts.push(commandLines([line.trim()]));
    else parts.push(followsSentence ? ' ' : '', readSentence(names, line));
    followsSentence = /^\S/.test(line);
  }
  return joinMessages(parts, '');
};

function undoKind(text: string): Undo['kind'] {
  if (text.startsWith(UNDO_PREFIXES.none)) return 'none';
  if (text.startsWith(UNDO_PREFIXES.impossible)) return 'impossible';
  return 'manual';
}

export const readLoggedUndo = (names: LoggedNames, text: string): Undo => ({
  kind: undoKind(text),
  text: readLoggedText(names, text),
});

/** Whether an undo text of a log advises a change of this console. */
export const namesChange = (text: string): boolean => /\bweave-console [a-z]| in the console\b/.test(text);

/** The placeholder for options such as `--cluster prod` in texts stored on the peers. They differ between machines. */
export const ANY_CLUSTER_OPTIONS = '{cluster}';

/** Puts the options that select the cluster on this machine into a text from another one. */
export const withClusterOptions = (text: string, options?: string): string =>
  text.replaceAll(` ${ANY_CLUSTER_OPTIONS}`, () => (options ? ` ${options}` : ''));

/** Turns the title `Add h6 (10.0.0.16)` into `Add h6`. `rename` may shorten each name. */
export const titleWithoutAddresses = (title: string, rename = (name: string) => name): string =>
  title.replace(/(?<!\S)(\S+) \([\w-]*[.:][\w.:-]+\)/g, (_, name: string) => rename(name));
