import type { Trait } from '../trait.ts';

/** The names of the hosts. */
export const names: Trait = {
  short: {},
  long: { layout: { hostName: (number) => `prod-frankfurt-docker-worker-0${number}` } },
  qualified: { layout: { hostName: (number) => `node${number}.eu-central.example.test` } },
};
