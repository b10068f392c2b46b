import { describe, expect, it } from 'vitest';
import { expectReset } from '../support/change-state.ts';
import { addresses, changeTest, run } from '../support/change-test.ts';

const { openSite, openConsole } = changeTest();
const [, , , h4 = '', h5 = ''] = addresses(5);
const heal = (keep?: string) =>
  ({ kind: 'heal-split', target: null, reason: 'T-9', args: { keep } }) as const;
const commands = (...side: readonly string[]) =>
  [
    'systemctl stop -- weave.service',
    'weave reset --force',
    'systemctl enable --now -- weave.service',
  ].flatMap((command) => side.map((host) => `${host} ${command}`));

describe('healing a split', () => {
  it('stops the whole smaller side, resets it, and only then starts it', async () => {
    const site = await openSite({ scenario: 'seeded-apart' });
    expect(await run(openConsole(), heal())).toMatchObject({ how: 'finished' });
    expect(site.done).toEqual(commands(h4, h5));
    await expectReset(site, addresses(5), h5);
  });
});
