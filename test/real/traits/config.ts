import type { Trait } from '../trait.ts';

/** Whether each command names one host, or the cluster was saved with the addresses that people log in to. */
export const config: Trait = {
  none: {},
  saved: {
    layout: { hasConfig: true },
    populate: (site) => site.operator.saveCluster(site.peers.map(({ address }) => address)),
  },
};
