import { spawn } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DemoCluster, startDemo } from '../../../source/demo/cluster.ts';
import { rootOf } from '../../support/demo/demo-root.ts';
import { needs } from '../../support/runner/requirements.ts';

let demo: DemoCluster;

const ssh = (host: DemoCluster['peers'][number] | undefined, command: string) => {
  if (host === undefined) throw new Error('no host');
  const { identity, port, user, address } = host;
  const knownHosts = join(dirname(identity), 'known_hosts');
  const options = ['BatchMode=yes', `UserKnownHostsFile=${knownHosts}`, 'StrictHostKeyChecking=yes'];
  return spawn('ssh', [
    ...['-F', 'none', '-i', identity, '-p', `${port}`],
    ...options.flatMap((option) => ['-o', option]),
    `${user}@${address}`,
    command,
  ]);
};

/** Runs a command on a peer of `demo`. */
const run = async (peer: number, command: string, input = '') => {
  const child = ssh(demo.peers[peer - 1], command);
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (data) => {
    stdout += data;
  });
  child.stderr.on('data', (data) => {
    stderr += data;
  });
  // The connection may be refused before the input is read.
  child.stdin.on('error', () => {});
  child.stdin.end(input);
  const code = await new Promise((resolve) => child.once('close', resolve));
  return { code, stdout, stderr };
};

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

describe('the demo cluster, with a real ssh client', needs('ssh'), () => {
  beforeAll(async () => {
    demo = await startDemo({ scenario: 'healthy', peers: 3, speed: 20, seed: 3, interval: 500 });
  }, 30_000);
  afterAll(() => demo.stop());

  it('keeps its files private', () => {
    expect(statSync(dirname(demo.configFile)).mode & 0o777).toBe(0o700);
    expect(statSync(demo.peers[0]?.identity as string).mode & 0o777).toBe(0o600);
  });

  it('passes input, output and exit code like sshd', async () => {
    expect(await run(1, 'cat; echo more >&2; exit 73', 'a\u0000b\n')).toEqual({
      code: 73,
      stdout: 'a\u0000b\n',
      stderr: 'more\n',
    });
    expect((await run(1, 'kill -9 $$')).code).toBe(255);
  });

  it('runs the programs of the host, also with sudo, and keeps every byte of an argument', async () => {
    expect((await run(2, 'hostname; pwd')).stdout).toBe(`h2\n${rootOf(demo, '127.77.0.12')}\n`);
    const odd = 'a b\n\'"$(id)`*\\ü';
    const { stdout } = await run(1, `sudo -n weave rmpeer '${odd.replaceAll("'", "'\\''")}'`);
    expect(stdout).toBe(`0 IPs taken over from ${odd}\n`);
  });

  it('continues a command after its client was killed, and ends its input', async () => {
    const file = join(rootOf(demo, '127.77.0.11'), 'survived');
    const child = ssh(demo.peers[0], 'echo ready; cat >/dev/null; echo yes >survived');
    await new Promise((resolve) => child.stdout.once('data', resolve));
    expect(existsSync(file)).toBe(false);
    child.kill('SIGKILL');
    await expect.poll(() => existsSync(file), { timeout: 40_000 }).toBe(true);
  });

  it('can drop connections, or silently stop their traffic', async () => {
    const child = ssh(demo.peers[0], 'echo ready; exec cat');
    const closed = new Promise((resolve) => child.once('close', resolve));
    await new Promise((resolve) => child.stdout.once('data', resolve));
    expect(await demo.faults.run('drop h1')).toBe('SSH connections to h1 were dropped.');
    expect(await closed).toBe(255);

    await demo.faults.run('mute h2');
    let done = false;
    const waiting = run(2, 'hostname').finally(() => {
      done = true;
    });
    expect((await run(1, 'hostname')).stdout).toBe('h1\n');
    expect(done).toBe(false);
    await demo.faults.run('unmute h2');
    expect((await waiting).stdout).toBe('h2\n');
  });

  it('offers only the faults that are possible now', async () => {
    const offered = () => demo.faults.items().flatMap(({ id }) => (id.endsWith(' h3') ? [id] : []));
    expect(await demo.faults.run('off h3')).toBe('h3 lost its power.');
    expect(offered()).toEqual(['boot h3']);
    expect((await run(3, 'true')).stderr).toMatch(/Connection refused/);
    expect(await demo.faults.run('off h3')).toBe('That is not possible now.');
    await demo.faults.run('boot h3');
    await expect.poll(offered, { timeout: 40_000 }).toContain('stop h3');
    expect((await run(3, 'weave prime')).code).toBe(0);
  });

  it('leaves no process and no file when it stops', async () => {
    const other = await startDemo({ scenario: 'idle', peers: 1 });
    const pidFile = join(rootOf(other, '127.77.0.11'), 'pid');
    const sleeper = ssh(other.peers[0], 'echo $$ >pid; exec sleep 1000');
    const closed = new Promise((resolve) => sleeper.once('close', resolve));
    const readPid = () => (existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) : 0);
    await expect.poll(readPid, { timeout: 40_000 }).toBeGreaterThan(0);
    const pid = readPid();
    await other.stop();
    await other.stop();
    await closed;
    expect(existsSync(dirname(other.configFile))).toBe(false);
    await expect.poll(() => isAlive(pid), { timeout: 40_000 }).toBe(false);
  });
});
