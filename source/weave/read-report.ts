import * as z from 'zod';
import { compileFn } from 'zod/v4/core';
import { PEER_ROWS } from '../base/limits.ts';
import { clean } from '../base/text/clean.ts';
import { fieldPath, jsonIn } from '../base/text/json.ts';
import {
  type Connection,
  FAULTS,
  type IpamReport,
  type KnownPeer,
  type PeerRef,
  type PeerReport,
  STATES,
} from './peer-report.ts';
import { type WeaveIpam, type WeavePeer, type WeaveReport, weaveReport } from './report-schema.ts';
import { type SummaryCheck, summaryCheck } from './report-summary.ts';

type ReadReport =
  | { readonly kind: 'report'; readonly report: PeerReport; readonly holdsBy: SummaryCheck | null }
  | { readonly kind: 'garbled'; readonly why: string };

/** Longest texts, in UTF-16 units. */
const NAME = 128;
const INFO = 4096;
const ERROR = 200;

/** JSON.parse would round a uint64. Inside a JSON string the quotes are escaped, so this matches only keys. */
const UID = /"UID"\s*:\s*(\d+)(?=\s*[,}])/g;

let compiled: z.ZodType<WeaveReport> | undefined;

/** `z.compile` would also make a second function, which only validates. */
const compile = (schema: z.ZodType<WeaveReport>) => {
  try {
    return z.withParser(schema, compileFn(schema));
  } catch {
    // Node may run with --disallow-code-generation-from-strings.
    return schema;
  }
};

const reportSchema = () => (compiled ??= compile(weaveReport()));

/** Reads the answer to GET /report. Never throws. */
export function readReport(bytes: string): ReadReport {
  const json = jsonIn(bytes.replace(UID, '"UID":"$1"'));
  if (json === undefined)
    return garbled(bytes.trim() === '' ? 'the answer is empty' : 'the answer is not JSON, or was cut short');
  const { success, data, error } = reportSchema().safeParse(json);
  if (!success) return garbled(error.issues.slice(0, 1).map(wrongType).join());
  if (!data.Router && !data.IPAM && typeof data.Version !== 'string')
    return garbled('JSON, but without Version, Router and IPAM');
  const report = peerReport(data);
  return { kind: 'report', report, holdsBy: summaryCheck(data, report) };
}

/** The lists of the short report that weave makes from Go maps: how each begins, what is between its rows, and how it ends. */
const UNORDERED = [
  ['"Targets":["', '","', '"],"Connections":'],
  ['"Connections":[{"Address":', '},{"Address":', '}],"Peers":'],
  ['"Peers":[{"Name":', '},{"Name":', '}]},"IPAM":'],
] as const;

/** Two answers with the same text say the same. Weave lists the rows in another order each time. */
export const inFixedOrder = (bytes: string): string => {
  const parts: string[] = [];
  let done = 0;
  for (const [begin, between, end] of UNORDERED) {
    const from = bytes.indexOf(begin, done) + begin.length;
    const to = bytes.indexOf(end, from);
    if (from < begin.length || to < 0) continue;
    const rows = bytes.slice(from, to).split(between, PEER_ROWS + 1);
    if (rows.length > PEER_ROWS) return bytes;
    parts.push(bytes.slice(done, from), rows.sort().join(between));
    done = to;
  }
  return [...parts, bytes.slice(done)].join('');
};

/** A readable report without the fields that `readReport` ignores, such as the names of containers. */
export const usedPartOf = (bytes: string): string =>
  JSON.stringify(reportSchema().parse(JSON.parse(bytes.replace(UID, '"UID":"$1"'))), (key, value) =>
    key.startsWith('Pending') ? value?.map(() => ({})) : value,
  );

const garbled = (why: string): ReadReport => ({ kind: 'garbled', why });

const wrongType = ({ path, message }: z.core.$ZodIssue): string =>
  clean(`${fieldPath(path) || 'the answer'}: ${message}`, ERROR);

const name = (raw: string | null | undefined): string => (raw ? clean(raw, NAME) : '');

/** Weave never sends anything but whole, positive numbers. */
const whole = (value: number | null | undefined): number =>
  Number.isSafeInteger(value) ? Math.max(0, value ?? 0) : 0;

/** The peer in `encrypted fastdp NAME(NICKNAME)`, `sleeve NAME(NICKNAME)` and the like. */
const LIVE = /^(?:(?:un)?encrypted\s+)?\S+\s+([^\s(]+)\((.*)\)$/;

/** The peer in `no working forwarders to NAME(NICKNAME)` and in `remote "NAME(NICKNAME)" peer names collision`. */
const NAMED = /(?:no working forwarders to |remote ")([^\s("]+)\((.*)\)(?:$|" peer names collision)/;

const RETRY = ', retry: ';

const peerIn = (found: RegExpExecArray | null | undefined): PeerRef | null =>
  found ? { name: found[1] ?? '', nickname: found[2] ?? '' } : null;

/** Reads the state and Info of a connection. */
export function readConnection(state: string, info: string): Omit<Connection, 'address' | 'outbound'> {
  const known = STATES.find((one) => one === state) ?? 'unknown';
  if (state === 'established' || state === 'pending')
    return { state: known, info, peer: peerIn(LIVE.exec(info)), fault: null, retry: null };
  const at = info.lastIndexOf(RETRY);
  const error = at < 0 ? info : info.slice(0, at);
  return {
    state: known,
    info,
    peer: peerIn(NAMED.exec(error)),
    fault: error === '' ? null : (FAULTS.find(([, pattern]) => pattern.test(error))?.[0] ?? 'other'),
    // Without the monotonic clock that Go prints behind the time.
    retry: at < 0 ? null : info.slice(at + RETRY.length).replace(/ m=[+-][\d.]+$/, ''),
  };
}

const peerReport = ({ Ready, Version, Router, IPAM }: WeaveReport): PeerReport => ({
  ready: Ready ?? false,
  version: name(Version),
  name: name(Router?.Name),
  nickname: name(Router?.NickName),
  encryption: Router?.Encryption ?? null,
  targets: (Router?.Targets ?? []).map(name),
  connections: (Router?.Connections ?? []).map(({ Address, Outbound, State, Info }) => ({
    address: name(Address),
    outbound: Outbound ?? false,
    ...readConnection(State ?? '', clean(Info ?? '', INFO)),
  })),
  peers: (Router?.Peers ?? []).map(knownPeer),
  ipam: IPAM ? ipamReport(IPAM) : null,
});

const knownPeer = ({ Name, NickName, UID, Connections }: WeavePeer): KnownPeer => ({
  name: name(Name),
  nickname: name(NickName),
  uid: UID == null ? null : name(String(UID)),
  links:
    Connections === undefined
      ? null
      : (Connections ?? []).map((link) => ({
          name: name(link.Name),
          nickname: name(link.NickName),
          address: name(link.Address),
          outbound: link.Outbound ?? false,
          established: link.Established ?? false,
        })),
});

const ipamReport = (raw: WeaveIpam): IpamReport => ({
  paxos: raw.Paxos
    ? {
        elector: raw.Paxos.Elector ?? false,
        known: whole(raw.Paxos.KnownNodes),
        quorum: whole(raw.Paxos.Quorum),
      }
    : null,
  range: name(raw.Range),
  rangeSize: whole(raw.RangeNumIPs),
  ...(raw.ActiveIPs != null && { activeIps: whole(raw.ActiveIPs) }),
  defaultSubnet: name(raw.DefaultSubnet),
  entries: (raw.Entries ?? []).map((entry) => ({
    token: name(entry.Token),
    size: whole(entry.Size),
    owner: name(entry.Peer),
    nickname: name(entry.Nickname),
    known: entry.IsKnownPeer ?? false,
    version: whole(entry.Version),
  })),
  pendingClaims: raw.PendingClaims?.length ?? 0,
  pendingAllocates: raw.PendingAllocates?.length ?? 0,
});
