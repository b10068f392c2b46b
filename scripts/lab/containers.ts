import { quote } from '../../source/remote/quote.ts';
import type { Host } from './host.ts';
import { webImage } from './template.ts';

export type Attachment = 'proxy' | 'plugin' | 'attach';

/** A web server that answers with its host name. */
export type Container = { readonly host: Host; readonly name: string };

export type ContainerOptions = {
  readonly by?: Attachment;
  /** The value of WEAVE_CIDR, for the proxy. */
  readonly cidr?: string;
  readonly hostName?: string;
};

export const inWeaveDns = (name: string): string => `${name}.weave.local`;

/** The command that starts a container. It asks no name server but weaveDNS. */
export const startCommand = (
  name: string,
  { by = 'proxy', cidr, hostName = name }: ContainerOptions = {},
): string => {
  const run = `run -d --name ${name} --restart always --stop-signal KILL`;
  const names = `--dns 172.17.0.1 --dns-search weave.local -h ${inWeaveDns(hostName)}`;
  if (by === 'plugin') return `docker ${run} ${names} --net weave ${webImage}`;
  if (by === 'attach') return `docker ${run} ${names} ${webImage}; weave attach ${name}`;
  const subnets = cidr ? `-e WEAVE_CIDR=${quote(cidr)}` : '';
  return `docker -H unix:///var/run/weave/weave.sock ${run} -h ${inWeaveDns(hostName)} ${subnets} ${webImage}`;
};

export const startContainer = async (
  host: Host,
  name: string,
  options?: ContainerOptions,
): Promise<Container> => {
  await host.run(startCommand(name, options));
  return { host, name };
};

/** Runs a script in a container. Returns its output, which is empty if the container doesn't run. */
export const runIn = async ({ host, name }: Container, script: string): Promise<string> =>
  (await host.attempt(`docker exec ${name} busybox sh -c ${quote(script)}`)).stdout.trim();

/** The container's first address on the weave network; empty if it has none. */
export const addressOf = async (container: Container): Promise<string> =>
  /ethwe\S*\s+inet ([\d.]+)/.exec(await runIn(container, 'busybox ip -o -4 address'))?.[1] ?? '';

/** A script that prints the short host name of the web server at an address or name. */
export const fetchName = (target: string): string =>
  `busybox timeout 8 busybox wget -qO- http://${target}/hostname | busybox cut -d. -f1`;

/** A script that prints "pong" if an address answers a ping. */
export const ping = (address: string): string => `answer=$(busybox ping -c1 -W5 ${address}) && echo pong`;

/** Who answers a container's request to an address or name; empty if nobody does. */
export const whoAnswers = (from: Container, target: string): Promise<string> =>
  runIn(from, fetchName(target));
