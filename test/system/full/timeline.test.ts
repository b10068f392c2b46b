import { chmodSync } from 'node:fs';
import { expect, it } from 'vitest';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { timelineGaps } from '../../../source/findings/timeline/gaps.ts';
import { buildTimeline } from '../../../source/findings/timeline/index.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import { drive } from '../../support/change/change-driver.ts';
import { addresses, begin, changeTest, resume, unfinished } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole } = changeTest();
const inMemory = memoryTest();
const [, h2 = ''] = addresses(2);

/** What a console that has no logs of its own shows now. */
const linesOf = async ({ session, service, personClock }: TestConsole): Promise<readonly string[]> => {
  const lock = await service.lock();
  const { view, events: seen } = session.snapshot();
  const sources = { view, seen, lock, wall: personClock.wall(), firstSeen: new Map(), records: [] };
  return buildTimeline(sources).map(({ severity, text }) => `${severity} ${text}`);
};

/** Lets anna begin to remove h2, and pause before its reset. */
const pauseRemoval = async (anna: TestConsole): Promise<void> => {
  const change = await begin(anna, { kind: 'remove-peer', target: h2, reason: 'T-5' });
  const onReady = (step: string) => void (step === 'reset' && change.send({ kind: 'pause' }));
  await drive(change, { onReady }, anna.personClock);
};

it('follows a change of two colleagues to its end, without an alarm', async () => {
  await inMemory.openSite({ peers: 3 });
  const watcher = inMemory.openConsole('carl', { readsAuditLogs: true });
  await pauseRemoval(inMemory.openConsole('anna'));
  await inMemory.eventually(async () =>
    expect(await linesOf(watcher)).toContainEqual(
      expect.stringMatching(/^warning Remove h2: paused at step \d of \d, anna@desk, T-5$/),
    ),
  );
  const resumed = await resume(inMemory.openConsole('ben'));
  await watcher.service.lock();
  await inMemory.drive(resumed);
  await inMemory.eventually(async () =>
    expect(await linesOf(watcher)).toContain(
      'good Remove h2: finished by ben@desk, started by anna@desk, T-5',
    ),
  );
  const alarms = (await linesOf(watcher)).filter((line) => /^(?:warning|critical) /.test(line));
  // This one is true during the pause, and the watcher sees it if it reads h2 then.
  expect(alarms.filter((line) => line !== "warning Weave doesn't start at boot on h2")).toEqual([]);
});

it('tells who has removed the lock of a change, and why', async () => {
  await openSite({ peers: 3 });
  await pauseRemoval(openConsole('anna'));
  const ben = openConsole('ben', { readsHistory: true });
  const { id } = await unfinished(ben);
  await expect
    .poll(
      async () => (await ben.service.breakLock(await ben.service.lock(), id.slice(0, 6), 'anna is away')).ok,
    )
    .toBe(true);
  await expect
    .poll(() => linesOf(ben))
    .toContain('warning Remove h2: force-unlocked by ben@desk (anna is away), started by anna@desk, T-5');
});

it('dates a host that went down before it was opened, and trusts no audit log that others can write', async () => {
  const site = await openSite({ scenario: 'dead-peer', peers: 3 });
  for (const { files } of site.demo.testbed.peers) chmodSync(files.path(hostPaths.stateDir), 0o777);
  const { session } = openConsole('anna', { readsHistory: true });
  await expect
    .poll(() => timelineGaps(session.snapshot().view))
    .toEqual([
      "h3 can't be read, so boots and starts of weave there are missing.",
      'Changes by others may be missing. The audit log of h1 h2 is not known: other users can write to its folder.',
    ]);
  const { view } = session.snapshot();
  const lines = buildTimeline({
    view,
    seen: [],
    lock: null,
    wall: Date.now(),
    firstSeen: new Map(),
    records: [],
  });
  expect(lines[0]?.text).toBe('h3: unreachable from h1 h2');
  expect(lines.filter(({ text }) => text.includes('OPS-'))).toEqual([]);
});
