import { expect, it } from 'vitest';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { listGaps } from '../../../source/cluster/gaps.ts';
import { describeLastTest } from '../../../source/cluster/traffic/describe-last-test.ts';
import { describeHealth } from '../../../source/findings/index.ts';
import { pollHostOnce } from '../../../source/session/polling/poll-once.ts';
import { trafficTestOf } from '../../support/cluster/containers.ts';
import { worldAt } from '../../support/plans/steps.ts';

const healthy = worldAt('03-primed-5of5/b-with-ips');
const { view } = healthy();
const hosts = view.peers.map(({ host }) => host);

it('is not healthy before the hosts are read', () => {
  const unread = hosts.map((host) => ({ ...host, reading: null, lastReading: null }));
  expect(describeHealth(view)).toEqual({ tone: 'good', text: 'healthy' });
  expect(describeHealth(buildView('c', unread, { now: view.at })).text).toBe('checking');
});

it.each([
  ['root', true, 'the lock was not checked', 8],
  ['an account without root', false, 'healthy, lock not checked', 0],
])("names a lock that %s can't read", (_, root, headline, code) => {
  const { view } = healthy({ hosts: { h1: { root }, h2: { root }, h3: { root } } });
  expect([describeHealth(view, 'unknown').text, statusExitCode(view, 'unknown')]).toEqual([headline, code]);
});

it('uses a reading that came seconds before the report', async () => {
  const polled = hosts.map(({ peer, poll, reading }) => {
    if (!poll || !reading) return expect.unreachable();
    const late = { ...poll, at: reading.at + 3000 };
    return pollHostOnce(peer, {
      poll: async () => late,
      read: async () => reading,
      log: () => expect.unreachable(),
    });
  });
  expect(listGaps(buildView('c', await Promise.all(polled), { now: view.at + 3000 }))).toEqual([]);
});

it('calls traffic proved only if the test had every running peer', () => {
  const ids = view.peers.map(({ id }) => id);
  const after = (tested: readonly string[]) =>
    describeLastTest({ ...view, traffic: trafficTestOf(tested) }, 0).result;
  expect(after(ids)).toMatch(/^proved/);
  expect(after(ids.slice(1))).toMatch(/outdated$/);
});
