import { width } from './width.ts';

/** The widest name that is never shortened. */
const SHORT_ENOUGH = 12;

/** The widest short name. `ip-172-31-100-200` fits. */
export const MAX_SHORT_NAME = 17;

const wordsOf = (name: string): readonly string[] => name.split(/[-._\s]+/).filter((word) => word !== '');

const withoutDomain = (name: string): string => name.replace(/(?<=.)\..*/, '');

const areDistinct = (names: readonly string[]): boolean => new Set(names).size === names.length;

const fits = (name: string): boolean => name !== '' && width(name) <= MAX_SHORT_NAME;

/** Cuts the names to a window of `SHORT_ENOUGH` characters around the first position at which they differ. */
const aroundDifference = (names: readonly string[]): readonly string[] => {
  const letters = names.map((name) => [...name]);
  const [first = []] = letters;
  const firstDifference = first.findIndex((letter, at) => letters.some((other) => other[at] !== letter));
  const longest = Math.max(...letters.map(({ length }) => length));
  const from = Math.max(0, Math.min(firstDifference - 2, longest - SHORT_ENOUGH));
  return letters.map((name) => wordsOf(name.slice(from, from + SHORT_ENOUGH).join('')).join('-'));
};

/** Shortens names that have the same number of words to those words that tell them apart. */
const shortenAlike = (names: readonly string[]): readonly string[] => {
  const rows = names.map(wordsOf);
  const [first = []] = rows;
  /** Returns the names with only the words at these positions. */
  const keepWords = (positions: readonly number[]) =>
    rows.map((words) => words.filter((_, at) => positions.includes(at)).join('-'));
  const varying = [...first.keys()].filter((at) => rows.some((words) => words[at] !== first[at]));
  const distinguishing = varying.length > 0 ? varying : [first.length - 1];
  // Drop each word that is not needed to keep the names distinct.
  let needed = distinguishing;
  for (const position of distinguishing) {
    const fewer = needed.filter((at) => at !== position);
    if (fewer.length > 0 && areDistinct(keepWords(fewer))) needed = fewer;
  }
  // A number alone is no name, so it keeps the word beside it.
  const withNouns = (positions: readonly number[]) =>
    positions.flatMap((at) => {
      const isWord = rows.every((words) => /\p{L}{3}/u.test(words[at] ?? ''));
      if (isWord) return [at];
      const neighbour = at === 0 ? 1 : at - 1;
      return [neighbour, at];
    });
  // From the most readable to the shortest.
  const choices = [withNouns(distinguishing), withNouns(needed), needed].map(keepWords);
  return choices.find((short) => short.every(fits)) ?? aroundDifference(keepWords(needed));
};

/**
 * Returns a short form for each of these host names, which leaves out what they share: `worker-01` for
 * `prod-frankfurt-docker-worker-01`. A name is missing in the result if it has no unique short form.
 */
export const shortNames = (given: readonly string[]): ReadonlyMap<string, string> => {
  const names = [...new Set(given)];
  const byStem = Map.groupBy(names, withoutDomain);
  const stemOf = (name: string) => {
    if (width(name) <= SHORT_ENOUGH) return name;
    const stem = withoutDomain(name);
    const isUnique = byStem.get(stem)?.length === 1;
    return isUnique ? stem : name;
  };
  const short = new Map(names.map((name) => [name, stemOf(name)]));
  const long = names.filter((name) => !fits(stemOf(name)));
  for (const alike of Map.groupBy(long, (name) => wordsOf(stemOf(name)).length).values()) {
    const forms = shortenAlike(alike.map(stemOf));
    for (const [at, name] of alike.entries()) short.set(name, forms[at] ?? name);
  }
  // Names of two patterns may end alike. Each then keeps a word that the others lack.
  for (const [form, clashing] of Map.groupBy(long, (name) => short.get(name))) {
    if (clashing.length === 1) continue;
    for (const name of clashing) {
      const others = clashing.filter((other) => other !== name);
      const uniqueWord = wordsOf(name).find((word) =>
        others.every((other) => !wordsOf(other).includes(word)),
      );
      if (uniqueWord === undefined) continue;
      const suffix = `-${form}`;
      const room = Math.max(1, MAX_SHORT_NAME - width(suffix));
      short.set(name, uniqueWord.slice(0, room) + suffix);
    }
  }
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
    if (number !== '' && last?.numbers[0] && last.before === before && last.after === after)
      last.numbers.push(number);
    else runs.push({ before, after, numbers: [number] });
  }
  return runs.map(
    ({ before, after, numbers }) =>
      before + (numbers.length > 1 ? `[${formatRanges(numbers)}]` : numbers[0]) + after,
  );
};
