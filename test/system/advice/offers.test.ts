import { expect, it } from 'vitest';
import { upgradeParams } from '../../../source/change/procedures/params/upgrade.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { modeOf } from '../../simulation/world/files.ts';
import { accept, linesOf, openPlan, type Plan, readPlan, runPlan } from './changes.ts';
import { openSite } from './site.ts';
import { mistakes } from './situations.ts';
import { changeByCommand } from './starts.ts';

it('the question of an upgrade names the running version, and Enter alone plans the newest', async () => {
  const site = await openSite('old-weave', 2);
  const { about, toArguments } = upgradeParams.prompt ?? {};
  expect(about?.(site.session.snapshot().view).slice(0, 2)).toEqual([
    'Upgrade to which weave? The peers run 2.8.1.',
    'Enter alone plans the upgrade from 2.8.1 to 2.9.0, or goes on with a paused one.',
  ]);
  const request = { kind: 'upgrade', target: null, reason: '', args: toArguments?.('') } as const;
  const plan = (await site.complete(readPlan(site, request))) as Plan;
  expect(plan.lines[0]).toBe('Upgrade all peers to weave 2.9.0?');
  site.close();
});

it('a blocked plan names the finding that may be its cause, and the command for that', async () => {
  const site = await openSite('stopped-peer', 3);
  const plan = (await site.complete(readPlan(site, changeByCommand(site, 'restart --all')))) as Plan;
  expect(plan.lines.slice(-5, -2)).toEqual([
    'The cause may be this finding: Weave is stopped on h3.',
    'Start it, unless somebody stopped it on purpose.',
    '  weave-console restart h3',
  ]);
  site.close();
});

it('a plan that is blocked by a reset peer names that as the cause', async () => {
  const site = await openSite('healthy');
  await site.complete(
    Promise.resolve(mistakes['a peer that was reset and disabled by hand']?.make(site.testbed, site)),
  );
  await site.pass(120_000);
  await site.findings();
  const plan = (await site.complete(readPlan(site, changeByCommand(site, 'restart --all')))) as Plan;
  expect(plan.lines).toContain('The cause may be this finding: h2 is listed, but runs no weave.');
  site.close();
});

it.each([
  ['a first password', null, 'The running peers do not encrypt'],
  ['another password', 'the-old-password', "All hosts get a WEAVE_PASSWORD that weave on h1 doesn't use yet"],
])(
  'a sync of %s warns only in its plan, and leaves no file that everybody can read',
  async (_, old, warning) => {
    const site = await openSite('healthy', 3);
    const { peers } = site.testbed;
    const settings = peers[0]?.files.read(hostPaths.environmentFile);
    const give = ({ files }: Machine, password: string) =>
      files.write(hostPaths.environmentFile, `${settings}WEAVE_PASSWORD=${password}\n`, 0o600);
    if (old !== null) {
      for (const machine of peers) give(machine, old);
      await site.complete(Promise.all(peers.map((machine) => machine.stop().then(() => machine.start()))));
      await site.pass(60_000);
    }
    give(site.testbed.machine('h1'), 'the-new-password');
    await site.findings();
    const plan = (await site.complete(openPlan(site, changeByCommand(site, 'sync h1')))) as Plan;
    accept(site, plan.change);
    const questions = [...plan.lines, ...linesOf(site, plan.change)];
    expect(questions.filter((line) => line.startsWith('▲'))).toEqual([
      expect.stringContaining(warning),
      `▲ The copy of h1's files has WEAVE_PASSWORD="(hidden)". What may be a secret is never shown, so read it on h1, and check that it suits every host.`,
    ]);
    expect(await site.complete(runPlan(site, plan))).toEqual([]);
    expect(peers.map(({ files }) => modeOf(files, hostPaths.environmentFile))).toEqual(['600', '600', '600']);
    expect(await site.findings()).toMatchObject([
      { id: 'password-mismatch', fix: { kind: 'restart-together' } },
    ]);
    site.close();
  },
);
