import { afterEach, describe, expect, it } from 'vitest';
import { openSite, type Site } from '../../support/change/change-site.ts';
import { expectReset } from '../../support/change/change-state.ts';
import { addresses } from '../../support/change/change-test.ts';
import { killConsoles, type Point } from '../../support/change/kill-consoles.ts';
import { expectMoved, moveCommands, moveOf, trustNewAddress } from '../../support/change/moved-host.ts';

let site: Site;
afterEach(() => site.stop());

const [h1 = '', h2 = '', , h4 = '', h5 = ''] = addresses(5);
const summary: Point = { step: 'summary', when: 'release' };

describe('a repair whose console is killed in each step', () => {
  it('heals a split, although nobody who resumes can see the sides any more', async () => {
    site = await openSite({ scenario: 'seeded-apart' });
    const points: readonly Point[] = [
      { step: 'give-up-side', when: 'ready' },
      { step: `stop:${h4}`, when: 'running' },
      { step: `stop:${h5}`, when: 'outcome' },
      { step: `wipe:${h4}`, when: 'intent' },
      { step: `wipe:${h5}`, when: 'running' },
      { step: `start:${h4}`, when: 'outcome' },
      { step: `start:${h5}`, when: 'running' },
      summary,
    ];
    const { end } = await killConsoles(site, { kind: 'heal-split', target: null, reason: 'T-1' }, points);
    expect(end.how).toBe('finished');
    expect(site.done).toEqual(
      [
        'systemctl stop -- weave.service',
        'weave reset --force',
        'systemctl enable --now -- weave.service',
      ].flatMap((command) => [`${h4} ${command}`, `${h5} ${command}`]),
    );
    await expectReset(site, addresses(5), h5);
  });

  it('moves a peer, although the config of whoever resumes has the old address', async () => {
    site = await openSite({ scenario: 'moved-host', peers: 3 });
    trustNewAddress(site.demo);
    const { from, to } = moveOf(site.demo);
    const points: readonly Point[] = [
      { step: `list:${h1}`, when: 'running' },
      { step: `list:${h2}`, when: 'intent' },
      { step: `list:${to}`, when: 'outcome' },
      { step: `connect:${h1}`, when: 'running' },
      { step: `forget:${h2}`, when: 'intent' },
      { step: `forget:${to}`, when: 'running' },
      summary,
    ];
    const request = {
      kind: 'move-peer',
      target: null,
      reason: 'T-1',
      args: { host: from, address: to },
    } as const;
    const { end } = await killConsoles(site, request, points);
    expect(end.how).toBe('finished');
    expect(site.done).toEqual(moveCommands(site.demo));
    await expectMoved(site);
  });
});
