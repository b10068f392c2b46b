import { width } from '../../base/text/width.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { StyledText } from '../describe/peer-status.ts';
import { columnLabels } from './column-labels.ts';
import { formatRtt } from './describe.ts';
import {
  type DnsResult,
  isDnsFailure,
  isFailure,
  type PairResult,
  pairResults,
  type TestedHost,
  type TestedPair,
  type TrafficTest,
} from './traffic-test.ts';

// Lays out a traffic test as a table with a row for each host. A pair is one direction between two hosts.
// A host's `notTested` is a reason, or null if it was tested.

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
  // The targets' names are written vertically, over several lines. Only the last line also has FROM and DNS.
  const headingLines = columnLabels(sources.map(({ name }) => name));
  const upperHeadings = headingLines.slice(0, -1).map((label) => ['', label, ''].map(plain));
  const meanings = usedResults(test).map((result) => `${CELLS[result].sign} ${CELLS[result].meaning}`);
  return {
    rows: [...upperHeadings, ...buildRows(sources, headingLines.slice(-1), cellsOf)],
    headings: headingLines.length,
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
