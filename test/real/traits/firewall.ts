import { addressOn } from '../../../scripts/lab/network.ts';
import type { Trait } from '../trait.ts';

/** Commands for ufw that open weave's ports to one source. */
const allowWeaveFrom = (source: string): string =>
  `ufw allow proto tcp from ${source} to any port 6783; ufw allow proto udp from ${source} to any port 6783:6784`;

/** Weave opens its name server only on docker0, but containers of the plugin ask it over this other bridge. */
const allowPluginLookups = 'ufw allow in on docker_gwbridge to any port 53';

const enableUfw = `ufw allow 22/tcp; ${allowPluginLookups}; ufw --force enable; systemctl enable ufw`;

/** The firewall of all hosts, set up so that containers lose nothing. The list of allowed peers lacks the new host. */
export const firewall: Trait = {
  none: {},
  ufw: { prepare: (host) => host.run(`${allowWeaveFrom('0.0.0.0/0')}; ${enableUfw}`) },
  firewalld: {
    prepare: (host) =>
      host.run(`
        firewall-offline-cmd --add-port=6783/tcp --add-port=6783-6784/udp
        firewall-offline-cmd --zone=trusted --add-interface=weave
        systemctl enable --now firewalld
        firewall-cmd --state
        systemctl restart docker`),
  },
  'allowed-peers': {
    prepare: (host, { peers, layout }) => {
      const rules = peers.map(({ number }) => allowWeaveFrom(addressOn(layout.peerNetwork, number)));
      return host.run([...rules, enableUfw].join('\n'));
    },
  },
};
