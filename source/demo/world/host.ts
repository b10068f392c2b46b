import { createHash } from 'node:crypto';
import type { Millis } from '../../base/time.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import type { Random } from './random.ts';
import type { Ring, Seed } from './ring.ts';

/** `h1`: names the folder of a host, and usually the host. */
export type HostId = string;

/** The volume container `weavedb`, which survives a restart of weave. */
type Volume = { readonly name: PeerName; readonly ring: Ring };

type LogLine = { readonly at: Millis; readonly from: string; readonly text: string };

/** A simulated host. Its files are real and belong to `Machine`. */
export type Host = {
  readonly id: HostId;
  readonly name: string;
  readonly address: string;
  machineId: string;
  bootId: string;
  up: boolean;
  /** Drops UDP on 6783 and 6784. */
  udpBlocked: boolean;
  /** The container `weave`, running or exited. */
  weaver: Weaver | null;
  volume: Volume | null;
  /** MAC of the bridge `weave`. While the bridge exists, this is the peer's name. */
  bridge: PeerName | null;
  /** Journal of weave.service, oldest first. */
  readonly log: LogLine[];
};

export const newBootId = (random: Random): string =>
  `${random.hex(8)}-${random.hex(4)}-4${random.hex(3)}-a${random.hex(3)}-${random.hex(12)}`;

export const newHost = (id: HostId, address: string, random: Random, name = id): Host => ({
  id,
  name,
  address,
  machineId: random.hex(32),
  bootId: newBootId(random),
  up: true,
  udpBlocked: false,
  weaver: null,
  volume: null,
  bridge: null,
  log: [],
});

/** Weave derives its name (a MAC address) from the machine id, so cloned hosts get the same name. */
export const nameOf = ({ machineId }: Host): PeerName => {
  const digest = createHash('sha256').update(machineId).digest('hex');
  // Locally administered, unicast.
  return [`${digest.slice(0, 1)}2`, ...(digest.slice(2, 12).match(/../g) ?? [])].join(':');
};

export const log = (host: Host, at: Millis, text: string, from = 'docker'): void => {
  host.log.push({ at, from, text });
  if (host.log.length > 400) host.log.splice(0, 100);
};

/** Options of `weave launch`. */
export type LaunchOptions = {
  /** As typed: addresses or names. */
  readonly peers: readonly string[];
  readonly name: PeerName | null;
  readonly nickname: string | null;
  readonly password: string | null;
  /** `--ipalloc-range`. */
  readonly range: string;
  /** Launched without `--no-restart`. */
  readonly restarts?: boolean;
  /** The arguments that the weave script passes on as they are. Default: the peers. */
  readonly typed?: readonly string[];
};

/** An address that weave connects to (`connection_maker.go`). */
export type Target = {
  state: 'waiting' | 'attempting' | 'connected' | 'suspended';
  lastError: string | null;
  /** Time of the next attempt; null for never. */
  tryAfter: Millis | null;
  tryInterval: Millis;
};

/** One end of a TCP connection. Each end notices by itself, and late, that the other one is gone. */
export type End = {
  readonly link: Link;
  readonly owner: Weaver;
  readonly peer: Weaver;
  readonly outbound: boolean;
  /** Remote TCP address. */
  readonly address: string;
  /** Local TCP address, for error messages. */
  readonly local: string;
  up: boolean;
  /** Set while it doesn't hear the other end. */
  cancelTimeout?: (() => void) | null;
};

export type Link = {
  readonly dialer: End;
  readonly acceptor: End;
  /** UDP heartbeats work in both directions. */
  established: boolean;
};

/** The election of the first ring, as seen by the peer that runs it. */
export type Election = {
  /** Fixed when the election starts. */
  readonly quorum: number;
  /** Everybody heard of so far. A restarted peer counts twice, as in weave. */
  readonly known: Set<Weaver>;
  forming: boolean;
};

/** Waits for a ring. Called with false if weave stops first. */
export type Waiter = (done: boolean) => void;

/** One run of the container `weave`. A restart makes a new one. */
export type Weaver = {
  readonly host: Host;
  readonly name: PeerName;
  readonly nickname: string;
  readonly version: string;
  readonly pid: number;
  readonly options: LaunchOptions;
  readonly startedAt: Millis;
  running: boolean;
  /** Set by `docker update --restart=no`. */
  staysDown?: boolean;
  /** SIGSTOP: accepts connections but never answers. */
  hung: boolean;
  exitCode: number;
  /** `Targets` in the report: PEERS, plus `weave connect`, minus `weave forget`. */
  direct: string[];
  readonly targets: Map<string, Target>;
  readonly ends: Set<End>;
  /** The other peers it knows, and since when each is unreachable. */
  readonly known: Map<Weaver, Millis | null>;
  terminations: number;
  ring: Ring;
  election: Election | null;
  readonly waiters: Set<Waiter>;
  /** Allocated addresses, as numbers. */
  readonly allocated: number[];
  /** Cancels the timer of the next connection attempt. */
  cancelCheck: () => void;
};

export const seedOf = (weaver: Weaver): Seed => ({ name: weaver.name, nickname: weaver.nickname });

/** `12:e0:96:5c:ff:26(h1)` */
export const peerText = (weaver: Weaver): string => `${weaver.name}(${weaver.nickname})`;

/** Whether Docker starts the container again at boot. */
export const restartsAtBoot = ({ options, staysDown }: Weaver): boolean =>
  options.restarts === true && !staysDown;

export const runningOn = (host: Host): Weaver | null =>
  host.up && host.weaver?.running === true ? host.weaver : null;

export const otherEnd = (end: End): End => (end === end.link.dialer ? end.link.acceptor : end.link.dialer);

export const alive = (weaver: Weaver) => weaver.running && !weaver.hung;
