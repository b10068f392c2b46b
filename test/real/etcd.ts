import { ok } from 'node:assert';
import { expect } from 'vitest';
import { inWeaveDns } from '../../scripts/lab/containers.ts';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll, waitUntil } from '../../scripts/lab/processes.ts';
import { importPrograms } from '../../scripts/lab/template.ts';
import { quote } from '../../source/remote/quote.ts';
import type { Site } from './site.ts';

/** A write that etcd has acknowledged. `at` is in ms, as from `Date.now`. */
type Write = { readonly key: string; readonly at: number };

/** The name of a host's member, and of its container. */
export const memberOn = ({ number }: Host): string => `etcd${number}`;

const writerOn = ({ number }: Host): string => `writer${number}`;
const clientUrl = (host: Host): string => `http://${inWeaveDns(memberOn(host))}:2379`;
const peerUrl = (host: Host): string => `http://${inWeaveDns(memberOn(host))}:2380`;

const runOnWeave = (name: string): string =>
  `docker -H unix:///var/run/weave/weave.sock run -d --name ${name} -h ${inWeaveDns(name)}`;

const memberCommand = (host: Host, all: readonly Host[]): string =>
  [
    `${runOnWeave(memberOn(host))} --restart always`,
    "--health-cmd 'etcdctl --command-timeout 3s endpoint health' --health-interval 5s --health-retries 2",
    `etcd etcd --name ${memberOn(host)} --data-dir /data`,
    `--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls ${clientUrl(host)}`,
    `--listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls ${peerUrl(host)}`,
    `--initial-cluster ${all.map((peer) => `${memberOn(peer)}=${peerUrl(peer)}`).join(',')}`,
  ].join(' ');

/** Writes a new key five times a second, and prints each that was acknowledged. wget costs far less CPU than etcdctl. */
const writerScript = (host: Host): string => `while sleep 0.2; do
  read -r uptime _ </proc/uptime; key=writes/${host.number}/$uptime
  wget -qO- -T 1 --post-data '{"key": "'$(printf %s $key | base64)'"}' ${clientUrl(host)}/v3/kv/put | grep -q revision && echo $key
done`;

/**
 * Debian's etcd, with a member on each of some peers. Beside each member a client writes through it all the time.
 * So some write succeeds whenever there is a quorum, whichever peer is cut off.
 */
export class Etcd {
  readonly hosts: readonly Host[];

  private constructor(hosts: readonly Host[]) {
    this.hosts = hosts;
  }

  /** Starts the members and their clients, and waits until all work. */
  static async start({ peers, operator }: Site, hosts: readonly Host[] = peers): Promise<Etcd> {
    await onAll(hosts, async (host) => {
      await importPrograms(host, 'etcd', ['etcd', 'etcdctl']);
      await importPrograms(host, 'writer', []);
    });
    await onAll(hosts, async (host) => {
      await host.run(memberCommand(host, hosts));
      await host.run(
        `${runOnWeave(writerOn(host))} --restart always --stop-signal KILL writer sh -c ${quote(writerScript(host))}`,
      );
    });
    const etcd = new Etcd(hosts);
    await etcd.waitUntilServing();
    operator.note('etcd takes writes');
    return etcd;
  }

  /** Runs etcdctl against a host's member. */
  etcdctl(host: Host, args: string): Promise<string> {
    return host.run(`docker exec ${memberOn(host)} etcdctl ${args}`);
  }

  /** The host whose member leads. All members must answer. */
  async leader(): Promise<Host> {
    const statuses = await onAll(this.hosts, (host) => this.etcdctl(host, 'endpoint status -w json'));
    // The ids have 64 bits, which JSON.parse would round.
    const leader = this.hosts[statuses.findIndex((text) => /"member_id":(\d+),.*"leader":\1,/.test(text))];
    ok(leader, `etcd has no leader:\n${statuses.join('\n')}`);
    return leader;
  }

  /** Waits until these members are healthy, and each has acknowledged a new write. */
  async waitUntilServing(hosts: readonly Host[] = this.hosts): Promise<void> {
    const since = Date.now();
    await onAll(hosts, async (host) => {
      await this.#waitForHealth(host, 'healthy');
      await waitUntil(`${memberOn(host)} takes writes`, async () =>
        (await this.writes([host])).some(({ at }) => at > since),
      );
    });
  }

  /** Makes a member hang, and waits until Docker calls it unhealthy. */
  async freeze(host: Host): Promise<void> {
    await host.run(`kill -STOP "$(docker inspect -f '{{.State.Pid}}' ${memberOn(host)})"`);
    await this.#waitForHealth(host, 'unhealthy');
  }

  async stop(host: Host): Promise<void> {
    await host.run(`docker stop ${memberOn(host)}`);
  }

  /** The writes that these members have acknowledged, oldest first. */
  async writes(hosts: readonly Host[] = this.hosts): Promise<Write[]> {
    const logs = await onAll(hosts, (host) => host.run(`docker logs --timestamps ${writerOn(host)}`));
    return [...logs.join('\n').matchAll(/^(\S+) (writes\/\S+)$/gm)]
      .map(([, time = '', key = '']) => ({ key, at: Date.parse(time) }))
      .toSorted((one, other) => one.at - other.at);
  }

  /** The longest time (s) during `work` in which no write was acknowledged. */
  async longestPause(work: () => Promise<unknown>): Promise<number> {
    const from = Date.now();
    await work();
    const to = Date.now();
    const times = (await this.writes()).map(({ at }) => at).filter((at) => at > from && at < to);
    return Math.max(...[...times, to].map((at, index) => at - (times[index - 1] ?? from))) / 1000;
  }

  /** Expects each of these members to have every acknowledged write. Returns the number of writes. */
  async expectNoWriteLost(hosts: readonly Host[] = this.hosts): Promise<number> {
    const writes = await this.writes();
    for (const host of hosts) {
      const keys = new Set((await this.etcdctl(host, 'get --prefix --keys-only writes/')).split('\n'));
      const lost = writes.filter(({ key }) => !keys.has(key));
      expect(lost, `the writes that ${memberOn(host)} lacks`).toEqual([]);
    }
    return writes.length;
  }

  #waitForHealth(host: Host, health: 'healthy' | 'unhealthy'): Promise<void> {
    const read = `docker inspect -f '{{.State.Health.Status}}' ${memberOn(host)}`;
    return waitUntil(`${memberOn(host)} is ${health}`, async () => (await host.run(read)) === health);
  }
}
