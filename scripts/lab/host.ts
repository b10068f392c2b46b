import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  createReadStream,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { quote } from '../../source/remote/quote.ts';
import { addressOn, type Network, plugIn, removeNamespace } from './network.ts';
import {
  attempt,
  isolatedScript,
  outputOf,
  type Result,
  type RunOptions,
  run,
  waitUntil,
} from './processes.ts';
import { filesOf, type Platform, templateOf, type Version } from './releases.ts';

export type HostSpec = Platform & {
  /** From 1 to 9. It decides the host's addresses. */
  readonly number: number;
  readonly name: string;
  /** The release whose template the host starts with. */
  readonly networks: readonly Network[];
};

const path = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin';

/** Ends every process of a host, and removes its network, as a power cut does. */
export const cutPower = async (namespace: string): Promise<void> => {
  await run(isolatedScript('power.sh', 'off', namespace));
  await removeNamespace(namespace);
};

/** Returns the CPU time that all processes of a host have used, in ms. Asking costs the host nothing. */
export const cpuTimeOf = async (namespace: string): Promise<number> =>
  Number(await run(isolatedScript('power.sh', 'cpu', namespace))) / 1000;

/** Creates a pair of SSH keys, and returns the public one. */
export const createKey = async (file: string): Promise<string> => {
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', 'lab', '-f', file]);
  return readFileSync(`${file}.pub`, 'utf8');
};

/** One host of a lab: a container of systemd-nspawn with its own disk, network, systemd, Docker and sshd. */
export class Host {
  readonly number: number;
  readonly name: string;
  /** The address to log in to. */
  readonly address: string;
  readonly disk: string;
  /** More variables for the scripts that run on it, as `NAME=VALUE`. */
  variables: readonly string[] = [];
  readonly #spec: HostSpec;
  readonly #lab: string;
  readonly #namespace: string;
  /** The process id of its systemd, while it runs. */
  #init = '';

  constructor(lab: { readonly namespace: string; readonly disks: string }, spec: HostSpec) {
    this.number = spec.number;
    this.name = spec.name;
    this.address = addressOn('login', spec.number);
    this.#spec = spec;
    this.#lab = lab.namespace;
    this.#namespace = `${lab.namespace}.${spec.number}`;
    this.disk = `${lab.disks}/${this.#namespace}`;
  }

  get isUp(): boolean {
    return this.#init !== '';
  }

  /** Creates the disk, with these files in /etc. Returns the host's public key. */
  async createDisk(files: Readonly<Record<string, string>>): Promise<string> {
    for (const folder of ['upper/etc/ssh', 'upper/etc/ssl/certs', 'work', 'root', 'docker', 'containerd'])
      mkdirSync(`${this.disk}/${folder}`, { recursive: true });
    const identity = { hostname: `${this.name}\n`, 'machine-id': `${randomBytes(16).toString('hex')}\n` };
    for (const [name, text] of Object.entries({ ...identity, ...files }))
      writeFileSync(`${this.disk}/upper/etc/${name}`, text);
    const { docker } = templateOf(this.#spec);
    // Docker never writes to the layers of an image, so hard links do for them.
    for (const part of existsSync(docker) ? readdirSync(docker) : [])
      await run(['cp', part === 'overlay2' ? '-al' : '-a', `${docker}/${part}`, `${this.disk}/docker/`]);
    return createKey(`${this.disk}/upper/etc/ssh/ssh_host_ed25519_key`);
  }

  /** Boots the host, and waits for sshd and Docker. */
  async boot(): Promise<void> {
    await plugIn(this.#lab, this.#namespace, this.number, this.#spec.networks);
    const { root } = templateOf(this.#spec);
    const [file = '', ...args] = isolatedScript('power.sh', 'on', this.#namespace, this.disk, root);
    const logFile = `${this.disk}/boot.log`;
    const log = openSync(logFile, 'w');
    const nspawn = spawn(file, args, { detached: true, stdio: ['ignore', log, log] });
    nspawn.unref();
    closeSync(log);
    await waitUntil(`${this.name} runs sshd and Docker`, async () => {
      if (nspawn.exitCode !== null) throw new Error(`${this.name} did not boot:\n${readFileSync(logFile)}`);
      this.#init ||= (await attempt(['pgrep', '-x', '-P', `${nspawn.pid}`, 'systemd'])).stdout.trim();
      return this.isUp && this.succeeds('systemctl -q is-active ssh && systemctl -q is-active docker');
    });
  }

  async crash(): Promise<void> {
    this.#init = '';
    await cutPower(this.#namespace);
  }

  async shutDown(): Promise<void> {
    await this.attempt('systemctl --no-block start poweroff.target');
    await waitUntil(`${this.name} is off`, () => !existsSync(`/proc/${this.#init}`), 300);
    await this.crash();
  }

  /** Runs a script as root. It doesn't go through SSH, so no firewall or account of the host is in its way. */
  attempt(script: string, options?: RunOptions): Promise<Result> {
    if (!this.isUp) throw new Error(`${this.name} is off, and can't run: ${script}`);
    const enter = ['nsenter', `--target=${this.#init}`, '--mount', '--uts', '--ipc', '--net', '--pid'];
    return attempt(
      [...enter, '/usr/bin/env', '-i', `PATH=${path}`, 'HOME=/root', ...this.variables, 'sh', '-ec', script],
      options,
    );
  }

  /** Runs a script that must succeed, and returns its output. */
  async run(script: string, options?: RunOptions): Promise<string> {
    return outputOf(await this.attempt(script, options), `On ${this.name}, "${script}"`);
  }

  async succeeds(script: string): Promise<boolean> {
    return (await this.attempt(script)).code === 0;
  }

  async write(file: string, input: string, mode = '644'): Promise<void> {
    await this.run(`mkdir -p ${quote(dirname(file))}; cat >${quote(file)}; chmod ${mode} ${quote(file)}`, {
      input,
    });
  }

  installScript(version: Version, file: string): Promise<void> {
    return this.write(file, readFileSync(filesOf(version).script, 'utf8'), '755');
  }

  async loadImages(version: Version): Promise<void> {
    await this.run('docker load', { input: createReadStream(filesOf(version).images) });
  }
}
