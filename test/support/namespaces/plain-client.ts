import type { Host } from './hosts.ts';
import { entryId, type Firewall, firewalldId } from './rulesets.ts';

/** What a container tries. */
export const TRIALS = ['ping', 'tcp', 'lookup'] as const;
export type Trial = (typeof TRIALS)[number];

/** A host with the firewall that was drawn for it. */
export type Site = Host & { readonly firewall: Firewall };

/** Returns the name under which the drops of a policy are counted. Those of a rule are under its comment. */
export const policyId = (tool: string, family: string, table: string, chain: string): string =>
  `the policy of ${tool} ${family} ${table} ${chain}`;

/** Reads how many packets each drawn rule, and each policy that drops, has counted. It shares no code with the console. */
export const readCounters = async ({ run, firewall }: Site): Promise<ReadonlyMap<string, number>> => {
  const native = firewall.filters.filter(({ tool }) => tool === 'nft');
  const commands = [
    ...['iptables-nft', 'iptables-legacy'].map((tool) => `echo tool ${tool}; ${tool}-save -c`),
    ...new Set(native.map(({ family, table }) => `/run/real/nft list table ${family} ${table}`)),
  ];
  const counters = new Map<string, number>();
  let [tool, table] = ['', ''];
  for (const line of (await run(`set -e; ${commands.join('; ')}`)).split('\n')) {
    // Only a comment has this line.
    if (line === '*nat') continue;
    tool = /^tool (.*)/.exec(line)?.[1] ?? tool;
    table = /^\*(.*)/.exec(line)?.[1] ?? table;
    const [, chain, dropped] = /^:(\S+) DROP \[(\d+)/.exec(line) ?? [];
    if (chain) counters.set(policyId(tool, 'ip', table, chain), Number(dropped));
    const [, packets, id] = /(?:^\[|counter packets )(\d+).*comment "?([\w-]+)/.exec(line) ?? [];
    if (id) counters.set(id, Number(packets));
  }
  for (const filter of native.filter(({ policy }) => policy === 'drop')) {
    const decided = filter.rules.reduce(
      (sum, { id, verdict }) => sum + ((verdict && counters.get(id)) || 0),
      0,
    );
    counters.set(
      policyId('nft', filter.family, filter.table, filter.chain),
      (counters.get(entryId(filter)) ?? 0) - decided,
    );
  }
  return counters;
};

/** Returns the rules and policies of a host that have dropped packets between two readings of its counters. */
const dropsBetween = ({ firewall }: Site, ...[before, after]: ReadonlyMap<string, number>[]) => {
  const rules = firewall.filters.flatMap(({ rules }) => rules);
  const drops = (id: string) =>
    id.startsWith('the policy') ||
    id.startsWith(firewalldId('')) ||
    rules.some((rule) => rule.id === id && rule.verdict === 'drop');
  return [...(after ?? [])].flatMap(([id, count]) => (drops(id) && count > (before?.get(id) ?? 0) ? id : []));
};

const clientCommand = (trial: Trial, target: string, seconds: number): string =>
  ({
    // Its own limit begins with the packet. That of `timeout` may run out while a busy machine starts the program.
    ping: `busybox ping -c 1 -W ${seconds} ${target}`,
    tcp: `curl -q -sf -m ${seconds} http://${target}/`,
    lookup: `/usr/bin/timeout ${seconds} busybox nslookup -type=a plain.weave.local 172.17.0.1`,
  })[trial];

/** What one trial has shown on a host: whether its container has failed, and which of its rules have dropped the packets of either. */
type Seen = { readonly isLost: boolean; readonly drops: readonly string[] };

/** What the plain containers experience: for each trial, what it has shown on each host. */
export type Experience = Readonly<Record<Trial, readonly Seen[]>>;

/** Lets the container of each host ping the other one, fetch a page from it, and look a name up. */
export const askPlainClients = async (sites: readonly Site[]): Promise<Experience> => {
  const inContainer = 'nsenter --net=/run/container';
  let counters = await Promise.all(sites.map(readCounters));
  const attempt = async (trial: Trial, seconds: number): Promise<readonly Seen[]> => {
    const outcomes = await Promise.all(
      sites.map((site, at) => {
        const command = clientCommand(trial, sites[1 - at]?.container ?? '', seconds);
        // The console's ends are new, and know no neighbours. What a trial has left must not be counted for the next one.
        return site.attempt(`${inContainer} sh -c '${command}; code=$?; ip neigh flush all; exit $code'`);
      }),
    );
    const before = counters;
    counters = await Promise.all(sites.map(readCounters));
    const seen = sites.map((site, at) => ({
      isLost: outcomes[at]?.code !== 0,
      drops: dropsBetween(site, before[at] ?? new Map(), counters[at] ?? new Map()),
    }));
    // A client that gives up while nothing was dropped has only met a busy machine.
    const isExplained = (own: Seen) =>
      (trial === 'lookup' ? [own] : seen).some(({ drops }) => drops.length > 0);
    return seconds < 5 && seen.some((own) => own.isLost && !isExplained(own)) ? attempt(trial, 5) : seen;
  };
  // TCP comes last, because the kernel sends lost segments again. It waits for the first of these, which other rules may drop.
  return {
    ping: await attempt('ping', 1),
    lookup: await attempt('lookup', 0.5),
    tcp: await attempt('tcp', 1.3),
  };
};
