import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { listJournals, loadJournal } from '../../../source/disk/journal.ts';
import { parseLockRecord } from '../../../source/lock/parse-record.ts';
import { serializeRecord } from '../../../source/lock/record.ts';
import type { ChangeRequest, Refusal, TypedConsent } from '../../../source/session/change/model.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import { fileOn, folderOn } from '../../support/change/change-site.ts';
import { expectDeadRemoved } from '../../support/change/change-state.ts';
import { addresses, begin, changeTest, run, unfinished } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { aRecord } from '../../support/lock/lock-record.ts';
import { runCli } from '../../support/program/cli.ts';

const { openSite, openConsole, drive, eventually } = memoryTest();
/** For the program itself. */
const overSsh = changeTest();
const [h1 = '', h2 = ''] = addresses(2);
const removeDead: ChangeRequest = { kind: 'reclaim-peer', target: h2, reason: 'T-9' };
const lockFile = 'var/lib/weave-console/lock.json';

let site: Awaited<ReturnType<typeof openSite>>;
const recordOn = (host: string) => parseLockRecord(fileOn(site, host, lockFile));

const refusal = async ({ service }: TestConsole, request = removeDead): Promise<Refusal> => {
  const begun = await service.begin(request);
  if (begun.ok) throw new Error('It started without a majority.');
  return begun;
};
/** The consent to go on with what this console sees now. */
const consent = async (console: TestConsole): Promise<TypedConsent> => {
  const { shortage } = await refusal(console);
  if (shortage === null) throw new Error('There is a majority.');
  return { seen: shortage.seen, typed: 'demo-dead-peer' };
};

describe('two peers, one of them dead', () => {
  beforeEach(async () => {
    site = await openSite({ scenario: 'dead-peer', peers: 2 });
  });

  it('can be changed only after the cluster name was typed, by each console anew', async () => {
    const anna = openConsole('anna');
    expect(await refusal(anna)).toMatchObject({
      why: 'The cluster could not be locked: 1 of 2 can be locked, 2 are needed.',
      lock: { kind: 'too-few' },
      shortage: { whyNot: null, seen: { have: 1, need: 2, unknown: [] } },
    });
    const agreed = await consent(anna);
    expect(await anna.service.begin(removeDead, { ...agreed, typed: 'demo' })).toMatchObject({
      ok: false,
      why: "Type the cluster's name (demo-dead-peer) to go on without the missing peers.",
    });
    expect(recordOn(h1)).toEqual({ kind: 'absent' });
    const change = await begin(anna, removeDead, agreed);
    expect(change.snapshot().run.lock).toEqual({ kind: 'held' });
    expect(recordOn(h1)).toMatchObject({ record: { peers: [h1, h2], survivors: [h1] } });
    await eventually(() => expect(fileOn(site, h1, lockFile)).toContain('"preflight"'));
    await anna.close();
    const folder = join(site.folder, 'anna');
    expect(loadJournal(folder, listJournals(folder)[0] ?? '')?.entries[0]).toMatchObject({
      kind: 'opened',
      missing: [h2],
    });
    // No command was sent yet, so there is nothing to resume.
    const ben = openConsole('ben');
    expect(await ben.service.lock()).toMatchObject({ kind: 'too-few' });
    const left = recordOn(h1);
    if (left.kind !== 'record' || left.record.step === null) throw new Error('There is no record.');
    const step = { ...left.record.step, sent: 'earlier' } as const;
    site.demo.testbed.machine('h1').files.write(lockFile, serializeRecord({ ...left.record, step }), 0o600);
    const record = await unfinished(ben);
    const refused = await ben.service.resume(record);
    expect(refused).toMatchObject({ ok: false, lock: { kind: 'left-behind' }, shortage: { whyNot: null } });
    if (refused.ok || refused.shortage === null) return;
    const resumed = await ben.service.resume(record, { ...agreed, seen: refused.shortage.seen });
    if (!resumed.ok) throw new Error(resumed.why);
    expect(recordOn(h1)).toMatchObject({ record: { epoch: 2, survivors: [h1], who: 'ben@desk' } });
    resumed.maintenance.send({ kind: 'pause' });
    await resumed.maintenance.ended;
    expect(recordOn(h1)).toEqual({ kind: 'absent' });
  });

  it('become one healthy peer; the other one is reset when it comes back', async () => {
    const { testbed, faults } = site.demo;
    const { host } = testbed.machine('h2');
    const name = host.bridge ?? '';
    const anna = openConsole('anna');
    const change = await begin(anna, removeDead, await consent(anna));
    expect(await drive(change, { expects: ['name'] })).toMatchObject({ how: 'finished' });
    await expectDeadRemoved(site, [h1, h2], h2, name);
    await anna.close();
    await faults.run('boot h2');
    await eventually(() => expect(runningWeaver(host)).not.toBeNull());
    const reset = { kind: 'wipe-peer', target: h2, reason: 'T-10' } as const;
    expect(await run(openConsole('ben'), reset)).toMatchObject({ how: 'finished' });
    expect(site.done.slice(-3)).toEqual([
      `${h2} systemctl stop -- weave.service`,
      `${h2} systemctl disable -- weave.service`,
      `${h2} weave reset --force`,
    ]);
    expect(host).toMatchObject({ weaver: null, volume: null, bridge: null });
    expect(folderOn(site, h2, 'etc/systemd/system/multi-user.target.wants')).toEqual([]);
    expect(fileOn(site, h2, 'etc/sysconfig/weave')).toBe('CHECKPOINT_DISABLE=1\n');
    expect(fileOn(site, h1, 'var/lib/weave-console/reclaimed') ?? '').toBe('');
    expect(testbed.world.weavers().map(({ known }) => known.size)).toEqual([0]);
  });

  it('are locked by one of two consoles that both have consent', async () => {
    const two = [openConsole('anna'), openConsole('ben')];
    const agreed = await consent(two[0] as TestConsole);
    const begun = await Promise.all(two.map(({ service }) => service.begin(removeDead, agreed)));
    expect(begun.filter(({ ok }) => ok)).toHaveLength(1);
    expect(begun.find(({ ok }) => !ok)).toMatchObject({ lock: { kind: 'held' } });
    for (const one of begun) {
      if (!one.ok) continue;
      one.maintenance.send({ kind: 'pause' });
      await one.maintenance.ended;
    }
  });

  it('allow no other change, whatever is typed', async () => {
    const anna = openConsole('anna');
    const agreed = await consent(anna);
    const why = 'To remove a peer, a majority of the peers must answer. Remove the dead peers first.';
    const removal: ChangeRequest = { kind: 'remove-peer', target: h1, reason: '' };
    expect(await refusal(anna, removal)).toMatchObject({ shortage: { whyNot: why } });
    expect(await anna.service.begin(removal, agreed)).toMatchObject({ ok: false, why });
    expect(recordOn(h1)).toEqual({ kind: 'absent' });
  });

  it('allow to force the lock open after another change, but not to resume that change', async () => {
    const step = { index: 2, of: 8, place: { index: 2, of: 8 }, id: 'reset', sent: 'this' } as const;
    const peers = [h1, h2];
    const left = aRecord({ procedure: 'remove-peer', target: h2, step, peers, cluster: 'demo-dead-peer' });
    site.demo.testbed.machine('h1').files.write(lockFile, serializeRecord(left), 0o600);
    const { service } = openConsole('anna');
    const shown = await service.lock();
    expect(shown).toMatchObject({ kind: 'left-behind', record: { id: left.id } });
    const whyNot =
      'To remove a peer, a majority of the peers must answer. Force unlock, then remove the dead peers.';
    expect(await service.resume(left)).toMatchObject({ ok: false, shortage: { whyNot } });
    const unlock = (agreed?: TypedConsent) =>
      service.breakLock(shown, left.id.slice(0, 6), 'h2 is dead', agreed);
    const refused = await unlock();
    if (refused.ok || refused.shortage === null) throw new Error('It was unlocked without consent.');
    expect(await unlock({ seen: refused.shortage.seen, typed: 'demo-dead-peer' })).toEqual({ ok: true });
    expect(recordOn(h1)).toEqual({ kind: 'absent' });
  });
});

it('`lock` explains two peers of which one is dead', async () => {
  const { demo } = await overSsh.openSite({ scenario: 'dead-peer', peers: 2 });
  const { stdout, code } = await runCli(['lock', '--config', demo.configFile]);
  expect(stdout).toContain('Too few peers can be locked');
  expect(stdout).toContain(
    `weave-console remove-dead PEER --config ${demo.configFile}\nThen press o on the lock screen`,
  );
  expect(code).toBe(6);
});
