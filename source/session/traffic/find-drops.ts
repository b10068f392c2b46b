import type { Millis } from '../../base/time.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { withDetectedSetups } from '../../cluster/host-layout.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { Drop, DropSearch } from '../../cluster/traffic/drop.ts';
import { routersOf } from '../../cluster/traffic/repair.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type CountedDrop, parseDrops, traceCommand } from '../../remote/trace.ts';
import { describeFailedProgram, linesOfKind, TEST_PORT } from '../../remote/traffic.ts';
import { type ChannelStart, openChannel, startTimeout, type TrafficPorts } from './channel.ts';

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
  readonly packets: Exclude<Drop['packets'], 'link'>;
  readonly send: () => Promise<unknown>;
};

const packetsPerTrial = 10;
/** How long the counters are watched without our packets: as long as a trial takes. */
const quietTime: Millis = 1_000;
/** How long a report may take. It lists rules, and may ask firewalld. */
const reportTimeout: Millis = 15_000;

const ruleKey = ({ drop: { tool, table, chain, rule } }: CountedDrop): string =>
  `${tool} ${table} ${chain} ${rule}`;

/**
 * Whether a drop has hit a packet that nobody needs: one of the copies of an ARP request that a bridge gives to each
 * port and to its host, or the answer that a host sends in the name of a container when a rule rejects a packet.
 */
const isStray = ({ family, packets, hook }: Drop, isTarget: boolean): boolean => {
  if (packets === 'link') return false;
  if (packets === 'lookup' || isTarget) return family === 'bridge' && hook === 'forward';
  return hook === 'input' || hook === 'output';
};

/** Whether a rule's counter has risen clearly more than it does without our packets. */
const exceedsNoise = (counted: CountedDrop, noise: readonly CountedDrop[]): boolean => {
  const baseline = noise.find((other) => ruleKey(other) === ruleKey(counted))?.count ?? 0;
  if (baseline === 0 && counted.drop.hook === 'forward') return counted.count >= 1;
  // Port scanners raise the counters of a host's own chains now and then, so these always need a margin.
  return counted.count >= 5 + 2 * baseline;
};

/** Returns the drops of a report that are due to our packets. `noise` is a report from a time without them. */
const causedDrops = (
  report: readonly CountedDrop[],
  noise: readonly CountedDrop[],
  sent: Trial['packets'],
) => {
  const isOfSentKind = ({ drop }: CountedDrop) => drop.packets === sent;
  let traced = report.filter(({ drop }) => drop.seenBy === 'trace');
  let counted = report.filter(({ drop }) => drop.seenBy !== 'trace');
  if (sent === 'lookup') {
    // A late packet of an earlier trial must not hide the counter that explains the lookups.
    traced = traced.filter(isOfSentKind);
    counted = counted.filter(({ drop }) => drop.hook !== 'forward');
  }
  // The kernel's trace is proof, while a counter is only evidence.
  if (traced.length > 0) return traced.map(({ drop }) => drop);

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

const describeFailure = (start: ChannelStart): string | undefined => {
  if (start.kind === 'up') return describeFailedProgram(start.lines);
  return start.kind === 'failed' ? start.because : undefined;
};

/**
 * Watches the firewalls of these hosts during each trial, and returns for each host the rules that have dropped its
 * packets.
 */
export const findDrops = async (
  view: ClusterView,
  hosts: readonly HostAddress[],
  { ends, lookups, targetHost, tcpPort = TEST_PORT, dnsPort = 53 }: WatchedPackets,
  trials: readonly Trial[],
  { change, clock }: TrafficPorts,
): Promise<ReadonlyMap<HostAddress, DropSearch>> => {
  const configs = allHosts(view)
    .map(({ peer }) => peer)
    .filter(({ address }) => hosts.includes(address));
  const watchers = await Promise.all(
    withDetectedSetups(view, configs).map(async (config) => {
      const id = config.address;
      const { peers, port } = routersOf(view, id);
      const command = traceCommand(config, {
        ends,
        tcpPort,
        asker: lookups.get(id)?.asker,
        dnsPort,
        peers,
        weavePort: port,
      });
      const channel = openChannel(
        change(id),
        { ...command, slowness: waitFactor(view) },
        clock,
        startTimeout(hosts.length),
      );
      const start = await channel.started;
      const startupLine = (kind: string) => linesOfKind(start.kind === 'up' ? start.lines : [], kind)[0];
      const method =
        (['trace', 'counters'] as const).find((name) => name === startupLine('method')?.[0]) ?? null;
      const [link, network] = startupLine('resolver') ?? [];
      const resolver = link ? { link, network, port: dnsPort, address: lookups.get(id)?.server } : undefined;
      return {
        id,
        channel,
        method,
        failure: describeFailure(start),
        resolver,
        isTarget: id === targetHost,
        counts: startupLine('counts') !== undefined,
        drops: new Map<string, Drop>(),
      };
    }),
  );
  const collectReports = (sent: Trial['packets']) =>
    Promise.all(
      watchers.map(async (watcher) => {
        // `method` is null for a host that can't watch, or has stopped answering. It is not asked again.
        const lines = watcher.method && (await watcher.channel.ask('report', reportTimeout));
        if (lines === null) watcher.method = null;
        watcher.failure ??= describeFailedProgram(lines ?? []);
        return parseDrops(lines ?? [], sent, watcher).filter(({ drop }) => !isStray(drop, watcher.isTarget));
      }),
    );

  let noise: readonly (readonly CountedDrop[])[] = [];
  const usesCounters = watchers.some(({ counts }) => counts);
  if (usesCounters) {
    // Each report counts from the one before, so this one only marks the start of the quiet time.
    await collectReports('ping');
    await new Promise<void>((resolve) => clock.after(quietTime * waitFactor(view), resolve));
    noise = await collectReports('ping');
  }
  const runTrial = async ({ packets, send }: Trial): Promise<boolean> => {
    await send();
    const found = (await collectReports(packets)).map((report, at) =>
      causedDrops(report, noise[at] ?? [], packets),
    );
    for (const [at, drops] of found.entries())
      for (const drop of drops) watchers[at]?.drops.set(JSON.stringify(drop), drop);
    return found.flat().length > 0;
  };
  // A counter proves a drop only if enough packets arrive, and a busy host may send too few in time.
  for (const trial of trials) {
    const hasFoundDrops = await runTrial(trial);
    if (!hasFoundDrops && usesCounters) await runTrial(trial);
  }
  await Promise.all(watchers.map(({ channel }) => channel.close()));
  return new Map(
    watchers.map(({ id, method, failure, drops }) => {
      const found = [...drops.values()].slice(0, 10);
      return [id, failure ? { method: null, failure, drops: found } : { method, drops: found }];
    }),
  );
};
