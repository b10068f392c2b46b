import { groupsBy } from '../../base/majority.ts';
import { endSentence, formatTimeAgo, listHosts, plural } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import { width } from '../../base/text/width.ts';
import type { BridgeFacts } from '../../host/bridge-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { StyledText } from '../describe/peer-status.ts';
import { changedSinceTest, uncheckedPeers, untestedFilters } from './path-faults.ts';
import {
  type DnsResult,
  isCutOff,
  isDnsFailure,
  isFailure,
  type PairResult,
  pairResults,
  type TestedHost,
  type TestedPair,
  type TrafficTest,
  trafficVerdict,
} from './traffic-test.ts';

// Puts a traffic test into sentences and tables. The test sends packets between temporary endpoints on the hosts, as
// new containers would. A pair is one direction between two hosts. A host's `notTested` is a reason, or null if tested.

/** Describes the faults that a test has found on single hosts, each as a clause. */
const faultsOfHosts = ({ hosts }: TrafficTest): readonly string[] => {
  const faults = new Set(hosts.flatMap((host) => host.faults));
  const clauses: string[] = [];
  if (hosts.some(isCutOff) || faults.has('containers')) clauses.push('containers are cut off');
  if (faults.has('flows')) clauses.push('running containers are cut off');
  if (hosts.some(({ dns }) => isDnsFailure(dns))) clauses.push('lookups fail');
  if (faults.has('names')) clauses.push('a name leads nowhere');
  return clauses;
};

/** Returns the headline for a test. It says that traffic fails only if packets between hosts were lost. */
export const describeTraffic = (test: TrafficTest): StyledText => {
  const verdict = trafficVerdict(test);
  if (verdict === 'ok') return { tone: 'good', text: 'containers can talk' };
  if (verdict === 'unknown') return { tone: 'warning', text: 'traffic is not known' };
  if (test.pairs.some(({ result }) => isFailure(result))) return { tone: 'critical', text: 'traffic fails' };
  return { tone: 'critical', text: faultsOfHosts(test).join(', and ') };
};

/** Returns the time since a test ended. `now` is wall-clock time. */
export const testAge = (test: TrafficTest, now: number): number => {
  const startedAt = test.wall;
  return now - startedAt - test.tookMs;
};

/** Returns when traffic was last proved, or what the last test found instead. `now` is wall-clock time. */
export const describeLastTest = (view: Pick<ClusterView, 'peers' | 'traffic'>, now: number) => {
  const { traffic: test } = view;
  const verdict = test && trafficVerdict(test);
  const isStale = verdict === 'ok' && changedSinceTest(view).length > 0;
  const ago = test && formatTimeAgo(testAge(test, now));
  const words = {
    ok: isStale ? `tested ${ago}, hosts changed since` : `proved ${ago}`,
    failed: `failed ${ago}`,
    unknown: `test incomplete, ${ago}`,
  };
  const result = verdict ? words[verdict] : 'not tested';
  const needsAttention = verdict === 'failed' || verdict === 'unknown' || isStale;
  const tone = needsAttention ? 'warning' : 'plain';
  return { tone, result, isStale, text: `traffic ${result}` } as const;
};

/** Says why a test that has passed no longer proves anything; nothing if it does. */
export const describeStaleness = (view: Pick<ClusterView, 'peers' | 'traffic'>): readonly Message[] => {
  const changed = view.traffic && trafficVerdict(view.traffic) === 'ok' ? changedSinceTest(view) : [];
  if (changed.length === 0) return [];
  return [
    msg`Since the last test, the rules on ${listHosts(changed)} have changed, or a new fault has appeared there. To test again: ${consoleCommand('traffic')}`,
  ];
};

/** Formats a round trip time in ms, with a decimal only if it rounds to less than 10.0: `0.4`, `12`. */
const formatRtt = (ms: number): string => (ms < 9.95 ? Math.max(0.1, ms).toFixed(1) : String(Math.round(ms)));

/** Returns one sentence with the numbers of a test. */
export const summarizeTraffic = ({ pairs, hosts, isSample, withTcp, tookMs }: TrafficTest): string => {
  const count = (is: (result: PairResult) => boolean) => pairs.filter(({ result }) => is(result)).length;
  const times = pairs.flatMap(({ rttMs }) => rttMs ?? []).sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  const longest = times.at(-1);
  const tested = new Set(pairs.map(({ from }) => from)).size;
  const failed = count(isFailure);
  const unknown = count((result) => result === 'unknown');
  const working = count((result) => result === 'ok');
  const allHosts = plural(hosts.length, 'host');
  const testedHosts = tested > 0 && tested < hosts.length ? `${tested} of ${allHosts}` : allHosts;
  const faults = new Set(hosts.flatMap((host) => host.faults));

  let text = `${working} of ${plural(pairs.length, 'direction')} between ${testedHosts} work`;
  // These faults hit only running containers or names, so the sentence limits what it says works.
  if (faults.has('flows') || faults.has('containers')) text += ' for new containers';
  if (faults.has('names') || hosts.some(({ dns }) => isDnsFailure(dns))) text += ' by address';
  if (failed > 0) text += `, ${failed} fail`;
  if (unknown > 0) text += `, ${unknown} not known`;
  if (isSample) text += ' (a sample)';
  if (!withTcp) text += ' (pings only: a kernel lacks the iptables target CHECKSUM)';
  if (median !== undefined && longest !== undefined)
    text += `. Round trip ${formatRtt(median)} ms, at most ${formatRtt(longest)} ms`;
  return `${text}. The test took ${(tookMs / 1000).toFixed(1)}s.`;
};

/** Returns a sentence for each reason why hosts were not tested. */
export const describeUntested = ({ hosts }: TrafficTest): readonly Message[] => {
  const untested = hosts.filter((host) => host.notTested !== null && !isCutOff(host));
  const noDns = hosts.filter(({ notTested, dns }) => notTested === null && dns === 'unknown');
  const sentences = groupsBy(untested, ({ notTested }) => notTested).map((group) =>
    endSentence(msg`The traffic of ${listHosts(group)} is not known: ${group[0].notTested}`),
  );
  if (noDns.length > 0) {
    const reason = "nslookup of weave's image is missing or has failed, or weave did not tell its address";
    sentences.push(msg`weaveDNS on ${listHosts(noDns)} was not tested: ${reason}.`);
  }
  return sentences;
};

/** Says which hosts were tested with a link-local address (a stand-in) instead of an address of weave's range. */
export const describeStandIns = ({ hosts }: TrafficTest): readonly Message[] => {
  const standIns = hosts.filter(({ isStandIn, notTested }) => isStandIn && notTested === null);
  if (standIns.length === 0) return [];
  return [
    msg`On ${listHosts(standIns)} a stand-in with a link-local address was tested, because weave has no address to spare. A rule for the addresses of containers does not show that way.`,
  ];
};

/** How each result looks in the matrix: as a word, as one character, and in the legend. */
const CELLS: Readonly<Record<PairResult, { word: string; sign: string; meaning: string }>> = {
  ok: { word: 'ok', sign: '.', meaning: 'works' },
  none: { word: 'none', sign: 'X', meaning: 'no packet came back' },
  lossy: { word: 'loss', sign: 'L', meaning: 'some packets are lost' },
  'no-large': { word: 'small', sign: 'S', meaning: 'only small packets pass' },
  'no-tcp': { word: 'no TCP', sign: 'T', meaning: 'pings pass, TCP does not' },
  unknown: { word: '?', sign: '?', meaning: 'not known' },
};

const DNS_CELLS: Readonly<Record<DnsResult, string>> = {
  ok: 'ok',
  off: 'off',
  silent: 'no answer',
  wrong: 'wrong',
  unknown: '?',
};

const plain = (text: string): StyledText => ({ tone: 'plain', text });
const toneOf = (result: PairResult): StyledText['tone'] => {
  if (result === 'ok') return 'good';
  return result === 'unknown' ? 'warning' : 'critical';
};

/** Returns the tone of the worst result among these pairs. */
const worstTone = (pairs: readonly TestedPair[]): StyledText['tone'] => {
  if (pairs.some(({ result }) => isFailure(result))) return 'critical';
  if (pairs.length === 0 || pairs.some(({ result }) => result === 'unknown')) return 'warning';
  return 'good';
};

const dnsCell = ({ dns }: TestedHost): StyledText => {
  const text = DNS_CELLS[dns];
  if (isDnsFailure(dns)) return { tone: 'critical', text };
  return { tone: dns === 'unknown' ? 'warning' : 'plain', text };
};

/** A test as a table, and the sentence that explains its cells. */
export type TrafficTable = {
  readonly rows: readonly (readonly StyledText[])[];
  /** How many of the first rows are headings; 1 by default. */
  readonly headings?: number;
  readonly legend: string;
};

/**
 * Returns heading lines in which each name is written vertically, one character wide. Names are aligned at their ends,
 * and only the last positions that are needed to tell them apart are kept. For web1, web2 and app1:
 *
 *     bbp
 *     121
 */
const columnLabels = (names: readonly string[]): readonly string[] => {
  // A letter of another width than 1 would shift the columns.
  const columns = names.map((name) => [...name].map((letter) => (width(letter) === 1 ? letter : '?')));
  const height = Math.max(...columns.map(({ length }) => length));
  const lines: string[][] = [];
  for (let fromEnd = height; fromEnd > 0; fromEnd -= 1)
    lines.push(columns.map((letters) => letters.at(-fromEnd) ?? ' '));
  const differing = lines.filter((line) => new Set(line).size > 1);
  const tellsNamesApart = (shown: typeof lines) => {
    const labels = names.map((_, column) => shown.map((line) => line[column]).join());
    return new Set(labels).size === names.length;
  };
  let lineCount = 1;
  while (lineCount < differing.length && !tellsNamesApart(differing.slice(-lineCount))) lineCount += 1;
  return differing.slice(-lineCount).map((line) => line.join(''));
};

/** The data of one row: a host, and the pairs that were tested from it. */
type Source = { readonly host: TestedHost; readonly name: string; readonly pairs: readonly TestedPair[] };

const pairTo = ({ pairs }: Source, target: TestedHost) => pairs.find(({ to }) => to === target.id);

const usedResults = ({ pairs }: TrafficTest): readonly PairResult[] =>
  pairResults.filter((result) => pairs.some((pair) => pair.result === result));

/** Builds the rows of a table, with the columns FROM and DNS around the given ones. */
const buildRows = (
  sources: readonly Source[],
  headings: readonly string[],
  cellsOf: (source: Source) => readonly StyledText[],
): TrafficTable['rows'] => [
  ['FROM', ...headings, 'DNS'].map(plain),
  ...sources.map((source) => [plain(source.name), ...cellsOf(source), dnsCell(source.host)]),
];

/** Returns the cell for one pair of hosts: the round trip time, or a word for the result. */
const matrixCell = (source: Source, target: TestedHost): StyledText => {
  const pair = pairTo(source, target);
  if (pair === undefined) {
    const isUntested = source.host.notTested !== null || target.notTested !== null;
    return isUntested && source.host.id !== target.id ? { tone: 'warning', text: '?' } : plain('-');
  }
  const { result, rttMs } = pair;
  return {
    tone: toneOf(result),
    text: result === 'ok' && rttMs !== null ? formatRtt(rttMs) : CELLS[result].word,
  };
};

/** Builds the table that has a column for each target. */
const fullMatrix = (
  test: TrafficTest,
  sources: readonly Source[],
  headings: readonly string[],
): TrafficTable => {
  const legend = ['A number is the round trip time in ms.'];
  for (const result of usedResults(test).filter(isFailure))
    legend.push(`${CELLS[result].word}: ${CELLS[result].meaning}.`);
  if (test.hosts.some(({ notTested }) => notTested !== null)) legend.push('?: not known.');
  return {
    rows: buildRows(sources, headings, (source) => test.hosts.map((target) => matrixCell(source, target))),
    legend: legend.join(' '),
  };
};

/** Builds the table that has one character for each target. */
const compactMatrix = (test: TrafficTest, sources: readonly Source[]): TrafficTable => {
  const cellsOf = (source: Source): readonly StyledText[] => {
    const signs = test.hosts.map((target) => {
      const pair = pairTo(source, target);
      return pair ? CELLS[pair.result].sign : '-';
    });
    return [{ tone: worstTone(source.pairs), text: signs.join('') }];
  };
  const labels = columnLabels(sources.map(({ name }) => name));
  const upperHeadings = labels.slice(0, -1).map((label) => ['', label, ''].map(plain));
  const meanings = usedResults(test).map((result) => `${CELLS[result].sign} ${CELLS[result].meaning}`);
  return {
    rows: [...upperHeadings, ...buildRows(sources, labels.slice(-1), cellsOf)],
    headings: labels.length,
    legend: `Each character is a target, in the order of the rows; - is the host itself. ${meanings.join(', ')}`,
  };
};

/** Lists up to two names in a cell, and abbreviates more as `h1 and 4 more`. */
const abbreviateNames = (names: readonly string[]): string => {
  if (names.length > 2) return `${names[0]} and ${names.length - 1} more`;
  return names.join(' ') || '-';
};

/** Builds the table that only counts the targets that work. */
const summaryTable = (sources: readonly Source[], nameOf: (id: HostAddress) => string): TrafficTable => {
  const cellsOf = ({ pairs }: Source): readonly StyledText[] => {
    const working = pairs.filter(({ result }) => result === 'ok');
    const times = pairs.flatMap(({ rttMs }) => rttMs ?? []);
    const failing = pairs.filter(({ result }) => isFailure(result)).map(({ to }) => nameOf(to));
    return [
      { tone: worstTone(pairs), text: pairs.length > 0 ? `${working.length} of ${pairs.length}` : '?' },
      plain(times.length > 0 ? formatRtt(Math.max(...times)) : '-'),
      plain(abbreviateNames(failing)),
    ];
  };
  return {
    rows: buildRows(sources, ['WORKS', 'MS', 'FAILS TO'], cellsOf),
    legend: 'MS is the longest round trip time.',
  };
};

const MIN_CELL_WIDTH = 6;
const MIN_FROM_WIDTH = 7;
const COLUMN_GAP = 2;
const ROOM_FOR_DNS = 12;

const widthOfColumns = (headings: readonly string[]): number =>
  headings.reduce((sum, heading) => sum + Math.max(MIN_CELL_WIDTH, width(heading)) + COLUMN_GAP, 0);

/** Returns the most detailed table of a test that fits into `columns` characters. */
export const trafficTable = (
  test: TrafficTest,
  nameOf: (id: HostAddress) => string,
  columns: number,
): TrafficTable => {
  const pairsBySource = Map.groupBy(test.pairs, ({ from }) => from);
  const sources = test.hosts.map((host) => ({
    host,
    name: nameOf(host.id),
    pairs: pairsBySource.get(host.id) ?? [],
  }));
  const names = sources.map(({ name }) => name);
  // The width between the columns FROM and DNS.
  const room = columns - Math.max(MIN_FROM_WIDTH, ...names.map(width)) - ROOM_FOR_DNS;
  if (widthOfColumns(names) <= room) return fullMatrix(test, sources, names);

  const numbers = sources.map((_, at) => `#${at + 1}`);
  const roomForRowNumber = width('#10 ');
  if (widthOfColumns(numbers) + roomForRowNumber <= room) {
    const numbered = sources.map((source, at) => ({ ...source, name: `${numbers[at]} ${source.name}` }));
    return fullMatrix(test, numbered, numbers);
  }
  if (sources.length <= room && !test.isSample) return compactMatrix(test, sources);
  return summaryTable(sources, nameOf);
};

/**
 * Names the packet filters whose effect only a traffic test can tell, as words to follow `hostCount` host names:
 * `runs firewalld` for one, `run firewalld` for more.
 */
export const describeFilters = (
  { unjudgedFilters, runsUfw, hasFirewalldChains }: BridgeFacts,
  hostCount: number,
): string => {
  const names: string[] = [];
  const unread: string[] = [];
  for (const filter of unjudgedFilters) {
    if (filter.kind === 'unread') unread.push(`may have rules that ${filter.program} failed to list`);
    else if (filter.kind === 'iptables' && hasFirewalldChains) names.push('firewalld');
    else if (filter.kind === 'iptables') names.push(runsUfw ? 'ufw' : 'iptables with rules for some packets');
    else names.push(filter.table ? `${filter.kind} with table ${filter.table}` : filter.kind);
  }
  const verb = hostCount === 1 ? 'runs' : 'run';
  const running = names.length > 0 ? [`${verb} ${names.join(' and ')}`] : [];
  return [...running, ...unread].join(', and ');
};

/** Returns a sentence for each reason why the path of traffic on some peers is not checked. */
export const describeUnchecked = (view: Pick<ClusterView, 'peers' | 'traffic'>): readonly Message[] => {
  const unchecked = groupsBy(uncheckedPeers(view), ({ because }) => because).map((group) => {
    const hosts = listHosts(group);
    const { because } = group[0];
    return endSentence(
      msg`Not checked on ${hosts}: whether the firewall lets containers talk, because ${because}`,
    );
  });
  // Hosts are grouped by the words that each would get alone.
  const untested = groupsBy(untestedFilters(view), (path) => describeFilters(path, 1)).map((group) => {
    const filters = msg`${listHosts(group)} ${describeFilters(group[0], group.length)}`;
    return msg`${filters}; only a test can tell whether containers can talk: ${consoleCommand('traffic')}`;
  });
  return [...unchecked, ...untested];
};
