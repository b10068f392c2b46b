import { createHash } from 'node:crypto';
import { type BenchHost, conditions } from './conditions.ts';

const RANGE_START = 0x0a200000;
const RANGE_SIZE = 2 ** 20;

/** A running container on the weave network. */
type Container = { readonly id: string; readonly name: string; readonly address: string };

const formatIpv4 = (value: number): string => [24, 16, 8, 0].map((bits) => (value >>> bits) & 255).join('.');

/** Returns the part of 10.32.0.0/12 that a host owns. All parts are equal, but the last one takes the rest. */
export const rangeOf = ({ index }: BenchHost, size: number) => {
  const share = Math.floor(RANGE_SIZE / size);
  const start = RANGE_START + index * share;
  return { start, token: formatIpv4(start), size: index === size - 1 ? RANGE_SIZE - index * share : share };
};

/** Returns how many jobs have stopped or started on a host by `time`. The hosts take turns evenly. */
export const churnAt = ({ index }: BenchHost, size: number, time: number): number =>
  Math.floor(time / conditions.churnInterval + index / size);

/** Returns the containers of a host after `churn` events. An odd event stops the oldest job, and an even one starts a new one. */
export const containersOf = (host: BenchHost, size: number, churn: number): readonly Container[] => {
  const { containers, jobs } = conditions;
  const services = containers - jobs;
  const oldestJob = Math.ceil(churn / 2);
  return Array.from({ length: containers - (churn % 2) }, (_, at) => {
    const job = oldestJob + at - services;
    const name = at < services ? `service-${at}-${host.name}` : `job-${job}-${host.name}`;
    const offset = 1 + (at < services ? at : services + (job % 1000));
    return {
      id: createHash('sha256').update(name).digest('hex'),
      name,
      address: `${formatIpv4(rangeOf(host, size).start + offset)}/12`,
    };
  });
};
