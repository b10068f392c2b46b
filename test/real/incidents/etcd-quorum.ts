import { expect } from 'vitest';
import type { Host } from '../../../scripts/lab/host.ts';
import { onAll } from '../../../scripts/lab/processes.ts';
import { runChange } from '../confirm-steps.ts';
import { Etcd, memberOn } from '../etcd.ts';
import type { Incident } from '../incident.ts';
import type { Site } from '../site.ts';
import { weaveStartedAt } from '../statements.ts';

/** How long (s) writes may pause. It leaves room for the election of a leader on a busy machine. */
const LONGEST_PAUSE = 10;

/** Expects that writes go on during `work`, and that the `serving` members have all of them afterwards. */
async function expectQuorumThrough(
  { operator }: Site,
  etcd: Etcd,
  serving: readonly Host[],
  work: () => Promise<void>,
): Promise<void> {
  const pause = await etcd.longestPause(work);
  operator.note(`the longest pause between two writes was ${pause.toFixed(1)} s`);
  expect(pause, 'the longest pause (s) between two writes').toBeLessThan(LONGEST_PAUSE);
  await etcd.waitUntilServing(serving);
  operator.note(`none of ${await etcd.expectNoWriteLost(serving)} writes was lost`);
}

/** When weave on a host last stopped and started, in ms. `stopped` is NaN if it never has. */
async function lastRestart(host: Host) {
  const stopped = await host.run('systemctl show --timestamp=us+utc -P ActiveExitTimestamp weave');
  return { host, stopped: Date.parse(stopped), started: Date.parse(await weaveStartedAt(host)) };
}

/** etcd keeps its quorum while weave restarts on each of its three peers. */
export const etcdRestart: Incident = {
  peers: 3,
  play: async (site) => {
    const etcd = await Etcd.start(site);
    const since = Date.now();
    await expectQuorumThrough(site, etcd, site.peers, () => runChange(site.operator, ['restart', '--all']));

    // Weave restarts so fast that a lost quorum could pass for an election. So each member must be back before the next goes.
    const turns = (await onAll(site.peers, lastRestart)).toSorted(
      (one, other) => one.stopped - other.stopped,
    );
    for (const [index, { host, stopped, started }] of turns.entries()) {
      expect(stopped, `the stop of weave on ${host.name}`).toBeGreaterThan(since);
      const back = (await etcd.writes([host])).find(({ at }) => at > started);
      const nextStop = turns[index + 1]?.stopped ?? Date.now();
      expect(back?.at, `the first write of ${memberOn(host)} after its turn`).toBeLessThan(nextStop);
    }
  },
};
