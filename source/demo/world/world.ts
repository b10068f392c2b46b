import {
  attachContainer,
  awaitingProxy,
  rebootContainers,
  registerNames,
  resetContainers,
} from './containers.ts';
import {
  derivePeerName,
  type Host,
  type HostId,
  type LaunchOptions,
  newBootId,
  newPath,
  runningWeaver,
  type Weaver,
} from './host.ts';
import { prime, startGossip } from './ipam.ts';
import { closeAllLinks, networkChanged, refuseLink, resumeLinks } from './links.ts';
import { dialDueTargets } from './mesh.ts';
import { Network } from './network.ts';
import { setUpPath } from './path.ts';
import { emptyRing, parseRange } from './ring.ts';
import { topologyChanged } from './topology.ts';

// A weaver is one run of weave's router. It saves its peer name and its ring in the host's `volume`. `host.bridge` is
// the MAC address of weave's bridge, which is also the peer name.

/** Called when weave starts, stops, hangs or continues on a host, and when the host goes down or boots. */
type HostListener = (host: Host) => void;

/**
 * The simulated hosts with Weave Net, and what can happen to them. Delays and timeouts are as seen on a real cluster.
 */
export class World extends Network {
  readonly #listeners = new Set<HostListener>();

  protected packetsChanged(): void {
    networkChanged(this);
  }

  topologyChanged(): void {
    topologyChanged(this);
  }

  redial(weaver: Weaver): void {
    dialDueTargets(this, weaver);
  }

  onChange(listener: HostListener): void {
    this.#listeners.add(listener);
  }

  #notifyListeners(host: Host): void {
    for (const listener of this.#listeners) listener(host);
  }

  /** Starts weave on a host, as `weave launch` does. It uses the ring of the volume, if there is one. */
  launch(id: HostId, options: LaunchOptions, version: string): Weaver {
    const host = this.host(id);
    const name = options.name ?? host.bridge ?? host.volume?.name ?? derivePeerName(host);
    const savedRing = host.volume?.name === name ? host.volume.ring : null;
    const range = parseRange(options.range);
    const reusesRing = savedRing?.range.cidr === range.cidr;
    const weaver: Weaver = {
      host,
      name,
      nickname: options.nickname ?? host.name,
      pid: 2000 + this.random.below(60_000),
      options,
      version,
      startedAt: this.now,
      running: true,
      hung: false,
      exitCode: 0,
      direct: [...new Set(options.peers)],
      targets: new Map(),
      ends: new Set(),
      known: new Map(),
      terminations: 0,
      ring: reusesRing ? savedRing : emptyRing(range),
      election: null,
      waiters: new Set(),
      // `host.weaver` is still the previous run.
      allocated: reusesRing ? (host.weaver?.allocated ?? []) : [],
      cancelCheck: () => {},
    };
    host.weaver = weaver;
    setUpPath(host, options);
    host.bridge = name;
    registerNames(host);
    host.volume = { name, ring: weaver.ring };
    this.log(weaver, `Our name is ${weaver.name}(${weaver.nickname})`);
    this.log(weaver, `Launch detected - using supplied peer list: [${weaver.direct.join(' ')}]`);
    dialDueTargets(this, weaver);
    startGossip(this, weaver);
    if (awaitingProxy(host).length > 0) this.after(500, () => this.#startProxy(weaver));
    this.#notifyListeners(host);
    return weaver;
  }

  /**
   * Attaches the containers that wait for weave's proxy.
   * They need addresses, so `prime` first has the peers agree on a ring, if there is none.
   */
  #startProxy(weaver: Weaver): void {
    const { host } = weaver;
    if (weaver.running)
      prime(this, weaver, () => {
        for (const container of awaitingProxy(host)) attachContainer(this, host, container);
      });
  }

  #markExited(weaver: Weaver, code: number): void {
    weaver.running = false;
    weaver.hung = false;
    weaver.exitCode = code;
    // Those who wait for the first ring learn that none will come.
    for (const waiter of [...weaver.waiters]) waiter(false);
    weaver.waiters.clear();
  }

  /** Ends the process of weave with an exit code; 137 means SIGKILL. */
  exit(id: HostId, code: number): void {
    const { weaver } = this.host(id);
    if (!weaver?.running) return;
    if (code === 0) this.log(weaver, '=== received SIGINT/SIGTERM ===');
    this.#markExited(weaver, code);
    closeAllLinks(this, weaver);
    this.#notifyListeners(weaver.host);
  }

  /** Removes container, volume and bridge, like `weave reset`. */
  wipe(id: HostId): void {
    this.exit(id, 0);
    const host = this.host(id);
    host.weaver = null;
    host.volume = null;
    host.bridge = null;
    host.path.hasRouterLink = false;
    resetContainers(host);
    this.#notifyListeners(host);
  }

  /**
   * Gives a host a new IP address. Its links break, and come back as it dials the others.
   * They go on dialling the old one.
   */
  move(id: HostId, address: string): void {
    const host = this.host(id);
    this.setAddress(host, address);
    for (const end of [...(runningWeaver(host)?.ends ?? [])])
      refuseLink(this, end, `read tcp ${end.local}->${end.address}: i/o timeout`);
    this.#notifyListeners(host);
  }

  /** Makes weave hang or continue, as SIGSTOP and SIGCONT do. */
  hang(id: HostId, hung: boolean): void {
    const weaver = runningWeaver(this.host(id));
    if (weaver === null || weaver.hung === hung) return;
    weaver.hung = hung;
    if (!hung) resumeLinks(this, weaver);
    networkChanged(this);
    this.#notifyListeners(weaver.host);
  }

  /** Cuts the power of a host. Its peers notice only by their timeouts. */
  powerOff(id: HostId): void {
    const host = this.host(id);
    if (!host.up) return;
    host.up = false;
    if (host.weaver?.running) this.#markExited(host.weaver, 255);
    networkChanged(this);
    this.#notifyListeners(host);
  }

  /** Boots a host that is off. The bridge doesn't survive that. `Machine` then starts weave, if it is enabled. */
  boot(id: HostId): void {
    const host = this.host(id);
    if (host.up) return;
    host.up = true;
    host.boots.push(this.now);
    host.bootId = newBootId(this.random);
    host.bridge = null;
    host.path = newPath();
    rebootContainers(host);
    this.#notifyListeners(host);
  }
}
