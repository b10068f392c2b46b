import { expect, it } from 'vitest';
import { changeKinds } from '../../source/change/procedures/index.ts';
import { guide } from '../support/setups/generate.ts';
import { bare } from '../support/side-effects/draw.ts';
import { drawTrial, runTrial } from '../support/side-effects/trials.ts';

// SITE_SEEDS=FIRST-LAST draws other sites.
const [first = 1, last = changeKinds.length] = process.env.SITE_SEEDS?.split('-').map(Number) ?? [];
const seeds = Array.from({ length: last - first + 1 }, (_, at) => first + at);

it.each(seeds.map((seed) => ({ seed, ...drawTrial(seed) })))(
  'seed $seed: $kind does what its plan says, and nothing else',
  async ({ kind, site }) => {
    expect(await runTrial(kind, site), JSON.stringify(site)).toEqual({ violations: [], refusals: [] });
  },
);

it.each([
  ['a file that everybody can read', { password: 'file', mode: '644' }],
  [
    'a unit with the password and lines of its own',
    { password: 'launch-line', directive: 'one', dropIn: 'one' },
  ],
  ['values that differ on every host', { subnet: 'each', lines: 'each', dropIn: 'each' }],
] as const)('add undoes the removal of a host with %s', async (_, things) => {
  expect(await runTrial('remove-peer', { ...guide, ...bare, ...things })).toEqual({
    violations: [],
    refusals: [],
  });
});
