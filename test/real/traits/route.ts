import { workstationAddress } from '../../../scripts/lab/network.ts';
import type { Trait } from '../trait.ts';

/** How SSH reaches the hosts. Behind a jump host, they refuse the workstation. */
export const route: Trait = {
  direct: {},
  jump: {
    layout: { hasJumpHost: true },
    prepare: async (host) => {
      await host.write('/etc/ssh/sshd_config.d/jump.conf', `DenyUsers *@${workstationAddress}\n`);
      await host.run('systemctl restart ssh');
    },
  },
};
