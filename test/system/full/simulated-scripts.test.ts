import { expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { startDemo } from '../../../source/demo/cluster.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Result } from '../../../source/demo/programs/command.ts';
import { releaseImages } from '../../../source/demo/releases.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import { runReplica, runWorkload } from '../../../source/demo/workload.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import { allFacts } from '../../../source/host/facts/table.ts';
import { HOOKS_FOLDER, readHookFacts } from '../../../source/host/hooks.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { ProbeFields } from '../../../source/host/probe-fields.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { downloadUrl } from '../../../source/host/release.ts';
import type { LiveChannel } from '../../../source/ports.ts';
import { setBridgeMtu } from '../../../source/remote/bridge.ts';
import type { Command } from '../../../source/remote/command.ts';
import { deleteBackups, writeEnvironmentFile, writeUnit } from '../../../source/remote/edit-file.ts';
import {
  afterStartCommand,
  drainCommand,
  patchCommand,
  putBackCommand,
  rebootCommand,
  withHooksAround,
} from '../../../source/remote/hooks.ts';
import { JOB_NAME, jobCommand } from '../../../source/remote/job.ts';
import { fence } from '../../../source/remote/lock/fence.ts';
import { leaseCommand } from '../../../source/remote/lock/lease.ts';
import { readLockCommand } from '../../../source/remote/lock/read.ts';
import { type ExpectedRecord, removeRecord, swapRequest } from '../../../source/remote/lock/swap.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { keepingUnits, restoreApplications } from '../../../source/remote/restore.ts';
import { reviveContainers } from '../../../source/remote/revive.ts';
import { unitTakeOver } from '../../../source/remote/take-over.ts';
import {
  addTombstone,
  removeTombstones,
  thenRemoveTombstones,
  weaveRmpeer,
} from '../../../source/remote/tombstones.ts';
import * as unit from '../../../source/remote/unit.ts';
import * as upgrade from '../../../source/remote/upgrade.ts';
import * as weave from '../../../source/remote/weave.ts';
import { createFleet } from '../../../source/ssh/fleet.ts';
import { changeScripts } from '../../simulation/world/change-scripts.ts';
import { isModelled } from '../../simulation/world/example-answers.ts';
import { installHook, PATCHED } from '../../simulation/world/hook-scripts.ts';
import { Host } from '../../simulation/world/host.ts';
import { sha256 } from '../../simulation/world/programs.ts';
import { inventoryAt } from '../../support/change/change-console.ts';

/** What depends on the time, the account or the machine that runs the test. */
const LOCAL = [
  'unitTarget',
  'at',
  'clock',
  'disk',
  'user',
  'root',
  'sudo',
  'tools',
  'dockerPath',
  'startedAt',
  'stoppedAt',
  'exit',
  'activeAt',
  'inactiveAt',
  'checks',
  'health',
  // The simulation answers these with their examples.
  ...allFacts.map(([name]) => name).filter((name) => !isModelled(name)),
];

const isKnown = (value: unknown): value is { value: { digest: unknown } } =>
  typeof value === 'object' && value !== null && 'value' in value;

/** A practice cluster on whose first host commands run as real scripts, or as the simulation's models of them. */
const openSite = async (by: 'script' | 'model') => {
  const demo = await startDemo({ scenario: 'dead-peer', peers: 3, seed: 7, speed: 50 });
  const inventory = inventoryAt(demo.configFile);
  const fleet = createFleet(inventory, { clock: systemClock });
  onTestFinished(() => fleet.close().then(demo.stop));
  const peer = inventory.hosts[0] as HostConfig;
  const shell = fleet.changing(peer.address);
  const model = new Host(demo.testbed.machine('h1'));
  model.lock.log.push(...(model.machine.files.read(`${hostPaths.stateDir}/lock.log`)?.match(/.+/g) ?? []));
  const run = async (command: Command) =>
    (await (by === 'model' ? model.run(command) : shell.change({ ...command, effect: 'changes' }))) as Result;
  let live: LiveChannel | undefined;
  let onLine = (_: string) => {};
  const nextLine = (send: () => void) =>
    new Promise<string>((resolve) => {
      onLine = resolve;
      send();
    });
  const lease = async (token: string) => {
    if (by === 'model') return model.lock.open(token, {}, 0);
    return nextLine(() => {
      const channel = shell.open(leaseCommand(peer, { token, leaseTimeout: 600_000 }), (line) =>
        onLine(line),
      );
      live ??= channel;
    });
  };
  /** Writes through the first lease. */
  const write = async (request: string) =>
    by === 'model'
      ? model.lock.write(model.lock.lease?.token ?? '', request)
      : nextLine(() => live?.write(request));
  return { testbed: demo.testbed, peer, machine: model.machine, run, lease, write };
};

const upgradeTour = (peer: HostConfig): readonly Command[] => {
  const script = standInScript('weave', '2.9.0');
  const [digest, old] = [sha256(script), sha256(standInScript('weave', '2.8.1'))];
  const [first = '', second = ''] = releaseImages('2.9.0');
  const load = upgrade.loadImages(peer, { from: peer.address, command: upgrade.sendImages(peer, []) }, []);
  return [
    upgrade.swapScript(peer, 'new', digest),
    upgrade.placeScript(peer, digest, { input: new Secret(script.slice(0, -9)) }),
    upgrade.placeScript(peer, digest, { input: new Secret(script) }),
    upgrade.placeScript(peer, digest, { address: downloadUrl('2.9.0') }),
    upgrade.pullImages(peer, ['nobody/weave:1']),
    upgrade.pullImages(peer, [first]),
    ...['layer\n', `${second} end\n`].map((archive) => ({ ...load, input: new Secret(archive) })),
    unit.unitStop(peer),
    upgrade.swapScript(peer, 'new', digest),
    upgrade.swapScript(peer, 'new', digest),
    upgrade.swapScript(peer, 'old', old),
  ];
};

const changeTour = async (by: 'script' | 'model') => {
  const { testbed, peer, machine, run, lease } = await openSite(by);
  const { files, host } = machine;
  const seen: { name: string; code: number; facts: unknown; targets: unknown; ring: unknown }[] = [];
  const plain = (key: string, value: unknown) => {
    if (LOCAL.includes(key)) return undefined;
    if (key === 'stoppedIds' && Array.isArray(value)) return value.toSorted();
    if (key === 'images' && isKnown(value) && Array.isArray(value.value)) return value.value.toSorted();
    // The model has its own digests of the unit's other lines, of hooks, and of the firewall.
    if (key === 'unit' && isKnown(value)) return { ...value.value, digest: value.value.digest !== null };
    if (key === 'parts' && Array.isArray(value)) return value.map(({ step, end }) => [step, end?.code]);
    if (key === 'hooks' && Array.isArray(value)) return value.map(({ digest, ...hook }) => hook);
    if (key === 'origins' && value instanceof Map)
      return [...value].map(([path, { isMounted }]) => `${path} ${isMounted}`).sort();
    if (key === 'changedAt') return value !== 0;
    if (key === 'rulesDigest') return value !== undefined;
    if (value instanceof Secret) return value.reveal();
    if (value instanceof Map) return Object.fromEntries(value);
    return typeof value === 'string' ? value.replaceAll(files.root, '') : value;
  };
  const questions = {
    ask: testbed.addresses,
    ports: true,
    starts: true,
    attached: true,
    names: true,
    upgrade: true,
    launch: true,
    backups: true,
    job: true,
    applications: true,
  };
  const step = async (command: Command) => {
    const { code } = await run(command);
    await expect.poll(() => files.read(PATCHED) ?? '', { timeout: 10_000 }).not.toContain('running');
    const read = await Promise.all(
      [undefined, questions].map((asks) => run(readHostCommand(peer, 'two', asks))),
    );
    const facts = JSON.parse(
      JSON.stringify(
        read.map(({ stdout }) => readHostFacts(stdout)),
        plain,
      ),
    );
    const ring = command.name === 'weave-rmpeer' && host.volume?.ring.tokens;
    seen.push({ name: command.name, code, facts, targets: host.weaver?.direct, ring });
  };
  const [live = '', name = ''] = ['h2', 'h3'].map((id) => testbed.world.host(id).volume?.name);
  const mark = { name, address: '127.77.0.13', nickname: 'h3', run: 'one', executor: peer.address };
  const [file = '', service = ''] = [hostPaths.environmentFile, hostPaths.unit].map(
    (place) => files.read(place) ?? '',
  );
  const write = (base: string) => writeEnvironmentFile(peer, base, 'one', new Secret(file), '644');

  for (const command of [
    weaveRmpeer(peer, { name: live, run: 'one' }),
    weaveRmpeer(peer, mark),
    addTombstone(peer, { ...mark, run: 'elsewhere', executor: '127.77.0.12' }),
    weaveRmpeer(peer, { name, run: 'elsewhere' }),
    addTombstone(peer, mark),
    addTombstone(peer, mark),
    weaveRmpeer(peer, mark),
    addTombstone(peer, { ...mark, run: 'two' }),
    removeTombstones(peer, [name]),
    addTombstone(peer, { ...mark, run: 'two' }),
    write('missing'),
    deleteBackups([peer.environmentFile]),
    thenRemoveTombstones(write('missing'), peer, [name]),
    weave.weaveForget(peer, [mark.address]),
    weave.weaveConnect(peer, mark.address),
    weave.weavePrime(peer),
    weave.weaveWipe(peer),
    unit.unitStop(peer),
    unit.unitStart(peer),
    weave.unitAndWeaveStop(peer),
    unit.unitStart(peer),
    unit.unitDisable(peer),
    weave.weaveReset(peer),
  ])
    await step(command);
  files.remove(hostPaths.unit);
  for (const command of [
    weave.weaveWipe(peer),
    writeUnit(peer, 'missing', 'one', new Secret(service)),
    unit.unitEnable(peer),
    unit.unitEnableNow(peer),
    ...upgradeTour(peer),
    writeEnvironmentFile(peer, sha256(file), 'two', new Secret(`${file}WEAVE_PASSWORD='a b'\n`), 'private'),
    writeEnvironmentFile(peer, sha256(`${file}WEAVE_PASSWORD='a b'\n`), 'two', new Secret(file), '=640'),
    unit.unitStart(peer),
    setBridgeMtu(peer, 1300),
    unit.unitRestart(peer),
    setBridgeMtu(peer, 'default'),
    weave.unitAndWeaveRestart(peer),
    jobCommand(peer, 'one', [
      { step: 'stop', command: unit.unitStop(peer), startsWeave: false },
      { step: 'fails', command: upgrade.swapScript(peer, 'new', sha256('')), startsWeave: false },
      { step: 'is-left-out', command: unit.unitDisable(peer), startsWeave: false },
      { step: 'start', command: unit.unitStart(peer), startsWeave: true },
    ]),
    unitTakeOver(peer, { endsDockerRestarts: true, start: null }),
  ])
    await step(command);
  runReplica(machine);
  for (const command of [
    keepingUnits(peer, ['change one', 'if-active shop.service'], unit.unitStop(peer)),
    unit.unitStart(peer),
    restoreApplications(peer, { exposed: [], names: [], linesToKeep: [], startsUnits: true }, {}),
  ])
    await step(command);

  runWorkload(machine.world, host, 1);
  await step(reviveContainers(peer, [{ verb: 'start', name: host.containers.at(-1)?.name ?? '' }]));

  files.folder(HOOKS_FOLDER);
  for (const name of ['before-stop', 'patch', 'after-start']) installHook(machine, name);
  await lease('anna');
  const { stdout } = await run(readHostCommand(peer, 'two', questions));
  const [beforeStop, patch = '', afterStart] = readHookFacts(new ProbeFields(stdout.split('\n'))).hooks.map(
    ({ digest }) => digest,
  );
  // By now the host has no link.
  const needsLink = false;
  const rooted = { ...peer, layout: { root: files.root } } as HostConfig;
  const occasion = { kind: 'restart-peer', id: 'one', turn: [peer.address] };
  for (const command of [
    drainCommand(rooted, occasion, { beforeStop: 'changed', afterStart, needsLink }),
    drainCommand(rooted, occasion, { beforeStop, afterStart, needsLink: true }),
    putBackCommand(rooted, occasion, { beforeStop, afterStart, needsLink: true }),
    drainCommand(rooted, occasion, { beforeStop, afterStart, needsLink }),
    putBackCommand(rooted, occasion, { beforeStop, afterStart, needsLink }),
    withHooksAround(rooted, occasion, { beforeStop, afterStart, needsLink }, 'stays', unit.unitEnable(peer)),
    drainCommand(rooted, occasion, { beforeStop, afterStart, needsLink }),
    withHooksAround(rooted, occasion, { beforeStop, afterStart, needsLink }, 'stays', unit.unitEnable(peer)),
    afterStartCommand(rooted, occasion, { awaitsUnits: false, needsLink }),
    patchCommand(rooted, occasion, 'changed'),
    patchCommand(rooted, occasion, patch),
    unit.unitStop(peer),
    patchCommand(rooted, occasion, patch),
  ])
    await step(command);

  const { code } = await run(rebootCommand());
  await expect.poll(() => host.up, { timeout: 10_000 }).toBe(false);
  return [...seen, { name: rebootCommand().name, code }];
};

const lockTour = async (by: 'script' | 'model') => {
  const { peer, run, lease, write } = await openSite(by);
  const seen: string[] = [];
  const step = async (command: Command) => {
    const { stdout } = await run(command);
    seen.push(stdout.replace(/^(clock|sum|\w+-age) .*/gm, '$1').replace(/^file .*\n/m, ''));
    return stdout;
  };
  const swap = async (expected: ExpectedRecord, record: string) =>
    seen.push(await write(swapRequest(seen.length, { expected, record, note: '' }).reveal()));
  const fenced = (token: string, prefix: string) =>
    step(fence(unit.unitEnable(peer), peer, { token, prefix }));
  const remove = (prefix: string) =>
    step(removeRecord(peer, { expected: { kind: 'own', prefix }, note: '' }));

  await step(readLockCommand(peer));
  seen.push(await lease('anna'), await lease('ben'));
  await swap({ kind: 'absent' }, 'a1');
  await swap({ kind: 'absent' }, 'a2');
  await swap({ kind: 'own', prefix: 'b' }, 'b1');
  await swap({ kind: 'own', prefix: 'a' }, 'a2');
  await step(readLockCommand(peer, 'ben'));
  const [, sum = ''] = /^sum (.*)/m.exec(await step(readLockCommand(peer, 'anna'))) ?? [];
  await swap({ kind: 'exact', sum }, 'a3');
  await swap({ kind: 'exact', sum }, 'a4');
  await fenced('ben', 'a');
  await fenced('anna', 'b');
  await fenced('anna', 'a');
  await remove('b');
  await remove('a');
  await fenced('anna', 'a');
  return seen;
};

it('the simulation changes and reads a host as the real scripts do', async () => {
  const [model, script] = await Promise.all([changeTour('model'), changeTour('script')]);
  for (const [at, step] of script.entries()) expect(model[at]).toEqual(step);
  expect(new Set(script.flatMap(({ name, code }) => (code === 0 ? name : [])))).toEqual(
    new Set([...Object.keys(changeScripts), JOB_NAME]),
  );
});

it('the simulation locks and fences a host as the real scripts do', async () => {
  const [model, script] = await Promise.all([lockTour('model'), lockTour('script')]);
  expect(model).toEqual(script);
});
