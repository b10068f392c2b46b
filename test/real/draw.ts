import { hash } from 'node:crypto';
import { seededRandom } from '../../source/demo/world/random.ts';
import { type Layout, usualLayout } from './layout.ts';
import type { Variant } from './trait.ts';
import { traits } from './traits/index.ts';

/** The name of a variant for each of some traits. */
export type Choices = Readonly<Record<string, string>>;

export type DrawnSite = {
  readonly choices: Choices;
  readonly layout: Layout;
  readonly variants: readonly Variant[];
};

export const usualSeeds = '1-30';

/**
 * Orders a trait's variants for a seed. Consecutive seeds deal from one shuffled deck, so few sites cover all variants.
 * Each trait has its own deck, so a new trait leaves the other choices of a seed as they were.
 */
const deal = (seed: number, trait: string, variants: readonly string[]): string[] => {
  const round = Math.floor((seed - 1) / variants.length);
  const deck = seededRandom(hash('sha256', `${trait} ${round}`, 'buffer').readUInt32BE()).shuffle(variants);
  const top = (seed - 1) % variants.length;
  return [...deck.slice(top), ...deck.slice(0, top)];
};

/** Draws the site of a seed, except for the traits that are `given`. */
export const drawSite = (seed: number, given: Choices = {}): DrawnSite => {
  let layout: Layout = { ...usualLayout, hasNewHost: true };
  const choices: Record<string, string> = {};
  const variants: Variant[] = [];
  for (const [name, trait] of Object.entries(traits)) {
    const candidates = given[name] ? [given[name]] : deal(seed, name, Object.keys(trait));
    const choice = candidates.find((one) => trait[one]?.fits?.(layout) ?? true) ?? '';
    const variant = trait[choice];
    if (!variant)
      throw new Error(`${name}=${given[name]} doesn't fit a site with ${formatChoices(choices)}.`);
    choices[name] = choice;
    variants.push(variant);
    layout = { ...layout, ...variant.layout };
  }
  return { choices, layout, variants };
};

export const formatChoices = (choices: Choices): string =>
  Object.entries(choices)
    .map(([trait, variant]) => `${trait}=${variant}`)
    .join(',');

/** Parses TRAITS, such as `weave=2.8.1,networks=two`. */
export const parseChoices = (text: string): Choices =>
  Object.fromEntries(
    text
      .split(',')
      .filter(Boolean)
      .map((pair) => {
        const [name = '', variant = ''] = pair.split('=');
        const known = Object.keys(traits[name] ?? {});
        if (known.length === 0)
          throw new Error(`TRAITS: "${name}" is none of ${Object.keys(traits).join(', ')}.`);
        if (!known.includes(variant)) throw new Error(`TRAITS: ${name} must be one of ${known.join(', ')}.`);
        return [name, variant];
      }),
  );

/** Parses SEEDS, such as `7,31-40`. */
export const parseSeeds = (text: string): number[] =>
  text.split(',').flatMap((part) => {
    const [, first, last = first] = /^([1-9]\d{0,5})(?:-(\d{1,6}))?$/.exec(part) ?? [];
    const length = Number(last) - Number(first) + 1;
    if (!(length > 0))
      throw new Error(`SEEDS must be numbers and ranges, such as 7,31-40, and not "${text}".`);
    return Array.from({ length }, (_, at) => Number(first) + at);
  });
