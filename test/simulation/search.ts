import { groupsBy } from '../../source/base/majority.ts';
import type { Log } from './log.ts';
import type { Schedule } from './schedule.ts';

export type RunResult = Pick<Log, 'lines' | 'counts' | 'violation'>;
export type Player = (schedule: Schedule) => Promise<RunResult>;
type Failure = { readonly schedule: Schedule; readonly result: RunResult };

/** Leaves out events until each of the rest is needed to break the same invariant. */
export const shrink = async (failure: Failure, play: Player): Promise<Failure> => {
  const { events } = failure.schedule;
  for (let at = events.length - 1; at >= 0; at -= 1) {
    const schedule = { ...failure.schedule, events: events.toSpliced(at, 1) };
    const result = await play(schedule);
    if (result.violation?.invariant === failure.result.violation?.invariant)
      return shrink({ schedule, result }, play);
  }
  return failure;
};

type Search = {
  readonly seed: number;
  readonly runs: number;
  readonly draw: (seed: number) => Schedule;
  readonly stopsAtFirst: boolean;
  /** Is told of each violation at once, since a search can take hours. */
  readonly onViolation: (seed: number, invariant: string) => void;
};

/** The violations of one invariant, with the smallest schedule of the lowest seed. */
export type Group = {
  readonly invariant: string;
  readonly seeds: readonly number[];
  readonly example: Failure;
};

/** Plays the schedules of `runs` seeds in a row. The groups don't depend on how many play. */
export const search = async (
  { seed, runs, draw, stopsAtFirst, onViolation }: Search,
  players: readonly Player[],
) => {
  const counts: Record<string, number> = {};
  const failures: (Failure & { readonly invariant: string })[] = [];
  let next = seed;
  await Promise.all(
    players.map(async (play) => {
      while (next < seed + runs && !(stopsAtFirst && failures.length > 0)) {
        const schedule = draw(next++);
        const result = await play(schedule);
        for (const [what, count] of Object.entries(result.counts)) counts[what] = (counts[what] ?? 0) + count;
        if (!result.violation) continue;
        const { invariant } = result.violation;
        failures.push({ schedule, result, invariant });
        onViolation(schedule.seed, invariant);
      }
    }),
  );
  const sorted = failures
    .sort((a, b) => a.schedule.seed - b.schedule.seed)
    .slice(0, stopsAtFirst ? 1 : undefined);
  const groups: Group[] = [];
  for (const same of groupsBy(sorted, ({ invariant }) => invariant))
    groups.push({
      invariant: same[0].invariant,
      seeds: same.map(({ schedule }) => schedule.seed),
      example: await shrink(same[0], players[0] as Player),
    });
  return { counts, groups };
};
