import type { Drop, DropSearch } from '../../../source/cluster/traffic/drop.ts';

/** A rule of the site in iptables' chain FORWARD that the trace has seen drop pings, but for `over`. */
export const dropOf = (over: Partial<Drop> = {}): Drop => ({
  packets: 'ping',
  seenBy: 'trace',
  tool: 'iptables',
  family: 'ip',
  table: 'filter',
  chain: 'FORWARD',
  entry: 'FORWARD',
  hook: 'forward',
  rule: '-A FORWARD -s 10.0.0.0/8 -j DROP',
  owner: null,
  ...over,
});

export const NFTABLES = {
  tool: 'nft',
  family: 'inet',
  table: 'site',
  chain: 'forward',
  entry: 'forward',
  rule: null,
  file: '/etc/nftables.conf',
} as const;

export const FIREWALLD: Partial<Drop> = {
  tool: 'nft',
  family: 'inet',
  table: 'firewalld',
  chain: 'filter_FWD_public',
  entry: 'filter_FORWARD',
  rule: 'reject with icmpx admin-prohibited',
  owner: 'firewalld',
  zones: ['public'],
};

export const traced = (...drops: Drop[]): DropSearch => ({ method: 'trace', drops });
