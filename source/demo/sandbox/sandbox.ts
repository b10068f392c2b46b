import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HostFiles } from '../machine/files.ts';
import type { StandIn } from '../programs/command.ts';
import { curl } from '../programs/curl.ts';
import { docker } from '../programs/docker.ts';
import { aptCache, getent, hostname, journalctl } from '../programs/host.ts';
import { ip, iptables, iptablesSave, nft, nsenter } from '../programs/network.ts';
import { ss } from '../programs/ss.ts';
import { systemctl } from '../programs/systemctl.ts';
import { weave } from '../programs/weave.ts';
import type { Release } from '../releases.ts';
import { plainScripts, standInScript } from './scripts.ts';

/** The programs of a host that the demo replaces. All others are the real ones of this machine. */
export const standIns: Readonly<Record<string, StandIn>> = {
  'apt-cache': aptCache,
  curl,
  docker,
  getent,
  hostname,
  ip,
  iptables,
  'iptables-save': iptablesSave,
  journalctl,
  nft,
  nsenter,
  ss,
  systemctl,
  weave,
};

/** Writes the stand-in scripts that all hosts share into `folder`. `path` is the PATH of this machine. */
export const writePrograms = (folder: string, path: string, release: Release): void => {
  mkdirSync(folder, { recursive: true });
  const scripts = Object.keys(standIns).map((name) => [name, standInScript(name, release)] as const);
  for (const [name, script] of [...scripts, ...plainScripts(path)])
    writeFileSync(join(folder, name), script, { mode: 0o755 });
};

const FOLDERS = ['.world', 'bin', 'home', 'var/lib/docker', 'run', 'etc/systemd/system', 'etc/sysconfig'];

/**
 * Creates the root folder of one host, with links to the scripts in `programs`.
 * `requests` is the named pipe to the demo.
 */
export const makeHost = (root: string, programs: string, requests: string): HostFiles => {
  const files = new HostFiles(root);
  for (const folder of FOLDERS) files.folder(folder);
  // A link for each, so that an upgrade replaces the script of one host.
  for (const name of readdirSync(programs)) symlinkSync(join(programs, name), join(root, 'bin', name));
  files.link('usr/local/bin', join(root, 'bin'));
  files.link('usr/bin/docker', join(root, 'bin', 'docker'));
  symlinkSync(requests, join(root, '.world', 'requests'));
  return files;
};

/** Returns the environment variables of a login on a simulated host. Of our own environment it has only PATH. */
export const loginEnvironment = (root: string, user: string, path: string): Record<string, string> => ({
  PATH: `${join(root, 'bin')}:${path}`,
  HOME: join(root, 'home'),
  USER: user,
  LOGNAME: user,
  SHELL: '/bin/sh',
  LANG: 'C.UTF-8',
  SSH_CONNECTION: '127.0.0.1 50000 127.0.0.1 22',
});
