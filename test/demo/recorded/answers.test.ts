import { spawn } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { startDemo } from '../../../source/demo/cluster.ts';
import { imagesOf, type Release, releases } from '../../../source/demo/releases.ts';
import { loginEnvironment } from '../../../source/demo/sandbox/sandbox.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { inventoryPeer } from '../../support/inventory-peer.ts';
import { needs } from '../../support/requirements.ts';
import { formOf } from './form.ts';
import { type Answers, type Hosts, recorded } from './hosts.ts';
import { tour } from './tour.ts';

const simulated = async (release: Release): Promise<Hosts> => {
  const demo = await startDemo({ scenario: 'fresh-hosts', peers: 2, release, speed: 100, seed: 7 });
  onTestFinished(demo.stop);
  for (const { images } of demo.stage.peers) for (const name of imagesOf('2.8.1')) images.add(name);
  const [first, second] = JSON.parse(readFileSync(demo.configFile, 'utf8')).clusters[demo.cluster].hosts;
  const idOf = ({ address }: HostConfig) => demo.stage.world.resolve(address)?.id;
  return {
    release,
    peers: [inventoryPeer(first), inventoryPeer(second)],
    shell: ({ address }, line) =>
      spawn('/bin/sh', ['-c', line], {
        env: loginEnvironment(demo.rootOf(address), 'root', process.env.PATH ?? ''),
      }),
    stopDocker: (peer) => demo.faults.run(`stop-docker ${idOf(peer)}`),
    installOldWeave: (peer) => writeFileSync(peer.weave, standInScript('weave', '2.8.1')),
  };
};

const forms = (answers: Answers) =>
  Object.fromEntries(Object.entries(answers).map(([title, answer]) => [title, formOf(answer)]));

it.each(releases)(
  'simulated hosts answer each command as real hosts with weave %s did',
  needs('Linux'),
  async (release) => {
    expect(forms(await tour(await simulated(release)))).toEqual(forms(recorded(release)));
  },
);

it('the recorded tour has every command of the console', () => {
  const makers = readdirSync('source/remote', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => [
      ...readFileSync(`source/remote/${file}`, 'utf8').matchAll(
        /export const (\w+) = \([^()]*\): Command\b/g,
      ),
    ])
    .map(([, name]) => name);
  const text = readFileSync('test/demo/recorded/tour.ts', 'utf8');
  expect(makers).toEqual(expect.arrayContaining(['weaveRmpeer', 'readHostCommand', 'fence']));
  expect(makers.filter((name) => !text.includes(`${name}(`))).toEqual([]);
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
