import type { Trait } from '../trait.ts';

/** Whether two more containers are in a subnet of their own, far from the addresses that the peers give out first. */
export const subnets: Trait = {
  one: {},
  two: {
    populate: async ({ workload, firstPeer, peers }) => {
      const subnet = '10.40.7.0/24';
      await workload.start(firstPeer, 'ledger', { subnet });
      await workload.start(peers[1] ?? firstPeer, 'billing', { subnet });
    },
  },
};
