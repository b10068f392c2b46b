import { spawn } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { startDemo } from '../../../source/demo/cluster.ts';
import { type Release, releaseImages, releases } from '../../../source/demo/releases.ts';
import { loginEnvironment } from '../../../source/demo/sandbox/sandbox.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import { runWorkload } from '../../../source/demo/workload.ts';
import { allFacts } from '../../../source/host/facts/table.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import * as connection from '../../../source/remote/connection.ts';
import { closeBackupsScript } from '../../../source/remote/edit-file.ts';
import {
  clearDebtLine,
  debtFile,
  formatOccasion,
  hookLine,
  payDebtLine,
} from '../../../source/remote/hooks.ts';
import { outcomeInJob, outcomeOfPart } from '../../../source/remote/job.ts';
import { fenceRefusal } from '../../../source/remote/lock/fence.ts';
import { isBorrowing } from '../../../source/remote/read-host.ts';
import { pathWithFormat } from '../../../source/remote/report.ts';
import { additionsFile, unitsFile } from '../../../source/remote/restore.ts';
import { typedAction } from '../../../source/remote/revive.ts';
import { parseStamps } from '../../../source/remote/stamps.ts';
import { parseDrops } from '../../../source/remote/trace.ts';
import * as traffic from '../../../source/remote/traffic.ts';
import * as unit from '../../../source/remote/unit.ts';
import * as weave from '../../../source/remote/weave.ts';
import { isModelled } from '../../simulation/world/example-answers.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { rootOf } from '../../support/demo/demo-root.ts';
import { formOf, withoutFields } from '../../support/recorded/form.ts';
import { type Answers, type Hosts, recorded } from '../../support/recorded/hosts.ts';
import { tour } from '../../support/recorded/tour.ts';
import { needs } from '../../support/runner/requirements.ts';

const simulated = async (release: Release): Promise<Hosts> => {
  const demo = await startDemo({ scenario: 'fresh-hosts', peers: 2, release, speed: 100, seed: 7 });
  onTestFinished(demo.stop);
  for (const { images } of demo.testbed.peers) for (const name of releaseImages('2.8.1')) images.add(name);
  const [first, second] = JSON.parse(readFileSync(demo.configFile, 'utf8')).clusters[demo.cluster].hosts;
  const idOf = ({ address }: HostConfig) => demo.testbed.world.resolve(address)?.id;
  return {
    release,
    peers: [inventoryPeer(first), inventoryPeer(second)],
    shell: ({ address }, line) =>
      spawn('/bin/sh', ['-c', line], {
        env: loginEnvironment(rootOf(demo, address), 'root', process.env.PATH ?? ''),
      }),
    byHand: (peer, work) => {
      const { world, host } = demo.testbed.machine(`${idOf(peer)}`);
      if (work === 'run-containers') return runWorkload(world, host, 3);
      return work === 'remove-containers' ? host.containers.splice(0) : demo.faults.run(`${work} ${host.id}`);
    },
    settle: () => demo.testbed.machine('h1').sleep(6000),
    stopDocker: (peer) => demo.faults.run(`stop-docker ${idOf(peer)}`),
    // No call starts the Docker of a simulated host.
    stopDockerSocket: () => {},
    installOldWeave: (peer) => writeFileSync(peer.weave, standInScript('weave', '2.8.1')),
  };
};

/** Fields of the probe in which simulated hosts are simpler than real ones. The comparison leaves them out. */
const notSimulated = [
  // They list only the ports of sshd and weaveDNS, and lack IPv6 and the bridge of Docker's plugins.
  'ports-known',
  'port-in-use',
  'single-stack',
  'address',
  // They have a name server, which the recorded hosts lacked.
  'dns-upstream',
  'name-servers',
  // Their containers are never new, and none outlives a reset.
  'new-containers',
  'unattached-container',
  'reset-proof-containers',
  // They have openvswitch, an iptables with fixed answers, and no process of Docker.
  'openvswitch',
  'needs-weave-rules',
  'firewall-lacks-docker',
];

/** A new fact is compared as soon as a recording has it. */
const notRecordedYet = allFacts
  .flatMap(([name, { fields }]) => (isModelled(name) ? [] : Object.keys(fields)))
  .concat('backup', 'open-file', 'open-backup')
  .filter((field) => releases.every((release) => !JSON.stringify(recorded(release)).includes(`= ${field} `)));

const tours = new Map<Release, Promise<Answers>>();
const simulatedAnswers = (release: Release) => {
  const answers = tours.get(release) ?? simulated(release).then(tour);
  tours.set(release, answers);
  return answers;
};

const compare = async (release: Release, leftOut: readonly string[]) => {
  const forms = (answers: Answers) =>
    Object.fromEntries(
      Object.entries(answers)
        // The recorded hosts with weave 2.8.1 had no nft. Simulated hosts have it, and so never read counters.
        .filter(([title]) => release !== '2.8.1' || !title.endsWith(': trace'))
        .map(([title, answer]) => [title, formOf(withoutFields(answer, [...leftOut, ...notRecordedYet]))]),
    );
  return { simulated: forms(await simulatedAnswers(release)), real: forms(recorded(release)) };
};

it.each(releases)(
  'simulated hosts answer each command as real hosts with weave %s did',
  needs('Linux'),
  async (release) => {
    const { simulated, real } = await compare(release, notSimulated);
    expect(simulated).toEqual(real);
  },
);

it('leaves out only fields in which simulated hosts differ', needs('Linux'), async () => {
  const needless = new Set(notSimulated);
  for (const field of notSimulated)
    for (const release of releases) {
      const { simulated, real } = await compare(
        release,
        notSimulated.filter((other) => other !== field),
      );
      if (!isDeepStrictEqual(simulated, real)) needless.delete(field);
    }
  expect([...needless]).toEqual([]);
});

it('leaves out a field with all its lines, and no other', () => {
  const answer = { code: 0, stdout: '= unit a\n= unit-name b\n! unit why\n= unit c\n', stderr: '' };
  expect(withoutFields(answer, ['unit']).stdout).toBe('= unit-name b\n');
});

/** The files of `source/remote` that build no command for a host. */
const helperFiles = [
  'assemble-script.ts',
  'command.ts',
  'line-on-input.ts',
  'pull-progress.ts',
  'quote.ts',
  'shell-errors.ts',
  'sudo.ts',
  'typed-line.ts',
  'lock/files.ts',
];

/** The functions of the other files that build no command. */
const helpers: readonly unknown[] = [
  closeBackupsScript,
  fenceRefusal,
  pathWithFormat,
  traffic.linesOfKind,
  traffic.parseEndpointFacts,
  traffic.parseTestAnswer,
  parseDrops,
  parseStamps,
  isBorrowing,
  outcomeInJob,
  outcomeOfPart,
  connection.answerLines,
  connection.parseAttempt,
  connection.parseListeners,
  connection.parseLookup,
  connection.parseLosses,
  traffic.describeFailedProgram,
  unit.guideUnit,
  unit.unitName,
  unit.hasPlainUnitPaths,
  unit.unitText,
  unit.needsOfNewUnit,
  additionsFile,
  unitsFile,
  debtFile,
  formatOccasion,
  hookLine,
  clearDebtLine,
  payDebtLine,
  unit.typedSystemctl,
  typedAction,
  weave.isPeerName,
  weave.isWeaveAddress,
  weave.requirePeerName,
  weave.requireChangeId,
  weave.weaveSetupArguments,
  weave.requireWeaveAddress,
];

/** Commands whose answers on real hosts are not recorded yet. `npm run test:real` sends most of them to real hosts. */
const commandsNotRecordedYet = [
  'afterStartCommand',
  'drainCommand',
  'installScript',
  'jobCommand',
  'keepList',
  'keepingAdditions',
  'keepingUnits',
  'patchCommand',
  'putBackCommand',
  'readAuditCommand',
  'readLinkLogCommand',
  'readNoticeCommand',
  'readStampsCommand',
  'rebootCommand',
  'restoreApplications',
  'reviveContainers',
  'unitFirstStart',
  'withHooksAround',
];

it('the recorded tour has every other command of the console', async () => {
  const files = readdirSync('source/remote', { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && !helperFiles.includes(file),
  );
  const modules: object[] = await Promise.all(files.map((file) => import(resolve('source/remote', file))));
  const builders = modules
    .flatMap((module) => Object.entries(module))
    .filter(([, value]) => typeof value === 'function' && !helpers.includes(value));
  expect(builders.map(([, value]) => value)).toEqual(
    expect.arrayContaining([unit.unitStop, weave.weaveReset]),
  );
  const text = readFileSync('test/support/recorded/tour.ts', 'utf8');
  expect(
    builders
      .map(([name]) => name)
      .filter((name) => !new RegExp(`\\b${name}\\(`).test(text))
      .sort(),
  ).toEqual(commandsNotRecordedYet);
});

it.each([
  ['line ends', { stdout: 'gone\r\n' }],
  ['outputs', { stdout: '', stderr: 'gone\n' }],
  ['exit codes', { code: 7 }],
  ['words', { stdout: 'lost\n' }],
])('answers with different %s have different forms', (_, difference) => {
  const answer = { code: 1, stdout: 'gone\n', stderr: '' };
  expect(formOf({ ...answer, ...difference })).not.toEqual(formOf(answer));
});

it.each([
  ['progress and the mark of an error', '= pulling a 1 1 0 0 0\nkept\n', 'docker-said gone', true],
  ['the line after the progress', '= pulling a 1 1 0 0 0\nlost\n', 'docker-said gone', false],
  ['another field', '= pulled a\nkept\n', 'docker-said gone', false],
  ['the words of a marked error', 'kept\n', 'docker-said lost', false],
  ['another reason', 'kept\n', 'pull-stalled gone', false],
])('an answer of a pull that differs in %s', (_, stdout, reason, hasSameForm) => {
  const form = formOf({ code: 78, stdout, stderr: `weave-console-reason ${reason}\n` });
  expect(isDeepStrictEqual(form, formOf({ code: 78, stdout: 'kept\n', stderr: 'gone\n' }))).toBe(hasSameForm);
});
