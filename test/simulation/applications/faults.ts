import { MISSING_IMAGE, runReplica } from '../../../source/demo/workload.ts';
import type { Host } from '../world/host.ts';

/** What people do to the application of one host. */
export const applicationFaults = {
  replicas: ({ machine, weaver }) => weaver && runReplica(machine),
  'stop-app': ({ machine }) => machine.services[0]?.stop(),
  'break-app': ({ machine: { services, world } }, lasts) => {
    for (const service of services) {
      service.startError = MISSING_IMAGE;
      world.after(lasts, () => {
        service.startError = null;
        if (service.state === 'failed') service.start();
      });
    }
  },
} satisfies Record<string, (host: Host, lasts: number) => unknown>;
