import { DEFAULT_PORT } from '../host/address.ts';
import type { HostAddress } from '../host/inventory.ts';
import { launchOption, launchVariable } from '../host/startup/startup.ts';
import type { ClusterView } from './cluster-view.ts';

type View = Pick<ClusterView, 'peers'> | undefined;

/** Returns the port of weave by the files of these peers: the first that any of them sets, or else the default. */
export const findWeavePort = (view: View, ...ids: readonly HostAddress[]): number =>
  (view?.peers ?? [])
    .flatMap(({ id, host }) => (ids.includes(id) && host.lastReading ? host.lastReading.facts : []))
    .map((facts) => Number(launchOption(facts, 'port') ?? launchVariable(facts, 'WEAVE_PORT')))
    .find((port) => Number.isInteger(port) && port > 0 && port < 65_536) ?? DEFAULT_PORT;

/**
 * Returns the port of weave that new `hosts` will use. They get the file of the first member, or without members one of
 * theirs.
 */
export const portAfterCopy = (
  view: View,
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
): number => findWeavePort(view, ...(members.length > 0 ? members.slice(0, 1) : hosts));

/** Formats the two UDP ports that weave uses with this port: `6783-6784/udp`. */
export const udpPorts = (port: number): string => `${port}-${port + 1}/udp`;
/** Formats all ports that a firewall must allow for weave: `6783/tcp and 6783-6784/udp`. */
export const firewallPorts = (port: number): string => `${port}/tcp and ${udpPorts(port)}`;
