import type { Millis } from '../../base/time.ts';
import { appendToJournal, type Host, type HostId, newHost, runningWeaver, type Weaver } from './host.ts';
import { type Random, seededRandom } from './random.ts';
import { formatGoLogTime, Timeline } from './timeline.ts';

const pairKey = (a: HostId, b: HostId) => (a < b ? `${a} ${b}` : `${b} ${a}`);

/**
 * The simulated hosts and the network between them. Time passes only by `advance`. The subclass `World` adds how weave
 * reacts.
 */
export abstract class Network {
  readonly random: Random;
  /**
   * Random numbers for what is only shown, such as the order in weave's status reports.
   * They are separate from `random`, because reading a report must not change what happens later.
   */
  readonly dice: Random;
  readonly timeline = new Timeline();
  readonly hosts = new Map<HostId, Host>();
  /** Wall-clock time at the start. */
  readonly epoch: number;
  /** Set once simulated time follows real time: from which moment, at which wall-clock time, and how much faster. */
  realTime?: { readonly since: Millis; readonly wall: number; readonly speed: number };
  /** Extra round-trip time between two hosts, in ms. */
  latency: Millis = 0;
  readonly #byAddressOrName = new Map<string, Host>();
  readonly #cutPairs = new Set<string>();
  /** For each pair that loses large packets, the weavers that have measured its path before. */
  readonly #weaversWithWrongMtu = new Map<string, readonly (Weaver | null)[]>();

  constructor(random: Random, epoch: number) {
    this.random = random;
    this.dice = seededRandom(random.below(2 ** 31));
    this.epoch = epoch;
  }

  get now(): Millis {
    return this.timeline.now;
  }

  /** Returns the wall-clock time of a simulated moment. Only the time after `realTime.since` is sped up. */
  wallAt(at: Millis): number {
    const { wall, since, speed } = this.realTime ?? { wall: this.epoch, since: 0, speed: 1 };
    return wall + (at - since) / (at > since ? speed : 1);
  }

  /** Lets simulated time pass until `to`. */
  advance(to: Millis): void {
    this.timeline.advance(to);
  }

  /** Sets a timer in simulated time, and returns a function that cancels it. */
  after(delay: Millis, run: () => void): () => void {
    return this.timeline.after(delay, run);
  }

  /** Adds a line in weave's format to the journal of the weaver's host. */
  log(weaver: Weaver, text: string, level: 'INFO' | 'FATA' = 'INFO'): void {
    appendToJournal(weaver.host, this.now, `${level}: ${formatGoLogTime(this.epoch + this.now)} ${text}`);
  }

  addHost(id: HostId, address: string, names: readonly string[] = [id]): Host {
    const host = newHost(id, address, this.random, names[0]);
    this.hosts.set(id, host);
    for (const word of [address, ...names]) this.#byAddressOrName.set(word, host);
    return host;
  }

  /** Gives a host another address. Nothing answers at the old one any more. */
  protected setAddress(host: Host, address: string): void {
    this.#byAddressOrName.delete(host.address);
    this.#byAddressOrName.set(address, host);
    host.address = address;
  }

  host(id: HostId): Host {
    const host = this.hosts.get(id);
    if (host === undefined) throw new Error(`no host ${id}`);
    return host;
  }

  /** Finds a host by address or name, with or without a port. */
  resolve(peer: string): Host | null {
    const bare = peer.replace(/:\d+$/, '');
    return this.#byAddressOrName.get(bare) ?? null;
  }

  /** Returns the weave routers that run. */
  weavers(): Weaver[] {
    return [...this.hosts.values()].flatMap((host) => runningWeaver(host) ?? []);
  }

  get isCut(): boolean {
    return this.#cutPairs.size > 0;
  }

  /** Whether packets get from one host to the other. */
  reaches(a: HostId, b: HostId): boolean {
    return !(this.isCut && this.#cutPairs.has(pairKey(a, b))) && this.host(a).up && this.host(b).up;
  }

  /** Silently drops all packets between two groups of hosts. */
  cut(left: readonly HostId[], right: readonly HostId[]): void {
    for (const a of left) for (const b of right) if (a !== b) this.#cutPairs.add(pairKey(a, b));
    this.packetsChanged();
  }

  /** Undoes all cuts. */
  heal(): void {
    this.#cutPairs.clear();
    this.packetsChanged();
  }

  /** Whether large packets vanish between two hosts. Weave notices that only when one of them starts again. */
  losesLargePackets(a: HostId, b: HostId): boolean {
    const weavers = this.#weaversWithWrongMtu.get(pairKey(a, b));
    return weavers !== undefined && [a, b].every((id) => weavers.includes(this.host(id).weaver));
  }

  loseLargePackets(a: HostId, b: HostId, areLost: boolean): void {
    if (areLost) this.#weaversWithWrongMtu.set(pairKey(a, b), [this.host(a).weaver, this.host(b).weaver]);
    else this.#weaversWithWrongMtu.delete(pairKey(a, b));
  }

  blockUdp(id: HostId, blocked: boolean): void {
    this.host(id).udpBlocked = blocked;
    this.packetsChanged();
  }

  /** Called when packets are lost, or get through again. */
  protected abstract packetsChanged(): void;

  /** Called when a connection has opened or closed. */
  abstract topologyChanged(): void;

  /** Called when the weaver may have targets to connect to. */
  abstract redial(weaver: Weaver): void;
}
