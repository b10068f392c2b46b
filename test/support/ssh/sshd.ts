import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { sshdPath } from '../runner/requirements.ts';
import { closedPort } from './http-server.ts';
import { type KeyPair, makeKey, temporaryFolder } from './keys.ts';

/** A config for which ssh2 has no key exchange, so that the system's ssh must connect. */
export const onlyForSsh = ['KexAlgorithms sntrup761x25519-sha512@openssh.com'];

export type RealSshd = {
  readonly folder: string;
  readonly port: number;
  readonly user: string;
  readonly knownHosts: string;
  readonly hostKey: KeyPair;
  readonly clientKey: KeyPair;
  /** Replaces authorized_keys: each key with its options. */
  authorize(lines: readonly string[]): void;
  /** Sends a signal to the listener and to every process it started. */
  signal(name: NodeJS.Signals): void;
  /** How many processes serve connections. */
  connections(): number;
  /** Ends every connection, and goes on to listen. */
  hangUp(): void;
  stop(): Promise<void>;
};

/** All processes below this one: sshd forks one or two for each connection. */
const childrenOf = (parent: number | undefined): number[] => {
  const parents = new Map<number, number>();
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
      parents.set(Number(name), Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]));
    } catch {
      // It has ended meanwhile.
    }
  }
  const below = (pid: number): number[] =>
    [...parents].filter(([, of]) => of === pid).flatMap(([child]) => [child, ...below(child)]);
  return parent === undefined ? [] : below(parent);
};

const accepts = (port: number): Promise<boolean> =>
  new Promise((done) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('data', () => {
      socket.destroy();
      done(true);
    });
    socket.once('error', () => done(false));
    socket.once('close', () => done(false));
  });

const started = async (child: ChildProcess, port: number, said: () => string): Promise<void> => {
  while (!(await accepts(port))) {
    if (child.exitCode !== null) throw new Error(`sshd ended: ${said()}`);
    await new Promise((wait) => setTimeout(wait, 20));
  }
};

/** Files by their path, which stand in for those of this machine. */
export type OwnFiles = Readonly<Record<string, string>>;

/** A program that sees these files in place of the machine's own, in a mount namespace. That takes a root who may make one. */
const among = (files: OwnFiles, folder: string, program: readonly string[]): readonly string[] => {
  const mounts = Object.entries(files).flatMap(([path, text]) => {
    const own = join(folder, path.replaceAll('/', '_'));
    writeFileSync(own, text, { mode: path === '/etc/passwd' ? 0o644 : 0o440 });
    return [own, path];
  });
  const mount = 'while [ "$1" != -- ]; do mount --bind "$1" "$2" || exit; shift 2; done; shift; exec "$@"';
  return mounts.length === 0
    ? program
    : ['unshare', '-m', 'sh', '-c', mount, 'sh', ...mounts, '--', ...program];
};

/** A real OpenSSH server on loopback with keys, config and known_hosts of its own. */
export const startSshd = async (
  config: readonly string[] = [],
  files: (folder: string) => OwnFiles = () => ({}),
): Promise<RealSshd> => {
  if (!sshdPath) throw new Error('openssh-server is not installed');
  const { path: folder, remove } = temporaryFolder();
  const hostKey = makeKey(folder, 'host_key');
  const clientKey = makeKey(folder, 'client_key');
  const authorizedKeys = join(folder, 'authorized_keys');
  const knownHosts = join(folder, 'known_hosts');
  const port = await closedPort();
  const { username: user, uid } = userInfo();
  if (uid === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  chmodSync(folder, 0o755);
  writeFileSync(authorizedKeys, `${clientKey.publicKey}\n`, { mode: 0o644 });
  writeFileSync(knownHosts, `[127.0.0.1]:${port} ${hostKey.publicKey}\n`);
  // A shell under sshd reads start-up files of HOME: what this machine's user has there could hang every command.
  const home = join(folder, 'home');
  mkdirSync(home);
  const file = join(folder, 'sshd_config');
  writeFileSync(
    file,
    [
      ...config,
      `Port ${port}`,
      'ListenAddress 127.0.0.1',
      `HostKey ${hostKey.file}`,
      `AuthorizedKeysFile ${authorizedKeys}`,
      `PidFile ${join(folder, 'pid')}`,
      `SetEnv HOME=${home}`,
      'StrictModes no',
      'PermitRootLogin yes',
      'UsePAM no',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'LogLevel ERROR',
      '',
    ].join('\n'),
  );
  const [program = '', ...args] = among(files(folder), folder, [sshdPath, '-D', '-e', '-f', file]);
  const child = spawn(program, args, {
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  child.stderr.on('data', (bytes: Buffer) => {
    said += bytes.toString();
  });
  await started(child, port, () => said);
  const signal = (name: NodeJS.Signals, pids = [child.pid, ...childrenOf(child.pid)]) => {
    for (const pid of pids) {
      try {
        if (pid) process.kill(pid, name);
      } catch {
        // It has ended meanwhile.
      }
    }
  };
  return {
    folder,
    port,
    user,
    knownHosts,
    hostKey,
    clientKey,
    authorize: (lines) => writeFileSync(authorizedKeys, `${lines.join('\n')}\n`),
    signal: (name) => signal(name),
    connections: () => childrenOf(child.pid).length,
    hangUp: () => signal('SIGKILL', childrenOf(child.pid)),
    stop: async () => {
      const ended = new Promise((done) => child.once('exit', done));
      signal('SIGKILL');
      if (child.exitCode === null && child.signalCode === null) await ended;
      remove();
    },
  };
};
