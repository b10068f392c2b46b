import { expect } from 'vitest';
import { inWeaveDns } from '../../../scripts/lab/containers.ts';
import { followScreens } from '../../support/change/follow-screens.ts';
import { runChange } from '../confirm-steps.ts';
import { ask, type Incident, startOn, waitUntilReachesName } from '../incident.ts';

const COUNT = 600;

/** A console dies while weave is stopped, and its lock is removed. More names than a lock holds must still come back. */
export const manyNames: Incident = {
  peers: 3,
  play: async (site) => {
    const { operator } = site;
    const h2 = site.host(2);
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    await h2.run(`
      id=$(docker inspect -f '{{.Id}}' c2) address=$(weave ps c2 | sed 's/.* //; s,/.*,,')
      for name in $(seq -f customer-%04g.shop.staging ${COUNT}) bücher; do
        curl -fsS -X PUT --data-urlencode "fqdn=$name.weave.local" "127.0.0.1:6784/name/$id/$address"
      done`);
    const listNames = () => h2.run('weave status dns | sort');
    const before = await listNames();
    await ask(site, `find ${inWeaveDns(`customer-0${COUNT}.shop.staging`)}`, 0);

    const screen = operator.open(['restart', 'h2', '--maintenance']);
    await followScreens(screen, { isOver: (text) => text.includes('Patch or reboot h2 now') }).finally(() =>
      screen.kill('SIGKILL'),
    );
    for (const peer of site.peers) await peer.run('rm /var/lib/weave-console/lock.json');
    operator.startOver(site.firstPeer.address);
    await runChange(operator, ['restart', 'h2']);
    await waitUntilReachesName(c1, `customer-0${COUNT}.shop.staging`);
    expect(await listNames()).toBe(before);
    expect(await h2.succeeds('test -e /var/lib/weave-console/added'), 'the saved names').toBe(false);

    const h1 = site.host(1);
    await h1.run('weave dns-remove c1; weave expose --without-masquerade');
    await runChange(operator, ['restart', 'h1']);
    expect(await h1.run('weave status dns')).not.toMatch(/^c1 /m);
    expect(await h1.run('docker exec weave iptables -w -t nat -S WEAVE')).not.toContain('MASQUERADE');
  },
};
