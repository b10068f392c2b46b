import { rangesOverlap } from '../../host/address.ts';
import type { Drop } from './drop.ts';

// Decides which packets a repair accepts. The other files of a repair only put that into the words of a firewall.
// A `Drop` is the firewall rule in the way, with its netfilter `hook`. `inLink` and `outLink` are network interfaces.

/** The packets of one container that somebody has asked about. A connection without a port is a ping. */
export type Flow =
  | { readonly kind: 'lookup'; readonly source: string }
  | {
      readonly kind: 'connection';
      readonly source: string;
      readonly target: string;
      readonly port: number | null;
      /** Whether the target is on the weave network. */
      readonly isOnWeave: boolean;
    };

/** What an exception needs to know about weave on its host. */
export type WeaveNetwork = {
  /** The IP addresses of the other peers. */
  readonly peers: readonly string[];
  /** Those of the peers whose links are encrypted. */
  readonly encrypted: readonly string[];
  /** Weave's port for TCP and UDP. VXLAN uses the next one. */
  readonly port: number;
  /** The subnet of all containers; undefined if it is not known. */
  readonly range: string | undefined;
  /** The host's own addresses on the weave network, from `weave expose`. */
  readonly exposed: readonly string[];
};

/** Packets to accept. A field that is left out allows any value, and no list is empty. */
export type Exception = {
  readonly inLink?: string;
  readonly outLink?: string;
  readonly sources?: readonly string[];
  readonly targets?: readonly string[];
  readonly protocol?: 'tcp' | 'udp' | 'icmp' | 'esp' | 'arp';
  /** The port of the server, or its first and last. */
  readonly ports?: readonly number[];
  /** Set for the answers of the server. They can't open a connection. */
  readonly isReply?: true;
  /** Set if the packets must travel inside IPsec. */
  readonly isEncrypted?: true;
  /** If set, the host's own packets are not accepted. The value is its current addresses on weave. */
  readonly exceptHost?: readonly string[];
};

/** Whether a drop hits packets on their way out of the host or the bridge. */
export const isLeaving = ({ hook }: Drop): boolean => hook === 'output' || hook === 'postrouting';

const replyTo = (request: Exception): Exception => ({
  ...request,
  inLink: request.outLink,
  outLink: request.inLink,
  sources: request.targets,
  targets: request.sources,
  isReply: true,
});

/**
 * Returns those of a request and its reply that pass the hook of a drop. Forwarded traffic passes it both ways. If the
 * host itself answers (`isForHost`), an incoming hook sees only the request, and an outgoing one only the reply.
 */
const directionsAtHook = (
  drop: Drop,
  request: Exception,
  { isForHost = false } = {},
): readonly Exception[] => {
  if (isForHost || drop.hook === 'input' || drop.hook === 'output')
    return [isLeaving(drop) ? replyTo(request) : request];
  return [request, replyTo(request)];
};

/**
 * Returns the links that packets between containers use. The nftables family `bridge` sees the ports, not the bridge.
 */
const weaveLinks = ({ family }: Drop): Exception => {
  const link = family === 'bridge' ? 'vethw*' : 'weave';
  return { inLink: link, outLink: link };
};

/** Returns the exception for ARP, which only the nftables family `bridge` sees. Without ARP no other packet is sent. */
const arpBetween = ({ family }: Drop, ends: Exception): readonly Exception[] =>
  family === 'bridge' ? [{ ...ends, protocol: 'arp' }] : [];

/** Returns the firewall exceptions for the links between weave's routers. */
const betweenRouters = (drop: Drop, { peers, encrypted, port }: WeaveNetwork): readonly Exception[] => {
  const exceptionForPeers = (addresses: readonly string[], packets: Exception): readonly Exception[] => {
    if (addresses.length === 0) return [];
    return [isLeaving(drop) ? { ...packets, targets: addresses } : { ...packets, sources: addresses }];
  };
  const vxlanPort = port + 1;
  // At the end of iptables' table `filter`, weave drops unencrypted VXLAN from peers whose links are encrypted.
  // An exception comes before that guard, so for these peers it must itself require encryption.
  const guarded = drop.tool !== 'nft' && drop.table === 'filter' ? encrypted : [];
  const unguarded = peers.filter((peer) => !guarded.includes(peer));
  return [
    ...exceptionForPeers(peers, { protocol: 'tcp', ports: [port] }),
    ...exceptionForPeers(unguarded, { protocol: 'udp', ports: [port, vxlanPort] }),
    ...exceptionForPeers(guarded, { protocol: 'udp', ports: [port] }),
    ...exceptionForPeers(guarded, { protocol: 'udp', ports: [vxlanPort], isEncrypted: true }),
    ...exceptionForPeers(encrypted, { protocol: 'esp' }),
  ];
};

/** Returns the firewall exceptions for the DNS lookups of containers. */
const toNameServer = (drop: Drop, flow: Flow | undefined): readonly Exception[] => {
  // `link` and `network` are Docker's bridge and its subnet. `address` and `port` are those of the name server.
  const { link, port, address, network } = drop.resolver ?? { link: 'docker0', port: 53 };
  const inLink = drop.family === 'bridge' ? 'veth*' : link;
  const ends = { inLink, sources: flow && [flow.source], targets: address ? [address] : undefined };
  // The host itself answers if the lookups go to weaveDNS (there is no flow), or to an address on Docker's bridge.
  const isForHost = drop.hook !== 'forward' && (!flow || rangesOverlap(address ?? '', network ?? ''));
  const requests: readonly Exception[] = [
    { ...ends, protocol: 'udp', ports: [port] },
    { ...ends, protocol: 'tcp', ports: [port] },
    ...arpBetween(drop, { inLink }),
  ];
  return requests.flatMap((request) => directionsAtHook(drop, request, { isForHost }));
};

/** Returns the firewall exceptions for one connection of a container. */
const ofConnection = (drop: Drop, flow: Flow & { kind: 'connection' }): readonly Exception[] => {
  const { source, target, port, isOnWeave } = flow;
  const links = isOnWeave ? weaveLinks(drop) : {};
  const ends = { ...links, sources: [source], targets: [target] };
  const service: Exception = port === null ? { protocol: 'icmp' } : { protocol: 'tcp', ports: [port] };
  // For a target outside weave, the container asks ARP for its gateway, so the target is left open.
  const arp = arpBetween(drop, isOnWeave ? ends : { sources: [source] });
  return [{ ...ends, ...service }, ...arp].flatMap((request) => directionsAtHook(drop, request));
};

/** Returns the firewall exceptions for all traffic between containers; none if they cannot be limited to that. */
const betweenContainers = (drop: Drop, { range, exposed }: WeaveNetwork): readonly Exception[] => {
  const links = weaveLinks(drop);
  if (drop.hook === 'forward') return [links];
  if (drop.hook === 'input' || drop.hook === 'output' || range === undefined) return [];
  // Prerouting and postrouting know only one link, and also see what containers exchange with the host and with
  // other networks. So the addresses must limit the exception.
  return [{ ...links, sources: [range], targets: [range], exceptHost: exposed }, ...arpBetween(drop, links)];
};

const wantedPackets = (drop: Drop, weave: WeaveNetwork, flow: Flow | undefined): readonly Exception[] => {
  const isTrafficOfRouters = drop.packets === 'link';
  if (isTrafficOfRouters) return betweenRouters(drop, weave);
  if (drop.packets === 'lookup') return toNameServer(drop, flow);
  return flow?.kind === 'connection' ? ofConnection(drop, flow) : betweenContainers(drop, weave);
};

/**
 * Returns the exceptions that let the dropped packets pass: those of `flow`, or else of all containers.
 * Empty if too little is known.
 */
export const exceptionsFor = (drop: Drop, weave: WeaveNetwork, flow?: Flow): readonly Exception[] =>
  wantedPackets(drop, weave, flow).map((exception) => {
    const hookKnowsBothLinks = drop.hook === 'forward';
    if (hookKnowsBothLinks) return exception;
    return isLeaving(drop) ? { ...exception, inLink: undefined } : { ...exception, outLink: undefined };
  });
