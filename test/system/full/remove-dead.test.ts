import { beforeEach, describe, expect, it } from 'vitest';
import { collectFindings } from '../../../source/findings/index.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import type { Human } from '../../support/change/change-driver.ts';
import { fileOn } from '../../support/change/change-site.ts';
import { expectDeadRemoved } from '../../support/change/change-state.ts';
import { addresses, begin, run, unfinished } from '../../support/change/change-test.ts';
import type { MemorySite } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive, eventually } = memoryTest();
const three = addresses(3);
const [h1, h2, h3 = ''] = three;
const request = { kind: 'reclaim-peer', target: h3, reason: 'T-1' } as const;
const human: Human = { expects: ['name', 'said'] };

let site: MemorySite;
let name = '';
beforeEach(async () => {
  site = await openSite({ scenario: 'dead-peer', peers: 3 });
  name = site.demo.testbed.machine('h3').host.bridge ?? '';
});

/** rmpeer runs once, on one host. */
const commands = () => [
  `${h1} weave rmpeer ${name}`,
  ...[h1, h2].map((address) => `${address} weave forget ${h3}`),
];

/** Pauses at a step, and has a colleague force the lock open. */
const abandonAt = async (paused: string, ben: TestConsole): Promise<void> => {
  const change = await begin(openConsole('anna'), request);
  await drive(change, {
    ...human,
    onReady: (step) => {
      if (step === paused) change.send({ kind: 'pause' });
    },
  });
  await unfinished(ben);
  await eventually(async () => {
    const shown = await ben.service.lock();
    expect(
      'record' in shown && shown.record !== null
        ? (await ben.service.breakLock(shown, shown.record.id.slice(0, 6), 'given up')).ok
        : null,
    ).toBe(true);
  });
};

describe('removing a dead peer', () => {
  it('gives its addresses to one other peer, and marks it as removed on all', async () => {
    expect(await run(openConsole(), request, human)).toMatchObject({
      how: 'finished',
      uncertain: [],
      retried: [],
      already: ['disable', 'disable-again'],
    });
    expect(site.done).toEqual(commands());
    await expectDeadRemoved(site, three, h3, name);
  });

  it('never sends rmpeer twice, also when the SSH connection breaks while it runs', async () => {
    site.onRunning.add((_, command) => {
      if (command === 'weave-rmpeer') void site.demo.faults.run('drop h1');
    });
    const done = await run(openConsole(), request, { ...human, lookFor: 60_000 });
    expect(done).toMatchObject({ how: 'finished', retried: [] });
    expect(done.uncertain).toHaveLength(1);
    expect(site.done).toEqual(commands());
    await expectDeadRemoved(site, three, h3, name);
  });

  it('can start again after one was abandoned before rmpeer', async () => {
    const ben = openConsole('ben');
    await abandonAt('rmpeer', ben);
    expect(site.done).toEqual([]);
    expect(await run(ben, request, human)).toMatchObject({ how: 'finished', uncertain: [], retried: [] });
    expect(site.done).toEqual(commands());
    for (const host of [h1 ?? '', h2 ?? '']) {
      const marks = fileOn(site, host, 'var/lib/weave-console/reclaimed') ?? '';
      expect(marks.match(/ (?:marked|begun)$/gm)).toEqual([' marked', host === h1 ? ' begun' : ' marked']);
    }
  });

  it('does only what is left if it starts again after rmpeer', async () => {
    const ben = openConsole('ben');
    await abandonAt(`list:${h1}`, ben);
    const done = await run(ben, request, human);
    expect(done).toMatchObject({ how: 'finished', already: expect.arrayContaining(['rmpeer']) });
    expect(site.done).toEqual(commands());
    await expectDeadRemoved(site, three, h3, name);
  });
});

it('takes back the addresses of the old name of a reinstalled host, also if a colleague resumes', async () => {
  const machine = site.demo.testbed.machine('h3');
  site.demo.testbed.world.wipe('h3');
  machine.host.machineId = 'f'.repeat(32);
  site.demo.testbed.world.boot('h3');
  const [anna, ben] = [openConsole(), openConsole('ben')];
  const titles = () => collectFindings(ben.session.snapshot().view).map(({ title }) => title);
  await eventually(() => expect(titles()).toEqual(['An old name of h3 owns addresses']));
  const change = await begin(anna, { ...request, target: name });
  await drive(change, { onReady: (step) => step === 'rmpeer' && change.send({ kind: 'pause' }) });
  const resumed = await ben.service.resume(await unfinished(ben));
  if (!resumed.ok) throw new Error(resumed.why);
  expect((await drive(resumed.maintenance, human)).how).toBe('finished');
  expect(site.done).toEqual([`${h1} weave rmpeer ${name}`]);
  await eventually(() => expect(titles()).toEqual([]));
});
