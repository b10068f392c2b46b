import { linkedIn, type PeerReport } from './peer-report.ts';
import type { WeaveIpam, WeaveReport } from './report-schema.ts';

/**
 * A Go text/template that tells whether a report still holds, without its rows. Weave counts each link that ends, so the same
 * count and as many links are the same links. A range gets a new version with each new owner.
 */
export const SUMMARY: string = [
  '{{.Ready}} {{.Version}}',
  '{{with .Router}} {{.Name}} {{.NickName}} {{.Encryption}} {{.TerminationCount}} {{len .Connections}} {{len .Peers}}',
  '{{range .Targets}}\n{{.}}{{end}}',
  '{{range .Connections}}{{if ne .State "established"}}\n{{.Address}} {{.State}} {{.Info}}{{end}}{{end}}{{end}}',
  '{{with .IPAM}}\n{{.Range}} {{.DefaultSubnet}} {{len .PendingClaims}} {{len .PendingAllocates}}',
  '{{with .Paxos}} {{.Elector}} {{.KnownNodes}} {{.Quorum}}{{end}}',
  '{{range .Entries}} {{.Version}}{{if not .IsKnownPeer}}={{.Peer}}({{.Nickname}}){{end}}{{end}}{{end}}',
].join('');

const count = (rows: readonly unknown[] | null | undefined): number => rows?.length ?? 0;

const ipamLine = (ipam: WeaveIpam): string =>
  [
    `${ipam.Range} ${ipam.DefaultSubnet} ${count(ipam.PendingClaims)} ${count(ipam.PendingAllocates)}`,
    ...(ipam.Paxos ? [ipam.Paxos.Elector, ipam.Paxos.KnownNodes, ipam.Paxos.Quorum] : []),
    ...(ipam.Entries ?? []).map(({ Version, IsKnownPeer, Peer, Nickname }) =>
      IsKnownPeer ? Version : `${Version}=${Peer}(${Nickname})`,
    ),
  ].join(' ');

/** What weave answers to `SUMMARY` while this is its report. */
export const summaryOf = ({ Ready, Version, Router, IPAM }: WeaveReport): string => {
  const { Name, NickName, Encryption, TerminationCount, Connections, Peers, Targets } = Router ?? {};
  return [
    [Ready, Version, Name, NickName, Encryption, TerminationCount, count(Connections), count(Peers)].join(
      ' ',
    ),
    ...(Targets ?? []),
    ...(Connections ?? [])
      .filter(({ State }) => State !== 'established')
      .map(({ Address, State, Info }) => `${Address} ${State} ${Info}`),
    ...(IPAM ? [ipamLine(IPAM)] : []),
  ].join('\n');
};

/** Whether a report still holds, by a later summary. */
export type SummaryCheck = (later: string) => boolean;

/** The lines come in any order, and each once. */
const saysTheSame = (summary: string): SummaryCheck => {
  let lines: ReadonlySet<string> | undefined;
  return (later) => {
    lines ??= new Set(summary.split('\n'));
    return later.length === summary.length && later.split('\n').every((line) => lines?.has(line));
  };
};

/** Null if no summary can tell: peers that are only known through others come and go without being counted. */
export const summaryCheck = (raw: WeaveReport, report: PeerReport): SummaryCheck | null => {
  const [{ name, peers }, linked] = [report, linkedIn(report)];
  const isLinkedToAll =
    linked.size === peers.length - 1 && peers.every((peer) => peer.name === name || linked.has(peer.name));
  return isLinkedToAll ? saysTheSame(summaryOf(raw)) : null;
};
