import { hostPaths } from '../../source/demo/machine/files.ts';
import { allocate } from '../../source/demo/world/ipam.ts';
import type { Host } from './world/host.ts';

export const reboot = ({ id, machine: { world, host } }: Host, lasts: number): void => {
  if (!host.up) return;
  world.powerOff(id);
  world.after(lasts, () => world.boot(id));
};

/** What can happen to one host. */
export const hostFaults = {
  reboot,
  die: ({ id, machine }) => machine.world.powerOff(id),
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
  slow: (host, lasts) => {
    host.slowUntil = host.machine.world.now + lasts;
  },
  stall: (host, lasts) => host.stall.shut(lasts),
  allocate: ({ machine, weaver }) => weaver && allocate(machine.world, weaver),
  drift: ({ machine: { files } }) => {
    for (const place of [hostPaths.environmentFile, hostPaths.unit]) {
      const text = files.read(place);
      if (text)
        files.write(place, text.replace('CHECKPOINT_DISABLE=1\n', '').replace('Weave Network', 'Weave'));
    }
  },
} satisfies Record<string, (host: Host, lasts: number) => unknown>;
