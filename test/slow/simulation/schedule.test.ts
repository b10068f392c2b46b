import { expect, it } from 'vitest';
import { appendToJournal } from '../../../source/demo/world/host.ts';
import { generateBadDay } from '../../simulation/bad-day/generate.ts';
import { generateLife } from '../../simulation/colleague/generate.ts';
import { generate } from '../../simulation/generate.ts';
import { planting, plants } from '../../simulation/plants.ts';
import { playSchedule } from '../../simulation/play.ts';
import { generateReturns } from '../../simulation/returns/generate.ts';
import { parseSchedule, scheduleLines, verbs } from '../../simulation/schedule.ts';
import { generateServices } from '../../simulation/services/generate.ts';
import { startCluster } from '../../simulation/world/cluster.ts';
import type { Host } from '../../simulation/world/host.ts';
import { linkLog } from '../../simulation/world/link-log.ts';

it('plays the same run from the same seed or its printed schedule, whatever was played before', async () => {
  const first = await playSchedule(generate(3));
  const other = await playSchedule({ ...generate(3), seed: 4 });
  const again = await playSchedule(parseSchedule(scheduleLines(generate(3)).join('; ')));
  expect(again).toEqual(first);
  expect(other.lines).not.toEqual(first.lines);
});

it('generates every kind of event, but for the one that only written schedules use', () => {
  const events = [generate, generateBadDay, generateLife, generateServices, generateReturns].flatMap((draw) =>
    Array.from({ length: 500 }, (_, seed) => draw(seed).events).flat(),
  );
  const drawn = new Set(events.map(({ verb }) => verb));
  expect(verbs.filter((verb) => !drawn.has(verb))).toEqual(['start-weave']);
});

it.each(['names', 'two-networks'] as const)('generates runs with the trait %s', (trait) => {
  const runs = Array.from({ length: 500 }, (_, seed) => generate(seed));
  expect(runs.filter(({ traits }) => traits.includes(trait)).length).toBeGreaterThan(75);
});

it('answers link-log with the last line about each link of the running weave', async () => {
  const { world, hosts } = await startCluster(parseSchedule('seed 1 peers 3'));
  const { machine, weaver } = hosts[0] as Host;
  const link = '10.0.0.9:6783|02:00:00:00:00:09(db1.a.example)';
  machine.host.log.length = 0;
  appendToJournal(machine.host, (weaver?.startedAt ?? 0) - 1, `->[${link.replace('.9:', '.8:')}]: added`);
  for (const at of [world.now - 1000, world.now]) appendToJournal(machine.host, at, `->[${link}]: added`);
  appendToJournal(machine.host, world.now, '->[10.0.0.7:6783] attempting connection');
  expect(linkLog(machine).split('\n')).toEqual([
    'weave-console-links 1',
    `= link ${new Date(world.epoch + world.now).toISOString()} ${link.replace('|', ' ')}`,
    'weave-console-links 1 end',
    '',
  ]);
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
