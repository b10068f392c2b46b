import { expect } from 'vitest';
import { onAll } from '../../../scripts/lab/processes.ts';
import { ask, expectMentions, type Incident, startOn, waitUntilReachesName } from '../incident.ts';

/** Something that keeps weave from starting, while a running one goes on. */
type Cause = {
  readonly make: string;
  readonly mend: string;
  readonly planSays: RegExp;
  /** Set if polling sees it, too. */
  readonly statusSays?: RegExp;
};

const hiding = (path: string) => ({ make: `mv ${path} /root/hidden`, mend: `mv /root/hidden ${path}` });

const causes: Readonly<Record<string, Cause>> = {
  'a full /run': {
    make: 'mount -o remount,size=64m /run; ! cat /dev/zero >/run/filler',
    mend: 'rm /run/filler',
    planSays: /\/run on h2 is full/,
    statusSays: /no-new-containers.*\/run/,
  },
  'no inodes in /run': {
    make: 'mount -o remount,nr_inodes=$(df --output=iused /run | tail -n 1 | tr -d " ") /run',
    mend: 'mount -o remount,nr_inodes=100k /run',
    planSays: /no free inodes/,
    statusSays: /no-new-containers.*inodes/,
  },
  "a web proxy in Docker's client config": {
    make: `mkdir -p /root/.docker; echo '{"proxies":{"default":{"httpProxy":"http://127.0.0.1:9"}}}' >/root/.docker/config.json`,
    mend: 'rm /root/.docker/config.json',
    planSays: /\/root\/\.docker\/config\.json/,
  },
  'an update of containerd that broke off': {
    ...hiding('/usr/bin/containerd-shim-runc-v2'),
    planSays: /shim/,
  },
  "Docker's folder turned read-only": {
    make: 'mount --bind -o ro /var/lib/docker/containers /var/lib/docker/containers',
    mend: 'umount -l /var/lib/docker/containers',
    planSays: /read-only file system/,
  },
  'a weave script that may not be run': {
    make: 'chmod -x /usr/local/bin/weave',
    mend: 'chmod +x /usr/local/bin/weave',
    planSays: /Permission denied/,
  },
};

/** Every change that would stop or reset weave is refused, and the plans of a healthy cluster pass and leave nothing. */
export const cannotStart: Incident = {
  peers: 2,
  play: async (site) => {
    const [c1] = await Promise.all([startOn(site, 1), startOn(site, 2)]);
    for (const [name, { make, mend, planSays, statusSays }] of Object.entries(causes)) {
      site.operator.note(name);
      await site.host(2).run(make);
      if (statusSays) expectMentions(await ask(site, 'status', 3), statusSays);
      for (const change of ['restart', 'remove'])
        expectMentions(await ask(site, `plan ${change} h2`, 3), planSays);
      await waitUntilReachesName(c1, 'c2');
      await site.host(2).run(mend);
    }

    const inventory = () =>
      onAll(site.hosts, (host) =>
        host.run('docker ps -aq; docker volume ls -q; docker images -q; find /etc /tmp | sort'),
      );
    const before = await inventory();
    for (let round = 0; round < 10; round++)
      for (const change of ['restart --all', 'remove h2']) await ask(site, `plan ${change}`, 0);
    const added = (await inventory()).flatMap((text, at) =>
      text.split('\n').filter((line) => !before[at]?.includes(line)),
    );
    expect(added.join(' '), 'what the plans have left').toBe('');
    for (const host of site.hosts) expect(await host.run('docker ps -a')).not.toMatch('trial');
  },
};
