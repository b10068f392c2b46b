import { registryStates } from '../../../scripts/lab/internet.ts';
import type { Site } from '../site.ts';
import type { Trait } from '../trait.ts';

/** How the registry answers once the cluster runs. */
export const registry: Trait = Object.fromEntries(
  registryStates.map((state) => [
    state,
    { populate: async ({ lab }: Site) => lab.internet.setRegistry(state) },
  ]),
);
