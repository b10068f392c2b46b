import { expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { stepCommand } from '../../../source/change/engine/preconditions.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { runWorkload } from '../../../source/demo/workload.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { hookState, installHook } from '../../simulation/world/hook-scripts.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { steadyScreen } from '../../support/screens/steady-screen.ts';

const [h1 = '', h2 = '', h3 = ''] = addresses(3);
const { openSite, openConsole, drive, confirm, asked, eventually } = memoryTest();

const phaseOf = (change: ActiveChange) => {
  const { run, steps } = change.snapshot();
  return `${steps[run.at]?.id} ${run.ended?.how ?? run.phases[run.at]?.phase}`;
};

function panelOf(change: ActiveChange): string {
  const { run, steps, now, ...options } = change.snapshot();
  return describeChange(run, steps, now, options)
    .lines.map(({ text }) => text.trim())
    .join(' ');
}

/** Begins a patch day. Each host has the hook unless it is `byHand`, and those in `reboots` get a new kernel. */
async function patchDay({ peers = 3, reboots = 'h2', byHand = '', hook = ['sleep 40'] } = {}) {
  const site = await openSite({ scenario: 'applications', peers });
  const { testbed } = site.demo;
  for (const machine of testbed.peers) {
    const { world, host, files } = machine;
    runWorkload(world, host, 4);
    for (const name of ['before-stop', 'after-start']) installHook(machine, name);
    if (!byHand.includes(host.id)) installHook(machine, 'patch', ...hook);
    if (!reboots.includes(host.id)) continue;
    files.write(hostPaths.nextKernel, '6.1.0-41-amd64\n');
    files.write(hostPaths.rebootRequired, '');
  }
  await new Promise<void>((resolve) => site.world.after(600_000, resolve));
  const console = openConsole();
  const change = await begin(console, {
    kind: 'restart-all',
    target: null,
    reason: '',
    args: { maintenance: true },
  });
  await asked(change, `stop:${h1}`);
  const perHost = (count: (machine: (typeof testbed.peers)[number]) => number) => testbed.peers.map(count);
  const bootsBefore = perHost(({ host }) => host.boots.length);
  return {
    site,
    console,
    change,
    runs: () => perHost((machine) => hookState(machine).calls.filter(({ name }) => name === 'patch').length),
    reboots: () =>
      perHost(({ host }) => host.boots.length).map((count, at) => count - (bootsBefore[at] ?? 0)),
    reaches: (place: string, of = change) => eventually(() => expect(phaseOf(of)).toBe(place)),
    screen: () => steadyScreen(console, change),
    work: (of = change) => buildChangeRecord(of.snapshot().log)?.work,
    undo: (of = change) => buildChangeRecord(of.snapshot().log)?.undo.map(({ text }) => text),
  };
}

async function resume({ service }: TestConsole): Promise<ActiveChange> {
  await eventually(async () => expect((await service.lock()).kind).toBe('left-behind'));
  const lock = await service.lock();
  const resumed = lock.kind === 'left-behind' ? await service.resume(lock.record) : null;
  if (!resumed?.ok) throw new Error(resumed?.why);
  return resumed.maintenance;
}

it('patches five hosts on two answers, and reboots those that ask for it', async () => {
  const { change, runs, reboots, reaches, screen, work, undo } = await patchDay({
    peers: 5,
    reboots: 'h1 h3 h4',
  });
  const screens = new Map([['question', screen()]]);
  expect(screen()).not.toContain('without asking');
  await confirm(change, `stop:${h1}`, { group: true });
  await reaches(`patch:${h1} verifying`);
  screens.set('running', screen());
  await reaches(`stop:${h2} ready`);
  screens.set('rest', screen());
  await confirm(change, `stop:${h2}`, { group: true, rest: true });
  await change.ended;
  expect([phaseOf(change), runs(), reboots()]).toEqual([
    'undefined finished',
    [1, 1, 1, 1, 1],
    [1, 0, 1, 1, 0],
  ]);
  expect(work()).toEqual([
    'h1 h3 h4: patched by the hook, rebooted, kernel 6.1.0-40-amd64 to 6.1.0-41-amd64',
    'h2 h5: patched by the hook, not rebooted, kernel 6.1.0-40-amd64 as before',
  ]);
  expect(undo()).toEqual(['Take the update back with the package manager of h1 h2 h3 h4 h5.']);
  for (const [name, text] of screens)
    await expect(text).toMatchFileSnapshot(`../../golden/screens/patch-hook-${name}-80x24.txt`);
});

it('gives a reboot that is not due yet as a line that can be pasted', async () => {
  const { run, steps } = (await patchDay()).change.snapshot();
  const reboot = steps.find(({ stage }) => stage === 'reboot');
  expect(reboot && run.context && stepCommand(reboot, run.context)?.says).toBe(
    '[ ! -e /run/reboot-required ] || systemctl reboot',
  );
});

/** Lets the hook of h2 fail after all hosts were confirmed. */
async function failedOnSecondHost() {
  const day = await patchDay();
  const second = day.site.demo.testbed.machine('h2');
  installHook(second, 'patch', 'echo no space left', 'exit 100');
  await confirm(day.change, `stop:${h1}`, { group: true });
  await day.reaches(`stop:${h2} ready`);
  await confirm(day.change, `stop:${h2}`, { group: true, rest: true });
  await day.reaches(`patch:${h2} failed`);
  return { ...day, second };
}

it('stops at a hook that fails, with the host drained and not rebooted, and runs it again only when told to', async () => {
  const { change, second, runs, reboots, reaches } = await failedOnSecondHost();
  expect(panelOf(change)).toMatch(
    /exit code 100\..*\/var\/lib\/weave-console\/patch\.log.*Weave was not started again/,
  );
  expect([runs(), reboots(), hookState(second).calls.at(-1)?.name]).toEqual([[1, 1, 0], [0, 0, 0], 'patch']);

  installHook(second, 'patch');
  change.send({ kind: 'retry' });
  await confirm(change, `patch:${h2}`, { group: true });
  await reaches(`stop:${h3} ready`);
  expect([runs(), reboots()]).toEqual([
    [1, 2, 0],
    [0, 1, 0],
  ]);
});

it('lets a person do the work of a hook that has failed', async () => {
  const { change, reboots, work } = await failedOnSecondHost();
  change.send({ kind: 'skip', reason: 'by hand' });
  await asked(change, `work:${h2}`);
  change.send({ kind: 'work-done' });
  expect((await drive(change, { confirmsGroups: true })).how).toBe('finished');
  expect([reboots(), work()?.[1]]).toEqual([
    [0, 0, 0],
    'h2: worked on by hand, not rebooted, kernel 6.1.0-40-amd64 as before',
  ]);
});

it('tells a colleague who finishes how to undo the hook wherever it ran, even if it failed', async () => {
  const { console, change, undo, reaches } = await failedOnSecondHost();
  change.send({ kind: 'skip', reason: 'by hand' });
  await asked(change, `work:${h2}`);
  change.send({ kind: 'work-done' });
  await reaches(`start:${h2} ready`);
  await confirm(change, `start:${h2}`, { group: true });
  await reaches(`stop:${h3} ready`);
  await console.close();
  const resumed = await resume(openConsole('ben'));
  expect((await drive(resumed, { confirmsGroups: true })).how).toBe('finished');
  expect(undo(resumed)).toEqual(['Take the update back with the package manager of h1 h2 h3.']);
});

it('waits for a person on a host without the hook', async () => {
  const { change, reaches, runs } = await patchDay({ byHand: 'h3' });
  await confirm(change, `stop:${h1}`, { group: true });
  await reaches(`stop:${h2} ready`);
  await confirm(change, `stop:${h2}`, { group: true, rest: true });
  await reaches(`stop:${h3} ready`);
  await confirm(change, `stop:${h3}`);
  await asked(change, `work:${h3}`);
  expect(runs()).toEqual([1, 1, 0]);
});

it.each([
  ['passes', 'exit 0', `work:${h1} ready`, /^Reboot h1\?/],
  ['fails', 'exit 3', `patch:${h1} failed`, /exit code 3\./],
])(
  'a colleague who resumes takes the result of a hook that still runs, and %s',
  async (_, end, place, text) => {
    const hook = ['sleep 120', end];
    const { console, change, reaches, runs, reboots } = await patchDay({ reboots: 'h1', hook });
    await confirm(change, `stop:${h1}`, { group: true });
    await reaches(`patch:${h1} verifying`);
    await console.close();

    const resumed = await resume(openConsole('ben'));
    await reaches(`patch:${h1} verifying`, resumed);
    await reaches(place, resumed);
    expect([runs(), reboots(), panelOf(resumed)]).toEqual([
      [1, 0, 0],
      [0, 0, 0],
      expect.stringMatching(text),
    ]);
  },
);

it('takes a power cut during the hook for no result', async () => {
  const { site, change, reaches, runs } = await patchDay();
  await confirm(change, `stop:${h1}`, { group: true });
  await reaches(`patch:${h1} verifying`);
  await site.demo.faults.run('reboot h1');
  await reaches(`patch:${h1} failed`);
  expect([runs(), panelOf(change)]).toEqual([[1, 0, 0], expect.stringContaining('may be half done')]);
  // The boot may have started it.
  expect(panelOf(change)).not.toContain('not started');
});

it('does not reboot a host on which the update has left weave unable to start', async () => {
  const { site, change, reaches, reboots } = await patchDay({ reboots: 'h1' });
  await confirm(change, `stop:${h1}`, { group: true });
  await reaches(`patch:${h1} verifying`);
  await site.demo.faults.run('upgrade h1');
  await reaches(`work:${h1} blocked`);
  expect(reboots()).toEqual([0, 0, 0]);
});
