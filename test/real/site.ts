import { ok } from 'node:assert';
import type { Host, HostSpec } from '../../scripts/lab/host.ts';
import { Lab } from '../../scripts/lab/lab.ts';
import { addressOn } from '../../scripts/lab/network.ts';
import { onAll } from '../../scripts/lab/processes.ts';
import {
  fileOf,
  labVariables,
  unitFile,
  waitForCluster,
  waitForKnownPeers,
} from '../../scripts/lab/weave.ts';
import { quote } from '../../source/remote/quote.ts';
import type { Layout } from './layout.ts';
import { Operator } from './operator.ts';
import { prepareReleases } from './releases.ts';
import type { Variant } from './trait.ts';
import { Workload } from './workload.ts';

const jumpHost = { number: 9, name: 'bastion', networks: ['login'] } as const;

const hostSpecs = ({
  peers,
  hasNewHost,
  hasJumpHost,
  hostName,
  peerNetwork,
  version,
  system,
}: Layout): HostSpec[] => {
  const networks = [...new Set(['login', peerNetwork] as const)];
  const numbers = Array.from({ length: hasNewHost ? peers + 1 : peers }, (_, at) => at + 1);
  const specs = numbers.map((number) => ({ number, name: hostName(number), version, system, networks }));
  return hasJumpHost ? [...specs, { ...jumpHost, version, system }] : specs;
};

const sshConfig = ({ user, hasJumpHost }: Layout): string =>
  fileOf([
    `User ${user}`,
    ...(hasJumpHost ? [`Host * !${jumpHost.name}`, `  ProxyJump ${jumpHost.name}`] : []),
  ]);

/** A real cluster in a lab of its own, with its containers and the person who maintains it. */
export class Site {
  readonly lab: Lab;
  readonly layout: Layout;
  readonly workload: Workload;
  readonly operator: Operator;
  /** All hosts but the jump host. */
  hosts: readonly Host[] = [];
  /** The hosts that should be in the cluster now, whether up or down. */
  peers: readonly Host[] = [];

  constructor(name: string, layout: Layout) {
    this.lab = new Lab(name);
    this.layout = layout;
    this.workload = new Workload(layout.hasDns);
    this.operator = new Operator(this.lab, layout.hasConfig ? [] : ['--peers', addressOn('login', 1)]);
  }

  host(number: number): Host {
    const host = this.hosts[number - 1];
    ok(host, `The site has no host ${number}.`);
    return host;
  }

  /** The peer by which the operator opens the cluster. It is never removed. */
  get firstPeer(): Host {
    return this.host(1);
  }

  get newHost(): Host {
    return this.host(this.layout.peers + 1);
  }

  get runningPeers(): Host[] {
    return this.peers.filter(({ isUp }) => isUp);
  }

  get peersDown(): Host[] {
    return this.peers.filter(({ isUp }) => !isUp);
  }

  peerAddress({ number }: Host): string {
    return addressOn(this.layout.peerNetwork, number);
  }

  /** Boots the hosts, starts and primes weave, and applies the variants. */
  async build(variants: readonly Variant[] = []): Promise<void> {
    const { layout } = this;
    const otherReleases = variants.flatMap(({ otherRelease }) => otherRelease?.(layout) ?? []);
    await prepareReleases(layout, otherReleases);
    const all = await this.lab.create(hostSpecs(layout), sshConfig(layout));
    this.hosts = all.filter(({ name }) => name !== jumpHost.name);
    this.peers = this.hosts.slice(0, layout.peers);
    await onAll(all, (host) => host.boot());
    await onAll(this.hosts, async (host) => {
      await host.installScript(layout.version, layout.startup.script);
      for (const { prepare } of variants) await prepare?.(host, this);
    });
    await onAll(this.peers, (host) => this.#startWeave(host));
    await waitForCluster(this.peers);
    for (const { populate } of variants) await populate?.(this);
  }

  /** Cuts a peer's power, and waits until the others have noticed. */
  async crash(host: Host): Promise<void> {
    this.operator.note(`${host.name} loses power`);
    await this.workload.discard(this.workload.on(host));
    await host.crash();
    await waitForCluster(this.runningPeers);
    await onAll(this.runningPeers, (peer) => waitForKnownPeers(peer, this.runningPeers.length));
  }

  async reboot(hosts: readonly Host[]): Promise<void> {
    this.operator.note(`reboot of ${hosts.map(({ name }) => name).join(' ')}`);
    await onAll(hosts, (host) => host.shutDown());
    await onAll(hosts, (host) => host.boot());
  }

  async #startWeave(host: Host): Promise<void> {
    const { startup, password, listsNames, moreVariables } = this.layout;
    const entry = (peer: Host) => (listsNames ? peer.name : this.peerAddress(peer));
    const listing = { host, self: entry(host), all: this.peers.map(entry) };
    const variables = [...startup.variables(listing), ...labVariables, ...moreVariables];
    if (password) variables.push(`WEAVE_PASSWORD="${password}"`);
    if (startup.environmentFile)
      await host.write(startup.environmentFile, fileOf(variables), password ? '600' : '644');
    const unit = startup.unit(listing);
    if (unit) await host.write(unitFile, unit);
    await host.run(startup.command(listing));
  }
}

/** Runs a test on a site, and takes its lab down. A failure gets the last screen, and the lines of `about`. */
export const onSite = async (
  site: Site,
  about: readonly string[],
  test: () => Promise<void>,
): Promise<void> => {
  const { lab, operator } = site;
  try {
    await test();
  } catch (cause) {
    const report = [String(cause), '', 'The last screen:', operator.lastScreen, '', ...about].join('\n');
    operator.note('failed', report);
    if (process.env.KEEP_LAB)
      operator.note(`still up: LAB_NAME=${lab.name} npm run lab -- console | ssh HOST | down`);
    else await lab.destroy();
    throw new Error(`${report}\nAll screens: ${operator.logFile}`, { cause });
  }
  await lab.destroy();
  operator.note('passed');
};

/** The line of a failure that says how to repeat it. */
export const repeatCommand = (
  args: readonly string[],
  variables: Readonly<Record<string, string>> = {},
): string => {
  const { WEAVE_RELEASES, LAB_HOME, PROGRAM } = process.env;
  const settings = Object.entries({ WEAVE_RELEASES, LAB_HOME, PROGRAM, ...variables }).flatMap(
    ([name, value]) => (value ? `${name}=${quote(value)}` : []),
  );
  return `To repeat it: ${settings.join(' ')} npm run test:real -- ${args.map(quote).join(' ')}`;
};
