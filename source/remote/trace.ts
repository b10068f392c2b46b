import { clean } from '../base/text/clean.ts';
import { type Drop, dropSchema, iptablesOwner } from '../cluster/traffic/drop.ts';
import { isIpv4 } from '../host/address.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { scripts } from './scripts.ts';
import { linesOfKind } from './traffic.ts';
import { weaveSetupArguments } from './weave.ts';

/** The packets that a host watches: pings and TCP to a port between `ends`, the lookups of `asker`, and weave's own to `peers`. */
export type Watched = {
  readonly ends: readonly string[];
  readonly tcpPort: number;
  readonly asker: string | undefined;
  readonly dnsPort: number;
  readonly peers: readonly string[];
  readonly weavePort: number;
};

const addressList = (addresses: readonly string[]): string => addresses.filter(isIpv4).join() || '-';

/** Builds the command that watches a host's firewall: see `scripts/traffic/trace.sh`. It adds a table while it runs. */
export const traceCommand = (peer: HostConfig, watched: Watched): Command<'changes'> => {
  const { ends, tcpPort, asker = '', dnsPort, peers, weavePort } = watched;
  const words = [addressList(ends), tcpPort, addressList([asker]), dnsPort, addressList(peers), weavePort];
  return changes('trace', scripts.trace, [...weaveSetupArguments(peer), ...words.map(String)], 20_000);
};

/** A rule that has dropped `count` packets since the last report. */
export type CountedDrop = { readonly drop: Drop; readonly count: number };

/** What the reader of a report must know. `isTarget`: the packets are for this host itself, and not for a container. */
type Watcher = { readonly resolver?: Drop['resolver']; readonly isTarget?: boolean };

/** Returns which packets a counter has counted. Those between containers only pass through a host, so its own are weave's. */
const countedPackets = (sent: Drop['packets'], hook: string | undefined, { isTarget }: Watcher) =>
  sent !== 'lookup' && !isTarget && (hook === 'input' || hook === 'output') ? 'link' : sent;

/** Parses a report of the trace. A counter doesn't tell which packets it has counted, so they are taken to be those that were `sent`. */
export const parseDrops = (
  lines: readonly string[],
  sent: Drop['packets'],
  watcher: Watcher = {},
): readonly CountedDrop[] =>
  linesOfKind(lines, 'drop').flatMap(
    ([seen, count, tool, family, table, chain = '', entry, hook, ...rest]) => {
      // Weave's guard against unencrypted packets is no fault, and must get no exception.
      if (chain === 'WEAVE-IPSEC-IN') return [];
      const [list = '-', file = '-', ...words] = rest;
      const signs = list.split(',').filter((one) => one !== '' && one !== '-');
      const rule = words.join(' ') === 'policy' ? null : clean(words.join(' '), 400);
      // The trace counts ARP among the pings, also when a connection needs it to find the host.
      const isArpForHost = watcher.isTarget && family === 'bridge' && seen === 'ping';
      const packets = seen === '?' || isArpForHost ? countedPackets(sent, hook, watcher) : seen;
      const { data } = dropSchema.safeParse({
        packets,
        seenBy: seen === '?' ? 'counter' : 'trace',
        tool,
        family,
        table,
        chain,
        rule,
        entry,
        hook,
        owner: tool === 'nft' ? null : iptablesOwner(chain, rule, signs),
        ...(table === 'firewalld' && { owner: table, zones: signs }),
        ...(table !== 'firewalld' && file !== '-' && { file: file.replaceAll('%20', ' ') }),
        ...(packets === 'lookup' && { resolver: watcher.resolver }),
        ...(packets === 'link' && signs.includes('ipsec') && { hasIpsecRules: true }),
      });
      return data ? { drop: data, count: Number(count) } : [];
    },
  );
