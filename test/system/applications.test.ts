import { describe, expect, it } from 'vitest';
import { describeChange } from '../../source/change/describe/describe.ts';
import { changePage } from '../../source/change/describe/record.ts';
import { unpassedNote } from '../../source/change/describe/task-outcome.ts';
import { applicationsInTheWay } from '../../source/change/describe/waiting.ts';
import { loggedDowntimes, loggedOutages } from '../../source/change/history/log-reader.ts';
import { buildChangeRecord, type ChangeRecord } from '../../source/change/history/record.ts';
import { buildTasks } from '../../source/change/tasks/tasks.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { Service } from '../../source/demo/machine/service.ts';
import { runReplica } from '../../source/demo/workload.ts';
import { restartContainer, runContainer } from '../../source/demo/world/containers.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { addresses, begin, changeTest, resume } from '../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../support/change/kill-consoles.ts';
import type { MemorySite } from '../support/change/memory-site.ts';
import { memoryTest } from '../support/change/memory-test.ts';

const [h1 = '', h2 = '', h3 = ''] = addresses(3);
const restartOfH2 = { kind: 'restart-peer', target: h2, reason: '' } as const;
const careless = { expects: ['*'], confirmsGroups: true };

describe('in simulated time', () => {
  const { openSite, openConsole, drive, confirm, asked, eventually } = memoryTest();
  const open = () => openSite({ scenario: 'applications', peers: 3 });
  const restartAll = () => begin(openConsole(), { kind: 'restart-all', target: null, reason: '' });
  const serving = ({ demo }: MemorySite) => demo.testbed.peers.map(({ services }) => services[0]?.serves());
  const screenOf = (change: ActiveChange) => {
    const { run, steps, now, log } = change.snapshot();
    const { title, lines, actions } = describeChange(run, steps, now, { log });
    return [
      title,
      ...lines.map(({ text, right = '' }) => text + right),
      actions.map(({ action }) => action).join(),
    ].join('\n');
  };
  const untilShown = (change: ActiveChange, text: RegExp) =>
    eventually(() => expect(screenOf(change)).toMatch(text));

  it('"all the rest" goes on after each wait, with one replica away at most', async () => {
    const [site, change] = [await open(), await restartAll()];
    const counts = new Set<number>();
    change.subscribe(() => counts.add(serving(site).filter(Boolean).length));
    await confirm(change, `stop:${h1}`);
    await untilShown(change, /^waiting\n.*shop-1 on h1 is unhealthy/s);
    await confirm(change, `stop:${h2}`, { rest: true });
    await untilShown(change, /^done.*Downtime .*shop-3 (2\d|3\d) s/s);
    expect([[...counts], serving(site)]).toEqual([
      [3, 2],
      [true, true, true],
    ]);
  });

  it('"all the rest" never covers an application that has failed, and going on is on record', async () => {
    const [site, change] = [await open(), await restartAll()];
    await site.demo.faults.run('break-app h2');
    await confirm(change, `stop:${h1}`);
    await confirm(change, `stop:${h2}`, { rest: true });
    await untilShown(change, /2 min.*shop.service on h2 has failed.*No such image.*\nwaive,check,pause/s);
    expect(site.done.filter((line) => line.startsWith(h3))).toEqual([]);
    change.send({ kind: 'waive', applications: applicationsInTheWay(change.snapshot().run) });
    await asked(change, `stop:${h3}`);
    await drive(change, careless);
    expect(screenOf(change)).toMatch(
      /^finished with problems.*not everything is back.*systemctl start shop.service.*Restart weave on h1 h2 h3\n.*decided to go on/s,
    );
    expect(screenOf(change).match(/shop.service (?:on h2|not seen)/g)).toHaveLength(1);
    const { run, log } = change.snapshot();
    expect(buildTasks(run).flatMap((task) => unpassedNote(run, task) ?? [])).toEqual([
      'accepted',
      'problems',
    ]);
    expect(changePage(buildChangeRecord(log) as ChangeRecord).join()).toMatch(
      /shop.service on h2 has failed.*decided to go on.*shop.service not seen back/,
    );
    expect((await site.status()).code).toBe(0);
  });

  it('withdraws the question for the next peer if the last replica fails meanwhile', async () => {
    const [site, change] = [await open(), await restartAll()];
    await confirm(change, `stop:${h1}`);
    await asked(change, `stop:${h2}`);
    site.demo.testbed.machine('h1').services[0]?.stop();
    await untilShown(change, /shop.service on h1 is not running/);
    await site.demo.faults.run('mend-app h1');
    expect((await drive(change, careless)).how).toBe('finished');
  });

  it('stops nothing if a replica has failed just before the answer, and asks about it only once', async () => {
    const [site, change] = [await open(), await restartAll()];
    const confirmationId = await asked(change, `stop:${h1}`);
    site.demo.testbed.machine('h3').services[0]?.stop();
    change.send({ kind: 'confirmed', confirmationId, group: true });
    await untilShown(change, /^1 warning.*shop.service on h3 is not running/s);
    expect(site.done).toEqual([]);
    change.send({ kind: 'acknowledged', check: 'newly-out' });
    expect((await drive(change, { confirmsGroups: true })).how).toBe('finished');
  });

  it.each([
    ['after the stop of its own peer', ['h1', 'h2', 'h3'], 'h1', [h1]],
    ['after the stop of a peer without containers', ['h2', 'h3'], 'h3', [h1]],
    ['before the stop of a peer with a replica', ['h1', 'h2', 'h3'], 'h3', []],
  ])(
    'asks once about a container that left weave before the first stop, %s',
    async (_, names, on, touched) => {
      const site = await openSite({ peers: 3 });
      for (const name of names) {
        const { world, host } = site.demo.testbed.machine(name);
        runContainer(world, host, { name: 'db', method: 'attach', restartPolicy: 'always' });
      }
      const change = await restartAll();
      const confirmationId = await asked(change, `stop:${h1}`);
      const { world, host } = site.demo.testbed.machine(on);
      for (const container of host.containers) restartContainer(world, host, container);
      change.send({ kind: 'confirmed', confirmationId, group: true });
      await untilShown(change, /^1 warning.*db runs without weave/s);
      expect([h1, h2, h3].filter((id) => site.done.some((line) => line.startsWith(id)))).toEqual(touched);
      change.send({ kind: 'acknowledged', check: 'containers-back' });
      expect((await drive(change, { confirmsGroups: true })).how).toBe('finished');
    },
  );

  it.each([
    ['with every list and downtime', false, /^done/],
    ['and says so if a host has lost its list', true, /Whether the containers on h1 came back is not known/],
  ])(
    'is resumed by a colleague on a site that is too large for the lock, %s',
    async (_, losesList, ending) => {
      const site = await openSite({ peers: 3 });
      const { peers } = site.demo.testbed;
      for (const { world, host, services } of peers)
        for (let n = 0; n < 50; n++) services.push(new Service(world, host, `billing-api${n}`));
      const all = peers.flatMap(({ services }) => services);
      for (const service of all) service.start();
      await eventually(() => expect(all.every(({ checks }) => checks[0]?.hasPassed)).toBe(true));
      const anna = openConsole();
      const first = await begin(anna, { kind: 'restart-all', target: null, reason: '' });
      await confirm(first, `stop:${h1}`);
      await confirm(first, `stop:${h2}`);
      await untilShown(first, /^waiting.*applications\.1\ds/s);
      await anna.close();
      if (losesList) peers[0]?.files.remove(`${hostPaths.stateDir}/applications`);

      const change = await resume(openConsole('ben'));
      await drive(change, losesList ? careless : { confirmsGroups: true });
      const { log } = change.snapshot();
      expect(screenOf(change)).toMatch(ending);
      expect(loggedOutages(log)).toHaveLength(3);
      expect(loggedDowntimes(log).filter(({ seconds }) => seconds)).toHaveLength(losesList ? 200 : 300);
      // The list of a host is logged again only when it has changed.
      expect(
        log.filter((entry) => entry.kind === 'arrived' && `applications:${h1}` in entry.notes).length,
      ).toBeLessThan(3);
    },
  );

  it('starts the units that a maintenance has left stopped when it was given up', async () => {
    const site = await open();
    const first = await begin(openConsole(), { ...restartOfH2, args: { maintenance: true } });
    await confirm(first, 'stop');
    await asked(first, 'work');
    first.send({ kind: 'give-up' });
    await first.ended;
    expect(screenOf(first)).toMatch(/systemctl start weave.service\s+systemctl start shop.service/);
    await drive(await begin(openConsole('ben'), restartOfH2), careless);
    expect(serving(site)).toEqual([true, true, true]);
  });

  it('starts a unit on the way back that has failed on the way there', async () => {
    const site = await open();
    await site.demo.faults.run('break-app h1');
    const change = await begin(openConsole(), {
      kind: 'set',
      target: null,
      reason: '',
      args: { settings: ['WEAVE_DEBUG=1'] },
    });
    const driven = drive(change, careless);
    await untilShown(change, /has failed.*waive,back/s);
    for (const service of site.demo.testbed.machine('h1').services) service.startError = null;
    change.send({ kind: 'roll-back' });
    expect([(await driven).how, serving(site)]).toEqual(['finished', [true, true, true]]);
  });

  it('starts the units of a side that was healed', async () => {
    const site = await openSite({ scenario: 'seeded-apart' });
    for (const machine of site.demo.testbed.peers) runReplica(machine);
    await eventually(() => expect(site.demo.testbed.peers[4]?.services[0]?.checks[0]?.hasPassed).toBe(true));
    await drive(await begin(openConsole(), { kind: 'heal-split', target: null, reason: '' }), careless);
    expect(serving(site)).toEqual(Array(5).fill(true));
  });
});

describe('with the real scripts', () => {
  const { openSite } = changeTest();

  it('starts a unit and names its new container, although the console is killed', async () => {
    const site = await openSite({ scenario: 'applications', peers: 2 });
    const [shop] = site.demo.testbed.machine('h2').services;
    const dnsNames = ['shop-2.weave.local', 'orders.weave.local'];
    const old = Object.assign(shop?.container ?? {}, { dnsNames });
    const { killed, end } = await killConsoles(site, restartOfH2, pointsOf(['stop'], ['running']), careless);
    expect([killed.length, end.how, shop?.serves(), shop?.container?.dnsNames]).toEqual([
      1,
      'finished',
      true,
      dnsNames,
    ]);
    expect(shop?.container).not.toBe(old);
  });
});
