import { describe, expect, it } from 'vitest';
import { fileOn } from '../../support/change/change-site.ts';
import { environmentOf, expectReset } from '../../support/change/change-state.ts';
import { addresses, run } from '../../support/change/change-test.ts';
import type { MemorySite } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole } = memoryTest();
const [h1 = '', h2 = '', h3 = '', h4 = '', h5 = ''] = addresses(5);
const heal = (keep?: string) =>
  ({ kind: 'heal-split', target: null, reason: 'T-9', args: { keep } }) as const;
const commands = (...side: readonly string[]) =>
  [
    'systemctl stop -- weave.service',
    'weave reset --force',
    'systemctl enable --now -- weave.service',
  ].flatMap((command) => side.map((host) => `${host} ${command}`));
const ringOf = ({ demo }: MemorySite, id: string) =>
  demo.testbed.machine(id).host.weaver?.ring.tokens.map(({ owner }) => owner);

describe('healing a split', () => {
  it('completes a short PEERS, stops the whole smaller side, resets it, and only then starts it', async () => {
    const site = await openSite({ scenario: 'seeded-apart' });
    const { testbed } = site.demo;
    testbed.writeList(testbed.machine('h5'), [h4, h5]);
    const kept = ringOf(site, 'h1');
    expect(await run(openConsole(), heal())).toMatchObject({ how: 'finished' });
    expect(site.done).toEqual(commands(h4, h5));
    expect(fileOn(site, h5, 'etc/sysconfig/weave')).toBe(environmentOf([h4, h5, h1, h2, h3]));
    expect(ringOf(site, 'h5')).toEqual(kept);
  });

  it('keeps the smaller side if a person names it, although the rest is a majority', async () => {
    const site = await openSite({ scenario: 'seeded-apart', peers: 3 });
    const kept = ringOf(site, 'h3');
    expect(await run(openConsole(), heal('h3'), { expects: ['larger-side'] })).toMatchObject({
      how: 'finished',
    });
    expect(site.done).toEqual(commands(h1, h2));
    expect(ringOf(site, 'h1')).toEqual(kept);
    await expectReset(site, addresses(3), h1);
  });
});
