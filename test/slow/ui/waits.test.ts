import { expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { findingsForPanel } from '../../../source/findings/change-panel.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import type { ConsoleParts } from '../../simulation/console.ts';
import { returnFaults } from '../../simulation/returns/faults.ts';
import { Workloads } from '../../simulation/services/workloads.ts';
import { hookState, installHook } from '../../simulation/world/hook-scripts.ts';
import type { Host } from '../../simulation/world/host.ts';
import { begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { steadyScreen } from '../../support/screens/steady-screen.ts';

const [h1, h2, h4, moved] = ['10.0.0.1', '10.0.0.2', '10.0.0.4', '10.0.1.2'];
const { openSite, openConsole, drive, confirm, asked, eventually } = memoryTest();

/** Opens a console on three peers, of which h2 has both hooks. */
async function open(parts?: Partial<ConsoleParts>) {
  const site = await openSite({ peers: 3, spares: 1, addressOf: (n) => `10.0.0.${n}` });
  const host = site.hosts[1] as Host;
  for (const name of ['before-stop', 'after-start']) installHook(host.machine, name);
  const routes = site.newRoutes();
  const console = openConsole('anna', { routes, ...parts });
  const panelOf = (change: ActiveChange) => {
    const { run, steps, now, log } = change.snapshot();
    const options = { log, ...findingsForPanel(console.session.snapshot(), run) };
    const { kind, title, lines, actions } = describeChange(run, steps, now, options);
    const keys = actions.map(({ action }) => action);
    return `${kind} ${title}: ${lines.map(({ text }) => text).join(' ')} [${keys}]`;
  };
  return {
    site,
    host,
    routes,
    console,
    panelOf,
    fault: site.demo.faults.run,
    pass: (time: number) => new Promise<void>((resolve) => site.world.after(time, resolve)),
    shows: (change: ActiveChange, text: RegExp) => eventually(() => expect(panelOf(change)).toMatch(text)),
    lastHook: () => hookState(host.machine).calls.at(-1),
    stopForWork: async (target = h2) => {
      const change = await begin(console, {
        kind: 'restart-peer',
        target,
        reason: '',
        args: { maintenance: true },
      });
      await confirm(change, 'stop');
      await asked(change, 'work');
      return change;
    },
  };
}

const golden = (text: string, name: string) =>
  expect(text).toMatchFileSnapshot(`../../golden/screens/wait-${name}-80x24.txt`);

it.each(['give-up', 'go-on-without'] as const)(
  'leads to the move of a host with a new address, which runs its after-start: %s',
  async (kind) => {
    const { host, console, stopForWork, fault, shows, panelOf, lastHook } = await open();
    const change = await stopForWork();
    returnFaults['return-moved'](host);
    await fault('reboot h2');
    await shows(change, /^warning.*h2 is back.*h2 is now at 10\.0\.1\.2.*\[move,/);
    await golden(steadyScreen(console, change), 'moved');
    change.send({ kind, hosts: [h2] });
    await change.ended;
    expect(panelOf(change)).toMatch(/run its hook after-start.*move 10\.0\.0\.2 10\.0\.1\.2.*\[move,/);
    expect(panelOf(change)).not.toMatch(/dead|been stopped|not seen back|systemctl start/);

    const args = { host: h2, address: moved };
    const move = await begin(console, { kind: 'move-peer', target: null, reason: '', args });
    await drive(move);
    expect([panelOf(move), lastHook()]).toMatchObject([/^good done/, { name: 'after-start', code: 0 }]);
  },
);

it.each([
  ['return-rekeyed', /h2 is back.*The host key of h2 has changed.*ssh-keygen -R/],
  ['return-refusing', /did not let us log in.*authorized_keys/],
  ['return-booting', /System is booting up/],
] as const)('names why a host that is back takes no login, and then goes on: %s', async (verb, cause) => {
  const { host, console, stopForWork, fault, shows, panelOf, lastHook } = await open();
  const change = await stopForWork();
  returnFaults[verb](host, 90_000);
  await fault('reboot h2');
  await shows(change, cause);
  expect(panelOf(change)).toMatch(/^warning rebooting: action needed(?!.*No action).*\[check,/);
  if (verb === 'return-rekeyed') await golden(steadyScreen(console, change), 'host-key');
  await change.ended;
  expect(lastHook()).toMatchObject({ name: 'after-start', code: 0 });
});

it('neither alarms nor reassures while nothing is heard of a rebooting host', async () => {
  const { stopForWork, fault, shows, pass, panelOf } = await open();
  const change = await stopForWork();
  await fault('off h2');
  await shows(change, /^busy rebooting.*No action needed/);
  await pass(50_000);
  expect(panelOf(change)).toMatch(/^busy rebooting(?!.*No action)/);
});

it('announces the reboot of the jump host, and takes it for no lost majority', async () => {
  const jump = [{ host: h1, port: 22, user: 'root' }];
  const { routes, console, stopForWork, fault, shows, pass, panelOf } = await open({
    settingsOf: () => ({ jump }),
  });
  const request = { kind: 'restart-peer', target: h1, reason: '' } as const;
  await console.service.prepare(h1);
  const params = await console.service.resolveParams(request.kind, { maintenance: true });
  const plan = console.service.plan({ ...request, params });
  if (!plan.ok) throw new Error(plan.why);
  await shows(plan.maintenance, /Jump host +h1: SSH goes through it/);
  plan.maintenance.send({ kind: 'pause' });

  const change = await stopForWork(h1);
  const seen = new Set<string>();
  change.subscribe(() => seen.add(panelOf(change)));
  for (const route of routes) route.cut(60_000);
  await fault('off h1');
  await shows(change, /^busy rebooting.*through h1, the jump host/);
  await pass(50_000);
  await fault('boot h1');
  await change.ended;
  expect([...seen].filter((text) => /^(warning|bad)|majority/.test(text))).toEqual([]);
});

it.each([
  ['a reboot', { maintenance: true }],
  ['a restart', {}],
])('names an application that keeps crashing behind after-start, after %s', async (_, args) => {
  const { site, host, console, fault, shows, pass } = await open();
  const workloads = new Workloads(site.world);
  const shop = { name: 'shop', traits: ['policy'] } as const;
  const happen = (verb: 'service' | 'crash-replica') =>
    workloads.happen(
      { verb, lasts: 90_000, text: '', trigger: '', delay: 0, who: '', hosts: [] },
      shop,
      host,
    );
  happen('service');
  installHook(host.machine, 'after-start', 'await service');
  await pass(5_000);
  const change = await begin(console, { kind: 'restart-peer', target: h2, reason: '', args });
  await confirm(change, 'stop', { sabotage: () => site.world.after(1_000, () => happen('crash-replica')) });
  if ('maintenance' in args) await asked(change, 'work').then(() => fault('reboot h2'));
  await shows(change, /^warning.*after-start on h2.*container shop-2 on h2 keeps failing(?!.*No action)/);
  await drive(change, { expects: ['*'] });
});

it('says that the hook of a new host may be waiting for its containers', async () => {
  const { site, console, shows } = await open();
  installHook((site.hosts[3] as Host).machine, 'after-start', 'sleep 90');
  const change = await begin(console, { kind: 'add-peer', target: h4, reason: '' });
  const driven = drive(change, { expects: ['*'] });
  await shows(change, /^warning.*h4 has no containers yet\. The hook may be waiting for them/);
  await driven;
});

it('says that a host is still drained after a power cut in its drain, and puts it back', async () => {
  const { host, console, fault, shows, pass, lastHook } = await open();
  installHook(host.machine, 'before-stop', 'sleep 300');
  const change = await begin(console, { kind: 'restart-peer', target: h2, reason: '' });
  await confirm(change, 'stop');
  await pass(10_000);
  await fault('reboot h2');
  await shows(change, /h2 has rebooted, and is still drained/);
  await golden(steadyScreen(console, change), 'still-drained');
  await pass(20_000);
  change.send({ kind: 'pause' });
  await change.ended;
  expect(lastHook()).toMatchObject({ name: 'after-start', code: 0 });
});
