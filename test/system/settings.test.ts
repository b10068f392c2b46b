import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { hostRef, msg } from '../../source/base/text/message.ts';
import { Secret } from '../../source/base/text/secret.ts';
import { currentUnresolvedChecks } from '../../source/change/engine/evaluate-step.ts';
import { canRollBack } from '../../source/change/engine/rollback.ts';
import type { Arguments } from '../../source/change/params.ts';
import type { ChangeKind } from '../../source/change/procedures/index.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { waitUntil } from '../../source/session/emitter.ts';
import { withGoal } from '../support/change/change-console.ts';
import { asked, drive } from '../support/change/change-driver.ts';
import type { Site } from '../support/change/change-site.ts';
import { environmentOf } from '../support/change/change-state.ts';
import { addresses, begin, changeTest, resume, run, unfinished } from '../support/change/change-test.ts';
import { textOf } from '../support/plans/messages.ts';
import { fullOnly } from '../support/runner/depth.ts';

const { openSite, openConsole } = changeTest();
const three = addresses(3);
const [h1 = '', h2 = '', h3 = ''] = three;
const ODD = ` a "b" 'c' $d \`e\` \\f #ü`;
const anyWarning = { expects: ['*'] };

const request = (kind: ChangeKind, args: Arguments = {}) => ({ kind, target: null, reason: '', args });
const machines = (site: Site) => ['h1', 'h2', 'h3'].map((name) => site.demo.stage.machine(name));
const running = (site: Site) => machines(site).map(({ host }) => host.weaver?.options);
const files = (site: Site) => machines(site).map(({ files }) => files.read(hostPaths.environmentFile));
const restarts = (site: Site) =>
  site.done.filter((line) => / systemctl (?:re)?start /.test(line)).map((line) => line.split(' ')[0]);
const editAll = (site: Site, place: string, edit: (text: string) => string) => {
  for (const { files } of machines(site)) files.write(place, edit(files.read(place) ?? ''));
};

/**
 * Confirms the step with this id. The engine ignores a confirmation while its readings are old or its lock is in doubt, as
 * on a busy machine, so this repeats it as a person would. `sabotage` breaks a host just after the confirmation.
 */
const confirm = async (
  change: ActiveChange,
  id: string,
  { sabotage, ...how }: { group?: true; rest?: true; sabotage?: () => void } = {},
) => {
  for (;;) {
    const confirmationId = await asked(change, id);
    const before = change.snapshot();
    change.send({ kind: 'confirmed', confirmationId, ...how });
    if (change.snapshot().run.phases[before.run.at]?.phase !== 'ready') return sabotage?.();
    await waitUntil(change, () => change.snapshot().run !== before.run || null);
  }
};

/** Returns the sentences that block the plan of a change. */
const blocks = async (kind: ChangeKind, args: Arguments = {}): Promise<string> => {
  const { service } = openConsole();
  await service.prepare(null);
  const plan = service.plan(await withGoal(service, request(kind, args)));
  if (!plan.ok) return plan.why;
  const { maintenance } = plan;
  await waitUntil(maintenance, () => maintenance.snapshot().run.phases[0]?.phase !== 'checking' || null);
  const open = currentUnresolvedChecks(maintenance.snapshot().run);
  maintenance.send({ kind: 'pause' });
  return open
    .map(({ because, level, mandatory }) => `${level}${mandatory ? '!' : ''} ${textOf(because)}`)
    .join('\n');
};

describe('password', fullOnly, () => {
  it('arrives byte for byte in private files, is in no log or command line, and is removed again by --off', async () => {
    const site = await openSite({ peers: 3 });
    const anna = openConsole();
    expect(await run(anna, request('password', { typed: new Secret(ODD) }), anyWarning)).toMatchObject({
      how: 'finished',
    });
    expect(running(site).map((options) => options?.password)).toEqual([ODD, ODD, ODD]);
    expect(
      machines(site).map(({ files }) => statSync(files.path(hostPaths.environmentFile)).mode & 0o777),
    ).toEqual([0o600, 0o600, 0o600]);
    const logs = readdirSync(join(site.folder, 'anna'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'));
    expect(logs.join()).toContain('WEAVE_PASSWORD');
    expect([...logs, ...site.heard.map(({ line }) => line)].join()).not.toContain('#ü');

    expect(await run(anna, request('password-off'), anyWarning)).toMatchObject({ how: 'finished' });
    expect(running(site).map((options) => options?.password)).toEqual([null, null, null]);
    expect(files(site)).toEqual(three.map(() => environmentOf(three)));
  });

  it('is read from the first host by whoever resumes', async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('password', { typed: new Secret(ODD) }));
    await confirm(change, `password:${h1}`);
    await asked(change, `password:${h2}`);
    change.send({ kind: 'pause' });
    await change.ended;
    const ben = openConsole('ben');
    expect(JSON.stringify(await unfinished(ben))).not.toContain('#ü');
    expect(await drive(await resume(ben))).toMatchObject({ how: 'finished' });
    expect(running(site).map((options) => options?.password)).toEqual([ODD, ODD, ODD]);
  });

  it('is rolled back under one question if a peer does not come back', async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('password'));
    await confirm(change, `password:${h1}`, { group: true });
    const { files: own } = site.demo.stage.machine('h3');
    const path = hostPaths.environmentFile;
    await confirm(change, 'restart', {
      sabotage: () => own.write(path, (own.read(path) ?? '').replace('PEERS="', 'PEERS="nowhere ')),
    });
    const failure = await waitUntil(
      change,
      () => change.snapshot().run.phases.find(({ phase }) => phase === 'failed') ?? null,
    );
    expect('why' in failure && textOf(failure.why)).toContain(`Weave did not start on ${h3}`);

    await waitUntil(change, () => canRollBack(change.snapshot().run) || null);
    change.send({ kind: 'roll-back' });
    await confirm(change, `restore:${h1}`, { group: true });
    await change.ended;
    expect(change.snapshot().log.at(-1)).toMatchObject({
      how: 'finished',
      title: 'Roll back the change of the password',
    });
    expect(files(site)).toEqual(three.map(() => environmentOf(three)));
    expect(running(site).map((options) => options?.password)).toEqual([null, null, null]);
  });

  it('is retried only on the peer that did not come back', async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('password'));
    await confirm(change, `password:${h1}`, { group: true });
    const machine = site.demo.stage.machine('h3');
    const { system } = machine;
    await confirm(change, 'restart', {
      sabotage: () => Object.assign(machine, { system: { ...system, docker: '28.0.0' } }),
    });
    await waitUntil(
      change,
      () => change.snapshot().run.phases.find(({ phase }) => phase === 'failed') ?? null,
    );

    machine.system = system;
    change.send({ kind: 'retry' });
    // The question names the other peers, too, until they are seen to answer again.
    await waitUntil(change, () => {
      const { phases, at } = change.snapshot().run;
      const phase = phases[at];
      return (phase?.phase === 'ready' && phase.alongside?.length === 0) || null;
    });
    expect(await drive(change, anyWarning)).toMatchObject({ how: 'finished' });
    expect(restarts(site).sort()).toEqual([h1, h2, h3, h3]);
    expect(change.snapshot().log.findLast(({ kind }) => kind === 'intent')).toMatchObject({
      on: h3,
      confirmed: { question: 'Retry the restart on h3?', shown: [{ hosts: [h3] }] },
    });
  });

  it('replaces a --password in PEERS', async () => {
    const site = await openSite({ peers: 3 });
    editAll(site, hostPaths.environmentFile, (text) => text.replace('PEERS="', 'PEERS="--password old '));
    await run(openConsole(), request('password', { typed: new Secret('new') }), anyWarning);
    expect(files(site)).toEqual(three.map(() => `${environmentOf(three)}WEAVE_PASSWORD="new"\n`));
  });
});

describe('set', () => {
  it('asks for the way back by itself if weave starts nowhere, and one answer restores and starts all peers', async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('set', { settings: ['WEAVE_PORT=7000'] }));
    await confirm(change, `set:${h1}`, { group: true });
    await confirm(change, 'restart', {
      sabotage: () =>
        editAll(site, hostPaths.environmentFile, (text) => text.replace('PEERS="', 'PEERS="nowhere ')),
    });
    await confirm(change, `restore:${h1}`, { group: true });
    await change.ended;
    expect(change.snapshot().log.at(-1)).toMatchObject({
      how: 'finished',
      title: 'Roll back the change of WEAVE_PORT',
    });
    expect(files(site)).toEqual(three.map(() => environmentOf(three)));
    expect(running(site)).not.toContain(undefined);
  });

  it('restarts one peer after the other, and the rest without asking once the first is done', async () => {
    const site = await openSite({ peers: 3 });
    // Any block withdraws the confirmation of the rest. With the usual fast clock, a report that is 4 s late would be one.
    const anna = openConsole('anna', { speed: 1 });
    const args = { settings: ['WEAVE_DEBUG=1', `NOTE=${ODD}`] };
    const change = await begin(anna, request('set', args));
    // At the first peer, the answer for the rest covers only that peer.
    await confirm(change, `set:${h1}`, { rest: true });
    await asked(change, `set:${h2}`);
    expect(
      change.snapshot().log.find((entry) => entry.kind === 'intent')?.confirmed?.shown[0]?.lines,
    ).toEqual(['+ WEAVE_DEBUG="1"', expect.stringMatching(/^\+ NOTE=.*#ü/)]);
    expect(files(site).map((text) => text?.includes('WEAVE_DEBUG'))).toEqual([true, false, false]);
    await confirm(change, `set:${h2}`, { rest: true });
    expect(await drive(change, { waits: () => true })).toMatchObject({ how: 'finished' });
    expect(restarts(site)).toEqual(three);
    expect(running(site).map((options) => options?.variables)).toMatchObject(
      three.map(() => ({ WEAVE_DEBUG: '1', NOTE: ODD })),
    );

    await run(anna, request('set', { settings: ['WEAVE_DEBUG=1'] }), anyWarning);
    expect(restarts(site)).toEqual(three);
  });

  it('asks again after a fault, although the rest was confirmed', fullOnly, async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('restart-all'));
    await confirm(change, `stop:${h1}`, { group: true });
    await confirm(change, `stop:${h2}`, { rest: true });
    const { path } = site.demo.stage.machine('h2').host;
    path.blockingRule = { kind: 'rule', chain: 'DOCKER-USER', position: 1, target: 'DROP' };
    await waitUntil(
      change,
      () => currentUnresolvedChecks(change.snapshot().run).find(({ check }) => check === 'traffic') ?? null,
    );
    path.blockingRule = null;
    change.send({ kind: 'retry' });
    await asked(change, `stop:${h3}`);
    expect(restarts(site)).toEqual([h1, h2]);
  });

  it('gives the bridges another MTU, and the default again', fullOnly, async () => {
    const site = await openSite({ peers: 3, containers: 2 });
    const anna = openConsole();
    const mtus = () => machines(site).map(({ host }) => host.path.mtu);
    await run(anna, request('set', { settings: ['WEAVE_MTU=1300'] }), anyWarning);
    expect([mtus(), running(site).map((options) => options?.mtu)]).toEqual([
      three.map(() => 1300),
      three.map(() => 1300),
    ]);
    await run(anna, request('set', { unset: ['WEAVE_MTU'] }), anyWarning);
    expect(mtus()).toEqual(three.map(() => 1376));
  });

  it('hands over which of the MTU and the restart is done', async () => {
    await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('set', { settings: ['WEAVE_MTU=1300'] }));
    await confirm(change, `set:${h1}`, { group: true });
    await confirm(change, 'mtu');
    await asked(change, 'restart');
    change.send({ kind: 'pause' });
    await change.ended;
    expect(change.snapshot().log.at(-1)).toMatchObject({
      handover: {
        done: ['Set WEAVE_MTU on 3 peers', 'Set the MTU on 3 hosts'],
        notDone: ['Restart weave on 3 peers together', 'Final check'],
      },
    });
  });

  it('asks for a reboot, and offers no way around it, if a restart would keep the old bridge', async () => {
    await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('set', { settings: ['WEAVE_NO_BRIDGED_FASTDP=1'] }));
    for (const id of [`set:${h1}`, `stop:${h1}`]) await confirm(change, id);
    await asked(change, `work:${h1}`);
    const { run: now, steps } = change.snapshot();
    change.send({ kind: 'pause' });
    expect(steps[now.at]).toMatchObject({
      title: msg`Reboot ${hostRef(h1)}`,
      action: {
        instruction: msg`Reboot ${hostRef(h1)} now. Careful with updates: weave 2.8.1 won't start on Docker 25 or later.`,
      },
      optional: undefined,
    });
  });
});

describe('a plan', fullOnly, () => {
  const withOptions = (site: Site) =>
    editAll(site, hostPaths.unit, (text) => text.replace('$PEERS', '$OPTIONS $PEERS'));
  it.each<[string, ChangeKind, Arguments, (site: Site) => unknown, string]>([
    [
      'a peer that is away',
      'password',
      {},
      (site) => site.demo.stage.machine('h3').world.powerOff('h3'),
      'It would keep the old password, and be cut off.',
    ],
    [
      'a password in the unit',
      'password',
      {},
      (site) => editAll(site, hostPaths.unit, (text) => text.replace('$PEERS', '--password old $PEERS')),
      'block! Weave on 127.77.0.11 127.77.0.12 127.77.0.13 would not get the change',
    ],
    [
      'the range in a variable of the site',
      'set',
      { settings: ['OPTIONS=--ipalloc-range 10.9.0.0/16'] },
      withOptions,
      'this changes --ipalloc-range',
    ],
    [
      'the MTU in a variable of the site',
      'set',
      { settings: ['OPTIONS=--mtu 1300'] },
      withOptions,
      'Set WEAVE_MTU instead.',
    ],
    [
      'an option that wins',
      'set',
      { settings: ['WEAVE_MTU=1300'] },
      (site) =>
        editAll(site, hostPaths.environmentFile, (text) => text.replace('PEERS="', 'PEERS="--mtu 1400 ')),
      'launched with --mtu, which wins over WEAVE_MTU',
    ],
    [
      'a digit too many in the MTU',
      'set',
      { settings: ['WEAVE_MTU=13000'] },
      () => {},
      'warn An MTU of 13000 is too large',
    ],
    [
      'a mistyped name',
      'set',
      { settings: ['WEAVE_MUT=1300'] },
      () => {},
      'warn Neither weave nor its unit reads WEAVE_MUT. Did you mean WEAVE_MTU?',
    ],
  ])('tells of %s', async (_, kind, args, prepare, expected) => {
    const site = await openSite({ peers: 3 });
    prepare(site);
    expect(await blocks(kind, args)).toContain(expected);
    expect(site.done).toEqual([]);
  });
});

it('restart --together links peers again that run with different passwords', async () => {
  const site = await openSite({ peers: 3 });
  editAll(site, hostPaths.environmentFile, (text) => `${text}WEAVE_PASSWORD=new\n`);
  const first = site.demo.stage.machine('h1');
  await first.stop();
  await first.start();
  expect(await run(openConsole(), request('restart-together'), anyWarning)).toMatchObject({
    how: 'finished',
  });
  expect(restarts(site).toSorted()).toEqual(three);
  expect(running(site).map((options) => options?.password)).toEqual(['new', 'new', 'new']);
});

it("postpones the dashboard's readings only while all peers restart", async () => {
  await openSite({ peers: 3 });
  const console = openConsole();
  const change = await begin(console, request('restart-together'));
  const { postponeReadings } = console.session;
  const seen: string[] = [];
  const note = (what: string) => {
    const { run, steps } = change.snapshot();
    seen.push(`${what}: ${steps[run.at]?.id} is ${run.phases[run.at]?.phase}`);
  };
  console.session.postponeReadings = () => {
    note('begun');
    const end = postponeReadings();
    return () => {
      note('ended');
      end();
    };
  };
  expect(await drive(change, anyWarning)).toMatchObject({ how: 'finished' });
  expect(seen).toEqual(['begun: restart is running', 'ended: restart is verifying']);
});

it('create gives a new cluster the chosen range and a password', fullOnly, async () => {
  const site = await openSite({ peers: 3, scenario: 'fresh-hosts' });
  const args = { range: '10.50.0.0/16', typed: new Secret(ODD) };
  expect(await run(openConsole(), request('bootstrap-network', args), anyWarning)).toMatchObject({
    how: 'finished',
  });
  expect(running(site)).toMatchObject(three.map(() => ({ range: '10.50.0.0/16', password: ODD })));
  expect(
    machines(site).map(({ files }) => statSync(files.path(hostPaths.environmentFile)).mode & 0o777),
  ).toEqual([0o600, 0o600, 0o600]);
});
