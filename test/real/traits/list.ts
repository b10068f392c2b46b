import type { Trait } from '../trait.ts';

/** How PEERS names the hosts. */
export const list: Trait = {
  addresses: {},
  names: { layout: { listsNames: true } },
};
