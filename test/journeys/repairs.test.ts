import { describe, expect, it } from 'vitest';
import { healthy, openJourney, statusAfter, typeOut, walk } from '../support/change-journey.ts';
import { addresses } from '../support/change-test.ts';
import { moveOf } from '../support/moved-host.ts';

describe('a person who presses the key that a finding offers', () => {
  it('heals a split', async ({ onTestFinished }) => {
    const { demo, screen, end } = await openJourney({ scenario: 'seeded-apart' });
    onTestFinished(end);
    await screen.until(/H {2}heal/);
    screen.type('H');
    expect((await walk(screen)).steps).toBe(4);
    expect(await statusAfter(demo)).toMatchObject(healthy(addresses(5)));
  });

  it('is asked which side to keep in a tie', async ({ onTestFinished }) => {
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
    expect((await walk(screen)).steps).toBe(2);
    expect(await statusAfter(demo)).toMatchObject(healthy([...addresses(4), moveOf(demo).to]));
  });
});
