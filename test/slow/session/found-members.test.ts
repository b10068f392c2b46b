import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { describeQuorum } from '../../../source/cluster/describe/peer-status.ts';
import { loopbackAddress } from '../../../source/demo/testbed.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { Session } from '../../../source/session/model.ts';
import { withGoal } from '../../support/change/change-console.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive, asked, confirm, eventually } = memoryTest();

const addresses = (hosts: string) => hosts.split(' ').map(loopbackAddress);
const rowsOf = (session: Session) =>
  session
    .snapshot()
    .view.peers.map(({ id }) => id)
    .sort();
const titlesOf = (session: Session) =>
  collectFindings(session.snapshot().view).map(({ title }) => render(title));
const ALL = addresses('h1 h2 h3 h4 h5');

it.each([
  ['one peer', 'h3'],
  ['a minority', 'h1 h2'],
  ['all but the newest', 'h1 h2 h3 h4'],
  ['one peer and a spare', 'h6 h2'],
])('a config with %s shows all members, and no finding', async (_, hosts) => {
  await openSite();
  const { session, service } = openConsole('anna', { configured: addresses(hosts) });
  await service.prepare(null);
  expect([rowsOf(session), titlesOf(session), session.snapshot().events]).toEqual([ALL, [], []]);
});

it.each([
  ['in every PEERS', true],
  ['only linked', false],
])('an open console gives a row to a new peer that is %s', async (_, isDistributed) => {
  const site = await openSite({ peers: 3 });
  const { testbed } = site.demo;
  const { session, service } = openConsole('anna', { configured: testbed.addresses });
  await service.prepare(null);

  const [h4, all] = [testbed.machine('h4'), addresses('h1 h2 h3 h4')];
  testbed.install(h4);
  for (const machine of isDistributed ? [...testbed.peers, h4] : [h4]) testbed.writeList(machine, all);
  await h4.start();
  await h4.sleep(30_000);
  expect(rowsOf(session)).toEqual(all);
});

it.each([
  ['h1', 'h5', 'quorum ok: 4 of 5 peers linked, 3 needed'],
  ['h1 h2', 'h3 h4 h5', 'quorum not known: 2 of 5 answer'],
  ['h1 h2 h3', 'h4 h5', 'quorum ok: 3 of 5 peers linked, 3 needed'],
])('with a config of %s, the quorum counts %s, which are down', async (hosts, down, text) => {
  const { world } = await openSite();
  for (const id of down.split(' ')) world.powerOff(id);
  const { session, service } = openConsole('anna', { configured: addresses(hosts) });
  await service.prepare(null);
  await eventually(() =>
    expect([rowsOf(session), describeQuorum(session.snapshot().view).text]).toEqual([ALL, text]),
  );
});

it.each([
  ['one of three lists has a wrong address', 'h1', '127.77.0.99'],
  ['all lists have this machine', 'h1 h2 h3 h4 h5', 'localhost'],
  ['all lists have an option for ssh', 'h1 h2 h3 h4 h5', '-oProxyCommand'],
])('no login is tried if %s', async (_, where, entry) => {
  const { testbed } = (await openSite()).demo;
  for (const host of where.split(' ')) testbed.writeList(testbed.machine(host), [...ALL, entry]);
  const { session, service } = openConsole('anna', { configured: addresses('h1 h2 h3') });
  await service.prepare(null);
  expect(
    session
      .snapshot()
      .inventory.hosts.map(({ address }) => address)
      .sort(),
  ).toEqual(ALL);
});

describe('a change takes its hosts from the lock record', () => {
  it.each([
    ['an older config', 'h1 h2 h3 h4'],
    ['a config in another order', 'h5 h2'],
  ])('if it is resumed with %s', async (_, hosts) => {
    await openSite();
    const anna = openConsole('anna');
    const begun = await anna.service.begin(
      await withGoal(anna.service, { kind: 'restart-all', target: null, reason: '' }),
    );
    if (!begun.ok) throw new Error(begun.why);
    await confirm(begun.maintenance, `stop:${ALL[0]}`, { group: true });
    await asked(begun.maintenance, `stop:${ALL[1]}`);
    await anna.close();

    const ben = openConsole('ben', { configured: addresses(hosts) });
    await eventually(async () => expect((await ben.service.lock()).kind).toBe('left-behind'));
    const lock = await ben.service.lock();
    const resumed = await ben.service.resume(lock.kind === 'left-behind' ? lock.record : (null as never));
    if (!resumed.ok) throw new Error(resumed.why);
    const { how, last } = await drive(resumed.maintenance);
    expect([last.run.procedure.hosts.map(({ address }) => address), how]).toEqual([ALL, 'finished']);
  });
});

it('a console that is open on one host finds the others after a colleague has created the cluster', async () => {
  const site = await openSite({ scenario: 'fresh-hosts', peers: 2 });
  const ben = openConsole('ben', { configured: addresses('h1') });
  const watch = () =>
    void ben.session
      .readAgain(addresses('h1'))
      .then(ben.service.lock)
      .then(() => site.world.after(500, watch));
  watch();
  const anna = openConsole('anna');
  const begun = await anna.service.begin(
    await withGoal(anna.service, { kind: 'bootstrap', target: null, reason: '' }),
  );
  if (!begun.ok) throw new Error(begun.why);
  await eventually(() => expect(ben.session.snapshot().view.change?.kind).toBe('bootstrap'));
  expect((await drive(begun.maintenance, { expects: ['*'] })).how).toBe('finished');
  await eventually(async () =>
    expect([rowsOf(ben.session), (await ben.service.lock()).kind]).toEqual([addresses('h1 h2'), 'free']),
  );
});
