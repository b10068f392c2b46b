import type { CheckContext } from '../../../source/change/checks/check.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import type { Arguments, Lookups, StoredParams } from '../../../source/change/params.ts';
import { planChange } from '../../../source/change/planning.ts';
import type { Procedure } from '../../../source/change/procedure.ts';
import { type ChangeKind, procedures } from '../../../source/change/procedures/index.ts';
import { resolveHost, resolveTarget } from '../../../source/cli/find/find-host.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView, RunningChange } from '../../../source/cluster/cluster-view.ts';
import { allocate } from '../../../source/demo/world/ipam.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { joinArguments, parseLaunchOptions } from '../../../source/weave/launch-arguments.ts';
import { down, hostState, silent, told } from '../cluster/host-state.ts';
import { inventoryPeer } from '../cluster/inventory-peer.ts';
import { reportOf } from '../cluster/traces.ts';
import { fileOf, host, inspectionOf, noFile, notInspected, spareOf } from '../cluster/world.ts';
import { inventoryOf } from '../session/fleet.ts';
import { Bench, ids } from './build.ts';

/** A simulated cluster as a console sees it, in simulated time. */
export class WatchedBench extends Bench {
  /** The value of PEERS on each host. */
  readonly lists = new Map<string, string>();
  readonly facts = new Map<string, Partial<HostFacts>>();
  readonly dns = new Map<string, string>();
  readonly config = new Map<string, HostConfig>(
    [...this.world.hosts.keys()].map((id) => [id, inventoryPeer({ address: host(id) })]),
  );
  change: RunningChange | null = null;
  #previous: ClusterView | undefined;

  start(hosts: readonly string[], list = hosts.map(host).join(' ')): this {
    for (const id of hosts) this.lists.set(id, list);
    this.up(hosts, list.split(' '));
    return this;
  }

  /** A cluster in which each peer owns addresses. */
  create(hosts: readonly string[], list?: string): this {
    this.start(hosts, list).prime(hosts[0] ?? '');
    this.pass(5);
    for (const id of hosts) {
      allocate(this.world, this.weaver(id));
      this.pass(100);
    }
    return this;
  }

  /** `asked`: entries of PEERS that a change wants to know about. */
  #read(id: string, asked: readonly string[] = []) {
    if (!this.world.host(id).up) return notInspected(id);
    const list = this.lists.get(id);
    const file =
      list === undefined
        ? noFile
        : fileOf([`PEERS="${list}"`], { settings: { PEERS: joinArguments(parseLaunchOptions(list)) } });
    const resolved = Object.fromEntries(
      [...this.dns].filter(([name]) => asked.includes(name) || file.peers?.includes(name)),
    );
    const hostAt = (entry: string) =>
      this.world.resolve(this.dns.get(entry) ?? (/^\d/.test(entry) ? entry : ''));
    const reach = (to: ReturnType<typeof hostAt>) => {
      if (to?.up && !this.world.reaches(id, to.id)) return 'timeout';
      return to?.weaver ? 'open' : 'refused';
    };
    return (this.world.host(id).weaver ? inspectionOf : spareOf)(id, {
      at: this.world.now,
      file: { ...file, resolved },
      resolves: new Map(asked.map((entry) => [entry, hostAt(entry) !== null])),
      udpReaches: new Map(asked.map((entry) => [entry, true])),
      reaches: new Map(asked.map((entry) => [entry, reach(hostAt(entry))])),
      ...this.facts.get(id),
    });
  }

  view(): ClusterView {
    const { now } = this.world;
    const hosts = [...this.config].map(([id, peer]): HostState => {
      const { up, weaver } = this.world.host(id);
      const poll = weaver?.running
        ? told(reportOf(JSON.stringify(this.report(id))), now)
        : { ...(up ? down : silent()), at: now };
      const reading = this.#read(id);
      return hostState(peer.address, poll, {
        peer,
        reading,
        lastReading: reading.kind === 'facts' ? reading : null,
      });
    });
    this.#previous = buildView('c', hosts, { now, previous: this.#previous, change: this.change });
    return this.#previous;
  }

  titles(): readonly string[] {
    return collectFindings(this.view()).map(({ title }) => title);
  }

  /** The parameters for these arguments, of a procedure that finds them in the view. Throws UsageProblem. */
  params(kind: ChangeKind, args: Arguments = {}): StoredParams {
    const [view, inventory] = [this.view(), inventoryOf(...this.config.values())];
    const lookups = { view, inventory, findHost: (word: string) => resolveHost(word, inventory, view) };
    return procedures[kind].params?.resolve(args, lookups as Lookups) as StoredParams;
  }

  /** What checks see now. Each host is asked about the entries that the procedure wants to know about. */
  context(procedure: Procedure, view = this.view()): CheckContext {
    const readings = [...this.config]
      .filter(([, peer]) => procedure.hosts.some(({ address }) => address === peer.address))
      .map(
        ([id, { address }]) => [address, this.#read(id, procedure.readHost(address, { view }).args)] as const,
      );
    return { now: this.world.now, view, readings: new Map(readings), saved: procedure.initialState };
  }

  /** The procedure of a change of the whole cluster, as it would be planned now. */
  procedure(kind: ChangeKind, params: StoredParams): Procedure {
    const cluster = { inventory: inventoryOf(...this.config.values()), view: this.view() };
    const procedure = planChange(kind, null, cluster, params);
    if (typeof procedure === 'string') throw new Error(procedure);
    return procedure;
  }

  /** What `weave-console plan` prints. */
  plan(kind: ChangeKind, word?: string): string {
    const [view, inventory] = [this.view(), inventoryOf(...this.config.values())];
    const target = word === undefined ? null : resolveTarget(kind, word, inventory, view);
    const procedure = planChange(kind, target, { inventory, view });
    if (typeof procedure === 'string') return procedure;
    return planPage(procedure, this.context(procedure, view)).join('\n');
  }
}

export const clusterOf = (peers: number, spares = 0): WatchedBench =>
  new WatchedBench(peers + spares).create(ids(peers));
