import { parseWeaverOptions } from '../../../source/demo/machine/launch.ts';
import { runningWeaver, type Weaver } from '../../../source/demo/world/host.ts';
import { prime } from '../../../source/demo/world/ipam.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { buildWeaveReport, type WeaveReport } from '../../../source/demo/world/report.ts';
import { World } from '../../../source/demo/world/world.ts';

/** A simulated cluster without files: hosts h1 to hN at 10.77.0.11 and up. */
export class Bench {
  readonly world: World;
  readonly addresses: string[];

  constructor(hosts: number, seed = 1) {
    this.world = new World(seededRandom(seed), Date.UTC(2026, 10, 22, 11, 0, 0));
    this.addresses = ids(hosts).map((id, index) => this.world.addHost(id, `10.77.0.${11 + index}`).address);
  }

  launch(id: string, args: readonly string[] = this.addresses): Weaver {
    return this.world.launch(id, parseWeaverOptions(args), '2.8.1');
  }

  /** Starts weave on these hosts and waits until they are connected. */
  up(hosts: readonly string[], args: readonly string[] = this.addresses): void {
    for (const id of hosts) this.launch(id, args);
    this.pass(5);
  }

  pass(seconds: number): void {
    this.world.advance(this.world.now + seconds * 1000);
  }

  weaver(id: string): Weaver {
    const weaver = runningWeaver(this.world.host(id));
    if (weaver === null) throw new Error(`no weave runs on ${id}`);
    return weaver;
  }

  report(id: string): WeaveReport {
    return buildWeaveReport(this.world, this.weaver(id));
  }

  prime(id: string): void {
    prime(this.world, this.weaver(id));
  }

  /** `idle`, `known 2, quorum 3` or `ready` */
  phase(id: string): string {
    const { Entries, Paxos } = this.report(id).IPAM;
    if (Entries !== null) return 'ready';
    return Paxos === null ? 'idle' : `known ${Paxos.KnownNodes}, quorum ${Paxos.Quorum}`;
  }

  peers(id: string): string[] {
    return this.report(id)
      .Router.Peers.map(({ NickName }) => NickName)
      .sort();
  }

  /** `10.32.0.0/262144 h1 v0` for each token. */
  ring(id: string): string[] {
    return (this.report(id).IPAM.Entries ?? []).map(
      ({ Token, Size, Nickname, Version }) => `${Token}/${Size} ${Nickname} v${Version}`,
    );
  }

  owners(id: string): string[] {
    return [...new Set((this.report(id).IPAM.Entries ?? []).map(({ Nickname }) => Nickname))].sort();
  }

  /** `Info` of the connection to this address. */
  info(id: string, address: string): string | undefined {
    return this.report(id).Router.Connections?.find((one) => one.Address === `${address}:6783`)?.Info;
  }

  established(id: string): number {
    return (this.report(id).Router.Connections ?? []).filter(({ State }) => State === 'established').length;
  }
}

export const ids = (count: number): string[] => Array.from({ length: count }, (_, index) => `h${index + 1}`);

/** A running, primed cluster. */
export const primed = (count: number): Bench => {
  const bench = new Bench(count);
  bench.up(ids(count));
  bench.prime('h1');
  bench.pass(5);
  return bench;
};
