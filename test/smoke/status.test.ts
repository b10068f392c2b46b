import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import ssh2 from 'ssh2';
import { describe, expect, it } from 'vitest';
import packageJson from '../../package.json' with { type: 'json' };
import type { DemoHost } from '../../source/demo/cluster.ts';
import { runCli, startCli } from '../support/program/cli.ts';
import { found, readStatus } from '../support/program/status.ts';
import { built, sharedCache, sharedHome } from '../support/runner/programs.ts';
import { findOldNode, needs } from '../support/runner/requirements.ts';

/** A client that leaves between the opening of its session and its command. */
const leaveHalfway = ({ address, port, user, identity }: DemoHost): Promise<void> =>
  new Promise((resolve, reject) => {
    const client = new ssh2.Client();
    const inner = client as unknown as { _protocol: { exec: unknown }; _sock: { destroy(): void } };
    client.on('ready', () => {
      inner._protocol.exec = () => inner._sock.destroy();
      client.exec('true', () => {});
    });
    client.once('close', resolve);
    client.once('error', reject);
    client.connect({ host: address, port, username: user, privateKey: readFileSync(identity) });
  });

describe('the program as it ships', () => {
  it('tells its version and its help', async () => {
    expect(await runCli(['--version'])).toMatchObject({
      code: 0,
      stdout: `${packageJson.version}\n`,
      stderr: '',
    });
    expect((await runCli(['--help'])).stdout).toMatch(/8 {2}result unknown/);
  });

  it('says in one line that a node is too old', needs('an old Node.js'), () => {
    const { path = '', version = '' } = findOldNode() ?? {};
    const run = promisify(execFile)(path, [built('cli'), 'status'], {
      env: { HOME: sharedHome(), ...sharedCache() },
    });
    return expect(run).rejects.toMatchObject({
      code: 2,
      stdout: '',
      stderr: `weave-console needs Node.js 22.12 or later; this is ${version} (${path}).\n`,
    });
  });

  it('is a cluster and looks at it, and outlives a client that leaves halfway', async () => {
    const demo = startCli(['demo', '--headless', '--peers', '3']);
    try {
      const { config, peers } = JSON.parse(await demo.said(/\n/)) as { config: string; peers: DemoHost[] };
      await leaveHalfway(peers[0] as DemoHost);
      const { code, stdout, stderr } = await runCli(['status', '--json', '--config', config]);
      expect({ code, stderr, findings: found(readStatus(stdout)) }).toEqual({
        code: 0,
        stderr: '',
        findings: [],
      });
      demo.child.kill('SIGTERM');
      expect(await demo.ended).toMatchObject({ code: 0, stderr: '' });
      expect(existsSync(config)).toBe(false);
    } finally {
      demo.child.kill('SIGKILL');
    }
  });
});
