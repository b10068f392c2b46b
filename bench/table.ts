import type { Results } from './results.ts';
import { median, percentile } from './stats.ts';
import { tools } from './tools.ts';

const figure = (value: number): string => value.toFixed(value >= 100 ? 0 : value >= 10 ? 1 : 2);
const megabytes = (bytes: number): number => bytes / 1e6;

type Row = readonly (string | number)[];

const table = (head: readonly string[], rows: readonly Row[]): string =>
  [head, head.map(() => '---'), ...rows]
    .map((row) => `| ${row.map((cell) => (typeof cell === 'number' ? figure(cell) : cell)).join(' | ')} |`)
    .join('\n');

const goal = (what: string, value: number, bound: 'under' | 'at least', limit: number, unit: string): Row => [
  what,
  `${figure(value)} ${unit}`,
  `${bound} ${limit} ${unit}`,
  (bound === 'under' ? value < limit : value >= limit) ? 'met' : '**missed**',
];

const medianOf = <Key extends string>(rounds: readonly Record<NoInfer<Key>, number>[], key: Key): number =>
  median(rounds.map((round) => round[key]));

const toolTimes = (rounds: readonly { readonly tools: readonly number[] }[]): number[] =>
  tools.map((_, at) => median(rounds.map((round) => round.tools[at] ?? Number.NaN)));

const mediansOf = ({ size, first, again }: Results['compared'][number]) => ({
  size,
  grid: medianOf(first, 'console'),
  askingSsh: medianOf(first, 'askingSsh'),
  theirs: toolTimes(first),
  refresh: median(again.flatMap(({ refreshes }) => refreshes)),
  kept: toolTimes(again),
});

const growthGoals = ({ grown }: Results): Row[] => {
  const [small, large] = [grown[0], grown.at(-1)];
  if (small === undefined || large === undefined) return [];
  const grows = (what: string, of: (one: Results['grown'][number]) => number) =>
    goal(
      `${what}, ${large.size} peers against ${small.size}`,
      of(large) / of(small),
      'under',
      large.size / small.size,
      'x',
    );
  return [
    grows('first grid', ({ grid }) => grid),
    grows('refresh', ({ refreshes }) => median(refreshes)),
    grows('memory', ({ memory }) => memory),
  ];
};

const goals = (results: Results): Row[] => {
  const { plan, starts, compared, idle, primes } = results;
  return [
    goal('first frame, package', medianOf(starts, 'package'), 'under', 300, 'ms'),
    ...compared
      .map(mediansOf)
      .flatMap(({ size, grid, theirs, refresh, kept }) => [
        goal(
          `first grid of ${size}, faster than the better tool`,
          Math.min(...theirs) / grid,
          'at least',
          3,
          'x',
        ),
        goal(
          `refresh of ${size}, faster than the better tool`,
          Math.min(...theirs) / refresh,
          'at least',
          50,
          'x',
        ),
        goal(
          `refresh of ${size}, faster than over its kept connections`,
          Math.min(...kept) / refresh,
          'at least',
          15,
          'x',
        ),
      ]),
    goal(`idle with ${plan.idleSize} peers, of a core`, idle, 'under', 3, '%'),
    goal(
      `end of a prime to frame with ${plan.primeSize} peers, worst of ${primes.length}`,
      Math.max(...primes),
      'under',
      1000,
      'ms',
    ),
    ...growthGoals(results),
  ];
};

/** All figures, as Markdown. */
export const tablesOf = (results: Results): string => {
  const { machine, plan, starts, keys, sizes, compared, grown } = results;
  const medians = compared.map(mediansOf);
  const row = (what: string, of: (one: (typeof medians)[number]) => number | undefined): Row => [
    what,
    ...medians.map((one) => of(one) ?? Number.NaN),
  ];
  return [
    `${machine}.`,
    table(['goal', 'measured', 'wanted', ''], goals(results)),
    table(
      [`other starts, median of ${starts.length}`, 'ms'],
      [
        ['package, the very first time', medianOf(starts, 'firstTime')],
        ['executable', medianOf(starts, 'executable')],
        ['executable, the very first time', medianOf(starts, 'newExecutable')],
        ["executable, with the peers' sshd on all cores", medianOf(starts, 'crowded')],
        ['executable, with ssh_config', medianOf(starts, 'askingSsh')],
        ['Node.js alone, start to end', medianOf(starts, 'node')],
      ],
    ),
    table(
      [`key to frame with ${plan.keySize} peers, ${keys.length} keys`, 'ms'],
      [
        ['median', median(keys)],
        ['p99', percentile(keys, 0.99)],
      ],
    ),
    table(
      ['size', 'MB', 'with gzip'],
      Object.entries(sizes).map(([name, { plain, gzip }]) => [
        name === 'package' ? 'program in the package' : name,
        megabytes(plain),
        megabytes(gzip),
      ]),
    ),
    table(
      [`ms, median of ${plan.rounds} rounds`, ...medians.map(({ size }) => `${size} peers`)],
      [
        row('first grid', ({ grid }) => grid),
        row('first grid, with ssh_config', ({ askingSsh }) => askingSsh),
        ...tools.map(({ name }, at) => row(name, ({ theirs }) => theirs[at])),
        row('refresh', ({ refresh }) => refresh),
        ...tools.map(({ name }, at) => row(`${name}, kept connections`, ({ kept }) => kept[at])),
      ],
    ),
    table(
      [
        'peers, one start each',
        'first grid, ms',
        'refresh, ms',
        'refresh with whole reports, ms',
        'peak memory, MB',
      ],
      grown.map(({ size, grid, refreshes, whole, memory }) => [
        String(size),
        grid,
        median(refreshes),
        median(whole),
        megabytes(memory),
      ]),
    ),
  ].join('\n\n');
};
