import { expect } from 'vitest';
import { addressOf, inWeaveDns, runIn, whoAnswers } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { confirmSteps, runChange } from '../confirm-steps.ts';
import { type Incident, runOnAll, startOn } from '../incident.ts';
import type { Site } from '../site.ts';
import { REQUIRES_WEAVE, runsContainer, writeUnits } from '../units.ts';

/** A replica serves only 30 s after its start, which is longer than the rest of a turn takes. */
const REPLICA = [
  ...REQUIRES_WEAVE,
  ...runsContainer('shop', {
    options: "--health-cmd 'busybox wget -qO- 127.0.0.1/hostname' --health-interval 5s --entrypoint busybox",
    command:
      "sh -c 'busybox mkdir -p /bin; busybox --install -s /bin; busybox sleep 30; exec busybox httpd -f -h /etc'",
  }),
];

/** Notes each second in which a replica has answered. Like a real client, it tries another if one refuses. */
const CLIENT = `while busybox sleep 1; do for try in 1 2 3 4 5 6 7 8; do
  busybox timeout 2 busybox wget -qO- ${inWeaveDns('shop')}/hostname && busybox date +%s >>/served && break; done; done`;

/** Starts a replica on each peer. There are two clients, since each is cut off in the turn of its own host. */
async function startService(site: Site) {
  const clients = [await startOn(site, 1), await startOn(site, 2)] as const;
  for (const host of site.peers) await writeUnits(host, { 'shop.service': REPLICA });
  await runOnAll(
    site.peers,
    `systemctl enable --now shop
    timeout 120 sh -c 'until docker ps | grep -q "(healthy)"; do sleep 2; done'`,
  );
  for (const { host, name } of clients) await host.run(`docker exec -d ${name} busybox sh -c '${CLIENT}'`);
  const expectAllServe = async () => {
    for (const host of site.peers)
      expect(
        await whoAnswers(clients[0], await addressOf({ host, name: 'shop' })),
        `the replica on ${host.name}`,
      ).toBe('shop');
  };
  const expectServedThrough = async (...args: readonly string[]) => {
    const from = Date.now() / 1000;
    await runChange(site.operator, args);
    const logs = await Promise.all(clients.map((client) => runIn(client, 'busybox cat /served')));
    const times = [
      from,
      ...logs
        .join('\n')
        .split('\n')
        .map(Number)
        .filter((time) => time > from)
        .sort((a, b) => a - b),
      Date.now() / 1000,
    ];
    const gap = Math.max(...times.map((time, at) => time - (times[at - 1] ?? time)));
    site.operator.note(`the longest time between two answers was ${Math.round(gap)} s`);
    expect(gap).toBeLessThan(10);
    await expectAllServe();
  };
  return { expectAllServe, expectServedThrough };
}

/** A service of three replicas, under units that require weave, goes through the changes that restart weave. */
export const replicas: Incident = {
  peers: 3,
  user: 'ops',
  play: async (site) => {
    const { operator, firstPeer } = site;
    const { expectAllServe, expectServedThrough } = await startService(site);
    await expectServedThrough('restart', '--all');
    await expectServedThrough('set', 'WEAVE_DEBUG=1');
    await runChange(operator, ['password']);
    await expectAllServe();
    await runChange(operator, ['restart', 'h3', '--maintenance'], () => site.reboot([site.host(3)]));
    await expectAllServe();

    const starts = () =>
      runOnAll(site.peers.slice(1), 'systemctl show -p ActiveEnterTimestampMonotonic weave shop');
    const before = await starts();
    await firstPeer.run(
      "sed -i 's/--entrypoint/--network missing &/' /etc/systemd/system/shop.service; systemctl daemon-reload",
    );
    const screen = operator.open(['restart', '--all']);
    confirmSteps(screen, operator).catch(() => {});
    await waitUntil(
      'the change has waited for a minute',
      async () => /Waiting for .* 1 min/.test(screen.text()),
      400,
    ).finally(() => {
      operator.see(screen.text());
      screen.kill();
    });
    expect(operator.lastScreen).toMatch(/shop.service on h1 has failed.*Error response.*missing/s);
    expect(await starts()).toEqual(before);
  },
};
