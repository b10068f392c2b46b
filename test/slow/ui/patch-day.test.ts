import { expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { runWorkload } from '../../../source/demo/workload.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { steadyScreen } from '../../support/screens/steady-screen.ts';

const [h1 = '', h2 = '', h3 = ''] = addresses(3);
const { openSite, openConsole, drive, confirm, asked, eventually } = memoryTest();

/** Begins a patch day of hosts that have applications by unit, proxy, `weave attach` and plugin. */
async function patchDay(peers = 3) {
  const site = await openSite({ scenario: 'applications', peers });
  for (const { world, host } of site.demo.testbed.peers) runWorkload(world, host, 4);
  const pass = (time: number) => new Promise<void>((resolve) => site.world.after(time, resolve));
  await pass(600_000);
  const console = openConsole();
  const change = await begin(console, {
    kind: 'restart-all',
    target: null,
    reason: 'CHG-77',
    args: { maintenance: true },
  });
  const panel = () => {
    const { run, steps, now, ...options } = change.snapshot();
    const { kind, title, lines } = describeChange(run, steps, now, options);
    return `${kind} ${title}: ${lines.map(({ text }) => text).join(' ')}`;
  };
  await asked(change, `stop:${h1}`);
  const seen = new Set<string>();
  change.subscribe(() => seen.add(panel()));
  return {
    site,
    change,
    pass,
    seen,
    fault: site.demo.faults.run,
    screen: (columns?: number, rows?: number) => steadyScreen(console, change, columns, rows),
    shows: (text: RegExp) => eventually(() => expect(panel()).toMatch(text)),
    alarms: () =>
      [...seen].filter((text) => /^(warning|bad|unknown)|may have been stopped|is down/.test(text)),
    detached: () =>
      site.demo.testbed.peers.flatMap(({ host }) =>
        host.containers.flatMap(({ link, name }) => (link === 'ok' ? [] : name)),
      ),
    stop: async (host: string) => {
      await confirm(change, `stop:${host}`);
      await asked(change, `work:${host}`);
    },
  };
}

it('goes through an unannounced reboot, an announced one and other work, without an alarm', async () => {
  const { change, stop, fault, shows, screen, alarms, detached, seen } = await patchDay();
  await stop(h1);
  const screens = new Map([['work-80x24', screen()]]);
  await fault('reboot h1');
  await asked(change, `containers:${h1}`);
  screens.set('containers-80x24', screen());
  await confirm(change, `containers:${h1}`);

  await stop(h2);
  await confirm(change, `work:${h2}`);
  await fault('off h2');
  await shows(/^busy rebooting/);
  screens.set('rebooting-80x24', screen());
  screens.set('rebooting-140x40', screen(140, 40));
  await fault('boot h2');
  await confirm(change, `containers:${h2}`);

  await stop(h3);
  change.send({ kind: 'work-done' });
  await drive(change, { confirmsGroups: true });
  expect([alarms(), detached()]).toEqual([[], []]);
  expect([...seen].slice(-2)).toEqual([
    expect.stringMatching(/^busy releasing the lock/),
    expect.stringMatching(/^good done.*Patch or reboot h1 h2 h3(?!.*Skipped)/),
  ]);
  for (const [name, text] of screens)
    await expect(text).toMatchFileSnapshot(`../../golden/screens/patch-day-${name}.txt`);
});

it('says beside the ticket how many hosts have no room in the list', async () => {
  const { stop, screen } = await patchDay(12);
  await stop(h1);
  expect(screen()).toMatch(/─ CHG-77, \d+ hosts not shown ─/);
});

it('takes a reboot during the stop for a power cut, and not for the work', async () => {
  const { site, change, fault } = await patchDay();
  const unsubscribe = change.subscribe(() => {
    const { phases, at } = change.snapshot().run;
    if (phases[at]?.phase !== 'running') return;
    unsubscribe();
    site.world.after(500, () => void fault('reboot h1'));
  });
  await confirm(change, `stop:${h1}`);
  await eventually(() => {
    const { run, steps } = change.snapshot();
    expect([steps[run.at]?.id, run.phases[run.at]?.phase]).toEqual([`work:${h1}`, 'blocked']);
  });
});

it('warns of a host that stays away, and takes no word for its work meanwhile', async () => {
  const { change, stop, fault, shows, pass, alarms, screen } = await patchDay();
  await stop(h1);
  await fault('off h1');
  await shows(/^busy rebooting/);
  change.send({ kind: 'work-done' });
  await pass(540_000);
  expect(alarms()).toEqual([]);
  await shows(/^warning.*more than 10 min/);
  expect(screen()).toContain('go on without h1');
});

it('shows that another host is down during a reboot', async () => {
  const { stop, fault, pass, screen } = await patchDay(5);
  await stop(h1);
  await fault('off h1');
  await fault('off h3');
  await pass(45_000);
  expect(screen()).toMatch(/h1 +rebooting.*h3 +✖ down/s);
});

it('stays calm while the lock of two peers lacks the rebooting one', async () => {
  const { change, stop, fault, shows } = await patchDay(2);
  await stop(h1);
  await fault('off h1');
  await shows(/^busy rebooting.*The lock needs h1/);
  await fault('boot h1');
  await asked(change, `containers:${h1}`);
});

it('leaves the containers alone if their step is skipped, and ends with that problem', async () => {
  const { change, stop, fault, detached } = await patchDay();
  await stop(h1);
  await fault('reboot h1');
  await asked(change, `containers:${h1}`);
  await drive(change, { skips: /^(containers|stop)/, expects: ['*'] });
  expect([detached(), buildChangeRecord(change.snapshot().log)?.problems?.kind]).toEqual([
    ['db-1', 'cache-1', 'report-1'],
    'containers',
  ]);
});

// With the start of the plan and the key that leaves the last screen, that makes seven keys.
it.each(['healthy', 'applications'] as const)(
  'asks once for each of five hosts on a calm day: %s',
  async (scenario) => {
    const site = await openSite({ scenario });
    const change = await begin(openConsole(), {
      kind: 'restart-all',
      target: null,
      reason: '',
      args: { maintenance: true },
    });
    const questions = new Set<string>();
    const { how } = await drive(change, {
      confirmsGroups: true,
      waits: (step) => step.startsWith('work:'),
      onReady: (step) => {
        if (questions.has(step)) return;
        questions.add(step);
        if (step.startsWith('work:')) void site.demo.faults.run(`reboot h${step.at(-1)}`);
      },
    });
    const keys = change.snapshot().log.filter(({ kind }) => kind === 'acknowledged' || kind === 'said');
    const confirmed = [...questions].filter((step) => !step.startsWith('work:'));
    expect([how, keys, confirmed]).toEqual(['finished', [], addresses(5).map((id) => `stop:${id}`)]);
  },
);
