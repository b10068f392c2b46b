import { createNumbering } from '../base/text/numbering.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster/cluster-view.ts';
import { bridgeMtu, groupByMtu } from '../cluster/traffic/path-faults.ts';
import { isIpv4 } from '../host/address.ts';
import type { Docker } from '../host/facts/docker.ts';
import { knownValue } from '../host/facts/known.ts';
import { hasDataVolume, startsAtBoot } from '../host/host-facts.ts';
import { createHost, currentHost, type Host } from '../host/host-state.ts';
import { DEFAULT_RANGE } from '../host/startup/network-obstacles.ts';
import { analyzeStartup, launchPeers } from '../host/startup/startup.ts';
import type { Tombstone } from '../host/tombstone.ts';
import { isPeerName } from '../remote/weave.ts';
import type { ConnectionFault, RingEntry } from '../weave/peer-report.ts';
import { noStartup, type StartupBlueprint, startupBlueprint } from './blueprint-startup.ts';
import { type ContainerBlueprint, containerBlueprints, pathBlueprint } from './blueprint-traffic.ts';
import { isCidrRange, isSafeWord, safeEntries, withoutPort } from './safe-copy.ts';

// A rehearsal tries a change on a simulated copy of the cluster, on this machine. This file describes that copy from
// what is known of each real host: weave's `report`, and the `facts` read over SSH. Either is null if it is missing.

/**
 * The description from which one host is simulated in a rehearsal. Scripts on this machine read the files made from
 * it, so those files have only shell-safe words, and serial numbers in place of other values.
 */
export type HostBlueprint = {
  /** The address of the real host in the config. */
  readonly address: string;
  readonly ip: string;
  /** The names that resolve to the host, its host name first. */
  readonly names: readonly string[];
  readonly isPeer: boolean;
  readonly state: 'running' | 'hung' | 'stopped' | 'failed' | 'off';
  readonly hasSsh: boolean;
  readonly machineId: string;
  readonly scriptVersion: string;
  /** Whether it has neither weave's script nor its data. */
  readonly isBare: boolean;
  readonly docker: Docker | null;
  readonly startup: StartupBlueprint;
  readonly unit: { readonly isEnabled: boolean; readonly isActive: boolean } | null;
  /** The text of its file of tombstones. */
  readonly marks: string;
  /** The weave that runs or ran there. The files may have changed since its start. */
  readonly weave: {
    readonly name: string | null;
    readonly nickname: string | null;
    readonly version: string;
    readonly peers: readonly string[];
    readonly password: string | null;
    readonly range: string;
    /** Whether Docker restarts the container. */
    readonly restarts: boolean;
    /** Weave's table of which peer owns which part of the address range. */
    readonly ring: readonly Omit<RingEntry, 'known'>[];
    /** Whether parts of the cluster have divided the address range independently, and so refuse each other. */
    readonly isSeededApart: boolean;
    /** Whether it leads the election that first divides the address range. */
    readonly isPriming: boolean;
  } | null;
  /** What the packets of its containers pass through: the bridge, the firewall and connection tracking. */
  readonly path: ReturnType<typeof pathBlueprint>;
  /** The MTU that most bridges of the cluster have, and so a new one; null if none is known. */
  readonly usualMtu: number | null;
  readonly containers: readonly ContainerBlueprint[];
  readonly isUdpBlocked: boolean;
  /** The addresses of the hosts to which its network is cut. */
  readonly cutFrom: readonly string[];
};

/** The description from which a copy of a cluster is simulated for a rehearsal. */
export type Blueprint = readonly HostBlueprint[];

/** Formats a tombstone as a line of its file. */
const tombstoneLine = ({ name, address, nickname, at, run, executor, begun }: Tombstone): string => {
  const words = [name, address, nickname, String((at ?? 0) / 1000), run];
  if (executor !== null) words.push(executor, begun ? 'begun' : 'marked');
  return `${words.map((word) => (isSafeWord(word) ? word : '-')).join(' ')}\n`;
};

const hasFault = ({ report }: Host, ...faults: readonly (ConnectionFault | null)[]): boolean =>
  report?.connections.some(({ fault }) => faults.includes(fault)) ?? false;

/** Whether a link is missing because of the network. */
const lacksLink = (from: Host, to: Host): boolean => {
  if (from.report === null) return false;
  const hasLink = from.report.connections.some(({ peer }) => peer?.name === to.report?.name);
  // Peers that refuse each other do so in the simulation by themselves.
  const isRefused = hasFault(
    from,
    'seeded-apart',
    'range-mismatch',
    'name-collision',
    'password',
    'ring-conflict',
  );
  return !hasLink && !isRefused;
};

const simulatedState = ({ report, facts, unit }: Host, peer?: PeerView): HostBlueprint['state'] => {
  if (peer?.state === 'hung') return 'hung';
  if (report !== null) return 'running';
  const stateIfDown = unit?.active === 'failed' ? 'failed' : 'stopped';
  if (peer?.state === 'stopped') return stateIfDown;
  // Weave gave us no report, but it runs if other peers see it.
  const isSeenByOtherPeers = peer !== undefined && peer.seenBy.length > 0;
  if (isSeenByOtherPeers) return 'running';
  return facts === null ? 'off' : stateIfDown;
};

/** Returns the IPv4 address of each name in PEERS, as the hosts resolve it. */
const resolvedNames = (hosts: readonly Host[]): ReadonlyMap<string, string> => {
  const resolved = new Map<string, string>();
  for (const [entry, ip] of hosts.flatMap(({ facts }) => Object.entries(facts?.file.resolved ?? {}))) {
    // Debian resolves a host's own name to 127.0.1.1.
    if (isIpv4(ip) && !ip.startsWith('127.0.')) resolved.set(withoutPort(entry), ip);
  }
  return resolved;
};

/** What the blueprints of all hosts share. */
type Cluster = {
  readonly view: ClusterView;
  readonly hosts: readonly Host[];
  /** Of the peers that were read, the one whose config differs least from the others. */
  readonly typicalPeer: Host | undefined;
  /** Where the typical peer has its environment file. */
  readonly environmentPath: string;
  /** The IPv4 address of each name in PEERS. */
  readonly resolved: ReadonlyMap<string, string>;
  readonly usualMtu: number | null;
  /** Numbers distinct values from 1 on, so that the copies are equal where the real hosts are. */
  readonly numberOf: (value: string) => number;
  /** Returns the stand-in for a value that must not be copied, such as `value-3`. */
  readonly serial: (value: string) => string;
  /** Numbers the distinct systemd units by their digests. */
  readonly variantOf: (unitDigest: string) => number;
};

const surveyCluster = (view: ClusterView): Cluster => {
  const numberOf = createNumbering();
  const serial = (value: string) => `value-${numberOf(value)}`;
  const variantOf = createNumbering();
  const hosts = allHosts(view).map(currentHost);
  const typicalPeer = view.peers
    .toSorted((a, b) => a.drift.length - b.drift.length)
    .map(({ host }) => currentHost(host))
    .find(({ facts }) => facts !== null);
  // Numbers are given out on first use, so this call reserves variant 1 for the typical peer's unit.
  variantOf(typicalPeer?.unit?.digest ?? '');
  // Only the path is used here, and it depends on neither `range` nor `variant`.
  const { environmentPath } = typicalPeer?.facts
    ? startupBlueprint(typicalPeer.facts, { serial, range: '', variant: 1 })
    : noStartup;
  const [hostWithUsualMtu] = groupByMtu(view)[0] ?? [];
  return {
    view,
    hosts,
    typicalPeer,
    environmentPath,
    resolved: resolvedNames(hosts),
    usualMtu: hostWithUsualMtu ? bridgeMtu(hostWithUsualMtu) : null,
    numberOf,
    serial,
    variantOf,
  };
};

/** A real host that is to be copied. */
type Original = {
  readonly host: Host;
  /** Undefined if the host is no member. */
  readonly peer: PeerView | undefined;
  /** The host whose files the copy gets: itself, or the typical peer for a member that was not read. */
  readonly fileSource: Host;
  readonly range: string;
  readonly scriptVersion: string;
};

/** Returns the blueprint of how a host starts weave. */
const copyStartup = (
  { peer, fileSource, range }: Original,
  { serial, variantOf, environmentPath }: Cluster,
): StartupBlueprint => {
  if (!fileSource.facts) return { ...noStartup, environmentPath };
  const startup = startupBlueprint(fileSource.facts, {
    serial,
    range,
    variant: variantOf(fileSource.unit?.digest ?? ''),
  });
  // A new host gets its file where the peers have theirs.
  return peer ? startup : { ...startup, environmentPath };
};

const copyUnitState = ({ host, fileSource }: Original): HostBlueprint['unit'] => {
  if (fileSource.unit?.load !== 'loaded') return null;
  return {
    isEnabled: startsAtBoot(fileSource.unit.enabled) !== false,
    isActive: host.unit === null || host.unit.active === 'active',
  };
};

/** Returns the stand-in for the password with which a host's weave runs; null if it doesn't encrypt. */
const copyPassword = ({ host, fileSource }: Original, { typicalPeer, serial }: Cluster): string | null => {
  const { facts } = fileSource;
  const passwordInFiles = facts && analyzeStartup(facts).password;
  const report = host.report ?? typicalPeer?.report;
  const isEncrypted = report?.encryption ?? Boolean(passwordInFiles?.value);
  if (!isEncrypted) return null;
  const digest = facts?.file.runningPasswordDigest ?? passwordInFiles?.digest;
  // All hosts without a digest share one stand-in.
  return serial(digest ?? '');
};

/** Returns the blueprint of a host's weave: its identity, its peers and its address data. */
const copyWeave = (original: Original, cluster: Cluster): HostBlueprint['weave'] => {
  const { host, peer, fileSource, range, scriptVersion } = original;
  const { view, hosts } = cluster;
  const { report, container } = host;
  // The host's own report is the best source. Without it, the other peers and the files fill in.
  const name = report?.name ?? peer?.name ?? '';
  const ring = report?.ipam?.entries ?? view.space.rings[0]?.entries ?? [];
  const restartPolicy = container?.restartPolicy || 'no';
  return {
    name: isPeerName(name) ? name : null,
    nickname: [report?.nickname, peer?.nickname].find(isSafeWord) ?? null,
    version: report?.version ?? scriptVersion,
    peers: safeEntries(report?.targets ?? launchPeers(fileSource.facts) ?? []),
    password: copyPassword(original, cluster),
    range,
    restarts: restartPolicy !== 'no',
    ring: ring
      .filter(({ token, owner }) => isIpv4(token) && isPeerName(owner))
      .map((entry) => ({ ...entry, nickname: isSafeWord(entry.nickname) ? entry.nickname : '' })),
    isPriming: report?.ipam?.paxos?.elector ?? false,
    isSeededApart: hosts.some((other) => hasFault(other, 'seeded-apart')),
  };
};

/** Whether all links of a host have their TCP connection, but get no UDP heartbeat. */
const isUdpBlocked = ({ report }: Host): boolean => {
  const links = report?.connections.filter((link) => link.peer !== null) ?? [];
  return (
    links.length > 0 && links.every(({ state, fault }) => state === 'pending' || fault === 'no-forwarders')
  );
};

/** Returns an address for a host that is known only by name. It is from the range that is reserved for benchmarks. */
const madeUpAddress = (index: number): string => `198.19.${Math.floor(index / 128)}.${(index % 128) + 1}`;

/** Returns the IP address of a host's copy, and the names that resolve to it. */
const copyAddressAndNames = (
  { host, peer }: Original,
  index: number,
  { resolved }: Cluster,
): Pick<HostBlueprint, 'ip' | 'names'> => {
  const { id, facts } = host;
  const ip = isIpv4(id) ? id : (resolved.get(id) ?? madeUpAddress(index));
  const aliases = [...resolved.keys()].filter((name) => resolved.get(name) === ip);
  const fallbackName = isIpv4(id) ? `host-${index + 1}` : id;
  return { ip, names: [facts?.hostname, peer?.nickname, ...aliases, fallbackName].filter(isSafeWord) };
};

/** Returns a host's Docker if it can be simulated: it is not Podman, and its version is safe in a file. */
const copyDocker = (docker: Docker | 'podman' | null): Docker | null => {
  if (docker === null || docker === 'podman') return null;
  return /^[\w.+~-]+$/.test(docker.version ?? '') ? docker : null;
};

/** Returns the blueprint of one host. Facts that could not be read are taken from a typical peer. */
const copyHost = (host: Host, index: number, cluster: Cluster): HostBlueprint => {
  const { view, hosts, typicalPeer, numberOf } = cluster;
  const { id, report, facts } = host;
  const peer = view.peers.find((other) => other.id === id);
  const installation = facts ?? typicalPeer?.facts;
  const docker = knownValue(installation?.docker) ?? null;
  const isUnreadMember = facts === null && peer !== undefined;
  const original: Original = {
    host,
    peer,
    fileSource: isUnreadMember && typicalPeer ? typicalPeer : host,
    range: [report?.ipam?.range, view.space.range].find(isCidrRange) ?? DEFAULT_RANGE,
    scriptVersion: installation?.scriptVersion.known ? installation.scriptVersion.value : '',
  };
  const { ip, names } = copyAddressAndNames(original, index, cluster);
  // A host that could not be read is assumed to have weave's data if it is a member.
  const mayHaveWeaveData = facts ? hasDataVolume(facts) !== false : peer !== undefined;
  const hadWeave = report !== null || mayHaveWeaveData;
  const machineIdentity = facts?.machineId.known ? facts.machineId.value : id;
  return {
    address: id,
    ip,
    names,
    isPeer: peer !== undefined,
    state: simulatedState(host, peer),
    hasSsh: facts !== null || report !== null,
    machineId: String(numberOf(machineIdentity)).padStart(32, '0'),
    scriptVersion: original.scriptVersion,
    isBare: !hadWeave && facts?.scriptVersion.known === false,
    docker: copyDocker(docker),
    startup: copyStartup(original, cluster),
    unit: copyUnitState(original),
    marks: facts?.reclaimed.known ? facts.reclaimed.value.map(tombstoneLine).join('') : '',
    weave: hadWeave ? copyWeave(original, cluster) : null,
    path: pathBlueprint(facts),
    usualMtu: cluster.usualMtu,
    containers: containerBlueprints(facts),
    isUdpBlocked: isUdpBlocked(host),
    cutFrom: hosts
      .filter((other) => lacksLink(host, other) && lacksLink(other, host))
      .map((other) => other.id),
  };
};

/**
 * Describes each host of a view for the simulation. What a host didn't report is taken from the most typical peer.
 * `spares` are the addresses of further hosts, which get no weave.
 */
export const createBlueprint = (view: ClusterView, spares: readonly string[]): Blueprint => {
  const cluster = surveyCluster(view);
  const blueprint = cluster.hosts.map((host, index) => copyHost(host, index, cluster));
  for (const id of spares) {
    if (blueprint.some(({ address }) => address === id)) continue;
    const spare = createHost({ id, report: null, facts: null, skew: null });
    blueprint.push({ ...copyHost(spare, blueprint.length, cluster), state: 'stopped', hasSsh: true });
  }
  return blueprint;
};
