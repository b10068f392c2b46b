import { expect } from 'vitest';
import { addressOf, inWeaveDns, runIn } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { confirmSteps, runChange } from '../confirm-steps.ts';
import { type Incident, startOn, waitUntilReachesName } from '../incident.ts';

/** Returns the lengths of the gaps in the answers to one ping a second. */
const gapsIn = (pings: string): number[] =>
  [...pings.matchAll(/seq=(\d+)/g)]
    .map(([, seq], at, all) => Number(seq) - Number(all[at - 1]?.[1] ?? seq) - 1)
    .filter((lost) => lost > 1);

/** The console is killed while weave stops, and so is all that SSH has started on the host, as logind may do. */
export const lostConsole: Incident = {
  peers: 3,
  user: 'ops',
  play: async (site) => {
    const { operator } = site;
    const [c1, c2] = [await startOn(site, 1), await startOn(site, 2)];
    await c2.host.run(`weave dns-add c2 -h ${inWeaveDns('orders')}
      mkdir -p /etc/systemd/system/weave.service.d
      printf '[Service]\\nExecStopPost=/bin/sleep 6\\n' >/etc/systemd/system/weave.service.d/slow.conf
      systemctl daemon-reload`);
    await c1.host.run(`docker exec -d c1 busybox sh -c 'busybox ping ${await addressOf(c2)} >/pings'`);

    const screen = operator.open(['restart', 'h2']);
    confirmSteps(screen, operator).catch(() => {});
    await waitUntil(
      'weave has stopped',
      () => c2.host.succeeds('systemctl show -p SubState weave | grep -q stop-post'),
      300,
    ).finally(() => screen.kill());
    await c2.host.run(
      'systemctl kill --signal=KILL ssh; loginctl kill-user --signal=KILL ops || true; systemctl restart ssh',
    );
    expect(
      await c2.host.succeeds('flock -n /var/lib/weave-console/lock.running true'),
      'the host is free',
    ).toBe(false);
    await waitUntilReachesName(c1, 'orders');

    await runChange(operator, ['resume']);
    const gaps = gapsIn(await runIn(c1, 'busybox cat /pings'));
    const recorded = operator.journal().findLast(({ outages }) => outages)?.outages?.[0]?.seconds ?? 0;
    operator.note(`no answer for ${gaps.join(' and ')} s; the record says ${recorded} s`);
    expect(gaps).toHaveLength(1);
    expect(Math.abs(recorded - (gaps[0] ?? 0))).toBeLessThan(5);
    expect(await c2.host.run("systemctl list-units --all --no-legend 'run-*.scope'")).toBe('');
  },
};
