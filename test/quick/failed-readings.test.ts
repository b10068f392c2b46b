import { describe, expect, it, onTestFinished } from 'vitest';
import { planPage } from '../../source/change/describe/plan.ts';
import { statusExitCode } from '../../source/cli/exit-code.ts';
import { statusPage } from '../../source/cli/status/page.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { findingChanges } from '../../source/findings/timeline/finding-events.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import { linesOf, openPlan, readPlan, runPlan } from '../system/advice/changes.ts';
import { veil } from '../system/advice/defects.ts';
import { openSite, type Site } from '../system/advice/site.ts';

async function healthySite(): Promise<Site> {
  const site = await openSite('healthy', 4);
  onTestFinished(() => site.close());
  await site.findings();
  return site;
}

const adding = (line: string) => (output: string) => output.replace(/^= clock-ms/m, `${line}\n$&`);
const cutShort = (output: string) => output.slice(0, output.length / 2);

async function look(site: Site) {
  await site.findings();
  const { view } = site.session.snapshot();
  const page = statusPage({ view, lock: { kind: 'free' }, clock: site.clock }).join('\n');
  return { view, page, code: statusExitCode(view, 'free') };
}

/** Makes a change, and returns its last screen. */
async function carryThrough(site: Site, request: Omit<ChangeRequest, 'reason'>): Promise<string> {
  const plan = await site.complete(openPlan(site, { ...request, reason: '' }));
  if (typeof plan === 'string') throw new Error(plan);
  await site.complete(runPlan(site, plan));
  return site.changes.flatMap((change) => linesOf(site, change)).join('\n');
}

describe('a host outside of the cluster', () => {
  it('that was removed as dead is not cured by a failed reading', async () => {
    const site = await healthySite();
    const h3 = site.testbed.machine('h3');
    site.testbed.world.powerOff('h3');
    await site.pass(120_000);
    await carryThrough(site, { kind: 'reclaim-peer', target: h3.host.address });
    h3.files.remove(hostPaths.wants);
    await site.complete(site.faults.run('boot h3'));
    await site.pass(60_000);
    h3.files.write(hostPaths.wants, '');
    const before = await look(site);
    expect(before.page).toContain('h3 can start again with stale data');

    veil(h3, cutShort);
    const { view } = await look(site);
    expect(findingChanges(before.view, view).map(({ text }) => text)).toEqual([]);
    site.reopen();
    await site.pass(10_000);
    const { page, code } = await look(site);
    expect(code, page).toBe(8);
    expect(page).toMatch(/not fully checked\n.*Not checked on \S+: config/s);
  });

  const noDocker = (reason: string) => (output: string) =>
    output
      .replace(/^= (?:container\S*|docker|left-\S+) .*\n/gm, '')
      .replace(/^= clock-ms/m, `! container ${reason}\n! containers unlisted\n$&`);

  it.each<[string, (site: Site) => unknown, number]>([
    ['is switched off', (site) => site.testbed.world.powerOff('h5'), 0],
    ['has no Docker yet', (site) => veil(site.testbed.machine('h5'), noDocker('no-tool docker')), 0],
    ['has Docker stopped', (site) => veil(site.testbed.machine('h5'), noDocker('docker-down')), 0],
    ['has a Docker that fails', (site) => veil(site.testbed.machine('h5'), noDocker('inspect-failed 1')), 8],
    ["can't be read", (site) => veil(site.testbed.machine('h5'), cutShort), 8],
  ])('that is a spare and %s', async (_, arrange, expected) => {
    const site = await healthySite();
    arrange(site);
    await site.pass(30_000);
    const { page, code } = await look(site);
    expect([code, /^\S+: healthy\n/.test(page)], page).toEqual([expected, expected === 0]);
  });
});

/** Changes only the reading for a start, as on a host whose trouble polling doesn't see. */
const forStart = (edit: (output: string) => string) => (output: string) =>
  output.includes('= images-known') ? edit(output) : output;

it.each([
  ['disk space', adding('! disk failed df'), adding('= short-of user-space /var/lib/docker')],
  [
    'trial of the weave script',
    (output: string) => output.replace(/^= trial .*\n/gm, ''),
    adding('= client-proxy /root/.docker/config.json'),
  ],
])("one host's warning doesn't hide another's gap in the %s", async (subject, gap, warning) => {
  const site = await healthySite();
  veil(site.testbed.machine('h2'), forStart(gap));
  veil(site.testbed.machine('h3'), forStart(warning));
  const plan = await site.complete(readPlan(site, { kind: 'restart-all', target: null, reason: '' }));
  if (typeof plan === 'string') throw new Error(plan);
  const { procedure, context } = plan.change.snapshot().run;
  for (const lines of [plan.lines, context ? planPage(procedure, context) : []]) {
    expect(lines.join('\n')).toMatch(/▲ .* on h3 /);
    expect(lines.join('\n')).toContain(`Not checked on h2: ${subject}`);
  }
});

describe("a restart whose record can't be read", () => {
  const withoutRecord = (instead: string) => (output: string) =>
    adding(instead)(output.replace(/^= job\S* .*\n/gm, ''));

  it.each([
    ['since the host is silent', ''],
    ['since the file is unreadable', '! job unreadable /var/lib/weave-console/job'],
    ['since the file is damaged', '= job quux'],
  ])('%s is judged by its result, and nothing is sent twice', async (_, instead) => {
    const site = await healthySite();
    const { host } = site.testbed.machine('h2');
    const oldRouter = host.weaver?.pid;
    veil(site.testbed.machine('h2'), withoutRecord(instead));
    await carryThrough(site, { kind: 'restart-peer', target: host.address });
    expect(host.weaver?.pid).not.toBe(oldRouter);
    expect(site.sent).toHaveLength(1);
  });

  it('is not taken for done on the hosts whose turn is still to come', async () => {
    const site = await healthySite();
    for (const machine of site.testbed.peers) veil(machine, withoutRecord(''));
    await carryThrough(site, { kind: 'restart-all', target: null });
    expect(site.sent.map((line) => line.split(' ')[0])).toEqual(site.testbed.addresses.slice(0, 4));
  });
});
