import { DEFAULT_PORT } from '../host/address.ts';
import type { HostAddress } from '../host/inventory.ts';
import { launchOption, launchVariable } from '../host/startup/startup.ts';
import type { ClusterView } from './cluster-view.ts';

type View = Pick<ClusterView, 'peers'> | undefined;

/** Returns the port that weave is launched with on the members `ids`: the first that any of them sets, or else 6783. */
export const findWeavePort = (view: View, ...ids: readonly HostAddress[]): number => {
  for (const { id, host } of view?.peers ?? []) {
    if (!ids.includes(id) || !host.lastReading) continue;
    const { facts } = host.lastReading;
    const port = Number(launchOption(facts, 'port') ?? launchVariable(facts, 'WEAVE_PORT'));
    if (Number.isInteger(port) && port > 0 && port < 65_536) return port;
  }
  return DEFAULT_PORT;
};

/**
 * Returns the port that weave will use on new `hosts` once they have a copy of the first member's environment file.
 * Without `members`, it returns the port of the `hosts` themselves, as `findWeavePort` finds it.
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
