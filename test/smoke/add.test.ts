import { expect, it } from 'vitest';
import {
  environmentFile,
  openJourney,
  statusAfter,
  walk,
  wholeRange,
} from '../support/change/change-journey.ts';

it('adds a sixth peer with at most 7 keys, of which 3 confirm a step', { timeout: 300_000 }, async () => {
  const { demo, screen, end } = await openJourney({ scenario: 'healthy' });
  try {
    await screen.until(/5 of 5 linked/);
    screen.type('a');
    await screen.until(/▸ .*127\.77\.0\.16/);
    screen.type('\r');
    const { keys, steps } = await walk(screen);
    expect(keys + 2).toBeLessThanOrEqual(7);
    expect(steps).toBeLessThanOrEqual(3);
    const list = [1, 2, 3, 4, 5, 6].map((n) => `127.77.0.1${n}`);
    for (const address of list)
      expect(environmentFile(demo, address)).toBe(`PEERS="${list.join(' ')}"\nCHECKPOINT_DISABLE=1\n`);
    await screen.until(/6 of 6 linked/);
    expect(await statusAfter(demo)).toMatchObject({
      members: list,
      phases: ['ready'],
      owned: wholeRange,
      mesh: { configured: 6, connected: 6 },
      findings: [],
    });
  } finally {
    await end();
  }
});
