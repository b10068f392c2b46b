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

/** Parses a report of the trace. A counter doesn't tell which packets it has counted, so they are taken to be those that were `sent`. */
export const parseDrops = (
  lines: readonly string[],
  sent: Drop['packets'],
  resolver?: Drop['resolver'],
): readonly CountedDrop[] =>
  linesOfKind(lines, 'drop').flatMap(
    ([seen, count, tool, family, table, chain = '', entry, hook, ...rest]) => {
      const [list = '-', file = '-', ...words] = rest;
      const signs = list.split(',').filter((one) => one !== '' && one !== '-');
      const rule = words.join(' ') === 'policy' ? null : clean(words.join(' '), 400);
      // Packets between containers only pass through a host, so what it drops of its own is weave's.
      const isOwn = sent !== 'lookup' && (hook === 'input' || hook === 'output');
      const packets = seen !== '?' ? seen : isOwn ? 'link' : sent;
      const { data } = dropSchema.safeParse({
        ...{ packets, tool, family, table, chain, rule, entry, hook },
        seenBy: seen === '?' ? 'counter' : 'trace',
        ...(packets === 'lookup' && { resolver }),
        ...(table === 'firewalld'
          ? { owner: table, zones: signs }
          : {
              owner: tool === 'nft' ? null : iptablesOwner(chain, rule, signs),
              ...(file !== '-' && { file }),
            }),
      });
      return data ? { drop: data, count: Number(count) } : [];
    },
  );
