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

const TONES = { ok: 'good', failed: 'critical', unknown: 'warning' } as const;

/** Says what a test has failed apart from the packets between hosts, each as a clause. */
const faultsOfHosts = ({ hosts }: TrafficTest): readonly string[] =>
  (
    [
      ['containers are cut off', (host) => isCutOff(host) || host.faults.includes('containers')],
      ['running containers are cut off', ({ faults }) => faults.includes('flows')],
      ['lookups fail', ({ dns }) => isDnsFailure(dns)],
      ['a name leads nowhere', ({ faults }) => faults.includes('names')],
    ] satisfies [string, (host: TestedHost) => boolean][]
  ).flatMap(([text, has]) => (hosts.some(has) ? text : []));

/** Returns the headline for a test. It says that traffic fails only if packets between hosts were lost. */
export const describeTraffic = (test: TrafficTest): StyledText => {
  const verdict = trafficVerdict(test);
  const failed = test.pairs.some(({ result }) => isFailure(result))
    ? 'traffic fails'
    : faultsOfHosts(test).join(', and ');
  return {
    tone: TONES[verdict],
    text: { ok: 'containers can talk', failed, unknown: 'traffic is not known' }[verdict],
  };
};

/** Returns the time since a test ended. `wall` is the time now. */
export const testAge = (test: TrafficTest, wall: number): number => wall - test.wall - test.tookMs;

/** Returns when traffic was last proved, or what the last test found instead. `wall` is the time now. */
export const describeLastTest = (view: Pick<ClusterView, 'peers' | 'traffic'>, wall: number) => {
  const { traffic: test } = view;
  const verdict = test && trafficVerdict(test);
  const isStale = verdict === 'ok' && changedSinceTest(view).length > 0;
  const ago = test && formatTimeAgo(testAge(test, wall));
  const words = {
    ok: isStale ? `tested ${ago}, hosts changed since` : `proved ${ago}`,
    failed: `failed ${ago}`,
    unknown: `test incomplete, ${ago}`,
  };
  const result = verdict ? words[verdict] : 'not tested';
  const tone = !verdict || (verdict === 'ok' && !isStale) ? 'plain' : 'warning';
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

/** Formats a round trip time in ms, with a decimal only below 10: `0.4`, `12`. */
const formatRtt = (ms: number): string => (ms < 9.95 ? Math.max(0.1, ms).toFixed(1) : String(Math.round(ms)));

/** Returns one sentence with the numbers of a test. */
export const summarizeTraffic = ({ pairs, hosts, isSample, withTcp, tookMs }: TrafficTest): string => {
  const count = (is: (result: PairResult) => boolean) => pairs.filter(({ result }) => is(result)).length;
  const times = pairs.flatMap(({ rttMs }) => rttMs ?? []).sort((a, b) => a - b);
  const median = times[times.length >> 1];
  const longest = times.at(-1);
  const tested = new Set(pairs.map(({ from }) => from)).size;
  const failed = count(isFailure);
  const unknown = count((result) => result === 'unknown');
  return [
    `${count((result) => result === 'ok')} of ${plural(pairs.length, 'direction')} between ${tested < hosts.length && tested > 0 ? `${tested} of ` : ''}${plural(hosts.length, 'host')} work`,
    hosts.some(({ faults }) => faults.includes('flows') || faults.includes('containers'))
      ? ' for new containers'
      : '',
    hosts.some(({ faults, dns }) => faults.includes('names') || isDnsFailure(dns)) ? ' by address' : '',
    failed > 0 ? `, ${failed} fail` : '',
    unknown > 0 ? `, ${unknown} not known` : '',
    isSample ? ' (a sample)' : '',
    withTcp ? '' : ' (pings only: a kernel lacks the iptables target CHECKSUM)',
    median !== undefined && longest !== undefined
      ? `. Round trip ${formatRtt(median)} ms, at most ${formatRtt(longest)} ms`
      : '',
    `. The test took ${(tookMs / 1000).toFixed(1)}s.`,
  ].join('');
};

/** Returns a sentence for each reason why hosts were not tested. */
export const describeUntested = ({ hosts }: TrafficTest): readonly Message[] => {
  const untested = hosts.filter((host) => host.notTested !== null && !isCutOff(host));
  const noDns = hosts.filter(({ notTested, dns }) => notTested === null && dns === 'unknown');
  const dns = msg`weaveDNS on ${listHosts(noDns)} was not tested: nslookup of weave's image is missing or has failed, or weave did not tell its address.`;
  return [
    ...groupsBy(untested, ({ notTested }) => notTested).map((same) =>
      endSentence(msg`The traffic of ${listHosts(same)} is not known: ${same[0].notTested}`),
    ),
    ...(noDns.length > 0 ? [dns] : []),
  ];
};

/** Says where stand-ins have passed the test in place of ends with an address of weave's range. */
export const describeStandIns = ({ hosts }: TrafficTest): readonly Message[] => {
  const some = hosts.filter(({ isStandIn, notTested }) => isStandIn && notTested === null);
  if (some.length === 0) return [];
  return [
    msg`On ${listHosts(some)} a stand-in with a link-local address was tested, because weave has no address to spare. A rule for the addresses of containers does not show that way.`,
  ];
};

/** How each result looks in the matrix: as a word, as one character, and in the legend. */
const CELLS: Readonly<Record<PairResult, readonly [word: string, sign: string, meaning: string]>> = {
  ok: ['ok', '.', 'works'],
  none: ['none', 'X', 'no packet came back'],
  lossy: ['loss', 'L', 'some packets are lost'],
  'no-large': ['small', 'S', 'only small packets pass'],
  'no-tcp': ['no TCP', 'T', 'pings pass, TCP does not'],
  unknown: ['?', '?', 'not known'],
};

const DNS_CELLS: Readonly<Record<DnsResult, string>> = {
  ok: 'ok',
  off: 'off',
  silent: 'no answer',
  wrong: 'wrong',
  unknown: '?',
};

const plain = (text: string): StyledText => ({ tone: 'plain', text });
const toneOf = (result: PairResult): StyledText['tone'] =>
  result === 'ok' ? 'good' : result === 'unknown' ? 'warning' : 'critical';

/** A test as a table, and the sentence that explains its cells. The first row has the headings, unless `headings` counts more. */
export type TrafficTable = {
  readonly rows: readonly (readonly StyledText[])[];
  readonly headings?: number;
  readonly legend: string;
};

/** Returns the lines in which these names stand upright, each in one column: as few of their characters as tell them apart. */
const columnLabels = (names: readonly string[]): readonly string[] => {
  const letters = names.map((name) => [...name].map((letter) => (width(letter) === 1 ? letter : '?')));
  const height = Math.max(...letters.map(({ length }) => length));
  const lines = Array.from({ length: height }, (_, at) => letters.map((name) => name.at(at - height) ?? ' '));
  const telling = lines.filter((line) => new Set(line).size > 1);
  const areApart = (some: typeof lines) =>
    new Set(names.map((_, at) => some.map((line) => line[at]).join())).size === names.length;
  const count = telling.findIndex((_, at) => areApart(telling.slice(-at - 1))) + 1;
  return telling.slice(-count).map((line) => line.join(''));
};

/**
 * Lays a test out for `columns` characters: with a column and the round trip time for each target if that fits, under its name or
 * its number, else with one
 * character for each, else with the number of targets that work.
 */
export const trafficTable = (
  test: TrafficTest,
  nameOf: (id: HostAddress) => string,
  columns: number,
): TrafficTable => {
  const { hosts, pairs } = test;
  const names = hosts.map(({ id }) => nameOf(id));
  const bySource = Map.groupBy(pairs, ({ from }) => from);
  const room = columns - Math.max(7, ...names.map(width)) - 12;
  const usedResults = pairResults.filter((result) => pairs.some((pair) => pair.result === result));
  const table = (
    headings: readonly string[],
    cells: (own: readonly TestedPair[], id: HostAddress) => readonly StyledText[],
    rowNames = names,
  ) => [
    ['FROM', ...headings, 'DNS'].map(plain),
    ...hosts.map(({ id, dns }, at) => [
      plain(rowNames[at] ?? id),
      ...cells(bySource.get(id) ?? [], id),
      {
        tone: isDnsFailure(dns) ? 'critical' : dns === 'unknown' ? 'warning' : 'plain',
        text: DNS_CELLS[dns],
      } as const,
    ]),
  ];
  const inOrder = (own: readonly TestedPair[]) => hosts.map(({ id }) => own.find(({ to }) => to === id));
  const isUntested = (id: HostAddress) => hosts.some((host) => host.id === id && host.notTested !== null);
  const rowTone = (own: readonly TestedPair[]) =>
    toneOf(
      pairResults.find((result) => result !== 'ok' && own.some((pair) => pair.result === result)) ??
        (own.length > 0 ? 'ok' : 'unknown'),
    );

  const widthOfColumns = (headings: readonly string[]) =>
    headings.reduce((sum, heading) => sum + Math.max(6, width(heading)) + 2, 0);
  const numbers = hosts.map((_, at) => `#${at + 1}`);
  const isNumbered = widthOfColumns(names) > room;
  if (!isNumbered || widthOfColumns(numbers) + width('#10 ') <= room) {
    const cell = (pair: TestedPair | undefined, from: HostAddress, to: HostAddress): StyledText => {
      if (pair === undefined)
        return from !== to && (isUntested(from) || isUntested(to))
          ? { tone: 'warning', text: '?' }
          : plain('-');
      return {
        tone: toneOf(pair.result),
        text: pair.result === 'ok' && pair.rttMs !== null ? formatRtt(pair.rttMs) : CELLS[pair.result][0],
      };
    };
    const words = usedResults.filter(isFailure).map((result) => ` ${CELLS[result][0]}: ${CELLS[result][2]}.`);
    return {
      rows: table(
        isNumbered ? numbers : names,
        (own, id) => inOrder(own).map((pair, at) => cell(pair, id, hosts[at]?.id ?? id)),
        isNumbered ? names.map((name, at) => `${numbers[at]} ${name}`) : names,
      ),
      legend: `A number is the round trip time in ms.${words.join('')}${hosts.some(({ id }) => isUntested(id)) ? ' ?: not known.' : ''}`,
    };
  }
  if (hosts.length <= room && !test.isSample) {
    const labels = columnLabels(names);
    const signs = (own: readonly TestedPair[]) =>
      inOrder(own)
        .map((pair) => (pair ? CELLS[pair.result][1] : '-'))
        .join('');
    return {
      rows: [
        ...labels.slice(0, -1).map((label) => ['', label, ''].map(plain)),
        ...table(labels.slice(-1), (own) => [{ tone: rowTone(own), text: signs(own) }]),
      ],
      headings: labels.length,
      legend: `Each character is a target, in the order of the rows; - is the host itself. ${usedResults.map((result) => `${CELLS[result][1]} ${CELLS[result][2]}`).join(', ')}`,
    };
  }
  const counts = (own: readonly TestedPair[]): readonly StyledText[] => {
    const times = own.flatMap(({ rttMs }) => rttMs ?? []);
    const failing = own.flatMap(({ to, result }) => (isFailure(result) ? nameOf(to) : []));
    return [
      {
        tone: rowTone(own),
        text: own.length > 0 ? `${own.filter(({ result }) => result === 'ok').length} of ${own.length}` : '?',
      },
      plain(times.length > 0 ? formatRtt(Math.max(...times)) : '-'),
      plain(failing.length > 2 ? `${failing[0]} and ${failing.length - 1} more` : failing.join(' ') || '-'),
    ];
  };
  return { rows: table(['WORKS', 'MS', 'FAILS TO'], counts), legend: 'MS is the longest round trip time.' };
};

/** Says which filters a host has that only a test can judge, as the predicate for this many hosts: `runs firewalld`. */
export const describeFilters = (
  { unjudgedFilters, runsUfw, hasFirewalldChains }: BridgeFacts,
  hosts: number,
): string => {
  const names = unjudgedFilters.flatMap((filter) => {
    if (filter.kind === 'unread') return [];
    if (filter.kind === 'iptables' && hasFirewalldChains) return 'firewalld';
    if (filter.kind === 'iptables') return runsUfw ? 'ufw' : 'iptables with rules for some packets';
    return filter.table ? `${filter.kind} with table ${filter.table}` : filter.kind;
  });
  const running = names.length > 0 ? [`${hosts === 1 ? 'runs' : 'run'} ${names.join(' and ')}`] : [];
  const unread = unjudgedFilters.flatMap((filter) =>
    filter.kind === 'unread' ? `may have rules that ${filter.program} failed to list` : [],
  );
  return [...running, ...unread].join(', and ');
};

/** Returns a sentence for each reason why the path of traffic on some peers is not checked. */
export const describeUnchecked = (view: Pick<ClusterView, 'peers' | 'traffic'>): readonly Message[] => [
  ...groupsBy(uncheckedPeers(view), ({ because }) => because).map((same) =>
    endSentence(
      msg`Not checked on ${listHosts(same)}: whether the firewall lets containers talk, because ${same[0].because}`,
    ),
  ),
  ...groupsBy(untestedFilters(view), (path) => describeFilters(path, 1)).map(
    (same) =>
      msg`${listHosts(same)} ${describeFilters(same[0], same.length)}; only a test can tell whether containers can talk: ${consoleCommand('traffic')}`,
  ),
];
