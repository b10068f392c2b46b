import type { Trait } from '../trait.ts';

/** What somebody has added by hand on the peer that is restarted, and weave doesn't bring back by itself. */
export const extras: Trait = {
  none: {},
  'dns-add': {
    fits: ({ hasDns }) => hasDns,
    populate: ({ workload, firstPeer }) => workload.addName(firstPeer, 'orders'),
  },
  expose: { populate: ({ workload, firstPeer }) => workload.expose(firstPeer) },
};
