import { DEFAULT_PORT } from '../host/address.ts';
import type { HostAddress } from '../host/inventory.ts';
import { launchOption, variable } from '../host/startup/startup.ts';
import type { ClusterView } from './cluster-view.ts';

type View = Pick<ClusterView, 'peers'> | undefined;

/** The port of weave by the files of these peers: the first that any of them sets. */
export const portOf = (view: View, ...ids: readonly HostAddress[]): number =>
  (view?.peers ?? [])
    .flatMap(({ id, host }) => (ids.includes(id) && host.lastReading ? host.lastReading.facts : []))
    .map((facts) => Number(launchOption(facts, 'port') ?? variable(facts, 'WEAVE_PORT')))
    .find((port) => Number.isInteger(port) && port > 0 && port < 65_536) ?? DEFAULT_PORT;

/** New hosts get the file of the first member; without members, that of one of them. */
export const portAfterCopy = (
  view: View,
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
): number => portOf(view, ...(members.length > 0 ? members.slice(0, 1) : hosts));

export const udpPorts = (port: number): string => `${port}-${port + 1}/udp`;
export const firewallPorts = (port: number): string => `${port}/tcp and ${udpPorts(port)}`;
