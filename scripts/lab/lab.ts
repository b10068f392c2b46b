import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { quote } from '../../source/remote/quote.ts';
import { createKey, cutPower, Host, type HostSpec } from './host.ts';
import { Internet, sites } from './internet.ts';
import { addressOn, createSwitch, hasNamespace, type Network, removeNamespace } from './network.ts';
import { attempt, onAll, run } from './processes.ts';
import { labHome } from './releases.ts';

const hostsFile = (hosts: readonly HostSpec[], network: Network): string =>
  [
    '127.0.0.1 localhost',
    ...hosts.map(({ number, name }) => `${addressOn(network, number)} ${name}`),
    '',
  ].join('\n');

const siteNames = Object.values(sites).map(({ address, names }) => `${address} ${names.join(' ')}\n`);

/** Hosts on networks of their own, and a workstation from which SSH reaches them. Labs with different names don't see each other. */
export class Lab {
  readonly name: string;
  readonly namespace: string;
  /** The home folder on the workstation. */
  readonly home: string;
  readonly disks: string;
  readonly internet: Internet;
  readonly #folder: string;

  constructor(name: string) {
    if (!/^[a-z0-9][a-z0-9-]{0,29}$/.test(name))
      throw new Error(`The name of a lab has up to 30 small letters, digits and hyphens, unlike "${name}".`);
    this.name = name;
    this.namespace = `weave-lab-${name}`;
    this.#folder = `${labHome}/labs/${name}`;
    this.home = `${this.#folder}/home`;
    this.disks = `${this.#folder}/disks`;
    this.internet = new Internet(this.namespace, `${this.#folder}/internet`);
  }

  get isUp(): boolean {
    return hasNamespace(this.namespace);
  }

  /** Creates the lab, and returns its hosts, which are still off. They resolve each other's names on their last network. */
  async create(specs: readonly HostSpec[], sshConfig = ''): Promise<Host[]> {
    await this.destroy();
    await createSwitch(this.namespace);
    const certificate = await this.internet.start();
    const userKey = await this.#createWorkstation(specs, sshConfig);
    return onAll(specs, async (spec) => {
      const host = new Host(this, spec);
      const hostKey = await host.createDisk({
        hosts: [hostsFile(specs, spec.networks.at(-1) ?? 'login'), ...siteNames].join(''),
        'ssh/authorized_keys': userKey,
        'ssl/certs/ca-certificates.crt': certificate,
      });
      const names = [spec.name, ...spec.networks.map((network) => addressOn(network, spec.number))];
      appendFileSync(`${this.home}/.ssh/known_hosts`, `${names.join(',')} ${hostKey}`);
      return host;
    });
  }

  /** Ends all processes of the lab, and deletes its networks and disks. */
  async destroy(): Promise<void> {
    if (existsSync(this.disks)) await onAll(readdirSync(this.disks), cutPower);
    if (this.isUp) {
      const pids = await run(['ip', 'netns', 'pids', this.namespace]);
      if (pids !== '') await attempt(['kill', '-KILL', ...pids.split('\n')]);
    }
    await removeNamespace(this.namespace);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Wraps a command so that it runs on the workstation, with its network, names and home, and none of the user's own. */
  onWorkstation(command: readonly string[]): string[] {
    const unset = ['SSH_AUTH_SOCK', 'XDG_CONFIG_HOME', 'XDG_STATE_HOME', 'WEAVE_CONSOLE_CLUSTER'];
    return [
      ...['ip', 'netns', 'exec', this.namespace],
      ...['sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', `${this.home}/hosts`],
      ...['env', ...unset.map((name) => `--unset=${name}`)],
      ...[`HOME=${this.home}`, `PATH=${this.home}/bin:${process.env.PATH}`],
      ...command,
    ];
  }

  /** Fills the home folder, and returns the user's public key. */
  async #createWorkstation(specs: readonly HostSpec[], sshConfig: string): Promise<string> {
    const ssh = `${this.home}/.ssh`;
    for (const folder of [ssh, `${this.home}/bin`]) mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(`${this.home}/hosts`, hostsFile(specs, 'login'));
    const defaults = [
      'Host *',
      'User root',
      `IdentityFile "${ssh}/id_ed25519"`,
      `UserKnownHostsFile "${ssh}/known_hosts"`,
    ];
    writeFileSync(`${ssh}/config`, `${sshConfig}\n${defaults.join('\n  ')}\n`);
    // ssh looks for its config in the home of the account, whatever HOME says.
    const client = await run(['sh', '-c', 'command -v ssh']);
    const wrapper = `#!/bin/sh\nexec ${quote(client)} -F ${quote(`${ssh}/config`)} "$@"\n`;
    writeFileSync(`${this.home}/bin/ssh`, wrapper, { mode: 0o755 });
    return createKey(`${ssh}/id_ed25519`);
  }
}
