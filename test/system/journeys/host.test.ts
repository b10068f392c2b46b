import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Running, runCli, startCli } from '../../support/program/cli.ts';
import { row } from '../../support/program/journey.ts';
import { openScreen, type Screen } from '../../support/program/pty.ts';
import { readStatus } from '../../support/program/status.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';
import { sshHome } from '../../support/ssh/ssh-home.ts';

const folder = temporaryFolder();
let demo: Running;
let env: Record<string, string>;
let addresses: readonly string[];
/** An ssh_config for these hosts, with this key and these known host keys. */
let configWith: (identity: string, knownHosts: string) => string;
let identity: string;
let knownHosts: string;
let spare: DemoConfig['hosts'][number] | undefined;
beforeAll(async () => {
  demo = startCli(['demo', '--headless', '--peers', '3'], {}, { limit: 1_800_000 });
  const { config } = JSON.parse(await demo.said(/\n/)) as { config: string };
  const [cluster] = Object.values(
    (JSON.parse(readFileSync(config, 'utf8')) as { clusters: Record<string, DemoConfig> }).clusters,
  );
  if (cluster === undefined) throw new Error('no cluster');
  // The others are spares.
  const peers = cluster.hosts.slice(0, 3);
  addresses = peers.map(({ address }) => address);
  const block = (name: string, { host, port }: DemoConfig['hosts'][number]) =>
    `Host ${name}\n HostName ${host}\n Port ${port}\n`;
  configWith = (key, known) =>
    [
      ...cluster.hosts.map((peer) => block(peer.address, peer)),
      ...peers.slice(0, 1).map((peer) => block('web1', peer)),
      `Host *\n User ${cluster.user}\n IdentityFile ${key}\n UserKnownHostsFile ${known}\n`,
    ].join('');
  [identity = ''] = cluster.identity;
  [knownHosts = ''] = cluster.knownHosts;
  spare = cluster.hosts[3];
  ({ env } = sshHome(folder.path, configWith(identity, knownHosts)));
});
afterAll(async () => {
  demo.child.kill('SIGTERM');
  await demo.ended;
  folder.remove();
});

const processFiles = (): readonly string[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => [`/proc/${pid}/cmdline`, `/proc/${pid}/environ`]);

type DemoConfig = {
  readonly user: string;
  readonly identity: readonly string[];
  readonly knownHosts: readonly string[];
  readonly hosts: readonly { readonly address: string; readonly host: string; readonly port: number }[];
};

it('finds a whole cluster by one host, without a config', async () => {
  const { stdout, stderr } = await runCli(['status', '--json', '--peers', 'web1'], env);
  expect(stderr).toBe('');
  expect(readStatus(stdout).peers.map(({ address }) => address)).toEqual(addresses);
});

it.each([
  ['reaches the peers by their names in ssh_config', ['h2', 'h3'], ['report', 'report', 'report']],
  ['does not take the host behind a name for another peer', ['h3', 'h2'], ['report', 'silent', 'silent']],
])("%s, where their addresses can't be reached", async (_, [second, third], expected) => {
  // Each host has a port of its own, which ssh_config then knows only under its name.
  const config = configWith(identity, knownHosts)
    .replace(`Host ${addresses[1]}`, `Host ${second}`)
    .replace(`Host ${addresses[2]}`, `Host ${third}`);
  const named = sshHome(join(folder.path, `as-${second}`), config);
  const { stdout } = await runCli(['status', '--json', '--peers', 'web1'], named.env);
  expect(readStatus(stdout).peers.map(({ reach }) => (reach === 'report' ? reach : 'silent'))).toEqual(
    expected,
  );
});

it('opens the live grid of that cluster with no key at all, and saves it with one', async () => {
  const screen: Screen = openScreen(['web1'], { columns: 100, rows: 24 }, env);
  try {
    const seen = await screen.until((text) => addresses.every((address) => text.includes(address)));
    expect(seen).toContain('S save cluster');
    screen.type('\r');
    await screen.until(/h1 \(127\.77\.0\.11\)[\s\S]*unit +active \(running\), enabled/);
    screen.type('o');
    await screen.until(/Started weave/);
    screen.type('\u001b');
    await screen.until(/q quit/);
    screen.type('S');
    await screen.until(/Saved as web1: weave-console --cluster web1 opens it/);
    const { clusters } = JSON.parse(
      readFileSync(join(folder.path, '.config/weave-console/config.json'), 'utf8'),
    );
    expect(clusters.web1.hosts).toEqual([
      { address: addresses[0], host: 'web1' },
      ...addresses.slice(1).map((address) => ({ address })),
    ]);
    screen.type('q');
    expect(await screen.ended).toBe(0);
  } finally {
    screen.kill();
  }
  const again = openScreen(['web1'], { columns: 100, rows: 24 }, env);
  try {
    const seen = await again.until((text) => addresses.every((address) => text.includes(address)));
    expect(seen).not.toContain('save cluster');
  } finally {
    again.kill();
  }
});

it('asks for what a login needs, one question at a time, and opens a shell', async () => {
  const locked = join(folder.path, 'locked');
  copyFileSync(identity, locked);
  chmodSync(locked, 0o600);
  execFileSync('ssh-keygen', ['-q', '-p', '-a', '1', '-P', '', '-N', 'open sesame', '-f', locked], {
    stdio: 'ignore',
  });
  const known = join(folder.path, 'known', 'hosts');
  const home = join(folder.path, 'own');
  const { env: own } = sshHome(home, configWith(locked, known));
  const reports = `--report-on-signal --report-directory=${home}`;
  const screen = openScreen(['web1'], { columns: 120, rows: 30 }, { ...own, NODE_OPTIONS: reports });
  /** Answers each question once, and not before it could be read. */
  let read = '';
  const answer = async (question: RegExp, keys: string) => {
    const asked = (text: string) => question.exec(text)?.[0] ?? read;
    const text = await screen.until((now) => asked(now) !== read);
    read = asked(text);
    await new Promise((thought) => setTimeout(thought, 900));
    screen.type(keys);
  };
  try {
    await answer(/Trust the host key of \S+:\d+\?/, 'y');
    await answer(/Passphrase for \S+locked: _/, 'open sesame');
    await screen.until(/Passphrase for \S+locked: \*{11}_/);
    screen.type('\r');
    await screen.until((text) => addresses.every((address) => text.includes(address)));
    for (const _ of addresses.slice(1)) await answer(/Trust the host key of \S+:\d+\?/, 'y');
    await screen.until((text) => addresses.every((one) => /ready/.test(row(text, one))));
    expect(readFileSync(known, 'utf8').trim().split('\n')).toHaveLength(addresses.length);
    expect(screen.raw()).not.toContain('sesame');
    // No process has it among its arguments or variables, no file of the console does, and no crash report of Node.
    process.kill(screen.pid, 'SIGUSR2');
    await expect.poll(() => readdirSync(home)).toContainEqual(expect.stringMatching(/^report\..*\.json$/));
    expect(spawnSync('grep', ['-rlsa', 'sesam[e]', ...processFiles(), home]).stdout.toString()).toBe('');
    screen.type('s');
    // The system's own ssh was not told what was typed here.
    await screen.until(/Enter passphrase for key/);
    screen.type('open sesame\n');
    await screen.until(/PTY allocation request failed/);
    // `exit` and not Ctrl-D: ssh may not have given the terminal back its line mode yet.
    screen.type('echo in $((40 + 2)) a shell\nexit\n');
    await screen.until((text) => text.includes('quit'));
    expect(screen.raw()).toContain('in 42 a shell');
    screen.type('q');
    expect(await screen.ended).toBe(0);
  } finally {
    screen.kill();
  }
});

it('shows the grid while ssh_config is slow for one host, and then that host, too', async () => {
  const [, slow = ''] = addresses;
  const go = join(folder.path, 'go');
  const waits = `Match host ${slow} exec "until [ -e ${go} ] || [ ! -e ${folder.path} ]; do sleep 0.1; done"\n`;
  const home = sshHome(join(folder.path, 'slow'), waits + configWith(identity, knownHosts));
  const screen = openScreen(['--peers', addresses.join()], { columns: 120, rows: 30 }, home.env);
  try {
    await screen.until((text) => /h1 +✔ ready[\s\S]*h2 +· reading ssh_config/.test(text));
    writeFileSync(go, '');
    await screen.until((text) => /ready/.test(row(text, slow)) && !/ssh_config/.test(text));
  } finally {
    screen.kill();
  }
});

it('asks about the unknown host key of a host to add, then opens its plan', async () => {
  const unknown = `Host ${spare?.address}\n UserKnownHostsFile none\n`;
  const home = sshHome(join(folder.path, 'new'), unknown + configWith(identity, knownHosts));
  const screen = openScreen(
    ['add', `${spare?.address}`, '--peers', addresses.join()],
    { columns: 120, rows: 30 },
    home.env,
  );
  try {
    await screen.until(/Trust the host key/);
    expect(screen.raw()).not.toMatch(/not possible now|authorized_keys/);
    await new Promise((thought) => setTimeout(thought, 900));
    screen.type('y');
    await screen.until(/Add (h4|127)/);
  } finally {
    screen.kill();
  }
});

it('opens the plan for a new host after it has found the peers by one of them', async () => {
  const screen = openScreen(['add', `${spare?.address}`, '--peers', 'web1'], { columns: 120, rows: 30 }, env);
  try {
    expect(await screen.until(/Add h4/)).toContain('3 of 3 linked');
  } finally {
    screen.kill();
  }
});
