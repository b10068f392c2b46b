import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { inventoryAt } from '../../support/change/change-console.ts';
import { addresses, changeTest, run } from '../../support/change/change-test.ts';
import { expectMoved, moveCommands, moveOf, trustNewAddress } from '../../support/change/moved-host.ts';
import { runCli } from '../../support/program/cli.ts';

const { openSite, openConsole, closeConsole } = changeTest();
const move = (host: string, address: string) =>
  ({ kind: 'move-peer', target: null, reason: 'T-7', args: { host, address } }) as const;

describe('moving a peer', () => {
  it('corrects the peers, and later only the config of a colleague', async () => {
    const site = await openSite({ scenario: 'moved-host', peers: 3 });
    const { configFile } = site.demo;
    const { from, to } = moveOf(site.demo);
    const oldConfig = readFileSync(configFile);
    trustNewAddress(site.demo);
    const anna = openConsole();
    expect(await run(anna, move('h3', to), { expects: ['same-peer'] })).toMatchObject({ how: 'finished' });
    await closeConsole(anna);
    await expectMoved(site);
    writeFileSync(configFile, oldConfig);
    expect(await run(openConsole('ben'), move(from, to), { expects: ['same-peer'] })).toMatchObject({
      how: 'finished',
    });
    expect(site.done).toEqual(moveCommands(site.demo));
    await expectMoved(site);
  });

  it('corrects the peers if the config has the new address already', async () => {
    const site = await openSite({ scenario: 'moved-host', peers: 2 });
    const { configFile } = site.demo;
    const { from, to } = moveOf(site.demo);
    writeFileSync(configFile, readFileSync(configFile, 'utf8').replaceAll(from, to));
    trustNewAddress(site.demo);
    expect(await run(openConsole(), move(from, to))).toMatchObject({ how: 'finished' });
    await expectMoved(site);
  });

  it('plans although the login at the new address fails, and goes back to the old one when the plan is closed', async () => {
    const site = await openSite({ scenario: 'moved-host', peers: 3 });
    const { from, to } = moveOf(site.demo);
    const { service, session } = openConsole();
    const watched = () => session.snapshot().inventory.hosts[2]?.address;
    await service.prepare(null);
    const request = move(from, to);
    const plan = service.plan({
      ...request,
      params: await service.resolveParams(request.kind, request.args),
    });
    expect(watched()).toBe(to);
    if (plan.ok) plan.maintenance.send({ kind: 'pause' });
    await expect.poll(watched).toBe(from);
  });

  it('sends nothing to a new address whose host key nobody has accepted', async () => {
    const site = await openSite({ scenario: 'moved-host', peers: 3 });
    const { configFile } = site.demo;
    const { to } = moveOf(site.demo);
    const { code, stdout } = await runCli(['plan', 'move', 'h3', to, '--config', configFile]);
    expect([code, stdout]).toEqual([3, expect.stringMatching(/blocked: .*The host key of \S+ is not known/)]);
    expect(site.heard.filter(({ on }) => on === to)).toEqual([]);
    expect(inventoryAt(configFile).hosts.map(({ address }) => address)).toEqual(addresses(5));
  });
});
