import { readdirSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { allocate, handOverAddresses, takeOverAddresses } from '../../../source/demo/world/ipam.ts';
import type { WeaveReport } from '../../../source/demo/world/report.ts';
import { traceBytes } from '../cluster/traces.ts';
import { Bench, ids } from './build.ts';

export const recorded = (point: string, id: string): WeaveReport =>
  JSON.parse(traceBytes(`${point}/${id}.report.json`));

/** The order of the shares follows from the peer names. */
const names = new Map(
  [recorded('18-golden-add/7-after', 'h1'), recorded('10-remove/d-names-launched', 'h7')].flatMap(
    ({ Router }) => Router.Peers.map(({ NickName, Name }) => [NickName, Name]),
  ),
);

/** Leaves out what chance decides: who dialled, ports, and whether a retry is under way. */
const aspectsOf = ({ Router, IPAM }: WeaveReport) => {
  const rows = Router.Connections ?? [];
  const [open, closed] = [rows.filter(({ Attrs }) => Attrs), rows.filter(({ Attrs }) => !Attrs)];
  return {
    peers: Router.Peers.map(({ Name, NickName }) => `${Name}(${NickName})`).sort(),
    targets: Router.Targets?.toSorted(),
    links: open.map(({ State, Info, Attrs }) => `${State} ${Info} ${Attrs?.mtu}`).sort(),
    failed: closed.map(({ Address }) => Address).sort(),
    errors: closed.map(({ Info }) => Info.replace(/, retry: \d.*/, '')).sort(),
    election: IPAM.Paxos,
    allocated: IPAM.ActiveIPs,
    shares: IPAM.Entries?.map(({ Token, Size, Nickname }) => `${Token}/${Size} ${Nickname}`),
    unreachable: IPAM.Entries?.filter(({ IsKnownPeer }) => !IsKnownPeer).map(({ Token }) => Token),
    versions: IPAM.Entries?.map(({ Version }) => Version),
  };
};

/** An aspect of all reports, or the whole report of a host. */
type Exception = keyof ReturnType<typeof aspectsOf> | `h${number}`;

const summary = (point: string, except: readonly string[], reportOf = (id: string) => recorded(point, id)) =>
  Object.fromEntries(
    readdirSync(`test/fixtures/traces/${point}`)
      .flatMap((file) => file.match(/^h\d(?=\.report)/) ?? [])
      .filter((id) => !except.includes(id))
      .flatMap((id) =>
        Object.entries(aspectsOf(reportOf(id)))
          .filter(([aspect]) => !except.includes(aspect))
          .map(([aspect, value]) => [`${id} ${aspect}`, JSON.stringify(value)]),
      ),
  );

/** Does to the simulated weave what was done to the real one. Races are made to end as they did there. */
export class Replay extends Bench {
  readonly compared = new Set<string>();

  constructor(seed: number) {
    super(8, seed);
    for (const [id, name] of names) this.world.host(id).bridge = name;
  }

  list(hosts: readonly string[]): string[] {
    return hosts.map((id) => this.world.host(id).address);
  }

  start(hosts: readonly string[], peers = hosts): void {
    this.up(hosts, this.list(peers));
  }

  /** `weave prime` on h1, with the votes of these hosts coming too late. */
  primeWithout(...late: readonly string[]): void {
    for (const id of late) this.world.hang(id, true);
    this.prime('h1');
    while (this.phase('h1') !== 'ready') this.pass(0.01);
    for (const id of late) this.world.hang(id, false);
    this.pass(1);
  }

  /** `h1 h5<h4`: a container starts on h1, then one on h5, which gets its space from h4. */
  containers(hosts: string): void {
    for (const [id = '', donor] of hosts.split(' ').map((word) => word.split('<'))) {
      const unasked = ids(8).filter((other) => donor !== undefined && other !== donor);
      for (const other of unasked) this.world.hang(other, true);
      allocate(this.world, this.weaver(id));
      for (const other of unasked) this.world.hang(other, false);
      this.pass(0.5);
    }
  }

  reset(id: string): void {
    handOverAddresses(this.world, this.weaver(id));
    this.pass(1);
    this.world.wipe(id);
  }

  rmpeer(on: string, id: string): number {
    const count = takeOverAddresses(this.world, this.weaver(on), id);
    this.pass(1);
    return count;
  }

  /** After this time every host must report what the real one did. */
  shows(seconds: number, point: string, ...except: readonly Exception[]): void {
    this.pass(seconds);
    this.compared.add(point);
    expect(
      summary(point, except, (id) => this.report(id)),
      point,
    ).toEqual(summary(point, except));
  }

  /** Peers that refuse each other never settle. The recorded moment must come within two minutes. */
  showsAtTimes(point: string, ...except: readonly Exception[]): void {
    const [real, end] = [summary(point, except), this.world.now + 120_000];
    while (
      this.world.now < end &&
      !isDeepStrictEqual(
        summary(point, except, (id) => this.report(id)),
        real,
      )
    )
      this.pass(1);
    this.shows(0, point, ...except);
  }
}
