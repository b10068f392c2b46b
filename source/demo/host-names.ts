/** The ways in which the demo can name its hosts. Each gets the number of a host, from 1, and its address. */
export const hostNamings = {
  short: (number: number) => `h${number}`,
  site: (number: number) => `prod-frankfurt-docker-worker-${String(number).padStart(2, '0')}`,
  cloud: (_: number, address: string) => `ip-${address.replaceAll('.', '-')}.eu-central-1.compute.internal`,
};

/** A value of `demo --names`. */
export type HostNaming = keyof typeof hostNamings;
