import { rangesOverlap } from '../address.ts';

// How an anonymous snapshot rewrites the lines of the probe.

/** A function that returns the pseudonym of a word. The same word always gets the same one. */
export type Alias = (word: string) => string;

/** What all hosts of a snapshot share, so that their disguised answers still agree. */
export type Pseudonyms = {
  readonly alias: Alias;
  readonly containerId: Alias;
  /** Weave's own address ranges. They stay, so that the owner of an address can still be found. */
  readonly ranges: readonly string[];
};

/** Returns a text without what identifies a site, or null to leave its line out. */
export type Disguise = (text: string, pseudonyms: Pseudonyms) => string | null;

/** The disguise of each field. */
export type Disguises = Readonly<Record<string, Disguise>>;

export type WordDisguise = (word: string, pseudonyms: Pseudonyms) => string;

export const keep: WordDisguise = (text) => text;
export const drop: Disguise = () => null;
export const pseudonym: WordDisguise = (word, { alias }) => alias(word);

export const eachWord =
  (disguise: WordDisguise): Disguise =>
  (text, pseudonyms) =>
    text
      .split(/\s+/)
      .map((word) => disguise(word, pseudonyms))
      .join(' ');

/** Disguises each word by its position. Further words are dropped. */
export const columns =
  (...disguises: readonly WordDisguise[]): Disguise =>
  (text, pseudonyms) =>
    text
      .split(/\s+/, disguises.length)
      .map((word, at) => disguises[at]?.(word, pseudonyms))
      .join(' ');

/** Disguises a list with commas. The probe prints `-` for an empty list, and `?` for an unknown one. */
export const eachInList =
  (disguise: WordDisguise): WordDisguise =>
  (list, pseudonyms) =>
    list === '-' || list === '?'
      ? list
      : list
          .split(',')
          .map((word) => disguise(word, pseudonyms))
          .join();

/** Disguises an address outside of weave's ranges. Its prefix length stays. */
export const foreignAddress: WordDisguise = (word, { alias, ranges }) => {
  const ip = word.replace(/\/\d{1,2}$/, '');
  return ranges.some((range) => rangesOverlap(ip, range)) ? word : alias(ip) + word.slice(ip.length);
};

/** Gives several fields the same disguise. `names` has spaces between them. */
export const allOf = (names: string, disguise: Disguise): Disguises =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, disguise]));
