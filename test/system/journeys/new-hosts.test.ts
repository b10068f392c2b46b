import { expect, it } from 'vitest';
import {
  environmentFile,
  healthy,
  openJourney,
  statusAfter,
  walk,
} from '../../support/change/change-journey.ts';
import { fullOnly } from '../../support/runner/depth.ts';

const addresses = (...hosts: readonly number[]) => hosts.map((host) => `127.77.0.1${host}`);

it('adds two hosts that are typed into the list, with one question for all files', fullOnly, async (test) => {
  const { demo, screen, end } = await openJourney({ scenario: 'healthy', peers: 3 });
  test.onTestFinished(end);
  // The prompt checks the hosts only once all peers were read.
  await screen.until(/3 of 3 linked(?:[\s\S]* same){3}/);
  screen.type('a');
  await screen.until(/all of these/);
  screen.type('h4 127.77.0.14');
  await screen.until(/Address: h4 127\.77\.0\.14/);
  screen.type('\r');
  await screen.until(/h4 \(127\.77\.0\.14\) is named twice[\s\S]*Address: h4 127\.77\.0\.14_/);
  screen.type('\x7f');
  await screen.until(/Address: h4 127\.77\.0\.1_/);
  screen.type('5');
  await screen.until(/Address: h4 127\.77\.0\.15_/);
  screen.type('\r');
  await screen.until(/Add h4 .* h5 .*\?/);
  expect((await walk(screen)).steps).toBe(4);
  const members = addresses(1, 2, 3, 4, 5);
  expect(await statusAfter(demo)).toMatchObject(healthy(members));
  for (const address of members)
    expect(environmentFile(demo, address)).toContain(`PEERS="${members.join(' ')}"\n`);
});

it(
  'replaces a running peer from the list of actions, and keeps the prompt open for a wrong host',
  fullOnly,
  async (test) => {
    const { demo, screen, end } = await openJourney({ scenario: 'healthy', peers: 3 });
    test.onTestFinished(end);
    await screen.until(/3 of 3 linked(?:[\s\S]* same){3}[\s\S]*d remove h1/);
    screen.type(':');
    await screen.until(/ACTIONS/);
    while (!/▸.*replace a peer/.test(screen.text())) {
      const selected = /▸.*/.exec(screen.text())?.[0];
      screen.type('j');
      await screen.until((now) => /▸.*/.exec(now)?.[0] !== selected);
    }
    screen.type('\r');
    await screen.until(/Replace h1 with which host\?/);
    screen.type('h2');
    await screen.until(/Address: h2/);
    screen.type('\r');
    await screen.until(/h2 \(127\.77\.0\.12\) is already a peer[\s\S]*Address: h2_/);
    screen.type('\x15');
    await screen.until(/Address: _/);
    screen.type('127.77.0.14');
    await screen.until(/Address: 127\.77\.0\.14/);
    screen.type('\r');
    await screen.until(/Replace h1 .* with h4/);
    await walk(screen, { upTo: /^Disable and reset weave on h1/ });
    await screen.until(/4 of 4 linked/);
    await walk(screen);
    expect(await statusAfter(demo)).toMatchObject(healthy(addresses(2, 3, 4)));
  },
);

it('replaces a dead peer, and then lists the dead host last among those to add', async (test) => {
  const { demo, screen, end } = await openJourney({ scenario: 'dead-peer', peers: 3 }, [
    'replace',
    '127.77.0.13',
    'h4',
  ]);
  test.onTestFinished(end);
  const warning = /only missing peer|refuses SSH/;
  await walk(screen, { warning, upTo: /^Replace dead peer/ });
  await screen.until(/Reclaim h3.s addresses.*can.t be undone/);
  await walk(screen, { warning, upTo: /^Confirm that h3/ });
  // That answer covers the marks, and the name that is typed for it also holds for rmpeer.
  expect(await walk(screen, { warning, upTo: /^Reclaim/ })).toMatchObject({ steps: 1 });
  await walk(screen, { warning });
  expect(await statusAfter(demo)).toMatchObject(healthy(addresses(1, 2, 4)));
  screen.type('\r');
  await screen.until(/a add/);
  screen.type('X');
  await screen.until(/Spare hosts: h5\./);
  screen.type('\u001b');
  await screen.until(/a add/);
  screen.type('a');
  await screen.until(/▸ h5 +127\.77\.0\.15 *┃\n ┃ +other hosts.*\n ┃ +h3 +127\.77\.0\.13 +removed as dead/);
});

it('refuses a host that is named twice before the console opens', async (test) => {
  const { screen, end } = await openJourney({ scenario: 'healthy', peers: 3 }, ['add', 'h4', '127.77.0.14']);
  test.onTestFinished(end);
  expect(await screen.ended).toBe(2);
  await screen.until(/h4 \(127\.77\.0\.14\) is named twice\./);
});
