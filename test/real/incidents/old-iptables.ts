import { expect } from 'vitest';
import {
  ask,
  expectMentions,
  expectNoAnswer,
  type Incident,
  startOn,
  waitUntilReachesName,
} from '../incident.ts';

/** The hosts' iptables 1.8.7 prints weave's guard of its own port as a rule that drops all UDP from Docker's bridge. */
export const oldIptables: Incident = {
  peers: 2,
  system: 'debian-11-nft',
  play: async (site) => {
    const h2 = site.host(2);
    await startOn(site, 1);
    const c2 = await startOn(site, 2);
    await waitUntilReachesName(c2, 'c1');
    expect(await h2.run('iptables-save')).toMatch(/-i docker0 -p udp -j DROP/);
    expect((await site.operator.ask('status')).stdout).toMatch(/: healthy\n/);

    for (const [rule, finding] of [
      ['INPUT -i docker0 -p udp --dport 53 -j DROP', 'dns-blocked'],
      ['FORWARD -o weave -j DROP', 'forward-blocked'],
    ] as const) {
      await h2.run(`iptables -I ${rule}`);
      await expectNoAnswer(c2, 'c1.weave.local');
      expectMentions(await ask(site, 'status', 3), finding, 'h2', "Don't use iptables-save");
      await h2.run(`iptables -D ${rule}`);
      await waitUntilReachesName(c2, 'c1');
    }
  },
};
