import * as z from 'zod';
import { compileFn } from 'zod/v4/core';
import { attempt } from '../base/attempt.ts';
import { MAX_PEER_ROWS } from '../base/limits.ts';
import { clean } from '../base/text/clean.ts';
import { formatFieldPath, tryParseJson } from '../base/text/json.ts';
import {
  CONNECTION_STATES,
  type Connection,
  FAULT_PATTERNS,
  type Flow,
  type IpamReport,
  type KnownPeer,
  type PeerRef,
  type PeerReport,
  usesSleeveAnyway,
} from './peer-report.ts';
import { createReportSchema, type WeaveIpam, type WeavePeer, type WeaveReport } from './report-schema.ts';
import { type ReportSummary, summarizeReport } from './report-summary.ts';

// Parses weave's JSON status report into a `PeerReport`. The input is either the full report, or a short report that
// has only the fields that the console reads.

/**
 * A parsed status report of weave, or why the answer is not one. `summary` is a digest of the report, with which later
 * polls find out whether they must fetch it again.
 */
type ReadReport =
  | { readonly kind: 'report'; readonly report: PeerReport; readonly summary: ReportSummary | null }
  | { readonly kind: 'garbled'; readonly why: string };

/** The length limits of texts, in UTF-16 units. */
const MAX_NAME = 128;
const MAX_INFO = 4096;
const MAX_ERROR = 200;

/**
 * Matches a UID, to quote it: JSON.parse would round a uint64.
 * It can't match inside a string, where quotes are escaped.
 */
const UID_FIELD = /"UID"\s*:\s*(\d+)(?=\s*[,}])/g;
const quoteUids = (json: string): string => json.replace(UID_FIELD, '"UID":"$1"');

let compiledSchema: z.ZodType<WeaveReport> | undefined;

/** Compiles a schema into a fast parser. `z.compile` would also generate a second function, which only validates. */
const compile = (schema: z.ZodType<WeaveReport>) =>
  // Node may run with --disallow-code-generation-from-strings.
  attempt(() => z.withParser(schema, compileFn(schema))) ?? schema;

const reportSchema = () => (compiledSchema ??= compile(createReportSchema()));

/** Parses and validates the answer to GET /report. Never throws. */
export function readReport(text: string): ReadReport {
  const json = tryParseJson(quoteUids(text));
  if (json === undefined)
    return garbled(text.trim() === '' ? 'the answer is empty' : 'the answer is not JSON, or was cut short');
  const { success, data, error } = reportSchema().safeParse(json);
  if (!success) return garbled(error.issues.slice(0, 1).map(describeIssue).join());
  if (!data.Router && !data.IPAM && typeof data.Version !== 'string')
    return garbled('JSON, but without Version, Router and IPAM');
  const withoutFlows = toPeerReport(data);
  // The kernel's flows are kept only if a link uses the slow transport, sleeve, although the peer has fast datapath.
  const report = usesSleeveAnyway(withoutFlows) ? { ...withoutFlows, flows: readFlows(data) } : withoutFlows;
  return { kind: 'report', report, summary: summarizeReport(data, report) };
}

const garbled = (why: string): ReadReport => ({ kind: 'garbled', why });

const describeIssue = ({ path, message }: z.core.$ZodIssue): string =>
  clean(`${formatFieldPath(path) || 'the answer'}: ${message}`, MAX_ERROR);

const cleanName = (raw: string | null | undefined): string => (raw ? clean(raw, MAX_NAME) : '');

/** Returns a count, or 0 for an invalid one: weave sends only whole numbers that are not negative. */
const toCount = (value: number | null | undefined): number =>
  Number.isSafeInteger(value) ? Math.max(0, value ?? 0) : 0;

/** The peer in `encrypted fastdp NAME(NICKNAME)`, `sleeve NAME(NICKNAME)` and the like. */
const PEER_IN_LIVE_INFO = /^(?:(?:un)?encrypted\s+)?\S+\s+([^\s(]+)\((.*)\)$/;

/** The peer in `no working forwarders to NAME(NICKNAME)` and in `remote "NAME(NICKNAME)" peer names collision`. */
const PEER_IN_ERROR = /(?:no working forwarders to |remote ")([^\s("]+)\((.*)\)(?:$|" peer names collision)/;

const RETRY = ', retry: ';

const matchedPeer = (found: RegExpExecArray | null | undefined): PeerRef | null =>
  found ? { name: found[1] ?? '', nickname: found[2] ?? '' } : null;

const classifyError = (error: string): Connection['fault'] => {
  if (error === '') return null;
  for (const [fault, pattern] of FAULT_PATTERNS) if (pattern.test(error)) return fault;
  return 'other';
};

/** Parses the State and Info of a connection into its peer, its kind of error and its next retry. */
export function readConnection(state: string, info: string): Omit<Connection, 'address' | 'outbound'> {
  const parsedState = CONNECTION_STATES.find((name) => name === state) ?? 'unknown';
  if (state === 'established' || state === 'pending')
    return {
      state: parsedState,
      info,
      peer: matchedPeer(PEER_IN_LIVE_INFO.exec(info)),
      fault: null,
      retry: null,
    };
  // The Info of any other connection is `ERROR` or `ERROR, retry: TIME`.
  const retryIndex = info.lastIndexOf(RETRY);
  const error = retryIndex < 0 ? info : info.slice(0, retryIndex);
  return {
    state: parsedState,
    info,
    peer: matchedPeer(PEER_IN_ERROR.exec(error)),
    fault: classifyError(error),
    // Without the monotonic clock that Go prints behind the time.
    retry: retryIndex < 0 ? null : info.slice(retryIndex + RETRY.length).replace(/ m=[+-][\d.]+$/, ''),
  };
}

const readTransport = (info: string, mtu: number | null | undefined): Pick<Connection, 'transport'> => {
  const [, encryption, name] = /^(?:(encrypted|unencrypted) +)?(fastdp|sleeve) /.exec(info) ?? [];
  if (name !== 'fastdp' && name !== 'sleeve') return {};
  return { transport: { name, isEncrypted: encryption === 'encrypted', mtu: toCount(mtu) || null } };
};

/**
 * Returns the kernel's forwarding rules (flows) that carry IPv4 or ARP to other peers. Multicast is left out: even an
 * idle container sends some, so it is no sign of real traffic.
 */
const readFlows = ({ Router }: WeaveReport): readonly Flow[] => {
  const flows: Flow[] = [];
  for (const { FlowKeys, Actions } of Router?.OverlayDiagnostics?.fastdp?.Flows ?? []) {
    // The source MAC address, unless the destination is multicast: 33:33 for IPv6, 01:00:5e for IPv4.
    const [, mac] =
      /EthernetFlowKey\{src: ([0-9a-f:]{17}), dst: (?!33:33|01:00:5e)/.exec(`${FlowKeys}`) ?? [];
    const tunnels = `${Actions}`.match(/(?<=ipv4dst: )[\d.]{7,15}/g);
    if (mac && tunnels && mac !== '00:00:00:00:00:00') flows.push({ mac, tunnels });
  }
  return flows;
};

/** Converts weave's JSON into our own type, with cleaned texts and defaults for missing fields. */
const toPeerReport = ({ Ready, Version, Router, IPAM }: WeaveReport): PeerReport => ({
  ready: Ready ?? false,
  version: cleanName(Version),
  name: cleanName(Router?.Name),
  nickname: cleanName(Router?.NickName),
  encryption: Router?.Encryption ?? null,
  ...(Router?.PeerDiscovery === false && { hasNoDiscovery: true }),
  targets: (Router?.Targets ?? []).map(cleanName),
  connections: (Router?.Connections ?? []).map(({ Address, Outbound, State, Info, Attrs }) => ({
    address: cleanName(Address),
    outbound: Outbound ?? false,
    ...readConnection(State ?? '', clean(Info ?? '', MAX_INFO)),
    ...(State === 'established' && readTransport(Info ?? '', Attrs?.mtu)),
  })),
  peers: (Router?.Peers ?? []).map(toKnownPeer),
  ipam: IPAM ? toIpamReport(IPAM) : null,
  // ODP is the kernel's Open vSwitch datapath, on which fast datapath is built.
  ...(Router?.Interface && { hasFastdp: Router.Interface.endsWith('(via ODP)') }),
});

const toKnownPeer = ({ Name, NickName, UID, Connections }: WeavePeer): KnownPeer => ({
  name: cleanName(Name),
  nickname: cleanName(NickName),
  uid: UID == null ? null : cleanName(String(UID)),
  // The short report omits the field. In a full report, null is Go's empty list.
  links:
    Connections === undefined
      ? null
      : (Connections ?? []).map((link) => ({
          name: cleanName(link.Name),
          nickname: cleanName(link.NickName),
          address: cleanName(link.Address),
          outbound: link.Outbound ?? false,
          established: link.Established ?? false,
        })),
});

const toIpamReport = (raw: WeaveIpam): IpamReport => ({
  paxos: raw.Paxos
    ? {
        elector: raw.Paxos.Elector ?? false,
        known: toCount(raw.Paxos.KnownNodes),
        quorum: toCount(raw.Paxos.Quorum),
      }
    : null,
  range: cleanName(raw.Range),
  rangeSize: toCount(raw.RangeNumIPs),
  ...(raw.ActiveIPs != null && { activeIps: toCount(raw.ActiveIPs) }),
  defaultSubnet: cleanName(raw.DefaultSubnet),
  entries: (raw.Entries ?? []).map((entry) => ({
    token: cleanName(entry.Token),
    size: toCount(entry.Size),
    owner: cleanName(entry.Peer),
    nickname: cleanName(entry.Nickname),
    known: entry.IsKnownPeer ?? false,
    version: toCount(entry.Version),
  })),
  pendingClaims: raw.PendingClaims?.length ?? 0,
  pendingAllocates: raw.PendingAllocates?.length ?? 0,
  waits: raw.PendingAllocates?.slice(0, MAX_WAITS).map(readWait),
});

const MAX_WAITS = 1024;

/** Reads which container waits for an address in which subnet, from an entry `ID SUBNET` of `PendingAllocates`. */
function readWait(entry: unknown) {
  const text = typeof entry === 'string' ? entry : '';
  return {
    id: /^[0-9a-f]{12}/.exec(text)?.[0] ?? null,
    subnet: / ([\d.]{7,15}\/\d\d?)$/.exec(text)?.[1] ?? null,
  };
}

/** The lists of a report that weave prints in random order, each with the JSON text that delimits its rows. */
const UNORDERED_LISTS = [
  { begin: '"Targets":["', between: '","', end: '"],"Connections":' },
  { begin: '"Connections":[{"Address":', between: '},{"Address":', end: '}],"Peers":' },
  { begin: '"Peers":[{"Name":', between: '},{"Name":', end: '}]},"IPAM":' },
];

/**
 * Sorts the lists in a report's JSON text, so that equal reports have equal text. It relies on the fixed layout of the
 * short report, which has only the fields that the console reads.
 */
export const sortReportRows = (text: string): string => {
  const parts: string[] = [];
  let copiedUpTo = 0;
  for (const { begin, between, end } of UNORDERED_LISTS) {
    const listStart = text.indexOf(begin, copiedUpTo);
    const rowsStart = listStart + begin.length;
    const rowsEnd = text.indexOf(end, rowsStart);
    if (listStart < 0 || rowsEnd < 0) continue;
    const rows = text.slice(rowsStart, rowsEnd).split(between, MAX_PEER_ROWS + 1);
    if (rows.length > MAX_PEER_ROWS) return text;
    parts.push(text.slice(copiedUpTo, rowsStart), rows.sort().join(between));
    copiedUpTo = rowsEnd;
  }
  return [...parts, text.slice(copiedUpTo)].join('');
};

/**
 * Returns the JSON text of a report without the fields that `readReport` ignores, such as the names of containers.
 * Throws if the text is not a valid report.
 */
export const stripUnusedFields = (text: string): string => {
  const usedFields = reportSchema().parse(JSON.parse(quoteUids(text)));
  // PendingClaims and PendingAllocates name containers, so they keep only their lengths.
  return JSON.stringify(usedFields, (key, value) =>
    key.startsWith('Pending') ? value?.map(() => ({})) : value,
  );
};
