import { createFaultMenu } from '../../../source/demo/faults.ts';
import { Machine } from '../../../source/demo/machine/machine.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import type { SshServer } from '../../../source/demo/ssh-server.ts';
import { Testbed } from '../../../source/demo/testbed.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import type { Faults } from '../../../source/ports.ts';
import type { Route } from './connection.ts';
import { MemoryFiles } from './files.ts';

type Layout = {
  readonly seed: number;
  readonly peers: number;
  readonly spares: number;
  /** Returns the address of the host `hN`. */
  readonly addressOf: (n: number) => string;
  readonly hostnames?: Readonly<Record<string, string>>;
};

/** Creates the hosts of a demo with their files in memory, ready for a scenario. */
export const createMemoryTestbed = ({ seed, peers, spares, addressOf, hostnames = {} }: Layout) => {
  const testbed = new Testbed(seededRandom(seed), Date.UTC(2026, 0, 1), '');
  const { world } = testbed;
  const machines = Array.from({ length: peers + spares }, (_, at) => {
    const host = world.addHost(`h${at + 1}`, addressOf(at + 1));
    const machine = new Machine(world, host, new MemoryFiles(''), '2.8.1');
    Object.assign(host, { name: hostnames[host.id] ?? host.name });
    machine.writeIds();
    machine.files.write('bin/weave', standInScript('weave', '2.8.1'), 0o755);
    (at < peers ? testbed.peers : testbed.spares).push(machine);
    return machine;
  });
  // A config keeps these addresses if the scenario moves a host.
  return { testbed, machines, configured: machines.map(({ host }) => host.address) };
};

/** How long SSH to a host stays silent, in ms. */
export const MUTE_LASTS = 300_000;

/** Stands in for the demo's SSH server, as far as its faults need one. */
const serverOf = (machine: Machine, routes: readonly Route[]) => {
  const own = () => routes.filter(({ host }) => host.machine === machine);
  return {
    dropConnections: () => {
      for (const route of own()) route.cut(0);
    },
    frozen: () => own().some(({ mute }) => mute.isShut),
    freeze: (isFrozen: boolean) => {
      if (isFrozen) for (const { mute } of own()) mute.shut(MUTE_LASTS);
    },
  } as unknown as SshServer;
};

/** Creates the demo's menu of faults. Those of SSH also hit the routes that are added to `routes` later. */
export const createMemoryFaults = (testbed: Testbed, routes: readonly Route[]): Faults =>
  createFaultMenu(
    testbed,
    new Map([...testbed.peers, ...testbed.spares].map((machine) => [machine, serverOf(machine, routes)])),
    () => {},
  );
