import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Host } from '../../../scripts/lab/host.ts';
import { onAll } from '../../../scripts/lab/processes.ts';
import type { Screen } from '../../support/program/pty.ts';
import { confirmSteps, nextKey, runChange } from '../confirm-steps.ts';
import { Etcd, memberOn } from '../etcd.ts';
import type { Incident } from '../incident.ts';
import type { Site } from '../site.ts';
import { weaveStartedAt } from '../statements.ts';

/** How long (s) writes may pause. It leaves room for the election of a leader on a busy machine. */
const LONGEST_PAUSE = 10;

/** How long (ms) the hosts are watched after a key that must stop nothing. */
const WATCH_TIME = 30_000;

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

/** Opens `restart --all`, and answers `y` up to the first warning or the first stop, where `atQuestion` takes over. */
async function beginRestart(
  { operator }: Site,
  atQuestion: (screen: Screen) => Promise<void>,
): Promise<void> {
  const screen = operator.open(['restart', '--all']);
  try {
    await confirmSteps(
      screen,
      operator,
      undefined,
      (text) => nextKey(text) === 'a' || /Restart weave on \S+\?/.test(text),
    );
    await atQuestion(screen);
  } finally {
    operator.see(screen.text());
    screen.kill();
  }
}

/** Presses `y` while the member on `out` is out. Weave must stop nowhere, and a question must warn of that member. */
async function expectYesStopsNothing(site: Site, etcd: Etcd, screen: Screen, out: Host): Promise<void> {
  const serving = site.peers.filter((host) => host !== out);
  await expectQuorumThrough(site, etcd, serving, async () => {
    screen.type('y');
    await setTimeout(WATCH_TIME);
  });
  const expectNoStop = async () => {
    const stops = (await onAll(site.peers, lastRestart)).filter(({ stopped }) => !Number.isNaN(stopped));
    expect(
      stops.map(({ host }) => host.name),
      `where weave was stopped while ${memberOn(out)} was out`,
    ).toEqual([]);
  };
  await expectNoStop();
  const question = await screen.until((text) => nextKey(text) !== undefined);
  // A slow console may have come to this question only after a stop.
  await expectNoStop();
  expect(question, 'the question').toMatch(new RegExp(`▲[^✔•]*${memberOn(out)}`));
}

/** The member on the last peer is out before the change, so the first turn would end the quorum. */
const outAlready = (fault: 'freeze' | 'stop'): Incident => ({
  peers: 3,
  play: async (site) => {
    const etcd = await Etcd.start(site);
    const out = site.host(3);
    await etcd[fault](out);
    await beginRestart(site, async (screen) => {
      await expectYesStopsNothing(site, etcd, screen, out);
      expect(nextKey(screen.text()), 'the key that goes on').toBe('a');
    });
  },
});

export const etcdUnhealthy = outAlready('freeze');
export const etcdStopped = outAlready('stop');

/** A member turns unhealthy while the question that stops another one is open. */
export const etcdLateFailure: Incident = {
  peers: 3,
  play: async (site) => {
    const etcd = await Etcd.start(site);
    const out = site.host(3);
    await beginRestart(site, async (screen) => {
      expect(screen.text(), 'the question while all members are healthy').toContain('Restart weave on h1?');
      await etcd.freeze(out);
      await expectYesStopsNothing(site, etcd, screen, out);
    });
  },
};
