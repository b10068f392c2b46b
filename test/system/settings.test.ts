import { describe, expect, it } from 'vitest';
import { hostRef, msg } from '../../source/base/text/message.ts';
import { currentUnresolvedChecks } from '../../source/change/engine/preconditions.ts';
import type { Arguments } from '../../source/change/params.ts';
import type { ChangeKind } from '../../source/change/procedures/index.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { waitUntil } from '../../source/session/emitter.ts';
import { environmentOf } from '../support/change/change-state.ts';
import { addresses, begin, run } from '../support/change/change-test.ts';
import type { MemorySite } from '../support/change/memory-site.ts';
import { memoryTest } from '../support/change/memory-test.ts';
import {
  anyWarning,
  blocks,
  editAll,
  files,
  request,
  restarts,
  running,
} from '../support/change/settings.ts';
import { fullOnly } from '../support/runner/depth.ts';

const { openSite, openConsole, drive, asked, confirm } = memoryTest();
const three = addresses(3);
const [h1 = '', h2 = '', h3 = ''] = three;

it('a password is retried only on the peer that did not come back', fullOnly, async () => {
  const site = await openSite({ peers: 3 });
  const change = await begin(openConsole(), request('password'));
  await confirm(change, `password:${h1}`, { group: true });
  const machine = site.demo.testbed.machine('h3');
  const { system } = machine;
  await confirm(change, 'restart', {
    sabotage: () => Object.assign(machine, { system: { ...system, docker: '28.0.0' } }),
  });
  await waitUntil(change, () => change.snapshot().run.phases.find(({ phase }) => phase === 'failed') ?? null);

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
    const anna = openConsole();
    const args = { settings: ['WEAVE_DEBUG=1'] };
    const change = await begin(anna, request('set', args));
    // At the first peer, the answer for the rest covers only that peer.
    await confirm(change, `set:${h1}`, { rest: true });
    await asked(change, `set:${h2}`);
    expect(
      change.snapshot().log.find((entry) => entry.kind === 'intent')?.confirmed?.shown[0]?.lines,
    ).toEqual(['+ WEAVE_DEBUG="1"']);
    expect(files(site).map((text) => text?.includes('WEAVE_DEBUG'))).toEqual([true, false, false]);
    await confirm(change, `set:${h2}`, { rest: true });
    expect(await drive(change, { waits: () => true })).toMatchObject({ how: 'finished' });
    expect(restarts(site)).toEqual(three);
    expect(running(site).map((options) => options?.variables)).toMatchObject(
      three.map(() => ({ WEAVE_DEBUG: '1' })),
    );

    await run(anna, request('set', { settings: ['WEAVE_DEBUG=1'] }), anyWarning);
    expect(restarts(site)).toEqual(three);
  });

  it('asks again after a fault, although the rest was confirmed', fullOnly, async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('restart-all'));
    await confirm(change, `stop:${h1}`, { group: true });
    await confirm(change, `stop:${h2}`, { rest: true });
    await waitUntil(change, () => change.snapshot().run.sent.has(`stop:${h2}`) || null);
    const { path } = site.demo.testbed.machine('h2').host;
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

it('restart --together links peers again that run with different passwords', async () => {
  const site = await openSite({ peers: 3 });
  editAll(site, hostPaths.environmentFile, (text) => `${text}WEAVE_PASSWORD=new\n`);
  const first = site.demo.testbed.machine('h1');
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

describe('a plan', () => {
  const withOptions = (site: MemorySite) =>
    editAll(site, hostPaths.unit, (text) => text.replace('$PEERS', '$OPTIONS $PEERS'));
  it.each<[string, ChangeKind, Arguments, (site: MemorySite) => unknown, string]>([
    [
      'a peer that is away',
      'password',
      {},
      (site) => site.demo.testbed.machine('h3').world.powerOff('h3'),
      'It would keep the old password, and be cut off.',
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
    expect(await blocks(openConsole(), kind, args)).toContain(expected);
    expect(site.done).toEqual([]);
  });
});
