import { expect, it } from 'vitest';
import { changeKinds } from '../../source/change/procedures/index.ts';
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
