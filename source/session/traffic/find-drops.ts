import type { Millis } from '../../base/time.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { withDetectedSetups } from '../../cluster/host-layout.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { Drop, DropSearch } from '../../cluster/traffic/drop.ts';
import { routersOf } from '../../cluster/traffic/weave-network.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { type CountedDrop, parseDrops, traceCommand } from '../../remote/trace.ts';
import { describeFailedProgram, linesOfKind, TEST_PORT } from '../../remote/traffic.ts';
import { type Channel, type ChannelStart, openChannel, startTimeout, type TrafficPorts } from './channel.ts';

// Finds the firewall rules that drop test packets. A script on each host watches the kernel's packet trace, or the
// counters of the rules. Other traffic raises counters, too, so that noise is measured first.
// A drop's `hook` is where netfilter saw the packet: `input` to the host, `output` from it, or `forward` through it.

/** The packets to look for. */
type WatchedPackets = {
  /** The addresses between which pings and TCP are watched. */
  readonly ends: readonly string[];
  /** The DNS queries to watch on each host. `asker` is their source address on Docker's bridge. */
  readonly lookups: ReadonlyMap<HostAddress, { readonly asker: string; readonly server?: string }>;
  /** The host that may itself have one of `ends`, as by `weave expose`. */
  readonly targetHost?: HostAddress;
  readonly tcpPort?: number;
  readonly dnsPort?: number;
};

/** One kind of packets that get lost. `send` sends ten of them at once, and waits about a second for answers. */
export type Trial = {
  /** The kind of the packets: `ping`, `tcp` or `lookup`. */
  readonly packets: Exclude<Drop['packets'], 'link'>;
  readonly send: () => Promise<unknown>;
};

const packetsPerTrial = 10;
/** How long the counters are watched without our packets: as long as a trial takes. */
const quietTime: Millis = 1_000;
/** How long a report may take. It lists rules, and may ask firewalld. */
const reportTimeout: Millis = 15_000;
const maxDropsPerHost = 10;
/** To stand out, a counter must rise by this multiple of its noise, plus a margin of this many packets. */
const noiseFactor = 2;
const noiseMargin = 5;

const ruleKey = ({ drop: { tool, table, chain, rule } }: CountedDrop): string =>
  `${tool} ${table} ${chain} ${rule}`;

/**
 * Whether a drop is irrelevant, because the test doesn't depend on the dropped packet. There are two cases:
 * - A bridge copies an ARP request to each port and to its host, but only the copy for the target matters.
 * - When a rule rejects a packet, the host sends an error reply in the container's name, which may be dropped, too.
 */
const isStray = ({ family, packets: packetKind, hook }: Drop, isTarget: boolean): boolean => {
  // The packets of the link between two weave routers always matter.
  if (packetKind === 'link') return false;
  const isMeantForHost = packetKind === 'lookup' || isTarget;
  // The host gets its own copy, so the copies that the bridge forwards to its ports are not needed.
  if (isMeantForHost) return family === 'bridge' && hook === 'forward';
  // A packet between containers is only forwarded, so the host's own chains don't decide on it.
  return hook === 'input' || hook === 'output';
};

/** Whether a rule's counter has risen clearly more than it does without our packets. */
const exceedsNoise = (counted: CountedDrop, noise: readonly CountedDrop[]): boolean => {
  const baseline = noise.find((other) => ruleKey(other) === ruleKey(counted))?.count ?? 0;
  if (baseline === 0 && counted.drop.hook === 'forward') return counted.count >= 1;
  // Port scanners raise the counters of a host's own chains now and then, so these always need a margin.
  return counted.count >= noiseMargin + noiseFactor * baseline;
};

/** Picks the rules whose counters best explain the loss of our packets. */
const dropsShownByCounters = (
  counted: readonly CountedDrop[],
  noise: readonly CountedDrop[],
  isOfSentKind: (counter: CountedDrop) => boolean,
) => {
  const significant = counted.filter((counter) => exceedsNoise(counter, noise));
  // Prefer drops of our packets. Any others beside them are the replies of a rule that rejects ours.
  const direct = significant.filter(isOfSentKind);
  if (direct.length > 0) return direct.map(({ drop }) => drop);
  if (significant.length > 0) return significant.map(({ drop }) => drop);

  // A rule that drops the packets of all containers hides ours in its noise. Name it if it is the only candidate.
  const [candidate, ...others] = counted.filter(isOfSentKind).filter(({ count }) => count >= packetsPerTrial);
  if (candidate === undefined || others.length > 0) return [];
  return [{ ...candidate.drop, seenBy: 'busy-counter' as const }];
};

/** Returns the drops of a report that are due to our packets. `noise` is a report from a time without them. */
const causedDrops = (
  report: readonly CountedDrop[],
  noise: readonly CountedDrop[],
  packetKind: Trial['packets'],
) => {
  const isOfSentKind = ({ drop }: CountedDrop) => drop.packets === packetKind;
  let traced = report.filter(({ drop }) => drop.seenBy === 'trace');
  let counted = report.filter(({ drop }) => drop.seenBy !== 'trace');
  if (packetKind === 'lookup') {
    // A late packet of an earlier trial must not hide the counter that explains the lookups.
    traced = traced.filter(isOfSentKind);
    // A lookup goes to the host itself, so rules for forwarded packets don't explain it.
    counted = counted.filter(({ drop }) => drop.hook !== 'forward');
  }
  // The kernel's trace is proof, while a counter is only evidence.
  if (traced.length > 0) return traced.map(({ drop }) => drop);
  return dropsShownByCounters(counted, noise, isOfSentKind);
};

const describeFailure = (start: ChannelStart): string | undefined => {
  if (start.kind === 'up') return describeFailedProgram(start.lines);
  return start.kind === 'failed' ? start.because : undefined;
};

/** The script that watches the firewall of one host, and what it has found so far. */
type Watcher = {
  readonly id: HostAddress;
  readonly channel: Channel;
  /** How it sees drops. Null if the host can't watch, or has stopped answering: it is then asked no more. */
  method: DropSearch['method'];
  failure: string | undefined;
  /** Where the watched DNS queries go, if there are any. */
  readonly resolver: Drop['resolver'];
  /** Whether the packets are for this host itself, and not for a container. */
  readonly isTarget: boolean;
  readonly usesCounters: boolean;
  /** What the counters showed while none of our packets were sent. */
  noise: readonly CountedDrop[];
  /** The drops that were found, by their JSON, so that each is there once. */
  readonly drops: Map<string, Drop>;
};

const startWatcher = async (
  view: ClusterView,
  config: HostConfig,
  { ends, lookups, targetHost, tcpPort = TEST_PORT, dnsPort = 53 }: WatchedPackets,
  { change, clock }: TrafficPorts,
  timeout: Millis,
): Promise<Watcher> => {
  const id = config.address;
  const lookup = lookups.get(id);
  const { peers, port: weavePort } = routersOf(view, id);
  const command = traceCommand(config, { ends, tcpPort, asker: lookup?.asker, dnsPort, peers, weavePort });
  const channel = openChannel(change(id), { ...command, slowness: waitFactor(view) }, clock, timeout);
  const start = await channel.started;

  // At its start the script prints `method METHOD`, and where they apply `counts` and `resolver LINK NETWORK`.
  const startLines = start.kind === 'up' ? start.lines : [];
  const wordsAfter = (keyword: string) => linesOfKind(startLines, keyword)[0];
  const [method] = wordsAfter('method') ?? [];
  const [link, network] = wordsAfter('resolver') ?? [];
  return {
    id,
    channel,
    method: method === 'trace' || method === 'counters' ? method : null,
    failure: describeFailure(start),
    resolver: link ? { link, network, port: dnsPort, address: lookup?.server } : undefined,
    isTarget: id === targetHost,
    usesCounters: wordsAfter('counts') !== undefined,
    noise: [],
    drops: new Map(),
  };
};

/** Asks a watcher for the drops since its last report. Notes in the watcher if it fails or doesn't answer. */
const askForReport = async (watcher: Watcher, packetKind: Trial['packets']) => {
  const answer = watcher.method === null ? null : await watcher.channel.ask('report', reportTimeout);
  if (answer === null) watcher.method = null;
  const lines = answer ?? [];
  watcher.failure ??= describeFailedProgram(lines);
  const report = parseDrops(lines, packetKind, watcher).filter(
    ({ drop }) => !isStray(drop, watcher.isTarget),
  );
  return { watcher, report };
};

const collectReports = (watchers: readonly Watcher[], packetKind: Trial['packets']) =>
  Promise.all(watchers.map((watcher) => askForReport(watcher, packetKind)));

/** Sends the packets of a trial, and adds their drops to the watchers. Returns whether there were any. */
const runTrial = async (
  watchers: readonly Watcher[],
  { packets: packetKind, send }: Trial,
): Promise<boolean> => {
  await send();
  let hasFoundDrops = false;
  for (const { watcher, report } of await collectReports(watchers, packetKind)) {
    for (const drop of causedDrops(report, watcher.noise, packetKind)) {
      watcher.drops.set(JSON.stringify(drop), drop);
      hasFoundDrops = true;
    }
  }
  return hasFoundDrops;
};

const searchResult = ({ method, failure, drops }: Watcher): DropSearch => {
  const found = [...drops.values()].slice(0, maxDropsPerHost);
  return failure ? { method: null, failure, drops: found } : { method, drops: found };
};

/**
 * Watches the firewalls of these hosts during each trial, and returns for each host the rules that have dropped its
 * packets.
 */
export const findDrops = async (
  view: ClusterView,
  hosts: readonly HostAddress[],
  watched: WatchedPackets,
  trials: readonly Trial[],
  ports: TrafficPorts,
): Promise<ReadonlyMap<HostAddress, DropSearch>> => {
  const configs = allHosts(view)
    .map(({ peer }) => peer)
    .filter(({ address }) => hosts.includes(address));
  const timeout = startTimeout(hosts.length);
  const watchers = await Promise.all(
    withDetectedSetups(view, configs).map((config) => startWatcher(view, config, watched, ports, timeout)),
  );

  const usesCounters = watchers.some((watcher) => watcher.usesCounters);
  if (usesCounters) {
    // Each report counts from the one before, so this one only marks the start of the quiet time.
    await collectReports(watchers, 'ping');
    await new Promise<void>((resolve) => ports.clock.after(quietTime * waitFactor(view), resolve));
    for (const { watcher, report } of await collectReports(watchers, 'ping')) watcher.noise = report;
  }

  for (const trial of trials) {
    const hasFoundDrops = await runTrial(watchers, trial);
    // A counter proves a drop only if enough packets arrive, and a busy host may send too few in time.
    if (!hasFoundDrops && usesCounters) await runTrial(watchers, trial);
  }
  await Promise.all(watchers.map(({ channel }) => channel.close()));
  return new Map(watchers.map((watcher) => [watcher.id, searchResult(watcher)]));
};
