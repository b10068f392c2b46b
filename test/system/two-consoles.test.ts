import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { listJournals, loadJournal } from '../../source/disk/journal.ts';
import { serializeRecord } from '../../source/lock/record.ts';
import { drive } from '../support/change/change-driver.ts';
import { runConsole } from '../support/change/change-site.ts';
import { environmentOf, expectRemoved } from '../support/change/change-state.ts';
import { addresses, begin, changeTest, resume, unfinished } from '../support/change/change-test.ts';
import { memoryTest } from '../support/change/memory-test.ts';
import { aRecord } from '../support/lock/lock-record.ts';
import { runCli } from '../support/program/cli.ts';
import { fullOnly } from '../support/runner/depth.ts';

const { openSite, openConsole } = changeTest();
const inMemory = memoryTest();
const three = addresses(3);
const [, h2 = '', h3 = '', h4 = ''] = addresses(4);
const removal = { kind: 'remove-peer', target: h2, reason: 'T-5' } as const;
const addition = { kind: 'add-peer', target: h4, reason: '' } as const;

it('refuses a second change and names who holds the lock; a paused change can be resumed', async () => {
  const site = await inMemory.openSite({ peers: 3 });
  const change = await begin(inMemory.openConsole('anna'), removal);
  const ben = inMemory.openConsole('ben');
  const holder = {
    kind: 'held',
    record: {
      who: 'anna@desk',
      procedure: 'remove-peer',
      target: h2,
      step: { index: 3, of: 12, id: 'disable', sent: 'nothing' },
    },
  };
  await inMemory.eventually(async () => expect(await ben.service.lock()).toMatchObject(holder));
  expect(await ben.service.begin(addition)).toMatchObject({
    ok: false,
    why: 'The cluster could not be locked.',
    lock: holder,
  });
  const pause = (step: string) => {
    if (step === 'reset') change.send({ kind: 'pause' });
  };
  expect(await inMemory.drive(change, { onReady: pause })).toMatchObject({ how: 'paused' });
  // The command of this step was never sent, so its result isn't unknown.
  const resumed = await resume(inMemory.openConsole('dora'));
  const { run, steps } = resumed.snapshot();
  expect([steps[run.at]?.id, run.phases[run.at]?.phase]).toEqual(['reset', 'checking']);
  resumed.send({ kind: 'pause' });
  await resumed.ended;
  for (const machine of site.demo.testbed.peers)
    machine.files.write('etc/sysconfig/weave', environmentOf([...three, h4]));
  const carl = inMemory.openConsole('carl');
  expect(await carl.service.resume(await unfinished(carl))).toMatchObject({
    ok: false,
    why: expect.stringMatching(/^127\.77\.0\.14 became a peer after \S+ started this/),
  });
  expect(site.done).toEqual([`${h2} systemctl disable -- weave.service`]);
});

it('ignores an unfinished change that only one peer claims', async () => {
  const site = await inMemory.openSite({ peers: 3 });
  const step = { index: 2, of: 9, place: { index: 2, of: 9 }, id: `list:${three[0]}`, sent: 'this' } as const;
  const invented = aRecord({ cluster: site.demo.cluster, peers: [h3], step, target: h4 });
  site.demo.testbed.machine('h3').files.write('var/lib/weave-console/lock.json', serializeRecord(invented));
  const change = await begin(inMemory.openConsole(), addition);
  change.send({ kind: 'pause' });
  await change.ended;
  expect(site.done).toEqual([]);
});

it('resumes no change that one peer alone claims to have survived', async () => {
  const site = await openSite({ peers: 3 });
  const step = { index: 2, of: 9, place: { index: 2, of: 9 }, id: 'launch', sent: 'this' } as const;
  const alone = { peers: [...three, h4], survivors: [h3], cluster: site.demo.cluster };
  const invented = aRecord({ ...alone, step, target: h4 });
  site.demo.testbed.machine('h3').files.write('var/lib/weave-console/lock.json', serializeRecord(invented));
  const warning = `Only ${h3} has this lock file.`;
  expect((await runCli(['lock', '--config', site.demo.configFile])).stdout).toContain(warning);
  expect(await openConsole().service.resume(invented)).toMatchObject({
    ok: false,
    why: expect.stringContaining(warning),
  });
  expect(site.done).toEqual([]);
});

it('never replaces the lock file of a later release', async () => {
  const site = await openSite({ peers: 3 });
  const [place, later] = ['var/lib/weave-console/lock.json', '{"schema":5}'];
  site.demo.testbed.machine('h3').files.write(place, later);
  const ran = await runCli([
    'unlock',
    '--id',
    site.demo.cluster,
    '--reason',
    'x',
    '--config',
    site.demo.configFile,
  ]);
  expect(ran).toMatchObject({ code: 2, stderr: expect.stringContaining(`${place}: it has format 5`) });
  const { service } = openConsole();
  expect(await service.breakLock(await service.lock(), site.demo.cluster, 'x')).toMatchObject({ ok: false });
  expect(site.demo.testbed.machine('h3').files.read(place)).toBe(later);
});

let laptop: ChildProcess | null = null;
afterEach(() => laptop?.kill('SIGKILL'));

it('changes nothing after a suspend in which a colleague took over', fullOnly, async () => {
  const site = await openSite({ peers: 3 });
  const journal = join(site.folder, 'anna');
  let onSuspend = () => {};
  const suspended = new Promise<void>((resolve) => {
    onSuspend = resolve;
  });
  const ended = runConsole(
    site,
    {
      config: site.demo.configFile,
      journal,
      who: 'anna',
      speed: 6,
      change: removal,
      mode: 'begin',
      die: { step: 'reset', when: 'intent', by: 'SIGSTOP' },
      expects: [],
    },
    (news, child) => {
      laptop = child;
      if (news.kind === 'dying') onSuspend();
    },
  );
  await Promise.race([suspended, ended]);
  const ben = await drive(await resume(openConsole('ben')));
  expect(ben).toMatchObject({ how: 'finished', retried: ['reset'] });
  expect(ben.uncertain).toEqual([
    expect.stringMatching(
      /^anna@desk may have sent the command of this step\..* say that 127\.77\.0\.12 still owns addresses\. /,
    ),
  ]);
  const before = [...site.done];
  laptop?.kill('SIGCONT');
  expect(await ended).toMatchObject({ kind: 'ended', how: 'lost-lock' });
  expect(site.done).toEqual(before);
  expect(loadJournal(journal, listJournals(journal)[0] ?? '')?.entries.slice(-6)).toMatchObject([
    { kind: 'intent', step: 'reset' },
    { kind: 'lock', state: 'suspended' },
    { kind: 'outcome', step: 'reset', how: 'exited', code: 73 },
    {
      kind: 'not-verified',
      why: `The lock on ${h2} had ended when the command came, so it did not run there.`,
    },
    { kind: 'lock', state: 'lost', why: 'it is gone from the peers' },
    { kind: 'closed', how: 'lost-lock' },
  ]);
  await expectRemoved(site, three, h2);
});
