import { linkedPeerNames, type PeerReport } from './peer-report.ts';
import type { WeaveIpam, WeaveReport } from './report-schema.ts';

/**
 * A Go text/template with which weave prints a short summary of its report. If the summary is unchanged, so is the report,
 * and it need not be fetched again. Counts are enough for links, because weave also counts each link that ends. Versions
 * are enough for the ring, because a range gets a new version with each new owner.
 */
export const SUMMARY_TEMPLATE: string = [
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

/** Returns the text that weave prints for `SUMMARY_TEMPLATE` while this is its report. */
export const renderSummary = ({ Ready, Version, Router, IPAM }: WeaveReport): string => {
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

/** A test of whether a report is still current, given a summary that was fetched later. */
export type SummaryCheck = (later: string) => boolean;

/** Returns a test of whether a later summary equals this one. Its lines come in any order, and each only once. */
const matchesSummary = (summary: string): SummaryCheck => {
  let lines: ReadonlySet<string> | undefined;
  return (later) => {
    lines ??= new Set(summary.split('\n'));
    return later.length === summary.length && later.split('\n').every((line) => lines?.has(line));
  };
};

/**
 * Returns the test of whether this report is still current. Returns null unless the peer is linked to all peers that it
 * knows: those known only by gossip can come and go without a change in the summary.
 */
export const createSummaryCheck = (raw: WeaveReport, report: PeerReport): SummaryCheck | null => {
  const [{ name, peers }, linked] = [report, linkedPeerNames(report)];
  const isLinkedToAll =
    linked.size === peers.length - 1 && peers.every((peer) => peer.name === name || linked.has(peer.name));
  return isLinkedToAll ? matchesSummary(renderSummary(raw)) : null;
};
