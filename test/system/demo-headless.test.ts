import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startCli } from '../support/program/cli.ts';
import { needs } from '../support/runner/requirements.ts';
import { temporaryFolder } from '../support/ssh/keys.ts';

type Host = {
  readonly address: string;
  readonly port: number;
  readonly user: string;
  readonly identity: string;
};
type Announcement = {
  readonly config: string;
  readonly cluster: string;
  readonly peers: readonly Host[];
  readonly spares: readonly Host[];
  readonly pid: number;
};

/** The name of a host by the ssh of this machine, logged in as the announcement says. */
const nameOf = ({ address, port, user, identity }: Host): Promise<string> =>
  new Promise((resolve, reject) => {
    const options = [
      'BatchMode=yes',
      'StrictHostKeyChecking=yes',
      `UserKnownHostsFile=${dirname(identity)}/known_hosts`,
    ];
    execFile(
      'ssh',
      [
        '-F',
        'none',
        '-i',
        identity,
        '-p',
        String(port),
        ...options.flatMap((option) => ['-o', option]),
        `${user}@${address}`,
        'hostname',
      ],
      (error, stdout) => (error === null ? resolve(stdout) : reject(error)),
    );
  });

const demoFolders = (folder: string) => readdirSync(folder).filter((name) => name.startsWith('weave-demo-'));

describe('demo --headless', needs('ssh'), () => {
  it.each([
    ['SIGTERM', 1],
    ['SIGINT', 1],
    // As from the terminal and from npm at once.
    ['SIGINT', 3],
  ] as const)(
    'announces itself in one line, and leaves nothing after %s (%d times)',
    async (signal, times) => {
      const temporary = temporaryFolder();
      try {
        const demo = startCli(['demo', '--headless', '--scenario', 'healthy'], { TMPDIR: temporary.path });
        const said = JSON.parse(await demo.said(/\n/)) as Announcement;
        expect(said).toEqual({
          config: join(temporary.path, demoFolders(temporary.path)[0] ?? '', 'config.json'),
          cluster: 'demo-healthy',
          peers: Array(5).fill({
            address: expect.any(String),
            port: expect.any(Number),
            user: expect.any(String),
            identity: expect.any(String),
          }),
          spares: Array(2).fill(expect.objectContaining({ port: expect.any(Number) })),
          pid: demo.child.pid,
        });
        const { clusters } = JSON.parse(readFileSync(said.config, 'utf8')) as { clusters: object };
        expect(Object.keys(clusters)).toEqual(['demo-healthy']);
        const names = [said.peers[0], said.spares[0]].map((host) => nameOf(host as Host));
        expect(await Promise.all(names)).toEqual(['h1\n', 'h6\n']);
        for (let time = 0; time < times; time++) demo.child.kill(signal);
        const { code, stdout, stderr } = await demo.ended;
        expect({ code, stderr, lines: stdout.split('\n').length }).toEqual({ code: 0, stderr: '', lines: 2 });
        expect(existsSync(said.config)).toBe(false);
        expect(demoFolders(temporary.path)).toEqual([]);
      } finally {
        temporary.remove();
      }
    },
  );
});
