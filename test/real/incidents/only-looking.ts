import { expect } from 'vitest';
import type { Host } from '../../../scripts/lab/host.ts';
import { type Incident, startOn, waitUntilReachesName } from '../incident.ts';
import type { Site } from '../site.ts';

/**
 * What looking must leave as it is. An SSH login has units and mounts of its own. Containers are read past Docker, and
 * mounts past systemd, whose mount units lag behind the kernel.
 */
const INVENTORY = {
  units: `systemctl list-units --state=active,activating,failed --plain --no-legend --full |
    awk '$1 !~ /^(user[-@]|session-|run-user-|sshd?@)|[.]mount$/ { print $1, $3 }'`,
  mounts: `awk '$2 !~ /^.run.user/ { print $2 }' /proc/1/mounts | sort`,
  tables: 'nft list tables; cat /proc/net/ip_tables_names /proc/net/ip6_tables_names; true',
  modules: 'cut -d " " -f 1 /proc/modules | sort',
  containers: 'ls /var/lib/docker/containers',
  docker: 'systemctl show docker -p ActiveEnterTimestampMonotonic',
};

const inventoryOf = async (host: Host) =>
  Object.fromEntries(
    await Promise.all(
      Object.entries(INVENTORY).map(async ([name, script]) => [name, await host.run(script)]),
    ),
  );

async function watchDashboard({ operator }: Site): Promise<void> {
  const screen = operator.open([]);
  try {
    await screen.until(/Docker is stopped/, 90_000);
  } finally {
    operator.see(screen.text());
    screen.kill();
  }
}

/** No command that only looks changes h1, where Docker runs, or h2 and h3, where it is stopped and its socket listens. */
export const onlyLooking: Incident = {
  peers: 2,
  hasNewHost: true,
  play: async (site) => {
    const { operator, hosts, lab, newHost } = site;
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    await waitUntilReachesName(c1, 'c2');
    for (const host of [site.host(2), newHost]) {
      await host.run('systemctl stop docker');
      expect(await host.succeeds('systemctl is-active docker.socket')).toBe(true);
    }
    // The first login starts the services of logins.
    for (const host of hosts) await host.run('systemctl start dbus systemd-logind || true');

    const inventories = () => Promise.all(hosts.map(inventoryOf));
    const before = await inventories();
    const commands = [
      'status',
      'find c1',
      'find c2',
      'lock',
      `snapshot --output ${lab.home}/snapshot.json`,
      'traffic',
      'plan restart h1',
      'plan restart h2',
      'plan restart --all --maintenance',
      'plan upgrade --from h1',
      'plan remove h2',
      `plan add ${site.peerAddress(newHost)}`,
    ];
    for (const command of commands) {
      const { code } = await operator.ask(...command.split(' '));
      expect(code, `the exit code of ${command}`).not.toBe(2);
      expect(await inventories(), `the hosts after ${command}`).toEqual(before);
    }
    await watchDashboard(site);
    expect(await inventories(), 'the hosts after the dashboard').toEqual(before);
    const { findings } = await operator.findings('status');
    expect(findings.map(({ title }) => title).join('\n')).toContain('Docker is stopped on h2');
  },
};
