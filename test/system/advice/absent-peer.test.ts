import { describe, expect, it } from 'vitest';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { statusPage } from '../../../source/cli/status/page.ts';
import { withRunningChange } from '../../../source/cli/status/read-status.ts';
import { aRecord } from '../../support/lock/lock-record.ts';
import { openPlan, type Plan, readPlan, runPlan } from './changes.ts';
import { adviceOfFinding, followAndWait } from './follow.ts';
import { openSite, type Site } from './site.ts';
import { changeByCommand } from './starts.ts';

const withoutPower = async (...hosts: readonly string[]): Promise<Site> => {
  const site = await openSite('healthy');
  for (const host of hosts) site.testbed.world.powerOff(host);
  await site.pass(120_000);
  return site;
};

/** Runs a change with no skip or override, and returns all its warnings and its record. */
const runChange = async (site: Site, command: string) => {
  const plan = (await site.complete(openPlan(site, changeByCommand(site, command)))) as Plan;
  expect(plan.blocks).toEqual([]);
  const late = await site.complete(runPlan(site, plan));
  const record = buildChangeRecord(site.changes.at(-1)?.snapshot().log ?? []);
  return { warnings: [...plan.lines.filter((line) => line.startsWith('▲')), ...late], record };
};

const problems = async (site: Site) => (await site.findings()).filter(({ id }) => id !== 'traffic-unproved');

describe('while h4 is off', () => {
  it.each([
    { command: 'add h6', needs: 'add h6 to PEERS', thenOff: [] },
    { command: 'remove h3', needs: 'remove h3 from PEERS', thenOff: [] },
    { command: 'remove h2', needs: 'remove h2 from PEERS', thenOff: ['h2'] },
    { command: 'replace h3 h6', needs: 'replace h3 with h6 in PEERS', thenOff: [] },
  ])(
    '$command warns once, and one finding completes it when h4 is back',
    async ({ command, needs, thenOff }) => {
      const site = await withoutPower('h4');
      const { warnings, record } = await runChange(site, command);
      expect(warnings.filter((text) => text.includes('h4'))).toHaveLength(1);
      expect(record?.result).toBe('done');
      expect(record?.steps.filter(({ wasSkipped }) => wasSkipped)).toEqual([]);
      expect(record?.remaining).toEqual([`When h4 is back, ${needs} there: weave-console sync`]);

      for (const host of thenOff) site.testbed.world.powerOff(host);
      site.testbed.machine('h4').reboot();
      await site.pass(180_000);
      const findings = await problems(site);
      expect(findings).toMatchObject([{ title: 'PEERS differs on h4', fix: { kind: 'align' } }]);
      for (const finding of findings) await followAndWait(site, adviceOfFinding(site, finding));
      expect(await problems(site)).toEqual([]);
      site.close();
    },
  );

  it.each([
    { command: 'restart h2', alsoOff: [] },
    { command: 'sync h1', alsoOff: [] },
    { command: 'remove-dead h5', alsoOff: ['h5'] },
    { command: 'replace h5 h6', alsoOff: ['h5'] },
  ])('$command ends after one warning of it', async ({ command, alsoOff }) => {
    const site = await withoutPower('h4', ...alsoOff);
    const { warnings, record } = await runChange(site, command);
    expect(warnings.filter((text) => text.includes('h4'))).toEqual([expect.stringMatching(/^▲/)]);
    expect(record?.result).toBe('done');
    site.close();
  });

  it('a plan that is blocked by the new host gives one reason, and does not blame h4', async () => {
    const site = await withoutPower('h4');
    await site.complete(site.testbed.machine('h6').stopDocker());
    const plan = (await site.complete(readPlan(site, changeByCommand(site, 'add h6')))) as Plan;
    expect(plan.blocks.map(({ check }) => check)).toEqual(['docker']);
    expect(plan.lines.join('\n')).not.toContain('h4');
    site.close();
  });

  it.each(['restart --all', 'restart h4'])(
    '%s gives one reason, and does not advise a removal',
    async (command) => {
      const site = await withoutPower('h4');
      const plan = (await site.complete(readPlan(site, changeByCommand(site, command)))) as Plan;
      expect(plan.blocks).toHaveLength(1);
      expect(plan.lines).toContain('The cause may be this finding: h4 is down.');
      expect(plan.lines.join('\n')).not.toContain('remove-dead');
      site.close();
    },
  );
});

it.each(['remove h4', 'reset h4', 'restart --together'])(
  '%s advises to fix SSH, and no removal, if only SSH to h4 fails',
  async (command) => {
    const site = await openSite('healthy');
    await site.complete(site.faults.run('mute h4'));
    await site.pass(120_000);
    const plan = (await site.complete(readPlan(site, changeByCommand(site, command)))) as Plan;
    expect(plan.lines.join('\n')).toContain('still see it, so it is alive: fix SSH first.');
    expect(plan.lines.join('\n')).not.toContain('remove-dead');
    site.close();
  },
);

it('a peer whose weave is only stopped gets the new PEERS with the others', async () => {
  const site = await openSite('stopped-peer');
  const { warnings, record } = await runChange(site, 'add h6');
  expect(warnings).toHaveLength(1);
  expect(record).toMatchObject({ result: 'done', remaining: [] });
  expect(await problems(site)).toMatchObject([{ title: 'Weave is stopped on h5' }]);
  site.close();
});

it('status begins with a running change, and only notes the lists that it has yet to write', async () => {
  const site = await withoutPower('h4');
  await runChange(site, 'add h6');
  site.testbed.machine('h4').reboot();
  await site.pass(180_000);
  await site.findings();
  const pageWhileAdding = (target = '') => {
    const record = aRecord({ procedure: 'add-peer', target });
    const lock = { kind: 'held', record, whose: 'other', evidence: [] } as const;
    return statusPage({
      view: withRunningChange(site.session.snapshot().view, lock),
      lock,
      clock: site.clock,
    });
  };
  const page = pageWhileAdding(site.configured[5]);
  expect(page[0]).toMatch(/: change in progress, add h6: .*; h6 in maintenance/);
  expect(page).toContain('note: PEERS differs on h4');
  expect(pageWhileAdding('10.0.0.99')).toContain('warning: PEERS differs on h4');
  site.close();
});
