import { expect } from 'vitest';
import { filesOf, imagesOf } from '../../../scripts/lab/releases.ts';
import { runOnAll } from '../incident.ts';
import { makeChange } from '../make-change.ts';
import type { Site } from '../site.ts';
import type { Trait } from '../trait.ts';

const printedByPeers = async ({ peers }: Site, script: string): Promise<string[]> => [
  ...new Set(await Promise.all(peers.map((host) => host.run(script)))),
];

const passwordInUse = "docker exec weave sh -c 'echo $WEAVE_PASSWORD'";

/** Makes packets to a dead host vanish, as on a routed network. An attempt to connect then hangs for two minutes. */
const losePacketsTo = ({ runningPeers }: Site, address: string) =>
  runOnAll(
    runningPeers,
    `ip neigh replace ${address} lladdr 02:00:00:00:de:ad nud permanent $(ip route get ${address} | grep -o 'dev [^ ]*')`,
  );

/** The change that follows `add`, `restart` and `remove`. */
export const change: Trait = {
  'restart-all': { change: (site) => makeChange(site, ['restart', '--all'], { restarts: site.peers }) },
  reboot: {
    // With fewer, the change is paused while the host is away.
    fits: ({ peers }) => peers >= 3,
    change: (site) =>
      makeChange(site, ['restart', site.firstPeer.name, '--maintenance'], { reboots: site.firstPeer }),
  },
  password: {
    fits: ({ hasFixedPassword, resetsAtStart }) => !hasFixedPassword && !resetsAtStart,
    change: async (site) => {
      const before = await printedByPeers(site, passwordInUse);
      await makeChange(site, ['password'], { restarts: site.peers });
      const after = await printedByPeers(site, passwordInUse);
      expect(after).toEqual([expect.stringMatching(/.{12}/)]);
      expect(after).not.toEqual(before);
    },
  },
  mtu: {
    fits: ({ resetsAtStart }) => !resetsAtStart,
    change: async (site) => {
      await makeChange(site, ['set', 'WEAVE_MTU=1300'], { restarts: site.peers });
      expect(await printedByPeers(site, 'cat /sys/class/net/weave/mtu')).toEqual(['1300']);
    },
  },
  'remove-dead': {
    fits: ({ peers }) => peers >= 3,
    layout: { losesPeer: true },
    change: async (site) => {
      await site.crash(site.newHost);
      await losePacketsTo(site, site.peerAddress(site.newHost));
      await makeChange(site, ['remove-dead', site.newHost.name], { removes: site.newHost });
    },
  },
  upgrade: {
    // The step from 2.8.1 to 2.9.0 would also need another backend of iptables.
    fits: ({ version }) => version === '2.5.2',
    otherRelease: () => '2.8.1',
    change: async (site) => {
      await site.firstPeer.loadImages('2.8.1');
      await makeChange(site, ['upgrade', '--from', filesOf('2.8.1').script], { restarts: site.peers });
      const images = await printedByPeers(site, "docker container inspect -f '{{.Config.Image}}' weave");
      expect(images).toEqual([imagesOf('2.8.1').router]);
    },
  },
};
