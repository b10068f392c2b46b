import { expect, it } from 'vitest';
import { drawTrial, runTrial } from '../support/side-effects/trials.ts';

// A sample of test/system/side-effects.test.ts: a removal from a shared file, a replacement, an adoption, and a restart.
it.each([3, 5, 15, 31].map((seed) => ({ seed, ...drawTrial(seed) })))(
  'seed $seed: $kind does what its plan says, and nothing else',
  async ({ kind, site }) => {
    expect(await runTrial(kind, site), JSON.stringify(site)).toEqual({ violations: [], refusals: [] });
  },
);
