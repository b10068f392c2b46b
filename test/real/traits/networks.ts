import type { Trait } from '../trait.ts';

/** Whether weave runs on the network of SSH, or on a private one that the workstation can't reach. */
export const networks: Trait = {
  one: {},
  two: { layout: { peerNetwork: 'private' } },
};
