import { describe, expect, it } from 'vitest';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { checkResult } from '../../../source/cli/status/nagios.ts';
import { toDocument, toMeasured, withRunningChange } from '../../../source/cli/status/read-status.ts';
import { withoutMaintenance } from '../../../source/cluster/maintenance.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { formatMetrics } from '../../../source/findings/metrics.ts';
import { type LockView, lockLine } from '../../../source/session/change/lock-view.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { summarizeCluster } from '../../../source/session/overview/summary.ts';
import { installHook } from '../../simulation/world/hook-scripts.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { frame, plain } from '../../support/screens/scenes.ts';

// What somebody sees who only watches while a colleague makes a change.

const [h1 = '', h2 = '', h3 = '', h4 = '', h5 = '', h6 = ''] = addresses(6);
const { openSite, openConsole, drive, confirm, asked, eventually } = memoryTest();

/** Opens a cluster with a console that reads the lock as the dashboard does, and keeps each alarm that it shows. */
async function openWall(options: Parameters<typeof openSite>[0] = {}) {
  const site = await openSite({ peers: 4, ...options });
  const pass = (time: number) => new Promise<void>((resolve) => site.world.after(time, resolve));
  const { session, service, process: clock } = site.connect('wall', { interval: 2_000, hasLabels: true });
  let lock: LockView = { kind: 'free' };
  const readLock = async () => {
    lock = await service.lock();
  };
  const poll = () => void readLock().then(() => clock.after(10_000, poll));
  await pass(30_000);
  poll();
  session.askLockFirst(readLock);

  const screen = () =>
    frame({ model: session.snapshot(), at: { screen: 'dashboard' }, lock: { view: lock } }, 140, 40)
      .map(plain)
      .join('\n');
  const problems = () =>
    collectFindings(session.snapshot().view).filter(({ severity }) => severity !== 'info');
  const before = problems().map(({ key }) => key);
  const alarms = new Set<string>();
  let shown = '';
  session.subscribe(() => {
    for (const { key, id, title } of problems()) if (!before.includes(key)) alarms.add(`${id}: ${title}`);
    const { peers, maintenance } = session.snapshot().view;
    // Drawing is slow, so it waits for news.
    const states = JSON.stringify([maintenance, peers.map(({ state, links }) => [state, links])]);
    if (states === shown || before.length > 0) return;
    shown = states;
    for (const line of screen().split('\n'))
      if (/✖|Check (that|the)/.test(line)) alarms.add(line.replaceAll(/ +/g, ' '));
  });
  const status = async () => {
    const read = await service.lock();
    return { view: withRunningChange(withoutMaintenance(session.snapshot().view), read), lock: read, clock };
  };
  return { site, pass, screen, alarms, status, fault: site.demo.faults.run };
}

type Row = Omit<ChangeRequest, 'reason'> & { readonly site?: Parameters<typeof openSite>[0] };

const changes: Readonly<Record<string, Row>> = {
  add: { kind: 'add-peer', target: h5 },
  'an add of two hosts': { kind: 'add-peer', target: h5, newHosts: [h6] },
  remove: { kind: 'remove-peer', target: h2 },
  replace: { kind: 'replace-peer', target: h2, newHosts: [h5] },
  restart: { kind: 'restart-peer', target: h2 },
  'a restart of one of two peers': { kind: 'restart-peer', target: h2, site: { peers: 2 } },
  'restart --all': { kind: 'restart-all', target: null },
  'restart --together': { kind: 'restart-together', target: null },
  password: { kind: 'password', target: null, args: {} },
  set: { kind: 'set', target: null, args: { settings: ['WEAVE_MTU=1300'] } },
  upgrade: { kind: 'upgrade', target: null, args: { download: '2.9.0' }, site: { scenario: 'old-weave' } },
  'remove-dead': { kind: 'reclaim-peer', target: h4, site: { scenario: 'dead-peer' } },
  adopt: { kind: 'adopt', target: null, site: { scenario: 'not-uniform' } },
  create: { kind: 'bootstrap', target: null, args: {}, site: { scenario: 'fresh-hosts' } },
};

it.each(Object.entries(changes))('shows no alarm during or after %s', async (_, { site, ...request }) => {
  const { alarms, pass, screen } = await openWall(site);
  const console = openConsole();
  const { how } = await drive(await begin(console, { ...request, reason: 'CHG-7' }), { expects: ['*'] });
  await pass(60_000);
  expect({ how, alarms: [...alarms] }).toEqual({ how: 'finished', alarms: [] });
  expect(screen().split('\n')[0]).toContain('✔ healthy');
});

it('advises no adoption while it has yet to read a new host that its config lacks', async () => {
  const site = await openSite({ peers: 3 });
  const { session } = site.connect('wall', { interval: 2_000, configured: [h1, h2, h3] });
  const ids = new Set<string>();
  session.subscribe(() => {
    for (const { id } of collectFindings(session.snapshot().view)) ids.add(id);
  });
  await new Promise<void>((resolve) => site.world.after(30_000, resolve));
  const change = await begin(openConsole(), { kind: 'add-peer', target: h4, newHosts: [h5], reason: '' });
  const isHalfAdded = () => change.snapshot().steps[change.snapshot().run.at]?.id === `launch:${h5}`;
  await drive(change, {
    expects: ['*'],
    onReady: () => void (isHalfAdded() && change.send({ kind: 'pause' })),
  });
  await eventually(() => expect(ids).toContain('list-drift'));
  expect(ids).not.toContain('not-uniform');
});

it('shows a retired cluster as such, to a console that stayed open and to a new one', async () => {
  const { site, alarms, pass, screen } = await openWall({ peers: 3 });
  for (const target of [h2, h3, h1])
    await drive(await begin(openConsole(), { kind: 'remove-peer', target, reason: '' }), { expects: ['*'] });
  await pass(60_000);
  const { session } = site.connect('bob', { interval: 2_000, hasLabels: true, readsAuditLogs: true });
  await pass(30_000);
  const opened = frame({ model: session.snapshot(), at: { screen: 'dashboard' } }, 100, 30)
    .map(plain)
    .join('\n');
  for (const shown of [screen(), opened]) {
    expect(shown.split('\n')[0]).toContain('all hosts were removed');
    expect(shown).not.toContain('may still run it');
    expect(shown).not.toMatch(/✖|half removed|QUORUM|in PEERS again/);
  }
  expect([...alarms]).toEqual([]);
});

it('names a later peer, and offers no new cluster, once all hosts of a config were removed', async () => {
  const site = await openSite({ peers: 2 });
  const make = async (kind: 'add-peer' | 'remove-peer', target: string) =>
    drive(await begin(openConsole(), { kind, target, reason: '' }), { expects: ['*'] });
  await make('add-peer', h3);
  for (const target of [h1, h2]) await make('remove-peer', target);
  site.configured.splice(2);
  const { session } = site.connect('bob', { interval: 2_000, readsAuditLogs: true });
  await new Promise<void>((resolve) => site.world.after(30_000, resolve));
  const [finding] = collectFindings(session.snapshot().view);
  expect(finding).not.toHaveProperty('fix');
  expect(finding).toMatchObject({
    title: 'These hosts have left their cluster',
    because: `Weave runs on none of them. ${h3} was added before, and may still run it.`,
  });
});

describe('on a patch day', () => {
  async function patchDay(hook?: string) {
    const wall = await openWall({ peers: 5 });
    if (hook) installHook(wall.site.demo.testbed.machine('h1'), 'patch', hook);
    const console = openConsole();
    const request = {
      kind: 'restart-all',
      target: null,
      reason: 'CHG-7',
      args: { maintenance: true },
    } as const;
    const change = await begin(console, request);
    const shows = (text: RegExp) => eventually(() => expect(wall.screen()).toMatch(text));
    const switchOff = async (id: string, name: string) => {
      await confirm(change, `stop:${id}`);
      await asked(change, `work:${id}`);
      await wall.fault(`off ${name}`);
      await wall.pass(90_000);
    };
    return { ...wall, console, change, shows, switchOff };
  }

  it('names the host, the person, the reason and the progress in every format', async () => {
    const { change, switchOff, fault, screen, alarms, status } = await patchDay();
    await switchOff(h1, 'h1');
    await fault('boot h1');
    await asked(change, `stop:${h2}`);
    await switchOff(h2, 'h2');
    const work = /anna@desk since \d\d:\d\d UTC: Patch all hosts, host 2 of 5 \(CHG-7\)/;
    expect(screen()).toMatch(work);
    expect(screen()).toMatch(/· h2 in maintenance .*h1 +✔ ready.*h2 +· in maintenance/s);
    expect([...alarms]).toEqual([]);

    const read = await status();
    expect(toDocument(read)).toMatchObject({
      maintenance: { hosts: [h2], who: 'anna@desk', reason: 'CHG-7', position: 'host 2 of 5' },
      findings: [{ id: 'being-changed', severity: 'info', peers: [h2] }],
    });
    const { line, code } = checkResult([{ summary: summarizeCluster(read), view: read.view }]);
    expect([code, statusExitCode(read.view, 'held')]).toEqual([0, 3]);
    expect(line).toMatch(work);
    expect(formatMetrics([toMeasured(read)]).filter((one) => /peer_maintenance.* 1$/.test(one))).toEqual([
      `weave_console_peer_maintenance{cluster="demo-healthy",peer="${h2}"} 1`,
    ]);
  });

  it('gives the headline to a second fault, and names only its host', async () => {
    const { switchOff, fault, pass, screen } = await patchDay();
    await switchOff(h1, 'h1');
    await fault('off h3');
    await pass(15_000);
    expect(screen().split('\n')[0]).toMatch(/[▲✖] (No answer from h3|h3 is down) /);
    await pass(90_000);
    expect(screen()).toMatch(/✖ h3 is down .*━ 1 finding ━/s);
  });

  it('tells of a failed step for as long as it waits for the operator', async () => {
    const { site, console, change, pass, shows, screen, status, alarms } = await patchDay('exit 100');
    await confirm(change, `stop:${h1}`, { group: true });
    await shows(/▲ A step of the change has failed .*h1 +· in maintenance/s);
    const read = await status();
    const { findings } = toDocument(read);
    expect(findings).toMatchObject([{ id: 'being-changed', severity: 'warning', peers: [h1] }]);
    expect(JSON.stringify(findings)).not.toMatch(/planned work|systemctl/);
    expect(checkResult([{ summary: summarizeCluster(read), view: read.view }]).code).toBe(1);
    const failure = /"Run the hook patch on h1.*" has failed, and waits for the operator/;
    expect(lockLine(read.lock, { host: String })).toMatch(failure);
    const model = { ...console.session.snapshot(), view: read.view };
    const lockScreen = frame({ model, at: { screen: 'lock' }, lock: { view: read.lock } }, 140, 40).map(
      plain,
    );
    expect(lockScreen.join('\n')).toMatch(failure);

    installHook(site.demo.testbed.machine('h1'), 'patch', 'true');
    change.send({ kind: 'retry' });
    await asked(change, `patch:${h1}`);
    await pass(15_000);
    expect(screen()).toMatch(/^ \S+ +· h1 in maintenance/);
    expect([...alarms]).toEqual(['being-changed: A step of the change has failed']);
  });

  it('reports a host whose stop was only asked about', async () => {
    const { change, fault, shows } = await patchDay();
    await asked(change, `stop:${h1}`);
    await fault('off h1');
    await shows(/✖ h1 is down/);
  });

  it('reports the stopped host once the lease has ended', async () => {
    const { console, switchOff, shows } = await patchDay();
    await switchOff(h1, 'h1');
    await console.close();
    await shows(/✖ h1 is down/);
  });
});
