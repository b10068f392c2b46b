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

/** The packets to look for: those between the containers `ends`, and on each host the lookups from an address on Docker's bridge. */
type Sought = {
  readonly ends: readonly string[];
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

/** How long the counters are watched without our packets: as long as a trial takes. */
const quietTime: Millis = 1_000;
/** How long a report may take. It lists rules, and may ask firewalld. */
const reportTimeout: Millis = 15_000;

const ruleKey = ({ drop: { tool, table, chain, rule } }: CountedDrop): string =>
  `${tool} ${table} ${chain} ${rule}`;

/**
 * Whether a drop has hit a packet that nobody needs: one of the copies of an ARP request that a bridge gives to each port and to its
 * host, or the answer that a host sends in the name of a container when a rule rejects a packet.
 */
const isStray = ({ family, packets, hook }: Drop, isTarget: boolean): boolean => {
  if (packets === 'link') return false;
  if (packets === 'lookup' || isTarget) return family === 'bridge' && hook === 'forward';
  return hook === 'input' || hook === 'output';
};

/** Returns the drops of a report that are due to our packets. `noise` is what the counters have done without them. */
const causedDrops = (
  report: readonly CountedDrop[],
  noise: readonly CountedDrop[],
  sent: Trial['packets'],
) => {
  // A late packet of an earlier trial must not hide the counter that explains the lookups.
  const traced = report.filter(
    ({ drop }) => drop.seenBy === 'trace' && (sent !== 'lookup' || drop.packets === sent),
  );
  if (traced.length > 0) return traced.map(({ drop }) => drop);
  const possible = report.filter(
    ({ drop }) => drop.seenBy !== 'trace' && (sent !== 'lookup' || drop.hook !== 'forward'),
  );
  const clear = possible.filter((one) => {
    const usual = noise.find((other) => ruleKey(other) === ruleKey(one))?.count ?? 0;
    // Scanners raise the counters of a host's own chains now and then.
    return one.count >= (usual === 0 && one.drop.hook === 'forward' ? 1 : 5 + 2 * usual);
  });
  // What a host drops of its own beside our packets are the answers of a rule that rejects them.
  const direct = clear.filter(({ drop }) => drop.packets === sent);
  if (clear.length > 0) return (direct.length > 0 ? direct : clear).map(({ drop }) => drop);
  // The rule that drops our packets may drop those of all containers, too.
  const [only, other] = possible.filter(({ count, drop }) => count >= 10 && drop.packets === sent);
  return only && !other ? [{ ...only.drop, seenBy: 'busy-counter' as const }] : [];
};

const describeFailure = (start: ChannelStart): string | undefined => {
  if (start.kind === 'up') return describeFailedProgram(start.lines);
  return start.kind === 'failed' ? start.because : undefined;
};

/** Watches the firewalls of these hosts during each trial, and returns for each host the rules that have dropped its packets. */
export const findDrops = async (
  view: ClusterView,
  hosts: readonly HostAddress[],
  { ends, lookups, targetHost, tcpPort = TEST_PORT, dnsPort = 53 }: Sought,
  trials: readonly Trial[],
  { change, clock }: TrafficPorts,
): Promise<ReadonlyMap<HostAddress, DropSearch>> => {
  const configs = allHosts(view).flatMap(({ peer }) => (hosts.includes(peer.address) ? peer : []));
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
      const said = (kind: string) => linesOfKind(start.kind === 'up' ? start.lines : [], kind)[0];
      const method = (['trace', 'counters'] as const).find((one) => one === said('method')?.[0]) ?? null;
      const [link, network] = said('resolver') ?? [];
      const resolver = link ? { link, network, port: dnsPort, address: lookups.get(id)?.server } : undefined;
      return {
        id,
        channel,
        method,
        failure: describeFailure(start),
        resolver,
        isTarget: id === targetHost,
        counts: said('counts') !== undefined,
        drops: new Map<string, Drop>(),
      };
    }),
  );
  const reports = (sent: Trial['packets']) =>
    Promise.all(
      watchers.map(async (watcher) => {
        const lines = watcher.method && (await watcher.channel.ask('report', reportTimeout));
        if (lines === null) watcher.method = null;
        watcher.failure ??= describeFailedProgram(lines ?? []);
        return parseDrops(lines ?? [], sent, watcher).filter(({ drop }) => !isStray(drop, watcher.isTarget));
      }),
    );

  let noise: readonly (readonly CountedDrop[])[] = [];
  const usesCounters = watchers.some(({ counts }) => counts);
  if (usesCounters) {
    await reports('ping');
    await new Promise<void>((resolve) => clock.after(quietTime * waitFactor(view), resolve));
    noise = await reports('ping');
  }
  const run = async ({ packets, send }: Trial): Promise<boolean> => {
    await send();
    const found = (await reports(packets)).map((report, at) => causedDrops(report, noise[at] ?? [], packets));
    for (const [at, drops] of found.entries())
      for (const drop of drops) watchers[at]?.drops.set(JSON.stringify(drop), drop);
    return found.flat().length > 0;
  };
  // A counter proves a drop only if enough packets arrive, and a busy host may send too few in time.
  for (const trial of trials) if (!(await run(trial)) && usesCounters) await run(trial);
  await Promise.all(watchers.map(({ channel }) => channel.close()));
  return new Map(
    watchers.map(({ id, method, failure, drops }) => {
      const found = [...drops.values()].slice(0, 10);
      return [id, failure ? { method: null, failure, drops: found } : { method, drops: found }];
    }),
  );
};
