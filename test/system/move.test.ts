import { describe, expect, it } from 'vitest';
import { inventoryAt } from '../support/change-console.ts';
import { fileOn } from '../support/change-site.ts';
import { environmentOf } from '../support/change-state.ts';
import { addresses, changeTest, run } from '../support/change-test.ts';
import { moveOf, trustNewAddress } from '../support/moved-host.ts';

const { openSite, openConsole } = changeTest();
const move = (host: string, address: string) =>
  ({ kind: 'move-peer', target: null, reason: 'T-7', args: { host, address } }) as const;

describe('moving a peer', () => {
  it('corrects PEERS, the targets and the config', async () => {
    const site = await openSite({ scenario: 'moved-host' });
    const { from, to } = moveOf(site.demo);
    trustNewAddress(site.demo);
    expect(await run(openConsole(), move('h5', to))).toMatchObject({ how: 'finished' });
    const members = [...addresses(4), to];
    expect(site.done).toEqual(
      members.flatMap((on) => [`${on} weave connect ${to}`, `${on} weave forget ${from}`]),
    );
    for (const on of members) expect(fileOn(site, on, 'etc/sysconfig/weave')).toBe(environmentOf(members));
    expect(inventoryAt(site.demo.configFile).hosts[4]).toMatchObject({ address: to, host: to });
  });
});
