import { clean } from '../base/text/clean.ts';
import { type Drop, dropSchema, iptablesOwner } from '../cluster/traffic/drop.ts';
import { isIpv4 } from '../host/address.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { scripts } from './scripts.ts';
import { linesOfKind } from './traffic.ts';
import { weaveSetupArguments } from './weave.ts';

// Starts the script that finds the firewall rules that drop test packets on a host, and parses its reports. The script
// uses the kernel's packet trace where the host has nft, and otherwise the counters of iptables.
// The packets are the test's `ping`, `tcp` and DNS `lookup`, or those of the `link` between two weave routers.

/** The packets that a trace follows through the firewall of a host. */
export type Watched = {
  /** The addresses between which pings, and TCP to `tcpPort`, are traced. */
  readonly ends: readonly string[];
  readonly tcpPort: number;
  /** The address whose lookups to `dnsPort` are traced. */
  readonly asker: string | undefined;
  readonly dnsPort: number;
  /** The hosts whose weave traffic on `weavePort` is traced. */
  readonly peers: readonly string[];
  readonly weavePort: number;
};

/** Formats IPv4 addresses for the script: with commas between them, or `-` for none. */
const addressList = (addresses: readonly string[]): string => addresses.filter(isIpv4).join() || '-';

/** Builds the command that watches a host's firewall: see `scripts/traffic/trace.sh`. It adds a table while it runs. */
export const traceCommand = (peer: HostConfig, watched: Watched): Command<'changes'> => {
  const { ends, tcpPort, asker = '', dnsPort, peers, weavePort } = watched;
  const words = [addressList(ends), tcpPort, addressList([asker]), dnsPort, addressList(peers), weavePort];
  return changes('trace', scripts.trace, [...weaveSetupArguments(peer), ...words.map(String)], 20_000);
};

/** A rule that has dropped `count` packets since the last report. */
export type CountedDrop = { readonly drop: Drop; readonly count: number };

/** The facts about the traced host that its report lacks. */
type TracedHost = {
  readonly resolver?: Drop['resolver'];
  /** Whether the packets are for this host itself, and not for a container. */
  readonly isTarget?: boolean;
};

/**
 * Names the fields of a `drop` line of `scripts/traffic/trace.awk`, in which `-` stands for an empty field:
 *
 *   drop  ping  3      iptables  ip      filter  SITE   FORWARD  forward  docker,  -     -A SITE -j DROP
 *         kind  count  tool      family  table   chain  entry    hook     hints    file  rule
 */
const readDropLine = (words: readonly string[]) => {
  const [packetKind, count, tool, family, table, chain = '', entry, hook, ...rest] = words;
  const [hints = '-', file = '-', ...ruleWords] = rest;
  const rule = ruleWords.join(' ');
  return {
    packetKind,
    // A counter can't tell which packets it has counted.
    seenBy: packetKind === '?' ? 'counter' : 'trace',
    count: Number(count),
    tool,
    family,
    table,
    chain,
    /** The chain by which the packets entered the table, on their way to `chain`. */
    entry,
    hook,
    /** For firewalld's table, its active zones. For others, the programs that have rules there, such as `ufw` or `ipsec`. */
    hints: hints.split(',').filter((hint) => hint !== '' && hint !== '-'),
    file: file === '-' ? null : file.replaceAll('%20', ' '),
    /** Null if no rule has dropped the packets, but the chain's default policy. */
    rule: rule === 'policy' ? null : clean(rule, 400),
  };
};

type DropLine = ReturnType<typeof readDropLine>;

/** Returns the kind of packets that a rule has dropped. A counter doesn't tell, so it is inferred from what was `sent`. */
const droppedPacketKind = (line: DropLine, sent: Drop['packets'], { isTarget }: TracedHost) => {
  if (line.seenBy === 'trace') {
    // The script labels an ARP request that the bridge drops as `ping`. If it asks for this host, it precedes whatever
    // was sent.
    const isArpForHost = isTarget && line.family === 'bridge' && line.packetKind === 'ping';
    return isArpForHost ? sent : line.packetKind;
  }
  // A lookup goes to weaveDNS on the host, so in both cases the test's packets end on the host itself.
  if (sent === 'lookup' || isTarget) return sent;
  // Other test packets only pass through the host. So packets to or from the host itself are those of weave's link.
  const isHostTraffic = line.hook === 'input' || line.hook === 'output';
  return isHostTraffic ? 'link' : sent;
};

/** Returns the drop that a line reports; undefined if the line is malformed. */
const toDrop = (line: DropLine, sent: Drop['packets'], host: TracedHost): Drop | undefined => {
  const { seenBy, tool, family, table, chain, rule, entry, hook, hints, file } = line;
  const packets = droppedPacketKind(line, sent, host);
  const fields: Record<string, unknown> = { packets, seenBy, tool, family, table, chain, rule, entry, hook };
  if (table === 'firewalld') {
    fields.owner = 'firewalld';
    fields.zones = hints;
  } else {
    fields.owner = tool === 'nft' ? null : iptablesOwner(chain, rule, hints);
    if (file !== null) fields.file = file;
  }
  if (packets === 'lookup') fields.resolver = host.resolver;
  if (packets === 'link' && hints.includes('ipsec')) fields.hasIpsecRules = true;
  return dropSchema.safeParse(fields).data;
};

/** Parses a report of the trace. `sent` is the kind of packets that the test has sent since the last report. */
export const parseDrops = (
  lines: readonly string[],
  sent: Drop['packets'],
  host: TracedHost = {},
): readonly CountedDrop[] => {
  const drops: CountedDrop[] = [];
  for (const line of linesOfKind(lines, 'drop').map(readDropLine)) {
    // Weave's guard against unencrypted packets is no fault, so the user must not be advised to bypass it.
    if (line.chain === 'WEAVE-IPSEC-IN') continue;
    const drop = toDrop(line, sent, host);
    if (drop) drops.push({ drop, count: line.count });
  }
  return drops;
};
