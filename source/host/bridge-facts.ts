import { type Known, knownFact, type ProbeFields, parseInteger, splitFirstWord } from './probe-fields.ts';

/** The Linux bridge `weave`, to which the containers of a host are linked. */
type Bridge = { readonly state: 'up' | 'down'; readonly mtu: number } | { readonly state: 'missing' };

/** What the host's FORWARD chain does with a new connection between two containers. */
export type FirewallVerdict =
  /** `depends`: some connections pass, such as those to certain ports. */
  | { readonly kind: 'accepts' | 'depends' }
  /** No rule accepts it, and the policy of the chain is DROP. */
  | { readonly kind: 'policy' }
  /** A rule drops or rejects it. `position` counts from 1, as `iptables --line-numbers` does. `chain` is safe in a shell. */
  | { readonly kind: 'rule'; readonly chain: string; readonly position: number; readonly target: string };

/** A link between the bridge and the router that doesn't work. */
export type RouterLinkFault = { readonly link: string; readonly fault: 'down' | 'off-bridge' | 'missing' };

/** The path that the traffic of containers takes on one host. */
export type BridgeFacts = {
  readonly bridge: Known<Bridge>;
  readonly routerLinkFaults: readonly RouterLinkFault[];
  /** Null while weave is stopped. */
  readonly firewall: Known<FirewallVerdict> | null;
  /** Whether the firewall drops the addresses of the traffic test, although it lets those of containers pass. */
  readonly firewallDropsTest: boolean;
  /** The link and the port of weaveDNS, if the INPUT chain drops the lookups of containers. */
  readonly droppedLookups?: { readonly link: string; readonly port: string };
  /** The entries of the kernel's connection tracking table, and its limit; null if the kernel doesn't track connections. */
  readonly conntrack: { readonly count: number; readonly max: number } | null;
};

const readBridge = (fields: ProbeFields): Known<Bridge> => {
  const [state, mtuText] = splitFirstWord(fields.first('bridge') ?? '');
  const mtu = parseInteger(mtuText);
  if (state === 'missing') return knownFact({ state });
  return (state === 'up' || state === 'down') && mtu !== null
    ? knownFact({ state, mtu })
    : fields.unknown('bridge');
};

const readFirewall = (fields: ProbeFields): Known<FirewallVerdict> | null => {
  if ((fields.first('firewall') ?? fields.why('firewall')) === undefined) return null;
  const [kind, chain, position, target] = (fields.first('firewall') ?? '').split(' ');
  if (kind === 'accepts' || kind === 'depends' || kind === 'policy') return knownFact({ kind });
  return kind === 'rule' && chain && (target === 'DROP' || target === 'REJECT')
    ? knownFact({
        kind,
        chain: /^\w[\w.-]{0,39}$/.test(chain) ? chain : 'FORWARD',
        position: parseInteger(position) ?? 0,
        target,
      })
    : fields.unknown('firewall');
};

const ROUTER_LINK = /^(vethwe-(?:bridge|pcap|datapath)|datapath) (down|off-bridge|missing)$/;

/** Reads the facts about the path of traffic from the probe's output; undefined for an older snapshot, which has none. */
export const readBridgeFacts = (fields: ProbeFields): BridgeFacts | undefined => {
  if ((fields.first('bridge') ?? fields.why('bridge')) === undefined) return undefined;
  const [count, max] = splitFirstWord(fields.first('conntrack') ?? '').map(parseInteger);
  const [, dnsLink, port] =
    /^(\w[\w.-]{0,14}) (\d{1,5})$/.exec(fields.first('firewall-drops-dns') ?? '') ?? [];
  return {
    ...(dnsLink && port && { droppedLookups: { link: dnsLink, port } }),
    bridge: readBridge(fields),
    routerLinkFaults: fields.all('router-link').flatMap((line) => {
      const [, link, fault] = ROUTER_LINK.exec(line) ?? [];
      return link ? { link, fault: fault as RouterLinkFault['fault'] } : [];
    }),
    firewall: readFirewall(fields),
    firewallDropsTest: fields.first('firewall-drops-test') === 'yes',
    conntrack: count != null && max ? { count, max } : null,
  };
};
