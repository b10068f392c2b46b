import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { canRollBack } from '../../../source/change/engine/rollback.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { asked, confirm, drive } from '../../support/change/change-driver.ts';
import { environmentOf } from '../../support/change/change-state.ts';
import { addresses, begin, changeTest, resume, run, unfinished } from '../../support/change/change-test.ts';
import {
  anyWarning,
  blocks,
  editAll,
  files,
  machines,
  ODD,
  request,
  running,
} from '../../support/change/settings.ts';
import { textOf } from '../../support/plans/messages.ts';

// These need the real scripts, which hide secrets, read backups and set bridges. The other cases are in ../settings.test.ts.

const { openSite, openConsole } = changeTest();
const three = addresses(3);
const [h1 = '', h2 = '', h3 = ''] = three;

describe('password', () => {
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
    const paths = machines(site).map(({ files }) => files.path(hostPaths.environmentFile));
    const modes = [0o600, 0o640, 0o644];
    for (const [at, path] of paths.entries()) chmodSync(path, modes[at] ?? 0);
    const change = await begin(openConsole(), request('password'));
    await confirm(change, `password:${h1}`, { group: true });
    const { files: own } = site.demo.testbed.machine('h3');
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
    expect(paths.map((path) => statSync(path).mode & 0o777)).toEqual(modes);
    expect(running(site).map((options) => options?.password)).toEqual([null, null, null]);
  });

  it('is not rolled back while a running peer lacks the image to start with', async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), request('password'));
    await confirm(change, `password:${h1}`, { group: true });
    await confirm(change, 'restart');
    await waitUntil(change, () => change.snapshot().run.sent.has('restart') || null);
    await waitUntil(change, () => canRollBack(change.snapshot().run) || null);
    Object.assign(site.demo.testbed.machine('h2'), { wasBare: true }).images.clear();
    const newFiles = files(site);
    await waitUntil(
      change,
      () => change.snapshot().run.context?.view.reports.every(({ report }) => report.encryption) || null,
    );
    change.send({ kind: 'roll-back' });
    const refusal = await waitUntil(change, () => currentUnresolvedChecks(change.snapshot().run)[0] ?? null);
    expect([textOf(refusal.because), files(site)]).toEqual([
      expect.stringContaining('has no image'),
      newFiles,
    ]);
  });

  it('replaces a --password in PEERS', async () => {
    const site = await openSite({ peers: 3 });
    editAll(site, hostPaths.environmentFile, (text) => text.replace('PEERS="', 'PEERS="--password old '));
    await run(openConsole(), request('password', { typed: new Secret('new') }), anyWarning);
    expect(files(site)).toEqual(three.map(() => `${environmentOf(three)}WEAVE_PASSWORD="new"\n`));
  });
});

it('set gives the bridges another MTU, and the default again', async () => {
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

it('the plan of a password tells of a password in the unit', async () => {
  const site = await openSite({ peers: 3 });
  editAll(site, hostPaths.unit, (text) => text.replace('$PEERS', '--password old $PEERS'));
  expect(await blocks(openConsole(), 'password')).toContain(
    'block! Weave on 127.77.0.11 127.77.0.12 127.77.0.13 would not get the change',
  );
  expect(site.done).toEqual([]);
});

it('create gives a new cluster the chosen range and a password', async () => {
  const site = await openSite({ peers: 3, scenario: 'fresh-hosts' });
  const args = { range: '10.50.0.0/16', typed: new Secret(ODD) };
  expect(await run(openConsole(), request('bootstrap', args), anyWarning)).toMatchObject({
    how: 'finished',
  });
  expect(running(site)).toMatchObject(three.map(() => ({ range: '10.50.0.0/16', password: ODD })));
  expect(
    machines(site).map(({ files }) => statSync(files.path(hostPaths.environmentFile)).mode & 0o777),
  ).toEqual([0o600, 0o600, 0o600]);
});
