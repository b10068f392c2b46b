import { describe, expect, it, type TestContext } from 'vitest';
import type { DemoCluster, DemoOptions } from '../../../source/demo/cluster.ts';
import {
  environmentFile,
  healthy,
  openJourney,
  statusAfter,
  typeOut,
  walk,
} from '../../support/change/change-journey.ts';
import { fits, keys } from '../../support/program/journey.ts';
import { openScreen } from '../../support/program/pty.ts';
import { deadPeerFile } from '../../support/program/snapshots.ts';
import { fullOnly } from '../../support/runner/depth.ts';

const addresses = (...hosts: readonly number[]) => hosts.map((host) => `127.77.0.1${host}`);

/** The cluster is healthy, of these peers, and each of them has exactly these in its PEERS. */
const expectPeers = async (demo: DemoCluster, ...hosts: readonly number[]): Promise<void> => {
  const members = addresses(...hosts);
  expect(await statusAfter(demo)).toMatchObject(healthy(members));
  for (const address of members)
    expect(environmentFile(demo, address)).toContain(`PEERS="${members.join(' ')}"\n`);
};

const begin = async (
  { onTestFinished }: TestContext,
  options: DemoOptions,
  ...args: readonly string[]
): ReturnType<typeof openJourney> => {
  const journey = await openJourney(options, args);
  onTestFinished(journey.end);
  return journey;
};

/** Every kind of change but adding a peer, which is in test/smoke, in the real program. */
describe.concurrent('a person at the keyboard', () => {
  it('creates a cluster of new hosts', async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'fresh-hosts' });
    await screen.until(/no cluster yet/);
    screen.type('B');
    await walk(screen);
    await screen.until(/5 of 5 linked/);
    await expectPeers(demo, 1, 2, 3, 4, 5);
  });

  it('removes a peer with at most 10 keys', async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'healthy' }, 'remove', 'h3');
    // `d` on the grid is the key that the command line saves.
    expect((await walk(screen)).keys + 1).toBeLessThanOrEqual(10);
    await screen.until(/4 of 4 linked/);
    await expectPeers(demo, 1, 2, 4, 5);
    expect(environmentFile(demo, '127.77.0.13') ?? '').not.toContain('127.77.0.1');
  });

  it('removes two peers that died at once, one after the other', fullOnly, async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'two-dead-peers' });
    for (const host of ['h4', 'h5']) {
      await screen.until(new RegExp(`D +remove dead ${host}`));
      screen.type('D');
      await walk(screen, { warning: /refuses SSH|is stopped/ });
      screen.type(keys.esc);
    }
    await screen.until(/3 of 3 linked/);
    await expectPeers(demo, 1, 2, 3);
  });

  it('removes a dead peer, and resets it when it comes back with its old data', fullOnly, async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'dead-peer' });
    await screen.until(/D +remove dead[\s\S]*▸ \S+ +✖ down/);
    screen.type('D');
    await walk(screen, { warning: /refuses SSH/ });
    await screen.until(/4 of 4 linked/);
    await expectPeers(demo, 1, 2, 3, 4);
    await demo.faults.run('boot h5');
    screen.type(keys.esc);
    await screen.until(/✖ h5 is back with stale data[\s\S]*W +reset h5/);
    screen.type('W');
    await walk(screen);
    await screen.until(/✔ healthy/);
  });

  it(
    'rehearses the removal of a dead peer on the snapshot of a real cluster',
    fullOnly,
    async ({ onTestFinished }) => {
      const screen = openScreen(['rehearse', deadPeerFile, '--speed', '10'], { columns: 140, rows: 44 });
      onTestFinished(() => screen.kill('SIGTERM'));
      await screen.until(/D +remove dead[\s\S]*▸ h4 +✖ down/);
      screen.type('D');
      // The file has no record of who h4 was.
      await screen.until(/m +choose which peer/);
      screen.type('m');
      await screen.until(/1 {2}\S+ \(h4\)[\s\S]*Number: _/);
      await typeOut(screen, '1');
      await screen.until(/1 warning/);
      const { steps } = await walk(screen, { warning: /refuses SSH/ });
      await screen.until(/^ REHEARSAL lab .*4 of 4 linked[\s\S]*Log +not kept/);
      screen.type('q');
      const summary = /No step failed[\s\S]*plan remove-dead 10\.78\.0\.14 --peer-name 5a:ad:\S+ --since/;
      expect(await screen.until(summary)).toMatch(
        new RegExp(`h4.*: done. It took .* and ${steps} confirmations`),
      );
      expect(await screen.ended).toBe(0);
    },
  );

  it('goes on with the survivor of two peers by the name of the cluster', fullOnly, async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'dead-peer', peers: 2 });
    const warning = /only missing peer|refuses SSH/;
    await screen.until(/▸ \S+ +✖ down/);
    screen.type('D');
    await walk(screen, { warning, upTo: /^Remove / });
    screen.type('y');
    await screen.until(/o {2}go on without the missing peers/);
    screen.type('o');
    await screen.until(/Type demo-dead-peer to go on/);
    await typeOut(screen, 'demo-dead-peer');
    await walk(screen, { warning });
    await expectPeers(demo, 1);
  });

  it('sees what differs in the config, and copies the files of one peer without a restart', async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'drift' });
    const pids = () => demo.testbed.world.weavers().map(({ pid }) => pid);
    const before = pids();
    await screen.until(/5 of 5 linked/);
    screen.type('A');
    await screen.until(/CONFIG: 3 peers differ[\s\S]*h3: lacks h5/);
    screen.type('A');
    await screen.until(/WHICH HOST HAS THE RIGHT FILES\?[\s\S]*h1 +127\.77\.0\.11 +looks right/);
    screen.type(keys.enter);
    await walk(screen);
    await expectPeers(demo, 1, 2, 3, 4, 5);
    expect(pids()).toEqual(before);
  });

  it('pastes a password of their own, and is told that there is nothing to roll back yet', async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'healthy', peers: 3 });
    await screen.until(/3 of 3 linked/);
    screen.type('E');
    await walk(screen, { upTo: /Set a new password/ });
    screen.type('m');
    for (const prompt of [/New password: _/, /Repeat it: _/]) {
      await screen.until(prompt);
      screen.type('\u001B[200~correct-horse-battery\u001B[201~');
      await screen.until((now) => !prompt.test(now));
      screen.type(keys.enter);
    }
    await screen.until(/is the one that you gave/);
    await walk(screen, { upTo: /Write the new password/ });
    screen.type('b');
    await screen.until(/Nothing has changed yet\. p ends the change\./);
    await walk(screen);
    for (const address of addresses(1, 2, 3))
      expect(environmentFile(demo, address)).toMatch(/^WEAVE_PASSWORD=['"]?correct-horse-battery['"]?$/m);
  });

  it('sees what prime waits for, and starts the peers that are missing', fullOnly, async (test) => {
    const { demo, screen } = await begin(test, { scenario: 'waiting-for-quorum' });
    // The first key fixes the cursor on the worst peer known so far, so all three must have answered.
    await screen.until(/stopped on h3 h4 h5.*prime is waiting: 2 of 3 needed peers up/);
    screen.type('P');
    await screen.until(/weave prime is waiting on h1[\s\S]*stopped +h3 +h4 +h5[\s\S]*R {2}start h3/);
    expect(fits(screen)).toBe('fits');
    for (const name of ['h3', 'h4', 'h5']) {
      screen.type(keys.esc);
      // The cursor is on the peer with the worst finding.
      await screen.until(new RegExp(`R +start ${name}[^]*Enter ${name} details.*: actions`));
      screen.type('R');
      await walk(screen, { warning: /./ });
    }
    await screen.until(/5 of 5 linked/);
    await expectPeers(demo, 1, 2, 3, 4, 5);
  });

  it('only watches prime in a read-only console', async (test) => {
    const { screen } = await begin(test, { scenario: 'waiting-for-quorum' }, 'prime', '--read-only');
    expect(await screen.until(/weave prime is waiting on h1/)).not.toMatch(/R {1,2}start/);
    screen.type(keys.ctrlC);
    expect(await screen.ended).toBe(0);
  });
});
