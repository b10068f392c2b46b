import { createNumbering } from '../base/text/numbering.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster/cluster-view.ts';
import { bridgeMtu, groupByMtu } from '../cluster/traffic/path-faults.ts';
import { isIpv4 } from '../host/address.ts';
import { type Docker, startsAtBoot } from '../host/host-facts.ts';
import { createHost, currentHost, type Host } from '../host/host-state.ts';
import { DEFAULT_RANGE } from '../host/startup/start-obstacles.ts';
import { analyzeStartup, launchPeers } from '../host/startup/startup.ts';
import type { Tombstone } from '../host/tombstone.ts';
import { isPeerName } from '../remote/weave.ts';
import type { ConnectionFault, RingEntry } from '../weave/peer-report.ts';
import {
  isCidrRange,
  isSafeWord,
  noStartup,
  type StartupBlueprint,
  safeEntries,
  startupBlueprint,
  withoutPort,
} from './blueprint-startup.ts';
import { type ContainerBlueprint, containerBlueprints, pathBlueprint } from './blueprint-traffic.ts';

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
    readonly ring: readonly Omit<RingEntry, 'known'>[];
    readonly isSeededApart: boolean;
    readonly isPriming: boolean;
  } | null;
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

const tombstoneLine = ({ name, address, nickname, at, run, executor, begun }: Tombstone): string => {
  const words = [name, address, nickname, String((at ?? 0) / 1000), run];
  if (executor !== null) words.push(executor, begun ? 'begun' : 'marked');
  return `${words.map((word) => (isSafeWord(word) ? word : '-')).join(' ')}\n`;
};

const hasFault = ({ report }: Host, ...faults: readonly (ConnectionFault | null)[]): boolean =>
  report?.connections.some(({ fault }) => faults.includes(fault)) ?? false;

/**
 * Whether a link is missing because of the network.
 * Peers that refuse each other do so in the simulation by themselves.
 */
const lacksLink = (from: Host, to: Host): boolean =>
  from.report?.connections.every(({ peer }) => peer?.name !== to.report?.name) === true &&
  !hasFault(from, 'seeded-apart', 'range-mismatch', 'name-collision', 'password', 'ring-conflict');

const simulatedState = ({ report, facts, unit }: Host, peer?: PeerView): HostBlueprint['state'] => {
  if (peer?.state === 'hung') return 'hung';
  if (report !== null) return 'running';
  if (peer?.state !== 'stopped') {
    const isSeenByOtherPeers = peer !== undefined && peer.seenBy.length > 0;
    if (isSeenByOtherPeers) return 'running';
    if (facts === null) return 'off';
  }
  return unit?.active === 'failed' ? 'failed' : 'stopped';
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

/** Collects what the blueprints of all hosts share. */
const surveyCluster = (view: ClusterView) => {
  const numberOf = createNumbering();
  const serial = (value: string) => `value-${numberOf(value)}`;
  const variantOf = createNumbering();
  const hosts = allHosts(view).map(currentHost);
  // The typical peer is the one with the least config drift among those that were read.
  const typicalPeer = view.peers
    .toSorted((a, b) => a.drift.length - b.drift.length)
    .map(({ host }) => currentHost(host))
    .find(({ facts }) => facts !== null);
  // Number its unit first, so that it becomes variant 1.
  variantOf(typicalPeer?.unit?.digest ?? '');
  const { environmentPath } = typicalPeer?.facts
    ? startupBlueprint(typicalPeer.facts, { serial, range: '', variant: 1 })
    : noStartup;
  const [commonPath] = groupByMtu(view)[0] ?? [];
  return {
    view,
    hosts,
    typicalPeer,
    environmentPath,
    resolved: resolvedNames(hosts),
    usualMtu: commonPath ? bridgeMtu(commonPath) : null,
    numberOf,
    serial,
    variantOf,
  };
};

type Cluster = ReturnType<typeof surveyCluster>;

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

/** Returns the blueprint of a host's weave: its identity, its peers and its address data. */
const copyWeave = (
  { host, peer, fileSource, range, scriptVersion }: Original,
  { view, hosts, typicalPeer, serial }: Cluster,
): HostBlueprint['weave'] => {
  const { report, container } = host;
  const name = report?.name ?? peer?.name ?? '';
  const password = fileSource.facts && analyzeStartup(fileSource.facts).password;
  const passwordDigest = fileSource.facts?.file.runningPasswordDigest ?? password?.digest ?? '';
  const isEncrypted = (report ?? typicalPeer?.report)?.encryption ?? Boolean(password?.value);
  const ring = report?.ipam?.entries ?? view.space.rings[0]?.entries ?? [];
  return {
    name: isPeerName(name) ? name : null,
    nickname: [report?.nickname, peer?.nickname].find(isSafeWord) ?? null,
    version: report?.version ?? scriptVersion,
    peers: safeEntries(report?.targets ?? launchPeers(fileSource.facts) ?? []),
    password: isEncrypted ? serial(passwordDigest) : null,
    range,
    restarts: (container?.restartPolicy || 'no') !== 'no',
    ring: ring
      .filter(({ token, owner }) => isIpv4(token) && isPeerName(owner))
      .map((entry) => ({ ...entry, nickname: isSafeWord(entry.nickname) ? entry.nickname : '' })),
    isPriming: report?.ipam?.paxos?.elector ?? false,
    isSeededApart: hosts.some((other) => hasFault(other, 'seeded-apart')),
  };
};

const isUdpBlocked = ({ report }: Host): boolean => {
  const links = report?.connections.filter((link) => link.peer !== null) ?? [];
  return (
    links.length > 0 && links.every(({ state, fault }) => state === 'pending' || fault === 'no-forwarders')
  );
};

/** Returns an address for a host that is known only by name. It is from the range that is reserved for benchmarks. */
const madeUpAddress = (index: number): string => `198.19.${Math.floor(index / 128)}.${(index % 128) + 1}`;

/** Returns the blueprint of one host. Facts that could not be read are taken from a typical peer. */
const copyHost = (host: Host, index: number, cluster: Cluster): HostBlueprint => {
  const { view, hosts, typicalPeer, resolved, numberOf } = cluster;
  const { id, report, facts } = host;
  const peer = view.peers.find((other) => other.id === id);
  const installation = facts ?? typicalPeer?.facts;
  const docker = installation?.start.docker ?? null;
  const isUnreadMember = facts === null && peer !== undefined;
  const original: Original = {
    host,
    peer,
    fileSource: isUnreadMember && typicalPeer ? typicalPeer : host,
    range: [report?.ipam?.range, view.space.range].find(isCidrRange) ?? DEFAULT_RANGE,
    scriptVersion: installation?.scriptVersion.known ? installation.scriptVersion.value : '',
  };
  const ip = isIpv4(id) ? id : (resolved.get(id) ?? madeUpAddress(index));
  const aliases = [...resolved.keys()].filter((name) => resolved.get(name) === ip);
  const fallbackName = isIpv4(id) ? `host-${index + 1}` : id;
  // A host that could not be read is assumed to have weave's data if it is a member.
  const mayHaveWeaveData = facts ? facts.leftovers.volume !== false : peer !== undefined;
  const hadWeave = report !== null || mayHaveWeaveData;
  return {
    address: id,
    ip,
    names: [facts?.hostname, peer?.nickname, ...aliases, fallbackName].filter(isSafeWord),
    isPeer: peer !== undefined,
    state: simulatedState(host, peer),
    hasSsh: facts !== null || report !== null,
    machineId: String(numberOf(facts?.machineId.known ? facts.machineId.value : id)).padStart(32, '0'),
    scriptVersion: original.scriptVersion,
    isBare: !hadWeave && facts?.scriptVersion.known === false,
    docker: docker !== 'podman' && /^[\w.+~-]+$/.test(docker?.version ?? '') ? docker : null,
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
