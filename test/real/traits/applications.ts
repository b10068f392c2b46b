import { onAll } from '../../../scripts/lab/processes.ts';
import type { Trait } from '../trait.ts';

/** Whether each peer also has a unit that keeps a container, and that stops with weave. */
export const applications: Trait = {
  none: {},
  units: {
    fits: ({ hasActiveUnit }) => hasActiveUnit,
    populate: ({ peers, workload }) =>
      onAll(peers, (host) => workload.start(host, `shop${host.number}`, { by: 'unit' })),
  },
};
