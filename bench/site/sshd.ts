import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cleanup } from '../cleanup.ts';
import { asAnotherMachine, CannotMeasure, end, run } from '../processes.ts';
import { dispatcherPath, hostPath } from './host-files.ts';

/** A real sshd that runs. */
export type Sshd = { readonly pid: number; readonly port: number };

const binary = '/usr/sbin/sshd';
const host = '127.0.0.1';

const freePort = (): Promise<number> =>
  new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(0, host, () => {
      const address = server.address();
      server.close(() =>
        address !== null && typeof address === 'object' ? resolve(address.port) : reject(),
      );
    });
  });

const answers = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, host);
    socket.once('data', () => socket.end(() => resolve(true)));
    socket.once('error', () => resolve(false));
  });

const makeKey = async (file: string): Promise<void> => {
  const made = await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'bench', '-f', file], {
    limit: 10_000,
  });
  if (made.code !== 0) throw new CannotMeasure(`ssh-keygen failed: ${made.stderr.trim()}`);
};

/**
 * sshd started by root insists on this empty folder, which only its service makes. It stays: another sshd may have come to
 * need it in the meantime.
 */
const privilegeSeparation = (): void => {
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
};

/** Makes the keys of the hosts and of the user in `folder`. Returns the user's key file, and the hosts' public key. */
export const makeKeys = async (folder: string) => {
  const hostKey = join(folder, 'host_key');
  const identity = join(folder, 'id');
  await Promise.all([makeKey(hostKey), makeKey(identity)]);
  return { identity, hostKey: readFileSync(`${hostKey}.pub`, 'utf8').split(' ').slice(0, 2).join(' ') };
};

/** Starts an sshd with the keys of `makeKeys`. Nothing of the machine's own sshd is read or changed. */
export const startSshd = async (folder: string, role: 'jump' | 'peers', cleanup: Cleanup): Promise<Sshd> => {
  if (!existsSync(binary))
    throw new CannotMeasure(`${binary} is not installed. apt-get install openssh-server openssh-client`);
  const user = userInfo().username;
  const file = (name: string): string => join(folder, name);
  const config = file(`${role}.conf`);
  const logFile = file(`${role}.log`);
  const port = await freePort();
  writeFileSync(
    config,
    [
      // It can listen on 16 addresses or on all; a login that does not come from loopback is refused.
      `ListenAddress ${role === 'jump' ? host : '0.0.0.0'}:${port}`,
      `AllowUsers ${user}@127.0.0.0/8`,
      `HostKey ${file('host_key')}`,
      `AuthorizedKeysFile ${file('id.pub')}`,
      'PidFile none',
      'StrictModes no',
      'UsePAM no',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'PermitRootLogin prohibit-password',
      'AllowTcpForwarding local',
      // bash and others read start-up files of HOME under sshd; what this machine's user has there is nobody's cost.
      `SetEnv HOME=${file('home')} PATH=${hostPath(folder)}`,
      ...(role === 'peers' ? [`ForceCommand . ${dispatcherPath(folder)}`] : []),
      'UseDNS no',
      'PrintMotd no',
      'PrintLastLog no',
      // A real cluster has an sshd for each peer. With the default, the jump host would drop logins of the other tools.
      'MaxStartups 1000',
      'MaxSessions 1000',
      'LogLevel ERROR',
      '',
    ].join('\n'),
  );
  privilegeSeparation();
  const log = openSync(logFile, 'a');
  const child = spawn(binary, ['-D', '-e', '-f', config], { stdio: ['ignore', 'ignore', log] });
  cleanup.add(() => end(child));
  asAnotherMachine(child);
  for (let waited = 0; waited < 10_000; waited += 50) {
    if (child.exitCode !== null) break;
    if (await answers(port)) return { pid: child.pid ?? 0, port };
    await sleep(50);
  }
  throw new CannotMeasure(`sshd did not start: ${readFileSync(logFile, 'utf8').trim()}`);
};
