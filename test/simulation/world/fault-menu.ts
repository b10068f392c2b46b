import { createFaultMenu } from '../../../source/demo/faults.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import type { SshServer } from '../../../source/demo/ssh-server.ts';
import type { Testbed } from '../../../source/demo/testbed.ts';
import type { Faults } from '../../../source/ports.ts';
import type { Route } from './connection.ts';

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
