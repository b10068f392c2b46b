import type { Trait } from '../trait.ts';

/** How many peers there are, and whether the last one has lost power. */
export const peers: Trait = {
  1: { layout: { peers: 1 } },
  2: { layout: { peers: 2 } },
  3: { layout: { peers: 3 } },
  5: { layout: { peers: 5 } },
  '2-of-3': { layout: { peers: 3, hasPeerDown: true } },
  '4-of-5': { layout: { peers: 5, hasPeerDown: true } },
};
