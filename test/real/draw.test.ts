import { describe, expect, it } from 'vitest';
import { drawSite, formatChoices, parseChoices, parseSeeds, usualSeeds } from './draw.ts';
import { chooseIncidents, seedsOfRelease } from './selection.ts';
import { traits } from './traits/index.ts';

describe('the sites of the real tests', () => {
  const drawn = parseSeeds(usualSeeds).map((seed) => drawSite(seed).choices);

  it.each(Object.entries(traits))('have every variant of %s', (name, trait) => {
    expect(new Set(drawn.map((choices) => choices[name]))).toEqual(new Set(Object.keys(trait)));
  });

  it('are drawn again from their printed traits, whatever the seed', () => {
    for (const choices of drawn)
      expect(drawSite(999, parseChoices(formatChoices(choices))).choices).toEqual(choices);
  });

  it.each([
    ['an unknown trait', 'colour=red', /"colour" is none of weave, peers/],
    ['an unknown variant', 'networks=three', /networks must be one of one, two/],
    ['variants that exclude each other', 'peers=1,change=remove-dead', /change=remove-dead doesn't fit/],
  ])('refuse %s', (_, text, error) => {
    expect(() => drawSite(1, parseChoices(text))).toThrow(error);
  });

  it('take seeds as numbers and ranges', () => {
    expect(parseSeeds('7,31-33')).toEqual([7, 31, 32, 33]);
    for (const text of ['', '0', '5-3', 'all']) expect(() => parseSeeds(text)).toThrow(/SEEDS must be/);
  });
});

describe("a release's share of the real tests", () => {
  const releases = Array.from({ length: 10 }, (_, at) => `0.${8 + at}.0`);
  const incidents = ['etcd-restart', 'etcd-late-failure', ...'abcdefghij'];

  it.each(releases)('has a site for each release of weave in %s', (version) => {
    expect(
      seedsOfRelease(version)
        .map((seed) => drawSite(seed).choices.weave)
        .sort(),
    ).toEqual(['2.5.2', '2.8.1', '2.9.0']);
  });

  it('gets round to every site and incident', () => {
    expect(new Set(releases.flatMap(seedsOfRelease))).toEqual(new Set(parseSeeds(usualSeeds)));
    expect(new Set(releases.flatMap((version) => chooseIncidents(incidents, version)))).toEqual(
      new Set(incidents),
    );
  });

  it('gives way to incidents that are named, and refuses an unknown one', () => {
    expect(chooseIncidents(incidents, '0.8.0', 'b,a')).toEqual(['b', 'a']);
    expect(() => chooseIncidents(incidents, '0.8.0', 'a,z')).toThrow('"z" is none of all');
  });
});
