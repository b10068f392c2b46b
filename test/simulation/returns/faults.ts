import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import {
  changedKeyProblem,
  closedAfterBannerProblem,
  createProblem,
} from '../../../source/ssh/ssh-problems.ts';
import { movedAddress } from '../world/addresses.ts';
import type { Host } from '../world/host.ts';
import { sshdState } from '../world/sshd.ts';

/** Calls `act` once, when the host next loses its power. */
function atNextReboot({ machine: { world, host } }: Host, act: () => void): void {
  let isDue = true;
  world.onChange(() => {
    if (!isDue || host.up) return;
    isDue = false;
    act();
  });
}

const refusing =
  (problemOf: (address: string) => ConnectionProblem, needsPerson: boolean) => (host: Host, lasts: number) =>
    atNextReboot(host, () => {
      const { machine, address } = host;
      sshdState(machine).refusal = { why: problemOf(address), until: machine.world.now + lasts, needsPerson };
    });

/** How a host differs when it returns from its next reboot. A time counts from the loss of its power. */
export const returnFaults = {
  'return-moved': (host: Host) =>
    atNextReboot(host, () => host.machine.world.move(host.id, movedAddress(host.address))),
  'return-rekeyed': refusing((name) => changedKeyProblem(name, 'SHA256:new', ['known_hosts']), true),
  'return-refusing': refusing((name) => createProblem('auth', `${name} did not let us log in.`), true),
  'return-booting': refusing((name) => closedAfterBannerProblem(name, 'System is booting up.'), false),
  'never-return': (host: Host) =>
    atNextReboot(host, () => {
      host.isDead = true;
    }),
};
