import { dirname } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Connections } from '../../source/cli/cluster/connect.ts';
import { earlyStatusLines, statusPage } from '../../source/cli/status/page.ts';
import { readStatus } from '../../source/cli/status/read-status.ts';
import { buildView } from '../../source/cluster/build-view.ts';
import { findContainers } from '../../source/cluster/containers/search.ts';
import { trafficVerdict } from '../../source/cluster/traffic/traffic-test.ts';
import { startDemo } from '../../source/demo/cluster.ts';
import { systemClock } from '../../source/disk/clock.ts';
import { collectFindings } from '../../source/findings/index.ts';
import { weaveProblem } from '../../source/host/connection-problem.ts';
import { type HostState, newHostState } from '../../source/host/host-state.ts';
import { readHostFacts } from '../../source/host/read-host-facts.ts';
import { createHostPoller } from '../../source/session/polling/host-poller.ts';
import { createFleet } from '../../source/ssh/fleet.ts';
import { inventoryAt } from '../support/change/change-console.ts';
import { fakeClock } from '../support/session/fake-clock.ts';

/** Runs `status` on a demo in which `delay` passes for h3 before each of its commands starts. Only h3 has that clock. */
const statusWithDelay = async (delay: number, test?: object) => {
  const { clock, advance } = fakeClock();
  const isSlow = (address: string) => address === '127.77.0.13';
  const onCommand = (address: string) => void (isSlow(address) && advance(delay));
  const demo = await startDemo({
    scenario: 'healthy',
    peers: 3,
    containers: 1,
    seed: 7,
    speed: 50,
    onCommand,
  });
  vi.stubEnv('XDG_STATE_HOME', dirname(demo.configFile));
  onTestFinished(() => void vi.unstubAllEnvs());
  const all = inventoryAt(demo.configFile);
  // The quick hosts share a clock that stands still, whatever the load of this machine.
  const inventory = { ...all, hosts: all.hosts.slice(0, 3) };
  const [quick, slow] = [
    createFleet(inventory, { clock: { ...systemClock, now: () => 0 } }),
    createFleet(inventory, { clock }),
  ];
  onTestFinished(() => Promise.all([quick.close(), slow.close()]).then(demo.stop));
  const fleet = (address: string) => (isSlow(address) ? slow : quick);
  const raw = { report: '', facts: '' };
  const connections: Connections = {
    parts: {
      inventory,
      clock: systemClock,
      pollerOf: (peer) => {
        const own = isSlow(peer.address) ? raw : undefined;
        const poller = createHostPoller(
          fleet(peer.address).reach(peer),
          peer,
          systemClock,
          () => 'salt',
          own,
        );
        // A report is no command, so it comes before the clock jumps.
        const polled = poller.poll();
        return { ...poller, poll: () => polled, read: () => polled.then(poller.read) };
      },
      retryNow: () => {},
      close: async () => {},
    },
    read: (id) => fleet(id).peer(id).shell,
    change: (id) => fleet(id).changing(id),
  };
  const status = await readStatus(connections, test);
  /** Returns the view with another state of h3. */
  const viewWith = (change: (host: HostState) => HostState) =>
    buildView(
      inventory.cluster,
      status.view.peers.map(({ id, host }) => (isSlow(id) ? change(host) : host)),
      { now: status.view.at },
    );
  return { status, page: statusPage(status).join('\n'), viewWith, probeOutput: raw.facts };
};

it('says nothing false about a host whose every command is 15 s late', async () => {
  const { status, page, viewWith, probeOutput } = await statusWithDelay(15_000, {});
  expect(page).toMatch(/: healthy\nquorum ok.*\nlock free\n/);
  expect(page).toMatch(/^h3 .* ready +2 of 2 .* same +[\d.]+ +1 /m);
  expect(page).toMatch(/note: h3 is slow\n {2}h3 took 15.0 s to start a command/);
  expect(page).not.toMatch(/not known|not checked|root|not found|restart/i);
  expect(status.view.traffic && trafficVerdict(status.view.traffic)).toBe('ok');
  expect(findContainers(status.view, '10.').unknown).toEqual([]);

  const why = weaveProblem('timeout', '127.0.0.1:6782', 'h3', 'gave no answer.');
  const late = (isSlow: boolean) =>
    viewWith((host) => ({
      ...host,
      poll: {
        kind: 'silent',
        at: status.view.at,
        why,
        slowness: isSlow ? host.reading?.slowness : undefined,
      },
    }));
  const problems = (isSlow: boolean) =>
    collectFindings(late(isSlow)).filter(({ severity }) => severity !== 'info');
  expect(problems(true)).toMatchObject([{ id: 'host-slow', severity: 'warning', title: 'h3 is slow' }]);
  expect(problems(false)).toMatchObject([{ id: 'weaver-hangs', severity: 'critical' }]);

  const afterBurst = viewWith((host) => {
    const slowness = { factor: 4, startTime: 1_000 };
    return {
      ...host,
      poll: host.poll && { ...host.poll, slowness },
      reading: host.reading && { ...host.reading, slowness },
    };
  });
  expect(collectFindings(afterBurst).map(({ id }) => id)).not.toContain('host-slow');

  const unread = viewWith(({ peer, poll }) => ({ ...newHostState(peer), poll }));
  expect(earlyStatusLines(unread)[0]).toMatch(/so far: h1 h2 h3: ready$/);

  const read = readHostFacts(
    probeOutput
      .replace(/^= firewall.*\n/gm, '')
      .replace(/^= container .*/m, '= timed-out docker\n! container docker-slow'),
  );
  if (read.kind !== 'facts') return expect.unreachable();
  const view = viewWith((host) => ({ ...host, reading: { ...read, at: status.view.at, skew: 0 } }));
  const withoutDocker = statusPage({ ...status, view }).join('\n');
  expect(withoutDocker).toMatch(/: h3 not fully checked\n/);
  expect(withoutDocker).toContain('because docker ran out of time');
  expect(collectFindings(view).map(({ id }) => id)).toContain('reading-timed-out');
});

it('says that a reading ran out of time', async () => {
  const { page } = await statusWithDelay(40_000);
  expect(page).toMatch(/: h3 not fully checked/);
  expect(page).toMatch(/^h3 .* ready .* timed out /m);
  expect(page).toContain('note: Reading h3 ran out of time');
});
