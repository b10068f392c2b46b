import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { resolveParams } from '../../../source/cli/change/resolve-params.ts';
import { withPoll } from '../../../source/cli/cluster/connect.ts';
import { takeSnapshot } from '../../../source/cli/snapshot/command.ts';
import { describeDifferences } from '../../../source/cli/snapshot/differences.ts';
import { startRehearsal } from '../../../source/cli/snapshot/rehearsal-cluster.ts';
import { replaySnapshot } from '../../../source/cli/snapshot/replay.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { currentFacts } from '../../../source/cluster/traffic/path-faults.ts';
import { startDemo } from '../../../source/demo/cluster.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { Snapshot } from '../../../source/snapshot/format.ts';
import { typeOut, walk } from '../../support/change/change-journey.ts';
import { runCli } from '../../support/program/cli.ts';
import { openScreen } from '../../support/program/pty.ts';
import { deadPeerFile, deadPeerText, snapshotOf } from '../../support/program/snapshots.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

/** Starts the rehearsal cluster of a snapshot. `real` is the view of the cluster that the snapshot was taken of. */
const copyOf = async (snapshot: Snapshot) => {
  const real = await withPoll(replaySnapshot(snapshot), (view) => view);
  const copy = await startRehearsal(real, { speed: 1 });
  onTestFinished(copy.demo.stop);
  return {
    ...copy,
    real,
    differencesFromReal: async () =>
      withPoll(copy.cluster.inventory, (view) => describeDifferences(real, view)),
  };
};

/** Copies a scenario of the demo, and returns how the copy differs from it. */
const differencesOfCopy = async (scenario: ScenarioName) => {
  const demo = await startDemo({ scenario, peers: 4, seed: 7 });
  // Other tests save the peer names of a cluster with the same name and addresses.
  vi.stubEnv('XDG_STATE_HOME', join(demo.configFile, '..'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const snapshot = await takeSnapshot({ config: demo.configFile, color: false }).finally(demo.stop);
  const copy = await copyOf(snapshot);
  return copy.differencesFromReal();
};

it.each(['drift', 'not-uniform', 'partition', 'stopped-peer', 'seeded-apart', 'waiting-for-quorum'] as const)(
  'copies a cluster: %s',
  async (scenario) => {
    expect(await differencesOfCopy(scenario)).toEqual([]);
  },
);

it('copies a peer that returned with stale data, except for its links, which come and go', async () => {
  const followsFromLinks = /: (links|state (ready|degraded))/;
  const differences = await differencesOfCopy('returned-peer');
  expect(differences.filter((line) => !followsFromLinks.test(line))).toEqual([]);
});

it.each([
  ['firewalls', ['flush h1', 'drop-rule h2'], ['forward-blocked', 'forward-blocked']],
  ['bridges', ['bridge-down h1', 'delete-bridge h2'], ['bridge-broken', 'bridge-broken']],
  ['a full conntrack table', ['fill-conntrack h1'], ['conntrack-full']],
  ['containers off the bridge', ['delete-bridge h2', 'stop h2', 'start h2'], ['container-off-bridge']],
  [
    'lost links and names',
    ['restart-attached h1', 'remove-name h2'],
    ['container-detached', 'container-name-lost'],
  ],
  ['another MTU', ['mtu h3', 'bring-back h3'], ['list-drift', 'mtu-differs']],
])('copies the containers, and %s', async (_, faults, findings) => {
  const demo = await startDemo({ scenario: 'containers', peers: 3, seed: 7 });
  for (const fault of faults) {
    await demo.testbed.complete(demo.faults.run(fault));
    await demo.testbed.pass(60_000);
  }
  const snapshot = await takeSnapshot({ config: demo.configFile, color: false }).finally(demo.stop);
  const { real, cluster } = await copyOf(snapshot);
  const copy = await withPoll(cluster.inventory, (view) => view);
  const traffic = ({ peers }: ClusterView) =>
    JSON.stringify(
      peers.map(({ host }) => {
        const { path, containers } = currentFacts(host) ?? {};
        return [path, containers?.known && [containers.value.attached, containers.value.detached]];
      }),
    ).replace(/vethwepl\d+/g, 'LINK');
  expect(
    collectFindings(real)
      .map(({ id }) => id)
      .toSorted(),
  ).toEqual(findings);
  expect(describeDifferences(real, copy)).toEqual([]);
  expect(traffic(real)).toContain('cache-3.weave.local');
  expect(traffic(copy)).toEqual(traffic(real));
});

it('copies names in PEERS, a range of its own, and which password differs', async () => {
  let host = 0;
  /** Returns more lines for the next host's reading. Only the file of the second host has another password. */
  const passwordAndNameLines = () => {
    host += 1;
    const digest = (host === 2 ? 'a' : 'b').repeat(64);
    const lines = [
      'environment WEAVE_PASSWORD=(removed)',
      `environment-secret WEAVE_PASSWORD ${digest}`,
      `password-digest ${digest}`,
      `running-password-digest ${'b'.repeat(64)}`,
      'range-given yes',
      ...[1, 2, 3, 4, 5].map((n) => `resolved h${n}.example 10.78.0.1${n}`),
    ];
    return lines.map((line) => `"= ${line}",`).join('');
  };
  const text = deadPeerText
    .replace(/(?<=PEERS=.*|"address": "|Targets[^\]]*)10\.78\.0\.1(\d)/g, 'h$1.example')
    .replace(/10\.(32|40|44)\.0\.0/g, '11.$1.0.0')
    .replaceAll('Encryption\\":false', 'Encryption\\":true')
    .replace(/(?="= tool flock)/g, passwordAndNameLines);
  const { real, differencesFromReal } = await copyOf(snapshotOf(text));
  expect(
    collectFindings(real)
      .map(({ title }) => title)
      .join(),
  ).toMatch(/WEAVE_PASSWORD.* h2/);
  expect(await differencesFromReal()).toEqual([]);
});

it('copies how SSH failed, and tells what it could not copy', async () => {
  const text = deadPeerText.replaceAll('"kind": "refused"', '"kind": "timeout"').replace('2.9.0', '2.8.9');
  const { cluster, real } = await copyOf(snapshotOf(text));
  const view = await withPoll(cluster.inventory, (seen) => seen);
  expect(view.peers[3]?.host.poll).toMatchObject({ why: { kind: 'timeout' } });
  expect(describeDifferences(real, view)).toContain('  10.78.0.11: weave 2.9.0 (was 2.8.9)');
});

it('takes no path, command or address to connect to from a snapshot', async () => {
  const text = deadPeerText
    .replace('hostname h1', 'hostname ../../planted')
    .replace('/usr/local/bin/weave', '/planted')
    .replace('script-version ', '$&$(planted)')
    .replace('PEERS=\\"', '$&$(planted) --nickname=`planted` ')
    .replace('Restart=no', 'Restart=;planted')
    .replace('CHECKPOINT_DISABLE=1', 'BASH_ENV=/planted');
  const { demo, cluster, real } = await copyOf(snapshotOf(text));
  const { inventory } = cluster;
  const { files } = demo.testbed.machine('h1');
  expect(readdirSync(join(files.root, '..'))).toEqual(['h1', 'h2', 'h3', 'h4', 'h5']);
  expect(
    JSON.stringify([
      inventory,
      [hostPaths.environmentFile, hostPaths.unit, 'bin/weave'].map((one) => files.read(one)),
    ]),
  ).not.toContain('planted');
  expect(files.read(hostPaths.environmentFile)).toMatch(/^COPY_OF_BASH_ENV=value-\d+$/m);
  expect(inventory.hosts.filter(({ host }) => !host.startsWith('127.'))).toEqual([]);
  await expect(cluster.hostAt('127.77.0.99')).rejects.toThrow('--spare 127.77.0.99');
  const { read } = replaySnapshot(snapshotOf(text));
  await expect(
    resolveParams('upgrade', { from: files.path('bin/weave') }, { inventory, view: real, read }),
  ).rejects.toThrow('would run on this machine');
  const [{ address, port } = { address: '', port: 0 }] = demo.peers;
  const connects = (bash: string) =>
    spawnSync(bash, ['--norc', '-c', `exec 3<>/dev/tcp/${address}/${port}`]).status === 0;
  expect([connects('bash'), connects(files.path('bin/bash'))]).toEqual([true, false]);
});

it('plans with what differs since a snapshot', async () => {
  const { demo } = await copyOf(snapshotOf(deadPeerText));
  demo.testbed.world.exit('h5', 0);
  const { stdout } = await runCli([
    'plan',
    'restart',
    'h5',
    '--config',
    demo.configFile,
    '--since',
    deadPeerFile,
  ]);
  expect(stdout).toMatch(
    /^Since the snapshot of 2026[\s\S]*10.78.0.15: state stopped \(was ready\)[\s\S]*new finding: /,
  );
});

it('rehearses on a real cluster, tells how far it got, and leaves nothing behind', async () => {
  const { path, remove } = temporaryFolder();
  const file = join(path, 'lab.json');
  writeFileSync(file, deadPeerText.replaceAll('2.9.0', '2.8.9'));
  const screen = openScreen(
    ['rehearse', file, '--speed', '10'],
    { columns: 140, rows: 44 },
    { XDG_STATE_HOME: path, TMPDIR: path },
  );
  onTestFinished(() => {
    screen.kill();
    remove();
  });
  await screen.until(/weave 2.9.0 \(was 2.8.9\)[\s\S]*Rehearse anyway/);
  screen.type('y\r');
  await screen.until(/^ REHEARSAL lab [\s\S]*D +remove dead[\s\S]*▸ h4 +✖ down +10.78.0.14/);
  screen.type('D');
  // A snapshot of this age has no record of which peer the dead host was.
  await screen.until(/m +choose which peer it is/);
  screen.type('m');
  await screen.until(/Number: _/);
  await typeOut(screen, '1');
  await screen.until(/1 warning/);
  await walk(screen, { warning: /only missing peer|refuses SSH/, upTo: /^Reclaim/ });
  await screen.until(/^ REHEARSAL lab [\s\S]*weave rmpeer 5a:ad:67:9d:75:62/);
  screen.kill('SIGTERM');
  await screen.until(/h4.*not finished. It took .* and 1 confirmation\.[\s\S]*No step failed[\s\S]*--since/);
  expect(await screen.ended).toBe(143);
  expect(readdirSync(path).filter((name) => name.includes('weave'))).toEqual([]);
});
