import { groupsBy } from '../../base/majority.ts';
import { endSentence, formatTimeAgo, listHosts, plural } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { width } from '../../base/text/width.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { StyledText } from '../describe/peer-status.ts';
import { uncheckedPeers } from './path-faults.ts';
import type { TrafficVerdict } from './traffic-test.ts';
import {
  type DnsResult,
  isCutOff,
  isDnsFailure,
  isFailure,
  type PairResult,
  pairResults,
  type TestedPair,
  type TrafficTest,
  trafficVerdict,
} from './traffic-test.ts';

const TONES = { ok: 'good', failed: 'critical', unknown: 'warning' } as const;

/** Returns the headline for the verdict of a test. */
export const describeTraffic = (verdict: TrafficVerdict): StyledText => ({
  tone: TONES[verdict],
  text: { ok: 'containers can talk', failed: 'traffic fails', unknown: 'traffic is not known' }[verdict],
});

/** Returns the time since a test ended. `wall` is the time now. */
export const testAge = (test: TrafficTest, wall: number): number => wall - test.wall - test.tookMs;

/** Returns when traffic was last proved, or what the last test found instead. `wall` is the time now. */
export const describeLastTest = (test: TrafficTest | null, wall: number) => {
  const words = { ok: 'proved', failed: 'failed', unknown: 'not proved' };
  const result = test ? `${words[trafficVerdict(test)]} ${formatTimeAgo(testAge(test, wall))}` : 'not tested';
  const tone = test === null || trafficVerdict(test) === 'ok' ? 'plain' : 'warning';
  return { tone, result, text: `traffic ${result}` } as const;
};

/** Formats a round trip time in ms, with a decimal only below 10: `0.4`, `12`. */
const formatRtt = (ms: number): string => (ms < 9.95 ? Math.max(0.1, ms).toFixed(1) : String(Math.round(ms)));

/** Returns one sentence with the numbers of a test. */
export const summarizeTraffic = ({ pairs, hosts, isSample, withTcp, tookMs }: TrafficTest): string => {
  const count = (is: (result: PairResult) => boolean) => pairs.filter(({ result }) => is(result)).length;
  const times = pairs.flatMap(({ rttMs }) => rttMs ?? []).sort((a, b) => a - b);
  const [median, longest] = [times[times.length >> 1], times.at(-1)];
  const tested = new Set(pairs.map(({ from }) => from)).size;
  const [failed, unknown] = [count(isFailure), count((result) => result === 'unknown')];
  return [
    `${count((result) => result === 'ok')} of ${plural(pairs.length, 'direction')} between ${tested < hosts.length && tested > 0 ? `${tested} of ` : ''}${plural(hosts.length, 'host')} work`,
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
  const dns = msg`weaveDNS on ${listHosts(noDns)} was not tested: weave's image lacks nslookup, or weave did not tell its address.`;
  return [
    ...groupsBy(untested, ({ notTested }) => notTested).map((same) =>
      endSentence(msg`The traffic of ${listHosts(same)} is not known: ${same[0].notTested}`),
    ),
    ...(noDns.length > 0 ? [dns] : []),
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

/** A test as a table whose first row has the headings, and the sentence that explains its cells. */
export type TrafficTable = { readonly rows: readonly (readonly StyledText[])[]; readonly legend: string };

/**
 * Lays a test out for `columns` characters: with a column and the round trip time for each target if that fits, else with one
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
  ) => [
    ['FROM', ...headings, 'DNS'].map(plain),
    ...hosts.map(({ id, dns }) => [
      plain(nameOf(id)),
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

  if (names.reduce((sum, name) => sum + Math.max(6, width(name)) + 2, 0) <= room) {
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
    const passesAnyway = hosts.some(
      ({ id, faults }) =>
        faults.includes('firewall') && bySource.get(id)?.some(({ result }) => result === 'ok'),
    );
    const unseen = passesAnyway
      ? ' The test has other addresses than containers, so it passes a rule for their range.'
      : '';
    const words = usedResults.filter(isFailure).map((result) => ` ${CELLS[result][0]}: ${CELLS[result][2]}.`);
    return {
      rows: table(names, (own, id) => inOrder(own).map((pair, at) => cell(pair, id, hosts[at]?.id ?? id))),
      legend: `A number is the round trip time in ms.${words.join('')}${hosts.some(({ id }) => isUntested(id)) ? ' ?: not known.' : ''}${unseen}`,
    };
  }
  if (hosts.length <= room && !test.isSample) {
    const signs = (own: readonly TestedPair[]) =>
      inOrder(own)
        .map((pair) => (pair ? CELLS[pair.result][1] : '-'))
        .join('');
    return {
      rows: table(['TO, IN THE SAME ORDER'], (own) => [{ tone: rowTone(own), text: signs(own) }]),
      legend: usedResults.map((result) => `${CELLS[result][1]} ${CELLS[result][2]}`).join(', '),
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

/** Returns a sentence for each reason why the path of traffic on some peers is not checked. */
export const describeUnchecked = (view: Pick<ClusterView, 'peers'>): readonly Message[] =>
  groupsBy(uncheckedPeers(view), ({ because }) => because).map((same) =>
    endSentence(
      msg`Not checked on ${listHosts(same)}: whether the firewall lets containers talk, because ${same[0].because}`,
    ),
  );
