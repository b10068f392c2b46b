import { expect } from 'vitest';
import { answerHostByHost, followScreens } from '../../support/change/follow-screens.ts';
import { ask, expectMentions, type Incident } from '../incident.ts';

/** Hosts that would make `add` fail halfway, or undo its work. */
export const unfitHost: Incident = {
  peers: 2,
  hasNewHost: true,
  user: 'ops',
  play: async (site) => {
    const { newHost, operator } = site;
    const h2 = site.host(2);
    const expectBlocked = async (...facts: readonly RegExp[]) => {
      const plan = await ask(site, `plan add ${newHost.address}`, 3);
      expectMentions(plan, ...facts);
      return plan;
    };

    const remap = (arguments_: string) => `
      docker save -o /root/images.tar $(docker images --format '{{.Repository}}:{{.Tag}}')
      sed -i '${arguments_}' /etc/docker/daemon.json
      systemctl restart docker
      docker load -i /root/images.tar`;
    await newHost.run(remap('s/{/{"userns-remap":"default",/'));
    await expectBlocked(/incompatible with user namespaces/);
    await newHost.run(remap('s/"userns-remap":"default",//'));

    await h2.run(`
      cp /etc/sysconfig/weave /root/managed
      mount -t tmpfs -o size=16k,mode=755 tmpfs /etc/sysconfig
      cp /root/managed /etc/sysconfig/weave
      ! cat /dev/zero >/etc/sysconfig/filler`);
    await expectBlocked(/weave on h2 can't be replaced.*No space left on device/);
    await h2.run('umount /etc/sysconfig');

    await h2.run("sed -i 's|NOPASSWD: ALL|NOPASSWD: /usr/bin/docker|' /etc/sudoers.d/ops");
    expect(await expectBlocked(/only some commands/)).not.toMatch(/password|read-only/);
    await h2.run("sed -i 's|/usr/bin/docker|ALL|' /etc/sudoers.d/ops");

    const screen = operator.open(['add', newHost.address]);
    await followScreens(screen, {
      isOver: (text) => /┏━ (?:done|finished)/.test(text),
      twists: [
        {
          isDue: (box) => /^your decision.*Update PEERS on 2 peers/.test(box),
          happens: () => answerHostByHost(screen, /^Connect/),
        },
        {
          isDue: (box) => /^your decision.*Connect 2 peers/.test(box),
          happens: () => h2.run('cp /root/managed /etc/sysconfig/weave'),
        },
      ],
    }).finally(() => operator.see(screen.text()));
    expectMentions(
      screen.text(),
      'undone the edit of /etc/sysconfig/weave on h2',
      new RegExp(`PEERS=.*${newHost.address}`),
    );
    screen.type('q');
    expect(await screen.ended, 'the exit code of add').toBe(3);

    await h2.run('nft flush ruleset');
    expectMentions(await ask(site, 'status', 3), "Docker's own iptables rules are gone on h2");
    await h2.run('systemctl restart docker weave');
    expect(await ask(site, 'status', 0, 3)).not.toMatch('no-new-containers');
  },
};
