import type { Trait } from '../trait.ts';

/** Whether the environment file has a password. */
export const password: Trait = {
  none: {},
  set: { fits: ({ hasFixedPassword }) => !hasFixedPassword, layout: { password: 'only for the lab' } },
};
