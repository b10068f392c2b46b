import type { Trait } from '../trait.ts';

/** The account that the console logs in to. */
export const account: Trait = {
  root: {},
  sudo: { layout: { user: 'ops' } },
};
