import * as z from 'zod';
import { MAX_GOSSIP_ROWS, MAX_PEER_ROWS, MAX_RING_ROWS } from '../base/limits.ts';

/** The most flows that are read from one report. A flow is a forwarding rule that weave caches in the kernel. */
export const MOST_FLOWS = 2000;

// The schema of the JSON status report of weave's router. Every field is optional: Go writes `null` for an empty
// list, and old versions of weave lack some fields.

const text = z.string().nullish();
const flag = z.boolean().nullish();
const number = z.number().nullish();

const countRows = (value: unknown): number => (Array.isArray(value) ? value.length : 0);

/** Limits the number of rows before they are parsed: millions of rows would block the program. */
const atMost = (most: number, count = countRows) =>
  z.unknown().refine((value) => count(value) <= most, `more than ${most} rows`);

const list = <Item extends z.ZodType>(item: Item, most = MAX_PEER_ROWS) =>
  atMost(most).pipe(z.array(item).nullish()).optional();

/** Counts the connections of all peers in an unparsed `Router.Peers`, which the router learns by gossip. */
const countGossipLinks = (peers: unknown): number =>
  Array.isArray(peers) ? peers.reduce((sum, peer) => sum + countRows(peer?.Connections), 0) : 0;

/**
 * Creates the schema of the parts of GET /report that this program uses. It is made on demand, to keep startup fast.
 */
export const createReportSchema = () => {
  const connection = z.object({
    Address: text,
    Outbound: flag,
    State: text,
    Info: text,
    Attrs: z.object({ mtu: number }).nullish(),
  });
  const flow = z.object({ FlowKeys: list(z.string()), Actions: list(z.string(), 2 * MAX_PEER_ROWS + 2) });
  // A busy host may have more flows than are worth reading.
  const flows = z.preprocess(
    (all) => (Array.isArray(all) ? all.slice(0, MOST_FLOWS) : null),
    z.array(flow).nullable(),
  );
  const gossipLink = z.object({
    Name: text,
    NickName: text,
    Address: text,
    Outbound: flag,
    Established: flag,
  });
  const uid = z.union([z.string(), z.number()]).nullish();
  const peer = z.object({ Name: text, NickName: text, UID: uid, Connections: list(gossipLink) });
  const router = z.object({
    Name: text,
    NickName: text,
    Encryption: flag,
    PeerDiscovery: flag,
    TerminationCount: number,
    Interface: text,
    OverlayDiagnostics: z.object({ fastdp: z.object({ Flows: flows.optional() }).nullish() }).nullish(),
    Targets: list(z.string()),
    Connections: list(connection),
    Peers: atMost(MAX_GOSSIP_ROWS, countGossipLinks).pipe(list(peer)).optional(),
  });
  const entry = z.object({
    Token: text,
    Size: number,
    Peer: text,
    Nickname: text,
    IsKnownPeer: flag,
    Version: number,
  });
  const ipam = z.object({
    Paxos: z.object({ Elector: flag, KnownNodes: number, Quorum: number }).nullish(),
    Range: text,
    RangeNumIPs: number,
    ActiveIPs: number,
    DefaultSubnet: text,
    Entries: list(entry, MAX_RING_ROWS),
    PendingClaims: list(z.unknown()),
    PendingAllocates: list(z.unknown()),
  });
  return z.object({ Ready: flag, Version: text, Router: router.nullish(), IPAM: ipam.nullish() });
};

/** A report with weave's own field names, as it is sent. `readReport` turns it into a `PeerReport`. */
export type WeaveReport = z.infer<ReturnType<typeof createReportSchema>>;
/** An entry of Router.Peers, as weave sends it. */
export type WeavePeer = NonNullable<NonNullable<WeaveReport['Router']>['Peers']>[number];
/** The IPAM part of a report, as weave sends it. */
export type WeaveIpam = NonNullable<WeaveReport['IPAM']>;
