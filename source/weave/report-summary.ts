import { haveSameFields } from '../base/same-fields.ts';
import { differOnlyInVersions, linkedPeerNames, type PeerReport, usesSleeveAnyway } from './peer-report.ts';
import type { WeaveIpam, WeaveReport } from './report-schema.ts';

/** The condition, in a Go template, that a connection uses sleeve, weave's slower transport through user space. */
export const IS_SLEEVE = 'eq (printf "%v" .Attrs.name) "sleeve"';

/**
 * A Go text/template with which weave prints a short summary of its report.
 * If the summary is unchanged, so is the report, and it need not be fetched again.
 * Its lines are:
 *
 *     READY VERSION NAME NICKNAME ENCRYPTION ENDED-LINKS LINKS PEERS sss   one `s` for each link that uses sleeve
 *     TARGET                                                               for each address that it dials
 *     ADDRESS STATE INFO                                                   for each link that is not established
 *     RANGE SUBNET CLAIMS ALLOCATES [ELECTION] TOKEN=OWNER...              who owns which addresses
 *     ACTIVE-IPS VERSION...                                                the usage, with a version for each token
 *
 * Established links need only be counted: if one replaces another, ENDED-LINKS rises. A token is the first address of
 * a range, and its version a counter of changes. When containers stop and start, only the last line changes.
 */
export const SUMMARY_TEMPLATE: string = [
  '{{.Ready}} {{.Version}}',
  '{{with .Router}} {{.Name}} {{.NickName}} {{.Encryption}} {{.TerminationCount}} {{len .Connections}} {{len .Peers}} ',
  `{{range .Connections}}{{if eq .State "established"}}{{if ${IS_SLEEVE}}}s{{end}}{{end}}{{end}}`,
  '{{range .Targets}}\n{{.}}{{end}}',
  '{{range .Connections}}{{if ne .State "established"}}\n{{.Address}} {{.State}} {{.Info}}{{end}}{{end}}{{end}}',
  '{{with .IPAM}}\n{{.Range}} {{.DefaultSubnet}} {{len .PendingClaims}} {{len .PendingAllocates}}',
  '{{with .Paxos}} {{.Elector}} {{.KnownNodes}} {{.Quorum}}{{end}}',
  '{{range .Entries}} {{.Token}}={{.Peer}}{{if not .IsKnownPeer}}({{.Nickname}}){{end}}{{end}}',
  '\n{{.ActiveIPs}}{{range .Entries}} {{.Version}}{{end}}{{end}}',
].join('');

const count = (rows: readonly unknown[] | null | undefined): number => rows?.length ?? 0;

/** Summarizes IPAM in two lines: its state with the owners of the ring, and its usage counters. */
const ipamLines = (ipam: WeaveIpam): readonly string[] => {
  const { Range, DefaultSubnet, PendingClaims, PendingAllocates, Paxos, ActiveIPs } = ipam;
  const entries = ipam.Entries ?? [];
  const state: unknown[] = [`${Range} ${DefaultSubnet} ${count(PendingClaims)} ${count(PendingAllocates)}`];
  if (Paxos) state.push(Paxos.Elector, Paxos.KnownNodes, Paxos.Quorum);
  for (const { Token, IsKnownPeer, Peer, Nickname } of entries)
    state.push(IsKnownPeer ? `${Token}=${Peer}` : `${Token}=${Peer}(${Nickname})`);
  const usage = [ActiveIPs, ...entries.map(({ Version }) => Version)];
  return [state.join(' '), usage.join(' ')];
};

/** Returns the text that weave prints for `SUMMARY_TEMPLATE` while this is its report. */
export const renderSummary = ({ Ready, Version, Router, IPAM }: WeaveReport): string => {
  const { Name, NickName, Encryption, TerminationCount, Connections, Peers, Targets } = Router ?? {};
  const sleeves = (Connections ?? []).filter(
    ({ State, Info }) => State === 'established' && /^(?:\w+ +)?sleeve /.test(Info ?? ''),
  );
  const counts = [TerminationCount, count(Connections), count(Peers)];
  const heading = [Ready, Version, Name, NickName, Encryption, ...counts, 's'.repeat(sleeves.length)];
  const summaryLines = [heading.join(' '), ...(Targets ?? [])];
  for (const { Address, State, Info } of Connections ?? [])
    if (State !== 'established') summaryLines.push(`${Address} ${State} ${Info}`);
  if (IPAM) summaryLines.push(...ipamLines(IPAM));
  return summaryLines.join('\n');
};

/** A fetched report with its summary. Later summaries are compared with it, to avoid fetching the report again. */
export type ReportSummary = {
  /** Whether it equals an earlier one, apart from the usage. */
  readonly repeats: (earlier: ReportSummary) => boolean;
  /**
   * Returns the report, updated with the usage line of a `later` summary; null if another line has changed, so that
   * the report must be fetched. Successive calls with the same usage return the same object.
   */
  readonly reportAt: (later: string) => PeerReport | null;
};

/** Returns a report with the numbers of a usage line; null if they don't fit its ring. */
const withUsage = (report: PeerReport, usage: string): PeerReport | null => {
  const { ipam } = report;
  // The count of active addresses, then a version for each entry. One word more is enough to notice a longer line.
  const expectedWords = 1 + count(ipam?.entries);
  const words = usage.split(' ', expectedWords + 1);
  if (ipam === null || words.length !== expectedWords) return null;
  if (!words.every((word) => /^\d{1,10}$/.test(word))) return null;
  const [activeIps, ...versions] = words.map(Number);
  const entries = ipam.entries.map((entry, at) =>
    entry.version === versions[at] ? entry : { ...entry, version: versions[at] ?? 0 },
  );
  return { ...report, ipam: { ...ipam, activeIps, entries } };
};

/**
 * Whether a report is the same object as another, or was made from it by a summary in which only the usage has changed.
 */
export const differsOnlyInUsage = (
  a: PeerReport | null | undefined,
  b: PeerReport | null | undefined,
): boolean => {
  if (a === b) return true;
  // `haveSameFields` compares all fields but the named ones.
  if (!a?.ipam || !b?.ipam || !haveSameFields(a, b, 'ipam')) return false;
  return (
    haveSameFields(a.ipam, b.ipam, 'activeIps', 'entries') &&
    differOnlyInVersions(a.ipam.entries, b.ipam.entries)
  );
};

/**
 * Returns the summary of a report, or null if a summary can't stand in for it. There are three such cases. Peers that
 * are known only by gossip can come and go without a change in the summary. So can the kernel's flows, which a report
 * has while it `usesSleeveAnyway`. And a weave without `ActiveIPs` can't print a summary.
 */
export const summarizeReport = (raw: WeaveReport, report: PeerReport): ReportSummary | null => {
  const { name, peers, ipam } = report;
  const linked = linkedPeerNames(report);
  const otherPeerCount = peers.length - 1;
  const isLinkedToAll =
    linked.size === otherPeerCount && peers.every((peer) => peer.name === name || linked.has(peer.name));
  const lacksActiveIps = ipam !== null && ipam.activeIps === undefined;
  if (!isLinkedToAll || usesSleeveAnyway(report) || lacksActiveIps) return null;
  /** Splits off the last line, which has the usage. A weave without IPAM prints no such line. */
  const split = (summary: string) => {
    const end = ipam === null ? summary.length : summary.lastIndexOf('\n');
    return { state: summary.slice(0, end), usage: summary.slice(end + 1) };
  };
  const text = renderSummary(raw);
  const original = split(text);
  let originalLines: ReadonlySet<string> | undefined;
  /** Whether a state has the lines of the original one. They come in any order, and each only once. */
  const isSameState = (state: string): boolean => {
    originalLines ??= new Set(original.state.split('\n'));
    if (state.length !== original.state.length) return false;
    return state.split('\n').every((line) => originalLines?.has(line));
  };
  let latest: { readonly usage: string; readonly report: PeerReport } = { usage: original.usage, report };
  return {
    repeats: (earlier) => earlier.reportAt(text) !== null,
    reportAt: (later) => {
      const { state, usage } = split(later);
      if (!isSameState(state)) return null;
      const current = usage === latest.usage ? latest.report : withUsage(latest.report, usage);
      if (current !== null) latest = { usage, report: current };
      return current;
    },
  };
};
