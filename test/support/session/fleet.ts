import { systemClock } from '../../../source/disk/clock.ts';
import type { HostConfig, Inventory } from '../../../source/host/inventory.ts';
import type { Command } from '../../../source/remote/command.ts';
import { createFleet, type FleetParts } from '../../../source/ssh/fleet.ts';
import { inventoryPeer } from '../cluster/inventory-peer.ts';

/** A command for any host. `name` and `script` say what it does. */
export const readCommand = (
  name: string,
  script: string,
  given: Partial<Command<'reads'>> = {},
): Command<'reads'> => ({
  name,
  script,
  args: [],
  effect: 'reads',
  timeout: 30_000,
  privileged: false,
  ...given,
});
export const hello = readCommand('says', 'printf hello');

type Server = {
  readonly port: number;
  readonly knownHosts: string;
  readonly clientKey: { readonly file: string };
  readonly user?: string;
};

/** A peer behind this server; what a test gives differs from what works. */
export const peerBehind = (server: Server, given: Partial<HostConfig> = {}): HostConfig =>
  inventoryPeer({
    host: '127.0.0.1',
    port: server.port,
    user: server.user ?? 'ops',
    identity: [server.clientKey.file],
    knownHosts: [server.knownHosts],
    ...given,
  });

export const inventoryOf = (...peers: HostConfig[]): Inventory => ({
  cluster: 'test',
  color: null,
  readOnly: true,
  interval: 2000,
  quiet: 0,
  hosts: peers,
});

/** A real fleet of these peers on the machine's own clock. */
export const fleetOf = (peers: readonly HostConfig[], parts: Partial<FleetParts> = {}) =>
  createFleet(inventoryOf(...peers), { clock: systemClock, ...parts });
