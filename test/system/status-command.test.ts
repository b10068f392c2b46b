import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type DemoCluster, startDemo } from '../../source/demo/cluster.ts';
import { openJourney, walk } from '../support/change/change-journey.ts';
import { runCli, startCli } from '../support/program/cli.ts';
import { readStatus } from '../support/program/status.ts';
import { temporaryFolder } from '../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(folder.remove);

describe('status of a running cluster', () => {
  let demo: DemoCluster;
  beforeAll(async () => {
    demo = await startDemo({ scenario: 'partition', seed: 1, interval: 500 });
  });
  afterAll(() => demo.stop());
  const status = (...args: string[]) => ['status', ...args, '--config', demo.configFile];

  it('prints plain lines without an escape into a pipe, the same without --plain', async () => {
    const plain = await runCli(status('--plain'), { TERM: 'xterm-256color', FORCE_COLOR: '1' });
    expect(plain).toMatchObject({ code: 3, stderr: '' });
    expect(plain.stdout).toMatch(
      /^demo-partition: SPLIT: h1 h2 h3 \| h4 h5\nquorum ok: 3 of 5 peers linked, 3 needed\nlock free\n/,
    );
    expect(plain.stdout).toMatch(
      /^h4 +127\.77\.0\.14 +degraded +1 of 4 +[\d.]+% +same +2\.8\.1 +\d+ +\d+ +[\d,]+$/m,
    );
    expect(plain.stdout).toMatch(/^[^\u0000-\u0009\u000b-\u001f\u007f-\u009f]*$/);
    expect((await runCli(status())).stdout).toBe(plain.stdout);
  });

  it('goes on in lines of JSON until SIGINT, and ends with 7', async () => {
    const watching = startCli(status('--watch', '--json'));
    await watching.said(/\n.*\n.*\n/);
    watching.child.kill('SIGINT');
    const { code, stdout, stderr } = await watching.ended;
    expect({ code, stderr }).toEqual({ code: 7, stderr: '' });
    const documents = stdout.trimEnd().split('\n').map(readStatus);
    expect(documents.length).toBeGreaterThanOrEqual(3);
    for (const { quorum, peers } of documents) {
      expect(quorum.mesh.cliques).toHaveLength(2);
      expect(peers.map(({ reach, unit }) => `${reach} ${unit?.active}`)).toEqual(
        Array(5).fill('report active'),
      );
    }
    const times = documents.map(({ at }) => at);
    expect(times).toEqual([...new Set(times)].sort());
  });

  it('says the state and then what changes, until SIGTERM', async () => {
    const two = await startDemo({ scenario: 'healthy', peers: 2, seed: 1, interval: 500 });
    try {
      const watching = startCli(['status', '--watch', '--plain', '--config', two.configFile]);
      await watching.said(/^h2 +127\.77\.0\.12 +ready /m);
      await two.faults.run('kill h2');
      await watching.said(/^\d{4}-\d\d-\d\dT\S+Z 127\.77\.0\.12: .*stopped/m);
      watching.child.kill('SIGTERM');
      expect(await watching.ended).toMatchObject({ code: 7, stderr: '' });
    } finally {
      await two.stop();
    }
  });

  it('ends without a word when the reader has seen enough', async () => {
    const watching = startCli(status('--watch', '--json'));
    await watching.said(/\n/);
    watching.child.stdout?.destroy();
    expect(await watching.ended).toMatchObject({ code: 7, signal: null, stderr: '' });
  });
});

describe('status where nobody answers', () => {
  it('ends with 5, says why for each peer, and invents nothing', async () => {
    const demo = await startDemo({ scenario: 'healthy', peers: 3, seed: 1 });
    try {
      for (const host of ['h1', 'h2', 'h3']) await demo.faults.run(`off ${host}`);
      const { code, stdout } = await runCli(['status', '--json', '--config', demo.configFile]);
      const { peers, quorum } = readStatus(stdout);
      expect(code).toBe(5);
      expect(quorum.ipam.phase).toBe('unknown');
      expect(quorum.mesh).toMatchObject({ configured: 3, connected: 0, majority: 2 });
      for (const peer of peers)
        expect(peer).toMatchObject({
          state: 'silent',
          reach: 'silent',
          via: 'none',
          trouble: { kind: 'refused', layer: 'ssh' },
          unit: null,
          container: null,
        });
    } finally {
      await demo.stop();
    }
  });

  it('ends with 5 for peers that no name server knows', async () => {
    const ran = await runCli(['status', '--plain', '--peers', 'a.invalid,b.invalid'], { HOME: folder.path });
    expect(ran.code).toBe(5);
    expect(ran.stdout).toMatch(/^a\.invalid +a\.invalid +no SSH /m);
  });
});

describe('status with a config that is wrong', () => {
  const fileWith = (name: string, content: string): string => {
    const file = join(folder.path, name);
    writeFileSync(file, content);
    return file;
  };
  const config = JSON.stringify({ schema: 1, clusters: { a: { hosts: [{ address: '127.0.0.1' }] } } });

  it.each([
    ['no JSON', 'garbage \u001b[31m{', [], /garbage\.json: not valid JSON/],
    ['a cluster that is not there', config, ['--cluster', 'b'], /garbage\.json: .*no cluster "b".* a/],
  ])('%s: ends with 2 and says what to fix', async (_, content, args, words) => {
    const file = fileWith('garbage.json', content);
    const { code, stdout, stderr } = await runCli(['status', '--config', file, ...args]);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(words);
    expect(stderr).not.toMatch(/\u001b| {4}at /);
  });

  it('a file that is not there, and one that can not be read', async () => {
    const missing = await runCli(['status', '--config', join(folder.path, 'missing.json')]);
    expect(missing).toMatchObject({ code: 2, stdout: '' });
    expect(missing.stderr).toContain('missing.json');
    mkdirSync(join(folder.path, 'directory.json'));
    const directory = await runCli(['status', '--config', join(folder.path, 'directory.json')]);
    expect(directory).toMatchObject({ code: 2, stdout: '' });
    expect(directory.stderr).toContain('directory.json');
  });

  it('no config at all: says what to do', async () => {
    const ran = await runCli(['status'], { HOME: folder.path, XDG_CONFIG_HOME: folder.path });
    expect(ran).toMatchObject({ code: 2, stdout: '' });
    expect(ran.stderr).toContain('No cluster is configured yet');
    expect(ran.stderr).toContain('weave-console demo');
  });
});

it('takes a host that another console is adding for no unknown peer', async ({ onTestFinished }) => {
  const { demo, screen, end } = await openJourney({ scenario: 'healthy', peers: 2 }, ['add', '127.77.0.13']);
  onTestFinished(end);
  await walk(screen, { upTo: /^Update PEERS/ });
  const config = JSON.parse(readFileSync(demo.configFile, 'utf8'));
  config.clusters[demo.cluster].hosts.length = 2;
  const file = join(folder.path, 'without-spares.json');
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  const status = async () => (await runCli(['status', '--config', file])).stdout;
  expect(await status()).toMatch(/^demo-healthy: change in progress, Add h3.* in maintenance\n/);
  screen.kill();
  await expect.poll(status).toContain('Unknown peer: h3');
  expect(await status()).toMatch(/^demo-healthy: unfinished change, Add/);
});

it.each([
  ['one cluster', '--once'],
  ['all clusters', '--all'],
])('the Nagios check of %s says UNKNOWN at its time limit', async (_, option) => {
  const silent = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const config = join(folder.path, `silent${option}.json`);
  await runCli(['config', 'add', 'prod', '--hosts', '127.0.0.1', '--port', String(port), '--config', config]);
  const ran = await runCli([
    'status',
    option,
    '--format=nagios',
    '--time-limit=2',
    '--timeout=600',
    '--config',
    config,
  ]);
  expect(ran).toMatchObject({
    code: 3,
    stdout: expect.stringMatching(/^WEAVE UNKNOWN - .*no result within 2s.*\n$/),
  });
});
