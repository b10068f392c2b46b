/** Ends a text with exactly one full stop, unless it ends in `?` or `!`. */
export const endSentence = (text: string): string => {
  const bare = text.replace(/[.\s]*$/, '');
  return /[?!]$/.test(bare) ? bare : `${bare}.`;
};

/** `update PEERS on h1`: a title inside a sentence. */
export const lower = (title: string): string => title.charAt(0).toLowerCase() + title.slice(1);

export const upper = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** 0..1 as percent, at most four characters. Only exactly 0 gives 0%, only exactly 1 gives 100%. */
export const percent = (share: number): string => {
  const figure = share * 100;
  if (figure > 0 && figure < 0.1) return '<.1%';
  if (figure > 0 && figure < 0.95) return `${figure.toFixed(1)}%`;
  return `${figure < 100 ? Math.min(99, Math.round(figure)) : 100}%`;
};

/** A short duration in whole units, so the screen doesn't change all the time. */
export function age(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

export const ago = (ms: number): string => (ms < 1000 ? 'just now' : `${age(ms)} ago`);

/** A timeout, exact: never rounded to minutes. */
export const limit = (ms: number): string => {
  const seconds = Math.ceil(ms / 1000);
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds}s`;
};

/** `262,144` */
export const count = (value: number): string => String(value).replace(/\B(?=(\d{3})+$)/g, ',');

export const plural = (n: number, one: string, many = `${one}s`): string =>
  `${count(n)} ${n === 1 ? one : many}`;

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

type Named = string | { readonly id: string };

/** How many hosts a sentence names. */
const NAMED = 8;

/** `h1 h2 h3`, or `h1 h2 and 9 more`. */
export const names = (hosts: readonly Named[]): string => {
  const ids = hosts.map((one) => (typeof one === 'string' ? one : one.id));
  return ids.length <= NAMED
    ? ids.join(' ')
    : `${ids.slice(0, NAMED - 1).join(' ')} and ${ids.length - NAMED + 1} more`;
};

/** `h1 answers`, `h1 h2 answer`. */
export const say = (hosts: readonly Named[], one: string, many: string): string =>
  `${names(hosts)} ${hosts.length === 1 ? one : many}`;
