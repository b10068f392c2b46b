import { afterEach, expect, it } from 'vitest';
import { openSite, type Site } from '../../support/change/change-site.ts';
import { expectAdded, expectRemoved } from '../../support/change/change-state.ts';
import { addresses } from '../../support/change/change-test.ts';
import { killConsoles, type Point } from '../../support/change/kill-consoles.ts';

let site: Site;
afterEach(() => site.stop());

const [h1 = '', h2 = '', h3 = '', h4 = '', h5 = ''] = addresses(5);
const peers = [h1, h2, h3, h4];

/** Takes a change of h5 to its end, by consoles that are killed at these points. */
const finishDespiteKills = async (kind: 'add-peer' | 'remove-peer', points: readonly Point[]) => {
  const { killed, end } = await killConsoles(site, { kind, target: h5, reason: 'T-1' }, points, {
    confirmsGroups: true,
  });
  expect(killed).toEqual(points.map(({ step, when }) => `${step} ${when}`));
  expect(end.how).toBe('finished');
};

const commandsWith = (word: string) => site.done.filter((line) => line.includes(word)).toSorted();

it('an add ends complete if its consoles are killed while edits go to several peers at once', async () => {
  site = await openSite({ peers: 4 });
  await finishDespiteKills('add-peer', [
    { step: `list:${h3}`, when: 'intent' },
    { step: `connect:${h3}`, when: 'running' },
  ]);
  expect(commandsWith('weave connect')).toEqual(peers.map((peer) => `${peer} weave connect ${h5}`));
  await expectAdded(site, peers, h5);
});

it('a remove ends complete if its consoles are killed while edits go to several peers at once', async () => {
  site = await openSite({ peers: 5 });
  await finishDespiteKills('remove-peer', [
    { step: `list:${h3}`, when: 'running' },
    { step: `forget:${h3}`, when: 'intent' },
  ]);
  expect(commandsWith('weave forget')).toEqual(peers.map((peer) => `${peer} weave forget ${h5}`));
  await expectRemoved(site, [...peers, h5], h5);
});
