import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cleanup } from '../cleanup.ts';
import { end, forkModule, messagesOf, requireProgram } from '../processes.ts';
import { type BenchHost, conditions, hostsOf } from './conditions.ts';
import { hostPaths } from './host-files.ts';
import type { PeersReady } from './peers-worker.ts';
import { makeKeys, type Sshd, startSshd } from './sshd.ts';

/** A cluster under everyday conditions: a delayed network, a jump host, and the peers behind it. */
export type Site = {
  readonly folder: string;
  readonly hosts: readonly BenchHost[];
  /** The sshd of all peers. */
  readonly sshd: Sshd;
  /** The port of 127.0.0.1 that leads to the jump host, over the delayed network. */
  readonly jumpPort: number;
  /** The user's private key. */
  readonly identity: string;
  readonly weave: PeersReady;
  /** The config file of the console. */
  readonly config: string;
  /** The ssh_config that the console and the other tools share. */
  readonly sshConfig: string;
  /** The environment of a person's terminal, with a home of its own. */
  readonly env: Readonly<Record<string, string>>;
  /** What is undone when the site ends. */
  readonly cleanup: Cleanup;
  /** Waits for the sshd processes of the last contestant to end. */
  rest(): Promise<void>;
};

type Login = Pick<Site, 'hosts' | 'sshd' | 'jumpPort' | 'identity'> & { readonly hostKey: string };

/** Writes known_hosts, and an ssh_config with a block for each host. Returns the path of the latter. */
const writeSshConfig = (folder: string, { hosts, sshd, jumpPort, identity, hostKey }: Login): string => {
  const file = join(folder, 'ssh_config');
  const knownHosts = join(folder, 'known_hosts');
  const names = [`[127.0.0.1]:${jumpPort}`, ...hosts.map(({ address }) => `[${address}]:${sshd.port}`)];
  writeFileSync(knownHosts, names.map((name) => `${name} ${hostKey}\n`).join(''));
  const blocks = [
    ['Host jump', 'HostName 127.0.0.1', `Port ${jumpPort}`],
    ...hosts.map(({ name, address }) => [`Host ${name}`, `HostName ${address}`]),
    ['Host h*', `Port ${sshd.port}`, 'ProxyJump jump'],
    [
      'Host *',
      `User ${userInfo().username}`,
      `IdentityFile ${identity}`,
      'IdentitiesOnly yes',
      `UserKnownHostsFile ${knownHosts}`,
      'StrictHostKeyChecking yes',
      'UpdateHostKeys no',
    ],
  ];
  writeFileSync(file, blocks.map((lines) => `${lines.join('\n  ')}\n`).join(''));
  return file;
};

/** Writes the console's config. It names each host as ssh_config does, and leaves all of the login to that file. */
const writeConsoleConfig = (folder: string, hosts: readonly BenchHost[], port: number): string => {
  const file = join(folder, 'config.json');
  const bench = {
    ...hostPaths(folder),
    intervalMs: conditions.pollInterval,
    sudo: 'never',
    hosts: hosts.map((host) => ({
      address: host.address,
      host: host.name,
      statusAddress: `${host.address}:${port}`,
      controlAddress: `${host.address}:${port}`,
    })),
  };
  writeFileSync(file, JSON.stringify({ schema: 1, clusters: { bench } }), { mode: 0o600 });
  return file;
};

/** Writes an `ssh` that reads this ssh_config, and returns its folder. The real one ignores HOME when it looks for that file. */
const writeSshWrapper = (folder: string, sshConfig: string): string => {
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  const text = `#!/bin/sh\nexec '${requireProgram('ssh', 'openssh-client')}' -F '${sshConfig}' "$@"\n`;
  writeFileSync(join(bin, 'ssh'), text, { mode: 0o755 });
  return bin;
};

const startSite = async (size: number, cleanup: Cleanup): Promise<Site> => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-bench-'));
  cleanup.addFolder(folder);
  mkdirSync(join(folder, 'home'));
  const hosts = hostsOf(size);
  const startWorker = <Ready>(name: string, args: readonly string[]) => {
    const child = forkModule(`site/${name}-worker.ts`, args);
    cleanup.add(() => end(child));
    return messagesOf<Ready>(child, `the ${name} worker`).next(60_000);
  };

  const { identity, hostKey } = await makeKeys(folder);
  const sshd = await startSshd(folder, 'peers', cleanup);
  const jump = await startSshd(folder, 'jump', cleanup);
  // Both keep the usual priority. They do little, and a busy client would starve them, and so lengthen its own round trip.
  const jumpPort = await startWorker<number>('delay', [String(jump.port)]);
  const weave = await startWorker<PeersReady>('peers', [folder, String(size)]);

  const sshConfig = writeSshConfig(folder, { hosts, sshd, jumpPort, identity, hostKey });
  const PATH = `${writeSshWrapper(folder, sshConfig)}:${process.env.PATH}`;
  return {
    ...{ folder, hosts, sshd, jumpPort, identity, weave, sshConfig, cleanup },
    config: writeConsoleConfig(folder, hosts, weave.port),
    env: { TERM: 'xterm-256color', LANG: 'C.UTF-8', PATH, HOME: folder },
    rest: () => sleep(300 + size * 5),
  };
};

/** Runs `work` on a new site of `size` peers, and ends the site. `outer` ends it if the run is interrupted. */
export const withSite = async <Result>(
  size: number,
  outer: Cleanup,
  work: (site: Site) => Promise<Result>,
): Promise<Result> => {
  const cleanup = new Cleanup();
  outer.add(() => cleanup.run());
  try {
    return await work(await startSite(size, cleanup));
  } finally {
    await cleanup.run();
  }
};
