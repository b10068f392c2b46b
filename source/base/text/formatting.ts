/** Ends a text with exactly one full stop, unless it ends in `?` or `!`. */
export const endSentence = (text: string): string => {
  const bare = text.replace(/[.\s]*$/, '');
  return /[?!]$/.test(bare) ? bare : `${bare}.`;
};

/** Puts the first letter in lower case, to use a title inside a sentence: `update PEERS on h1`. */
export const lowerFirst = (title: string): string => title.charAt(0).toLowerCase() + title.slice(1);

/** Puts the first letter in upper case. */
export const upperFirst = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Formats a share from 0 to 1 as a percentage of at most four characters. Only exactly 0 gives 0%, and only 1 gives 100%. */
export const formatPercent = (share: number): string => {
  const figure = share * 100;
  if (figure > 0 && figure < 0.1) return '<.1%';
  if (figure > 0 && figure < 0.95) return `${figure.toFixed(1)}%`;
  return `${figure < 100 ? Math.min(99, Math.round(figure)) : 100}%`;
};

/** Formats a duration in its largest whole unit (`42s`, `3 min`, `2h`, `5d`), so the screen doesn't change all the time. */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

/** Formats the time since an event: `3 min ago`, or `just now` within the first second. */
export const formatTimeAgo = (ms: number): string => (ms < 1000 ? 'just now' : `${formatDuration(ms)} ago`);

/** Formats a timeout without rounding it down: `2 min` for whole minutes, otherwise `90s`. */
export const formatTimeout = (ms: number): string => {
  const seconds = Math.ceil(ms / 1000);
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds}s`;
};

/** Formats a whole number with thousands separators: `262,144`. */
export const formatCount = (value: number): string => String(value).replace(/\B(?=(\d{3})+$)/g, ',');

/** Formats a number with its noun in the singular or plural: `1 peer`, `5 peers`. */
export const plural = (n: number, one: string, many = `${one}s`): string =>
  `${formatCount(n)} ${n === 1 ? one : many}`;

/** Returns the message of an error, or any other thrown value as text. */
export const errorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

type Named = string | { readonly id: string };

/** The most names that a sentence lists. */
const MAX_LISTED = 8;

/** Lists names, or the ids of hosts, for a sentence: `h1 h2 h3`. A list of more than eight ends in `and 9 more`. */
export const listNames = (hosts: readonly Named[]): string => {
  const ids = hosts.map((one) => (typeof one === 'string' ? one : one.id));
  return ids.length <= MAX_LISTED
    ? ids.join(' ')
    : `${ids.slice(0, MAX_LISTED - 1).join(' ')} and ${ids.length - MAX_LISTED + 1} more`;
};

/** Lists all names, as `h1-h5` if they are three or more of one word with numbers that count up. */
export const formatNameRange = (names: readonly string[]): string => {
  const [, word, from] = /^([a-z]+)(\d+)$/i.exec(names[0] ?? '') ?? [];
  const isRange = names.length > 2 && names.every((name, index) => name === `${word}${Number(from) + index}`);
  return isRange ? `${names[0]}-${names.at(-1)}` : names.join(' ');
};

/** Lists names, followed by the singular or plural form of a verb: `h1 answers`, `h1 h2 answer`. */
export const namesWithVerb = (hosts: readonly Named[], one: string, many: string): string =>
  `${listNames(hosts)} ${hosts.length === 1 ? one : many}`;
