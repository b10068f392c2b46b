import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { Connection, KnownPeer, PeerReport, RingEntry } from '../../../source/weave/peer-report.ts';
import { file, known } from './host-facts.ts';
import { facts, hostState, told } from './host-state.ts';

/** Peers a, b, c.. at 10.0.0.1, 10.0.0.2..: names `A`, nicknames `a`. */
export const address = (index: number): string => `10.0.0.${index + 1}`;
export const nickname = (index: number): string =>
  `${String.fromCharCode(97 + (index % 26))}${index < 26 ? '' : Math.floor(index / 26)}`;
export const name = (index: number): string => nickname(index).toUpperCase();

export const live = (to: number, state: 'established' | 'pending' = 'established'): Connection => ({
  address: `${address(to)}:6783`,
  outbound: true,
  state,
  info: `sleeve ${name(to)}(${nickname(to)})`,
  peer: { name: name(to), nickname: nickname(to) },
  fault: null,
  retry: null,
  ...(state === 'established' && { transport: { name: 'sleeve', isEncrypted: false, mtu: 1438 } }),
});

export const failed = (to: number, fault: Connection['fault'], info: string): Connection => ({
  ...live(to, 'pending'),
  state: 'failed',
  info,
  peer: null,
  fault,
});

export const entry = (token: string, owner: number, version = 0, known = true, size = 64): RingEntry => ({
  token,
  size,
  owner: name(owner),
  nickname: nickname(owner),
  known,
  version,
});

export const others = (index: number, count: number): number[] =>
  Array.from({ length: count }, (_, other) => other).filter((other) => other !== index);

const knownPeer = (index: number): KnownPeer => ({
  name: name(index),
  nickname: nickname(index),
  uid: null,
  links: null,
});

/** One shared list for all, so that nobody differs. */
export const ring = (count: number): RingEntry[] =>
  Array.from({ length: count }, (_, index) => entry(`10.32.${index}.0`, index));

export type Over = Partial<Omit<PeerReport, 'ipam' | 'peers'>> & {
  readonly ipam?: Partial<NonNullable<PeerReport['ipam']>>;
  readonly sees?: readonly number[];
};

/** What peer `index` of a healthy cluster of `count` reports, but for `over`. */
export function meshReport(index: number, count: number, { ipam, sees, ...over }: Over = {}): PeerReport {
  return {
    ready: true,
    version: '2.8.1',
    name: name(index),
    nickname: nickname(index),
    encryption: false,
    targets: Array.from({ length: count }, (_, other) => address(other)),
    connections: others(index, count).map((to) => live(to)),
    peers: (sees ?? Array.from({ length: count }, (_, other) => other)).map(knownPeer),
    ...over,
    ipam: {
      paxos: null,
      range: '10.32.0.0/16',
      rangeSize: 64 * count,
      defaultSubnet: '10.32.0.0/16',
      entries: ring(count),
      pendingClaims: 0,
      pendingAllocates: 0,
      ...ipam,
    },
  };
}

/** The hosts of a healthy cluster of `count` at one moment, but for what `over` says of a peer. */
export function mesh(count: number, over: Readonly<Record<number, Over>> = {}, at = 1000): HostState[] {
  return Array.from({ length: count }, (_, index) =>
    hostState(address(index), told(meshReport(index, count, over[index]), at)),
  );
}

/** The addresses of a mesh of so many. */
export const all = (count: number): string[] => Array.from({ length: count }, (_, index) => address(index));

/** A healthy cluster with facts of every host, but for what is given of some. */
export function hosts(
  count: number,
  over: Readonly<Record<number, Partial<HostFacts>>> = {},
  skews: readonly (number | null)[] = [],
  reports: Readonly<Record<number, Over>> = {},
): HostState[] {
  // Peers that were started with a password encrypt.
  const encryption = Object.values(over).some(({ file }) => file && 'WEAVE_PASSWORD' in file.settings);
  const running = Object.fromEntries(
    all(count).map((_, index) => [index, { encryption, ...reports[index] }]),
  );
  return mesh(count, running).map((peer, index) => {
    const given = {
      hostname: nickname(index),
      machineId: known(`m${index + 1}`),
      file: file(all(count)),
      ...over[index],
    };
    return hostState(address(index), peer.poll, { reading: facts(given, 1000, skews[index] ?? 0) });
  });
}
