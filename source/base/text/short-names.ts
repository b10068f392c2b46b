import { width } from './width.ts';

/** The widest name that keeps its domain. */
const MAX_WIDTH_WITH_DOMAIN = 12;

/** How many characters stay of a name that must be cut within its words. */
const WINDOW_LENGTH = 12;

/** How many shared characters the window shows before the first one that differs. */
const WINDOW_LEAD = 2;

/** The widest short name. `ip-172-31-100-200` fits. */
const MAX_SHORT_NAME = 17;

const wordsOf = (name: string): readonly string[] => name.split(/[-._\s]+/).filter((word) => word !== '');

const withoutDomain = (name: string): string => name.replace(/(?<=.)\..*/, '');

const areDistinct = (names: readonly string[]): boolean => new Set(names).size === names.length;

const fits = (name: string): boolean => name !== '' && width(name) <= MAX_SHORT_NAME;

/** Cuts the names to a window of `WINDOW_LENGTH` characters around the first position at which they differ. */
const aroundDifference = (names: readonly string[]): readonly string[] => {
  const letters = names.map((name) => [...name]);
  const [first = []] = letters;
  const firstDifference = first.findIndex((letter, at) => letters.some((other) => other[at] !== letter));
  const longest = Math.max(...letters.map(({ length }) => length));
  const from = Math.max(0, Math.min(firstDifference - WINDOW_LEAD, longest - WINDOW_LENGTH));
  return letters.map((name) => wordsOf(name.slice(from, from + WINDOW_LENGTH).join('')).join('-'));
};

/**
 * Shortens names that have the same number of words to those words that tell them apart, and keeps their order.
 * In `prod-docker-worker-01` and `prod-docker-worker-02` only the number varies, and the first becomes `worker-01`.
 */
const shortenAlike = (names: readonly string[]): readonly string[] => {
  const splitNames = names.map(wordsOf);
  const [first = []] = splitNames;
  /** Returns the names with only the words at these positions. */
  const keepWords = (positions: readonly number[]) =>
    splitNames.map((words) => words.filter((_, at) => positions.includes(at)).join('-'));
  const varying = [...first.keys()].filter((at) => splitNames.some((words) => words[at] !== first[at]));
  // If nothing varies, as for a single name, the last word is kept.
  const distinguishing = varying.length > 0 ? varying : [first.length - 1];
  // Drop each word that is not needed to keep the names distinct.
  let minimal = distinguishing;
  for (const position of distinguishing) {
    const fewer = minimal.filter((at) => at !== position);
    if (fewer.length > 0 && areDistinct(keepWords(fewer))) minimal = fewer;
  }
  // A word without three letters in a row, such as `01`, is no name by itself, so it keeps the word beside it.
  const withNeighbours = (positions: readonly number[]) =>
    positions.flatMap((at) => {
      const canStandAlone = splitNames.every((words) => /\p{L}{3}/u.test(words[at] ?? ''));
      if (canStandAlone) return [at];
      const neighbour = at === 0 ? 1 : at - 1;
      return [neighbour, at];
    });
  // From the most readable to the shortest.
  const choices = [withNeighbours(distinguishing), withNeighbours(minimal), minimal].map(keepWords);
  return choices.find((short) => short.every(fits)) ?? aroundDifference(keepWords(minimal));
};

/** Puts a word of `name` that the other names lack before its short form; null if it has no such word. */
const withUniqueWord = (name: string, shortForm: string, otherNames: readonly string[]): string | null => {
  const otherWords = otherNames.flatMap(wordsOf);
  const uniqueWord = wordsOf(name).find((word) => !otherWords.includes(word));
  if (uniqueWord === undefined) return null;
  const suffix = `-${shortForm}`;
  const room = Math.max(1, MAX_SHORT_NAME - width(suffix));
  return uniqueWord.slice(0, room) + suffix;
};

/**
 * Returns a short form for each of these host names, which leaves out what they share: `worker-01` for
 * `prod-frankfurt-docker-worker-01`. A name is missing in the result if it has no unique short form.
 */
export const shortNames = (given: readonly string[]): ReadonlyMap<string, string> => {
  const names = [...new Set(given)];

  // 1. Drop the domain where the rest, the stem, is unique.
  const byStem = Map.groupBy(names, withoutDomain);
  const stemOf = (name: string) => {
    if (width(name) <= MAX_WIDTH_WITH_DOMAIN) return name;
    const stem = withoutDomain(name);
    const isUnique = byStem.get(stem)?.length === 1;
    return isUnique ? stem : name;
  };
  const short = new Map(names.map((name) => [name, stemOf(name)]));

  // 2. Shorten the stems that are still too long, in groups with the same number of words.
  const long = names.filter((name) => !fits(stemOf(name)));
  for (const alike of Map.groupBy(long, (name) => wordsOf(stemOf(name)).length).values()) {
    const forms = shortenAlike(alike.map(stemOf));
    for (const [at, name] of alike.entries()) short.set(name, forms[at] ?? name);
  }

  // 3. Names from different groups may now have the same form. Each of them gets back a word that the others lack.
  for (const [form, clashing] of Map.groupBy(long, (name) => short.get(name) ?? name)) {
    if (clashing.length === 1) continue;
    for (const name of clashing) {
      const others = clashing.filter((other) => other !== name);
      short.set(name, withUniqueWord(name, form, others) ?? form);
    }
  }

  // 4. Leave out the forms that are still too long or ambiguous.
  const occurrences = Map.groupBy(short.values(), (form) => form);
  const isUnambiguous = (name: string, form: string) => form === name || occurrences.get(form)?.length === 1;
  return new Map([...short].filter(([name, form]) => fits(form) && isUnambiguous(name, form)));
};

/** Splits a name around its last number. */
const NUMBERED = /^(.*?)(\d+)(\D*)$/;

/** Formats numbers as `01-04,06`. */
const formatRanges = (numbers: readonly string[]): string => {
  const ranges: string[][] = [];
  for (const number of numbers) {
    const last = ranges.at(-1)?.at(-1);
    const isNext = last !== undefined && String(Number(last) + 1).padStart(last.length, '0') === number;
    if (isNext) ranges.at(-1)?.push(number);
    else ranges.push([number]);
  }
  return ranges.map((range) => (range.length > 1 ? `${range[0]}-${range.at(-1)}` : range[0])).join(',');
};

/** Folds neighbours that differ only in a number, as ClusterShell does: `worker-[01-04,06]`. The order is kept. */
export const foldNames = (names: readonly string[]): readonly string[] => {
  const runs: { readonly before: string; readonly after: string; readonly numbers: string[] }[] = [];
  for (const name of names) {
    const [, before = name, number = '', after = ''] = NUMBERED.exec(name) ?? [];
    const last = runs.at(-1);
    const areBothNumbered = number !== '' && Boolean(last?.numbers[0]);
    const hasSamePattern = last?.before === before && last.after === after;
    if (areBothNumbered && hasSamePattern) last.numbers.push(number);
    else runs.push({ before, after, numbers: [number] });
  }
  return runs.map(
    ({ before, after, numbers }) =>
      before + (numbers.length > 1 ? `[${formatRanges(numbers)}]` : numbers[0]) + after,
  );
};
