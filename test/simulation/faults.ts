import { hostPaths } from '../../source/demo/machine/files.ts';
import { INACTIVE, type Machine } from '../../source/demo/machine/machine.ts';
import { trafficCures, trafficFaults } from '../../source/demo/traffic-faults.ts';
import { runWorkload } from '../../source/demo/workload.ts';
import { runContainer } from '../../source/demo/world/containers.ts';
import { allocate } from '../../source/demo/world/ipam.ts';
import { setUpPath } from '../../source/demo/world/path.ts';
import { applicationFaults } from './applications/faults.ts';
import { hookFaults } from './hooks/faults.ts';
import { returnFaults } from './returns/faults.ts';
import { rewrite } from './world/files.ts';
import type { Host } from './world/host.ts';

export const reboot = (host: Host, lasts: number): void => {
  const { id, machine } = host;
  if (!machine.host.up) return;
  machine.world.powerOff(id);
  machine.world.after(lasts, () => host.isDead || machine.world.boot(id));
};

export function reinstall(host: Host, keepsMachineId: () => boolean): void {
  const { machine, id } = host;
  const { world, files } = machine;
  world.wipe(id);
  machine.unit = INACTIVE;
  for (const place of [hostPaths.environmentFile, hostPaths.unit, hostPaths.wants]) files.remove(place);
  // With its old machine id, a host gets its old peer name.
  if (!keepsMachineId()) machine.host.machineId = world.random.hex(32);
  machine.writeIds();
  host.lock.log = [];
  host.isReinstalled = true;
}

type Handwork = {
  readonly possible: (machine: Machine) => boolean;
  readonly run: (machine: Machine) => unknown;
};

/** A fault of the practice cluster that somebody mends after its time, unless a change or a boot has done that. */
const forAWhile =
  (fault: Handwork, cure: Handwork) =>
  ({ machine }: Host, lasts: number): void => {
    if (fault.possible(machine)) fault.run(machine);
    machine.world.after(lasts, () => cure.possible(machine) && cure.run(machine));
  };

const repairPath: Handwork = {
  possible: ({ host }) => host.up && host.weaver?.running === true,
  run: ({ host }) => {
    setUpPath(host, host.weaver?.options);
    host.bridge = host.weaver?.name ?? null;
  },
};

/** Whether a host is dead, or a removal has taken its list away. */
export const isLost = ({ isDead, isReinstalled, machine, managedFile, environmentFile }: Host): boolean =>
  isDead ||
  (machine.host.up && !isReinstalled && managedFile !== null && !environmentFile?.includes('PEERS='));

/** What can happen to one host. */
export const hostFaults = {
  ...applicationFaults,
  ...hookFaults,
  ...returnFaults,
  reboot,
  die: (host) => {
    host.isDead = true;
    host.machine.world.powerOff(host.id);
  },
  'come-back': (host) => {
    const { machine, managedFile, isDead } = host;
    if (!isLost(host)) return;
    host.isDead = false;
    if (isDead) return machine.world.boot(host.id);
    machine.files.write(hostPaths.environmentFile, managedFile ?? '');
    return machine.start();
  },
  'start-weave': ({ machine }) => machine.start(),
  'write-back': ({ machine, managedFile }) => {
    if (managedFile !== null && machine.host.up) machine.files.write(hostPaths.environmentFile, managedFile);
  },
  kill: ({ id, machine, weaver }, lasts) => {
    const { world, host } = machine;
    if (weaver === null) return;
    world.exit(id, 137);
    world.after(lasts, () => host.up && host.weaver === weaver && machine.enabled && machine.start());
  },
  hang: ({ id, machine: { world } }, lasts) => {
    world.hang(id, true);
    world.after(lasts, () => world.hang(id, false));
  },
  udp: ({ id, machine: { world } }, lasts) => {
    world.blockUdp(id, true);
    world.after(lasts, () => world.blockUdp(id, false));
  },
  slow: (host, lasts) => {
    host.slowUntil = host.machine.world.now + lasts;
  },
  stall: (host, lasts) => host.stall.shut(lasts),
  reinstall: (host) => reinstall(host, () => host.machine.world.random.next() >= 0.5),
  offline: ({ machine }) => {
    machine.reachesRegistry = false;
  },
  allocate: ({ machine, weaver }) => weaver && allocate(machine.world, weaver),
  containers: ({ machine: { world, host }, weaver }) => weaver && runWorkload(world, host, 4),
  'start-container': ({ machine: { world, host }, weaver }) => {
    const name = `payments-${host.id}-${host.containers.length}`;
    if (weaver) runContainer(world, host, { name, method: 'plugin', restartPolicy: 'always' });
  },
  flush: forAWhile(trafficFaults.flush, repairPath),
  'drop-rule': forAWhile(trafficFaults['drop-rule'], trafficCures['delete-rule']),
  'bridge-down': forAWhile(trafficFaults['bridge-down'], trafficCures['bridge-up']),
  'delete-bridge': forAWhile(trafficFaults['delete-bridge'], repairPath),
  drift: ({ machine: { files } }) => {
    for (const place of [hostPaths.environmentFile, hostPaths.unit]) {
      const text = files.read(place);
      if (text)
        rewrite(files, place, text.replace('CHECKPOINT_DISABLE=1\n', '').replace('Weave Network', 'Weave'));
    }
  },
} satisfies Record<string, (host: Host, lasts: number) => unknown>;
