import { expect, it } from 'vitest';
import { generate } from '../../simulation/generate.ts';
import { planting, plants } from '../../simulation/plants.ts';
import { playSchedule } from '../../simulation/play.ts';
import { parseSchedule, scheduleLines, verbs } from '../../simulation/schedule.ts';

it('plays the same run from the same seed or its printed schedule, whatever was played before', async () => {
  const first = await playSchedule(generate(3));
  const other = await playSchedule({ ...generate(3), seed: 4 });
  const again = await playSchedule(parseSchedule(scheduleLines(generate(3)).join('; ')));
  expect(again).toEqual(first);
  expect(other.lines).not.toEqual(first.lines);
});

it('generates every kind of event', () => {
  const events = Array.from({ length: 500 }, (_, seed) => generate(seed).events).flat();
  expect(new Set(events.map(({ verb }) => verb))).toEqual(new Set(verbs));
});

it.each([
  ['', 'begins like "seed 7 peers 3"'],
  ['seed 1 peers 30', '2 to 8 peers'],
  ['seed 1 peers 3; soon crash anna', '"soon crash anna": an event begins with a time'],
  ['seed 1 peers 3; 1s explode h1', 'the verbs are add, '],
  ['seed 1 peers 3; 1s die h5', 'h1 to h4'],
  ['seed 1 peers 3; 1s cut anna h1', 'cut takes WHO HOSTS TIME'],
  ['seed 1 peers 3; 1s crash sender', 'crash takes WHO'],
])('refuses the schedule %j', (text, why) => expect(() => parseSchedule(text)).toThrow(why));

it.each(Object.entries(plants))('has a place in the source for %s, and says if that is gone', (_, plant) => {
  expect(() => planting(plant)).not.toThrow();
  expect(() => planting({ ...plant, file: 'source/ports.ts' })).toThrow('0 times, not once');
});
