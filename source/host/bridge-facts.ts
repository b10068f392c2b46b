import { clean } from '../base/text/clean.ts';
import { isIpv4 } from './address.ts';
import { type Known, knownFact } from './facts/known.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from './probe-fields.ts';

// Parses what the probe prints about the path of the containers' packets. They go over a bridge to weave's router,
// which sends them on in the kernel (fast datapath), or falls back to doing it in its own process (sleeve).

/** The Linux bridge `weave`, to which the containers of a host are linked. */
type Bridge = { readonly state: 'up' | 'down'; readonly mtu: number } | { readonly state: 'missing' };

/** The way in which a chain of iptables drops all packets of a kind. */
export type BlockingVerdict =
  /** No rule accepts them, and the policy of the chain is DROP. */
  | { readonly kind: 'policy' }
  /** A rule drops or rejects them. `position` counts from 1, as `iptables --line-numbers` does. */
  | { readonly kind: 'rule'; readonly chain: string; readonly position: number; readonly target: string };

/** What the host's FORWARD chain does with a new connection between two containers. `depends`: on its port, say. */
export type FirewallVerdict = { readonly kind: 'accepts' } | { readonly kind: 'depends' } | BlockingVerdict;

/**
 * A filter that may drop packets of containers, and whose rules tell too little.
 * `table` names its table in nftables, such as `inet site`.
 */
export type UnjudgedFilter =
  | { readonly kind: (typeof FILTER_KINDS)[number]; readonly table?: string }
  /** The program that lists its rules has failed, so there may be none. */
  | { readonly kind: 'unread'; readonly program: string };

const FILTER_KINDS = ['firewalld', 'nftables', 'iptables-legacy', 'iptables-nft', 'iptables'] as const;

/** A broken network device (`link`, as in `ip link`) between the bridge and the router. */
export type RouterLinkFault = { readonly link: string; readonly fault: 'down' | 'off-bridge' | 'missing' };

/** What else the probe has seen of the bridge and the firewall. */
export type PathDetails = {
  /** `fastdp`: containers are linked to the datapath itself. Absent for a plain bridge without fast datapath. */
  readonly kind?: 'bridged_fastdp' | 'fastdp';
  readonly routerLinkFaults: readonly RouterLinkFault[];
  /** The network device through which fast datapath sends, if it is down. */
  readonly downVxlan?: string;
  /**
   * For each peer, when the connection to it changed to sleeve by weave's log, in ISO 8601.
   * Read only after a fallback to sleeve.
   */
  readonly sleeveSince?: readonly {
    readonly peer: string;
    readonly time: string;
    readonly isRecent: boolean;
  }[];
  /** The names of the running containers by their MAC addresses on weave. Read only after a fallback to sleeve. */
  readonly containerMacs?: ReadonlyMap<string, string>;
  /** The network device and the port of weaveDNS, if the INPUT chain drops the lookups of containers. */
  readonly droppedLookups?: {
    readonly link: string;
    readonly port: number;
    readonly address?: string;
    readonly verdict: BlockingVerdict;
  };
  /**
   * The protocols in which the INPUT chain drops all new packets to weave's port, so that other peers can't connect.
   */
  readonly droppedLinks: readonly { readonly protocol: 'tcp' | 'udp'; readonly verdict: BlockingVerdict }[];
  readonly unjudgedFilters: readonly UnjudgedFilter[];
  readonly runsUfw: boolean;
  /** Set if firewalld keeps its rules in iptables, as on RHEL 7. In nftables, it is among the unjudged filters. */
  readonly hasFirewalldChains?: true;
  /** Set if the host may have rules in both backends of iptables. It names the one that host and Docker don't use. */
  readonly otherIptables?: { readonly backend: 'legacy' | 'nft'; readonly hasWeaveRules: boolean };
  /** Set beside `otherIptables` if only one rule lets containers talk: that of a `weave`, or a copy that somebody `added`. */
  readonly neededRule?: 'weave' | 'added';
  /** Set if the host's iptables-save omits parts of weave's rules, so that its output must never be loaded. */
  readonly misprintsRules?: true;
  /** A checksum of all rules, by which a change of them is noticed. */
  readonly rulesDigest?: string;
};

/** The entries of the kernel's connection tracking table, and its limit. A limit of 0 is none. */
export type Conntrack = { readonly count: number; readonly max: number };

/** The path that the traffic of containers takes on one host. */
export type BridgeFacts = PathDetails & {
  readonly bridge: Known<Bridge>;
  readonly firewall: Known<FirewallVerdict>;
  readonly conntrack: Known<Conntrack>;
};

export const readConntrack = (fields: ProbeFields): Known<Conntrack> => {
  const [count, max] = splitFirstWord(fields.first('conntrack') ?? '').map(parseInteger);
  return count == null || max == null ? fields.unknown('conntrack') : knownFact({ count, max });
};

export const readBridge = (fields: ProbeFields): Known<Bridge> => {
  const [state, mtuText] = splitFirstWord(fields.first('bridge') ?? '');
  const mtu = parseInteger(mtuText);
  if (state === 'missing') return knownFact({ state });
  return (state === 'up' || state === 'down') && mtu !== null
    ? knownFact({ state, mtu })
    : fields.unknown('bridge');
};

/** Parses `policy` or `rule CHAIN NUMBER TARGET`. */
const parseBlocking = ([kind, chain, position, target]: readonly string[]): BlockingVerdict | null => {
  if (kind === 'policy') return { kind };
  if (kind !== 'rule' || !chain || (target !== 'DROP' && target !== 'REJECT')) return null;
  return {
    kind,
    chain: clean(chain, 100),
    position: parseInteger(position) ?? 0,
    target,
  };
};

export const readFirewall = (fields: ProbeFields): Known<FirewallVerdict> => {
  // Packets that stay in the datapath never meet the chain FORWARD.
  if (fields.first('bridge-kind') === 'fastdp' && fields.first('firewall'))
    return knownFact({ kind: 'accepts' });
  const words = (fields.first('firewall') ?? '').split(' ');
  const [kind] = words;
  const verdict = kind === 'accepts' || kind === 'depends' ? ({ kind } as const) : parseBlocking(words);
  return verdict ? knownFact(verdict) : fields.unknown('firewall');
};

/** Reads `LINK PORT VERDICT` for the lookups that the INPUT chain drops. The verdict may be missing. */
const readDroppedLookups = (fields: ProbeFields): Pick<PathDetails, 'droppedLookups'> => {
  const line = fields.first('firewall-drops-dns') ?? '';
  const [, link, port, verdictText = ''] = /^(\w[\w.-]{0,14}) (\d{1,5})(?: (.*))?$/.exec(line) ?? [];
  if (!link) return {};
  const verdict: BlockingVerdict = parseBlocking(verdictText.split(' ')) ?? { kind: 'policy' };
  const dropped = { link, port: Number(port), verdict };
  const address = fields.first('firewall-dns-address') ?? '';
  const isOneAddress = isIpv4(address) && address !== '0.0.0.0';
  return { droppedLookups: isOneAddress ? { ...dropped, address } : dropped };
};

/** Reads `PROTOCOL VERDICT` for the packets to weave's port that the INPUT chain drops. */
const readDroppedLinks = (fields: ProbeFields): PathDetails['droppedLinks'] =>
  fields.all('firewall-drops-link').flatMap((line) => {
    const [protocol, ...words] = line.split(' ');
    const verdict = parseBlocking(words);
    return verdict && (protocol === 'tcp' || protocol === 'udp') ? { protocol, verdict } : [];
  });

/** Parses the packet filters whose effect the probe can't tell from their rules. */
const readFilters = (fields: ProbeFields): readonly UnjudgedFilter[] =>
  fields
    .all('firewall-unjudged')
    .toSorted()
    .slice(0, 10)
    .flatMap((line): UnjudgedFilter | [] => {
      const [word, programOrTable] = splitFirstWord(line);
      if (word === 'unread') return { kind: word, program: clean(programOrTable, 30) };
      const kind = FILTER_KINDS.find((filterKind) => filterKind === word);
      if (kind === undefined) return [];
      return programOrTable ? { kind, table: clean(programOrTable, 60) } : { kind };
    });

/** Parses the facts about fast datapath, and about connections that have fallen back to sleeve. */
const readDatapath = (
  fields: ProbeFields,
): Pick<PathDetails, 'kind' | 'downVxlan' | 'sleeveSince' | 'containerMacs'> => {
  const kind = fields.first('bridge-kind');
  const downVxlan = fields.first('vxlan-down') ?? '';
  // A line is `PEER TIME`, or `PEER TIME recent`.
  const sleeveSince = fields.all('sleeve-since').flatMap((line) => {
    const [peer = '', text = '', recent] = line.split(' ');
    const at = Date.parse(text);
    return Number.isNaN(at) ? [] : { peer, time: new Date(at).toISOString(), isRecent: recent === 'recent' };
  });
  // A line is `CONTAINER MAC,MAC`.
  const macs = fields
    .all('container-mac')
    .map(splitFirstWord)
    .flatMap(([name, list]) => list.split(',').map((mac) => [mac, clean(name, 200)] as const));
  return {
    ...((kind === 'fastdp' || kind === 'bridged_fastdp') && { kind }),
    ...(/^vxlan-\d{1,5}$/.test(downVxlan) && { downVxlan }),
    ...(sleeveSince.length > 0 && { sleeveSince }),
    ...(fields.first('macs-known') === 'yes' && { containerMacs: new Map(macs) }),
  };
};

/** Parses a line such as `iptables-legacy weave`. The second word is there if that backend has weave's rules. */
const readOtherIptables = (fields: ProbeFields): Pick<PathDetails, 'otherIptables'> => {
  const [tool, content] = splitFirstWord(fields.first('firewall-other') ?? '');
  const hasWeaveRules = content === 'weave';
  if (tool === 'iptables-legacy') return { otherIptables: { backend: 'legacy', hasWeaveRules } };
  if (tool === 'iptables-nft') return { otherIptables: { backend: 'nft', hasWeaveRules } };
  return {};
};

const ROUTER_LINK = /^(vethwe-(?:bridge|pcap|datapath)) (down|off-bridge|missing)$/;

export const readPathDetails = (fields: ProbeFields): PathDetails => {
  const digest = fields.first('firewall-digest');
  const neededRule = fields.first('firewall-needs');
  return {
    ...readDroppedLookups(fields),
    droppedLinks: readDroppedLinks(fields),
    ...readDatapath(fields),
    routerLinkFaults: fields.all('router-link').flatMap((line) => {
      const [, link, fault] = ROUTER_LINK.exec(line) ?? [];
      return link ? { link, fault: fault as RouterLinkFault['fault'] } : [];
    }),
    unjudgedFilters: readFilters(fields),
    runsUfw: fields.first('firewall-ufw') === 'yes',
    ...(fields.first('firewall-firewalld') === 'yes' && { hasFirewalldChains: true }),
    ...(fields.first('firewall-misprints') === 'yes' && { misprintsRules: true }),
    ...readOtherIptables(fields),
    ...((neededRule === 'weave' || neededRule === 'added') && { neededRule }),
    ...(digest && { rulesDigest: clean(digest, 50) }),
  };
};
