import { availableParallelism } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { generateBadDay } from './bad-day/generate.ts';
import { generateLife } from './colleague/generate.ts';
import { generate } from './generate.ts';
import { withReadingTime } from './moments/generate.ts';
import { plants } from './plants.ts';
import { withPlayers } from './players.ts';
import { generateReturns } from './returns/generate.ts';
import { parseSchedule, type Schedule, scheduleLines } from './schedule.ts';
import { type Group, type Player, type RunResult, search } from './search.ts';
import { generateServices } from './services/generate.ts';
import { withStaleConfigs } from './stale-configs.ts';

const whole = (least: number, most: number) => (text: string) => {
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
  throw new InvalidArgumentError(`Give a whole number from ${least} to ${most}.`);
};

const scheduleIn = (text: string): Schedule => {
  try {
    return parseSchedule(text);
  } catch (error) {
    throw new InvalidArgumentError(`${(error as Error).message}.`);
  }
};

const { runs, seed, workers, plant, schedule, badDays, colleague, services, returns } = new Command(
  'npm run simulate --',
)
  .description('Runs randomised fault-injection tests in simulated time. See docs/development/simulation.md.')
  .option('--runs <count>', 'how many schedules', whole(1, 10_000_000), 1_000)
  .option('--seed <number>', 'the seed of the first schedule; the others follow it', whole(0, 2 ** 32 - 1), 1)
  .option('--workers <count>', 'how many threads', whole(1, 64), Math.min(8, availableParallelism()))
  .option('--bad-days', 'draw faults that stay, for an operator who only follows the screens')
  .addOption(
    new Option('--colleague', 'draw lives of a cluster that is also changed by hand').conflicts('badDays'),
  )
  .addOption(
    new Option('--services', 'draw changes under services that fail or are deployed').conflicts([
      'badDays',
      'colleague',
    ]),
  )
  .addOption(
    new Option('--returns', 'draw reboots from which a host returns changed').conflicts([
      'badDays',
      'colleague',
      'services',
    ]),
  )
  .addOption(
    new Option('--plant <name>', 'plant a fault in the product, and stop at the first violation').choices(
      Object.keys(plants),
    ),
  )
  .addOption(
    new Option('--schedule <text>', 'play this one, and print what happens')
      .argParser(scheduleIn)
      .conflicts(['runs', 'seed']),
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<{
    runs: number;
    seed: number;
    workers: number;
    plant?: keyof typeof plants;
    schedule?: Schedule;
    badDays?: true;
    colleague?: true;
    services?: true;
    returns?: true;
  }>();

const verdict = ({ violation }: RunResult): string =>
  violation ? `VIOLATION of ${violation.invariant}: ${violation.text}` : 'No violation.';

const countLines = (counts: RunResult['counts']): readonly string[] =>
  [...Map.groupBy(Object.keys(counts).sort(), (key) => key.split(': ')[0])].map(
    ([group, keys]) => `${group}: ${keys.map((key) => `${counts[key]} ${key.split(': ')[1]}`).join(', ')}`,
  );

const groupLines = ({ seeds, example }: Group): readonly string[] => {
  const lines = scheduleLines(example.schedule);
  return [
    verdict(example.result),
    ...lines.map((line) => `  ${line}`),
    'To repeat it:',
    `  npm run simulate -- ${plant ? `--plant ${plant} ` : ''}--schedule '${lines.join('; ')}'`,
    ...(seeds.length > 1 ? [`These seeds violate it, too: ${seeds.slice(1).join(', ')}.`] : []),
  ];
};

const simulate = async (players: readonly Player[]): Promise<readonly [code: number, ...lines: string[]]> => {
  if (schedule) {
    const result = await (players[0] as Player)(schedule);
    return [result.violation ? 1 : 0, ...result.lines, verdict(result)];
  }
  const draw =
    (returns && generateReturns) ??
    (services && generateServices) ??
    (colleague && generateLife) ??
    (badDays && generateBadDay) ??
    generate;
  const { counts, groups } = await search(
    {
      seed,
      runs,
      draw: (at) => withStaleConfigs(withReadingTime(draw(at))),
      stopsAtFirst: plant !== undefined,
      onViolation: (at, invariant) => console.error(`Seed ${at} violates ${invariant}.`),
    },
    players,
  );
  const searched = `${runs} schedules from seed ${seed}`;
  if (groups.length === 0) return [0, ...countLines(counts), `No violation in ${searched}.`];
  const total = `${groups.flatMap(({ seeds }) => seeds).length} of ${searched} violate an invariant.`;
  return [1, ...groups.flatMap(groupLines), ...(plant ? [] : [total])];
};

const [code, ...lines] = await withPlayers(
  schedule ? 1 : Math.min(workers, runs),
  plant && plants[plant],
  simulate,
);
console.log(lines.join('\n'));
process.exitCode = code;
