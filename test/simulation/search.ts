import { generate } from './generate.ts';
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

/** Plays the schedules of `runs` seeds in a row. The failure is that of the lowest seed, however many play. */
export const search = async (seed: number, runs: number, players: readonly Player[], draw = generate) => {
  const counts: Record<string, number> = {};
  const failures: Failure[] = [];
  let next = seed;
  await Promise.all(
    players.map(async (play) => {
      while (next < seed + runs && failures.length === 0) {
        const schedule = draw(next++);
        const result = await play(schedule);
        for (const [what, count] of Object.entries(result.counts)) counts[what] = (counts[what] ?? 0) + count;
        if (result.violation) failures.push({ schedule, result });
      }
    }),
  );
  const [first] = failures.sort((a, b) => a.schedule.seed - b.schedule.seed);
  return { counts, failure: first && (await shrink(first, players[0] as Player)) };
};
