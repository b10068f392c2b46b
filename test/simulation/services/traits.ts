import type { RunOptions } from '../world/docker.ts';

/**
 * What is special about a service or a job. Without any trait, it is a container of weave's proxy that nothing restarts
 * or checks, and one replica is enough.
 *
 * - `majority`: more than half of its replicas must serve.
 * - `check`, `rare-check`: it has a health check, every 2 or 30 s.
 * - `unit`, `policy`, `rm`: a unit that requires weave runs it, it has `--restart=always`, or it has `--rm`.
 * - `attach`, `host`: it has joined by `weave attach`, or it uses the host's network and needs weave for its backends.
 * - `compose`: it has a service label, and the same name on every host. The others share a DNS name.
 * - `exits`, `crashes`: without weave it ends, with 0 or 1.
 * - `slow`: it serves only 25 s after it and weave have started.
 * - `relapses`: it then passes its checks for 6 s, and fails them for 20 s more.
 */
export const serviceTraits = [
  ...['majority', 'check', 'rare-check', 'unit', 'policy', 'rm', 'attach', 'host', 'compose'],
  ...['exits', 'crashes', 'slow', 'relapses'],
] as const;

export type ServiceTrait = (typeof serviceTraits)[number];
export type ServiceSpec = { readonly name: string; readonly traits: readonly ServiceTrait[] };

/** A start that takes no longer is no failure. */
export const SHORT_START = 8_000;

export function runOptions({ name, traits }: ServiceSpec, containerName: string, version = 1): RunOptions {
  const choose = <T>(values: Partial<Record<ServiceTrait, T>>) =>
    traits.flatMap((one) => values[one] ?? [])[0];
  return {
    name: containerName,
    image: `${name}:${version}`,
    policy: choose<RunOptions['policy']>({ policy: 'always', unit: 'rm', rm: 'rm' }) ?? 'no',
    network: choose<RunOptions['network']>({ attach: 'attach', host: 'host' }) ?? 'proxy',
    checkInterval: choose({ check: 2_000, 'rare-check': 30_000 }) ?? 0,
    ...(traits.includes('compose') ? { label: `site/${name}` } : { dnsName: `${name}.weave.local` }),
  };
}
