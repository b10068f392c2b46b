import { existsSync } from 'node:fs';
import { run } from './processes.ts';

/** The networks of every lab. They exist only in its namespaces, and the workstation is only on the first. */
export const networks = { login: '10.77.0', private: '10.77.1' } as const;

export type Network = keyof typeof networks;

export const addressOn = (network: Network, host: number): string => `${networks[network]}.${10 + host}`;

export const workstationAddress = `${networks.login}.1`;

const configure = (namespace: string, commands: readonly string[]) =>
  run(['ip', '-netns', namespace, '-batch', '-'], { input: `${commands.join('\n')}\n` });

export const hasNamespace = (name: string): boolean => existsSync(`/run/netns/${name}`);

export const removeNamespace = async (name: string): Promise<void> => {
  if (hasNamespace(name)) await run(['ip', 'netns', 'delete', name]);
};

/** Creates the namespace of the workstation, with a bridge for each network. It has no link to the machine's own network. */
export const createSwitch = async (lab: string): Promise<void> => {
  await run(['ip', 'netns', 'add', lab]);
  await configure(lab, [
    'link set lo up',
    // Without an address of its own, a bridge changes it when a host leaves.
    'link add login address 02:77:00:00:00:00 up type bridge',
    'link add private up type bridge',
    `address add ${workstationAddress}/24 dev login`,
  ]);
};

/** Creates the namespace of a host, with a link to each network. The links keep their MAC addresses across reboots. */
export const plugIn = async (lab: string, namespace: string, host: number, to: readonly Network[]) => {
  await run(['ip', 'netns', 'add', namespace]);
  for (const [at, network] of to.entries()) {
    const peer = `name eth${at} address 02:77:00:00:0${at}:0${host} netns ${namespace}`;
    await configure(lab, [`link add up master ${network} type veth peer ${peer}`]);
    await configure(namespace, [
      'link set lo up',
      `link set eth${at} up`,
      `address add ${addressOn(network, host)}/24 dev eth${at}`,
    ]);
  }
};
