import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  boxOf,
  healthy,
  openJourney,
  statusAfter,
  typeOut,
  walk,
} from '../../support/change/change-journey.ts';
import { addresses } from '../../support/change/change-test.ts';
import { answerHostByHost } from '../../support/change/follow-screens.ts';
import { moveOf } from '../../support/change/moved-host.ts';
import { openScreen } from '../../support/program/pty.ts';
import { fullOnly } from '../../support/runner/depth.ts';

describe('a person who presses the key that a finding offers', () => {
  it('heals a split', async ({ onTestFinished }) => {
    const { demo, screen, end } = await openJourney({ scenario: 'seeded-apart' });
    onTestFinished(end);
    await screen.until(/H {2}heal/);
    screen.type('H');
    const before = await walk(screen, { upTo: /^Reset weave/ });
    // One key confirms it, since the name was typed two steps before.
    expect(boxOf(screen.text()).title).toBe("your decision: can't be undone");
    expect(before.steps + (await walk(screen)).steps).toBe(4);
    expect(await statusAfter(demo)).toMatchObject(healthy(addresses(5)));
  });

  it('is asked which side to keep in a tie', fullOnly, async ({ onTestFinished }) => {
    const { demo, screen, end } = await openJourney({ scenario: 'seeded-apart', peers: 2 });
    onTestFinished(end);
    await screen.until(/H {1,2}heal/);
    screen.type('H');
    await screen.until(/Keep the side of: _/);
    await typeOut(screen, 'h2');
    await screen.until(/Reset h1\. Keep h2/);
    await walk(screen);
    expect(await statusAfter(demo)).toMatchObject(healthy(addresses(2)));
  });

  it('moves a host, and is asked about its host key first', async ({ onTestFinished }) => {
    const { demo, screen, end } = await openJourney({ scenario: 'moved-host' });
    onTestFinished(end);
    await screen.until(/M {2}move/);
    screen.type('M');
    await screen.until(/Trust the host key of \S+127\.78\.0\.15/);
    screen.type('y');
    expect((await walk(screen)).steps).toBe(1);
    expect(await statusAfter(demo)).toMatchObject(healthy([...addresses(4), moveOf(demo).to]));
  });
});

it(
  'asks whoever resumes a move about the host key of the new address',
  fullOnly,
  async ({ onTestFinished }) => {
    const { demo, screen, end } = await openJourney({ scenario: 'moved-host', peers: 3 });
    onTestFinished(end);
    const knownHosts = join(demo.configFile, '../known_hosts');
    const before = readFileSync(knownHosts);
    await screen.until(/M {2}move/);
    screen.type('M');
    await screen.until(/Trust the host key/);
    screen.type('y');
    await walk(screen, { upTo: /^Correct PEERS/ });
    await answerHostByHost(screen, /^Update the connections/);
    screen.kill();
    await screen.ended;
    writeFileSync(knownHosts, before);
    const other = openScreen(
      ['resume', '--config', demo.configFile],
      { columns: 140, rows: 44 },
      {
        XDG_STATE_HOME: join(demo.configFile, '../ben'),
      },
    );
    onTestFinished(() => other.kill());
    await other.until(/Trust the host key/);
    other.type('y');
    await other.until(/Update the connections of 3 peers\?/);
    await walk(other);
    expect(await statusAfter(demo)).toMatchObject(healthy([...addresses(2), moveOf(demo).to]));
  },
);
