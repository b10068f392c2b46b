import { describe, expect, it } from 'vitest';
import { expectReset } from '../../support/change/change-state.ts';
import { addresses, begin, run } from '../../support/change/change-test.ts';
import { dropWhileRunning } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { textOf } from '../../support/plans/messages.ts';

const { openSite, openConsole, drive, eventually } = memoryTest();
const [h1, h2, h3 = '', h4 = '', h5 = ''] = addresses(5);
const reset = (target: string) => ({ kind: 'wipe-peer', target, reason: 'T-8' }) as const;
const stop = (host: string) => `${host} systemctl stop -- weave.service`;
const join = (host: string) => [
  `${host} weave reset --force`,
  `${host} systemctl enable --now -- weave.service`,
];

describe('resetting a stale peer', () => {
  it('joins two clusters, one peer after the other', async () => {
    const site = await openSite({ scenario: 'seeded-apart' });
    const console = openConsole();
    const first = await begin(console, reset(h4));
    await eventually(() => {
      const [phase] = first.snapshot().run.phases;
      expect(
        phase?.phase === 'blocked'
          ? textOf(phase.checks.find(({ level }) => level === 'block')?.because)
          : null,
      ).toMatch(/^127\.77\.0\.11 says h\d owns .* reset it after 127\.77\.0\.14\.$/);
    });
    await site.demo.faults.run('stop h5');
    expect(await drive(first, { expects: ['seen'] })).toMatchObject({ how: 'finished' });
    expect(await run(console, reset(h5))).toMatchObject({ how: 'finished' });
    expect(site.done).toEqual([stop(h4), ...join(h4), ...join(h5)]);
    await expectReset(site, addresses(5), h5);
  });

  it('repeats no command when each SSH connection breaks while it runs', async () => {
    const site = await openSite({ scenario: 'returned-peer', peers: 3 });
    const dropped = dropWhileRunning(site);
    const done = await run(openConsole(), reset(h3), { lookFor: 60_000 });
    expect(done).toMatchObject({ how: 'finished', retried: [] });
    expect([...new Set(dropped)]).toEqual([
      ...['unit-stop', 'weave-wipe', 'unit-enable-now'].map((command) => `${h3} ${command}`),
      ...[h1, h2].map((address) => `${address} unmark-reclaimed`),
    ]);
    expect(site.done).toEqual([stop(h3), ...join(h3)]);
    await expectReset(site, addresses(3), h3);
  });
});
