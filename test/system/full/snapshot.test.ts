import { cpSync, existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type DemoCluster, startDemo } from '../../../source/demo/cluster.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { serializeRecord } from '../../../source/lock/record.ts';
import { aRecord } from '../../support/lock/lock-record.ts';
import { runCli } from '../../support/program/cli.ts';
import { openScreen } from '../../support/program/pty.ts';

const size = { columns: 120, rows: 30 };
let demo: DemoCluster;
let commands = 0;
const file = (name: string) => join(demo.configFile, '..', name);
const snapshot = (name: string) => ['snapshot', '--config', demo.configFile, '-o', file(name)];

beforeAll(async () => {
  demo = await startDemo({ scenario: 'dead-peer', peers: 4, seed: 7, onCommand: () => commands++ });
  const record = aRecord({
    peers: demo.testbed.addresses,
    target: '127.77.0.14',
    reason: 'new password=reason-otter',
    step: {
      index: 1,
      of: 3,
      place: { index: 1, of: 3 },
      id: 'file:127.77.0.11',
      sent: 'this',
      notes: { file: ['ab'.repeat(32), 'note-ibis'] },
    },
  });
  for (const { files, host } of demo.testbed.peers) {
    const secrets = `# comment-gecko\nWEAVE_PASSWORD=${host.id === 'h3' ? 'zebra' : 'horse'}-battery\nPROXY=http://a:walrus@b/\n`;
    files.write(
      hostPaths.environmentFile,
      files.read(hostPaths.environmentFile)?.replace('"', '"--token badger ') + secrets,
    );
    files.write(hostPaths.unit, `${files.read(hostPaths.unit)}[Service]\nEnvironment=KEY=heron\n`);
    files.folder(hostPaths.stateDir, 0o700);
    files.write(`${hostPaths.stateDir}/lock.json`, serializeRecord(record), 0o600);
  }
  expect(await runCli(snapshot('plain.json'))).toMatchObject({ code: 0, stderr: '' });
});
afterAll(() => demo.stop());

it('tells the same as the cluster did', async () => {
  const live = await runCli(['status', '--config', demo.configFile]);
  const stored = await runCli(['status', '--snapshot', file('plain.json')]);
  const timeless = (text: string) =>
    text.replace(
      /^Snapshot of .*\n|\d+ ?s\b| Next try in \d+ s\.| --config \S+json|reason-otter|\(removed\)/g,
      '',
    );
  expect(live.stdout).toMatch(/anna@laptop[\s\S]*WEAVE_PASSWORD differs on h3/);
  expect(live.stdout).toMatch(/^h3 .* differs: password +2/m);
  expect([stored.code, timeless(stored.stdout)]).toEqual([live.code, timeless(live.stdout)]);
});

it('has no password, and no digest by which to guess one', () => {
  const text = readFileSync(file('plain.json'), 'utf8');
  expect(text).not.toMatch(/battery|gecko|walrus|badger|heron|otter|ibis|PRIVATE KEY/);
  expect(text.match(/[0-9a-f]{32,}|(?<="sum )[^"]+/g)?.filter((digest) => !/^0+\d\d$/.test(digest))).toEqual(
    [],
  );
  expect(new Set(text.match(/= environment-secret WEAVE_PASSWORD \d+/g)).size).toBe(2);
  expect(statSync(file('plain.json')).mode & 0o777).toBe(0o600);
});

it('says what it will write, and waits for a yes', async ({ onTestFinished }) => {
  const screen = openScreen([...snapshot('other.json'), '--anonymous'], size);
  onTestFinished(async () => void (await screen.kill()));
  await screen.until(/\d of \d peers and \d of \d spares? answered[\s\S]*\[y\/N\]/);
  expect(existsSync(file('other.json'))).toBe(false);
  screen.type('y\r');
  await screen.until(/Saved/);
  expect(readFileSync(file('other.json'), 'utf8')).not.toMatch(
    /127\.77|\bh\d\b|anna|laptop|prod|demo|\/hosts/,
  );
});

it('keeps the timeline: the last change, what it saw and what the hosts tell', async ({ onTestFinished }) => {
  const two = await startDemo({ scenario: 'healthy', peers: 2, seed: 7, interval: 250 });
  onTestFinished(two.stop);
  const log = 'journal/fa06b6-20261224-204013-e6dc.jsonl';
  cpSync(`test/fixtures/released/15eb60d/${log}`, file(`weave-console/${log}`));
  const weaver = two.testbed.world.host('h2').weaver;
  let patch = 0;
  Object.defineProperty(weaver, 'version', { get: () => `2.8.${patch++}` });
  await runCli(['snapshot', '--watch', '3', '--config', two.configFile, '-o', file('events.json')], {
    XDG_STATE_HOME: file(''),
  });
  const screen = openScreen(['open', file('events.json')], { ...size, rows: 60 });
  onTestFinished(async () => void (await screen.kill()));
  await screen.until(/SNAPSHOT/);
  screen.type('e');
  expect(await screen.until(/Last hour/)).toMatch(/h2: weave is 2\.8\.\d+, was/);
  expect(screen.text()).toContain('Add h6: done, root@vm, CHG-41');
  expect(screen.text()).toContain('Restart all peers: done, anna@laptop, OPS-398');
});

it('replaces no file', async () => {
  expect(await runCli(snapshot('plain.json'))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('exists'),
  });
});

it('opens read-only, and asks no host', async ({ onTestFinished }) => {
  const before = commands;
  const screen = openScreen(['open', file('plain.json')], size);
  onTestFinished(async () => void (await screen.kill()));
  await screen.until(/^ SNAPSHOT demo-dead-peer .*READ-ONLY · UNFINISHED.* UTC[\s\S]*h4/);
  screen.type('s');
  await screen.until(/A snapshot has no shell/);
  expect(commands).toBe(before);
});
