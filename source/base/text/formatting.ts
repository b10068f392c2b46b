import { hostRef, joinMessages, type Message, msg, partsOf } from './message.ts';

/** A plain string for a string, and otherwise any message. */
type SameKind<Text extends Message> = Text extends string ? string : Message;

/**
 * Applies `change` to the first (`at` 0) or last (`at` -1) part of a message. A part that is a host or a command can't
 * be edited. If the message ends in one, `change('')` is appended instead, which lets `endSentence` add its full stop.
 */
const changeEnd = <Text extends Message>(text: Text, at: 0 | -1, change: (words: string) => string) => {
  const parts = partsOf(text);
  const end = parts.at(at);
  if (typeof end === 'string')
    return joinMessages([{ parts: parts.with(at, change(end)) }]) as SameKind<Text>;
  return (at === 0 ? text : msg`${text}${change('')}`) as SameKind<Text>;
};

/** Ends a text with exactly one full stop, unless it ends in `?` or `!`. */
export const endSentence = <Text extends Message>(text: Text) =>
  changeEnd(text, -1, (words) => words.replace(/[.\s]*$/, '').replace(/(?<![?!])$/, '.'));

/** Puts the first letter in lower case, to use a title inside a sentence: `update PEERS on h1`. */
export const lowerFirst = <Text extends Message>(title: Text) =>
  changeEnd(title, 0, (words) => words.charAt(0).toLowerCase() + words.slice(1));

/** Puts the first letter in upper case. */
export const upperFirst = <Text extends Message>(text: Text) =>
  changeEnd(text, 0, (words) => words.charAt(0).toUpperCase() + words.slice(1));

/**
 * Formats a share from 0 to 1 as a percentage of at most four characters.
 * Only exactly 0 gives 0%, and only 1 gives 100%.
 */
export const formatPercent = (share: number): string => {
  const percent = share * 100;
  if (percent > 0 && percent < 0.1) return '<.1%';
  if (percent > 0 && percent < 0.95) return `${percent.toFixed(1)}%`;
  return `${percent < 100 ? Math.min(99, Math.round(percent)) : 100}%`;
};

/**
 * Formats a duration in its largest whole unit (`42s`, `3 min`, `2h`, `5d`), so the screen doesn't change all the time.
 */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

/** Formats the time since an event: `3 min ago`, or `just now` within the first second. */
export const formatTimeAgo = (ms: number): string => (ms < 1000 ? 'just now' : `${formatDuration(ms)} ago`);

/** Formats a timeout without rounding it down: `90s`, `2 min` or `36 min 5s`. */
export const formatTimeout = (ms: number): string => {
  const seconds = Math.ceil(ms / 1000);
  const [minutes, rest] = [Math.floor(seconds / 60), seconds % 60];
  if (rest === 0) return `${minutes} min`;
  return minutes < 3 ? `${seconds}s` : `${minutes} min ${rest}s`;
};

/** Formats a whole number with thousands separators: `262,144`. */
export const formatCount = (value: number): string => String(value).replace(/\B(?=(\d{3})+$)/g, ',');

/** Formats a number with its noun in the singular or plural: `1 peer`, `5 peers`. */
export const plural = (n: number, singular: string, pluralForm = `${singular}s`): string =>
  `${formatCount(n)} ${n === 1 ? singular : pluralForm}`;

/** Returns the message of an error, or any other thrown value as text. */
export const errorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

/** The most names that a sentence lists. */
const MAX_LISTED = 8;

/** Lists names for a sentence: `h1 h2 h3`. A list of more than eight ends in `and 9 more`. */
export const listNames = <Name extends Message>(names: readonly Name[]) =>
  joinMessages(
    names.length <= MAX_LISTED
      ? names
      : [...names.slice(0, MAX_LISTED - 1), `and ${names.length - MAX_LISTED + 1} more`],
  ) as SameKind<Name>;

/** A host, or its address. */
type Addressed = string | { readonly id: string };

/** Lists hosts for a sentence, as `listNames` does. */
export const listHosts = (hosts: readonly Addressed[]): Message =>
  listNames(hosts.map((host) => hostRef(typeof host === 'string' ? host : host.id)));

/** Lists hosts, followed by the singular or plural form of a verb: `h1 answers`, `h1 h2 answer`. */
export const hostsWithVerb = (hosts: readonly Addressed[], singular: string, pluralForm: string): Message =>
  msg`${listHosts(hosts)} ${hosts.length === 1 ? singular : pluralForm}`;

/** Lists all names, as `h1-h5` if they are three or more of one word with numbers that count up. */
export const formatNameRange = (names: readonly string[]): string => {
  const [, word, from] = /^([a-z]+)(\d+)$/i.exec(names[0] ?? '') ?? [];
  const isRange = names.length > 2 && names.every((name, index) => name === `${word}${Number(from) + index}`);
  return isRange ? `${names[0]}-${names.at(-1)}` : names.join(' ');
};

/** Lists names, followed by the singular or plural form of a verb: `h1 answers`, `h1 h2 answer`. */
export const namesWithVerb = (names: readonly string[], singular: string, pluralForm: string): string =>
  `${listNames(names)} ${names.length === 1 ? singular : pluralForm}`;

/** Formats a wait. Unlike `formatDuration`, it keeps moving after the first minute. */
export const formatClock = (ms: number): string =>
  ms < 60_000 ? formatDuration(ms) : `${Math.floor(ms / 60_000)} min ${formatDuration(ms % 60_000)}`;

/** Lists the first `most` of `total` items, and counts the rest: `a, b and 3 more`. */
export function listUpTo(items: readonly Message[], most: number, total = items.length): Message {
  const named = items.slice(0, most);
  const shown = total > named.length ? [...named, `${formatCount(total - named.length)} more`] : named;
  return shown.length < 2
    ? (shown[0] ?? '')
    : msg`${joinMessages(shown.slice(0, -1), ', ')} and ${shown.at(-1)}`;
}
