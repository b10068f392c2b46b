import { describe, expect, it } from 'vitest';
import { serves } from '../../../source/change/checks/evidence.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import type { Command } from '../../../source/remote/command.ts';
import type { ProbeOptions } from '../../../source/remote/read-host.ts';
import type { ActiveChange, ChangeRequest } from '../../../source/session/change/model.ts';
import { isChange } from '../../simulation/world/host.ts';
import { begin, run } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { changeOf, five } from '../../support/plans/steps.ts';

const { openSite, openConsole, asked, eventually } = memoryTest();

/** Begins a change of the host with this index, and notes when each reading of it, and each traffic test, began. */
async function beginWatched(kind: ChangeRequest['kind'], index: number, isSlow = false) {
  const site = await openSite({ peers: 3 });
  const target = site.configured[index] ?? '';
  const tests: number[] = [];
  const console = openConsole('anna', {
    tapOf: (host) => (command) => {
      if (command.name === 'traffic' && !isChange(command) && host === site.hosts[0])
        tests.push(site.world.now);
      return { started: () => {}, ran: () => {}, answered: () => {} };
    },
  });
  const change = await begin(console, { kind, target, reason: '' });
  if (isSlow) void site.demo.faults.run('mute h3');
  const readings = new Set<number | undefined>();
  change.subscribe(() => readings.add(change.snapshot().run.context?.readings.get(target)?.at));
  return { site, change, tests, readings: () => [...readings].filter((at) => at !== undefined) };
}

const verifiedSteps = (change: ActiveChange) =>
  change.snapshot().log.flatMap((entry) => (entry.kind === 'verified' ? entry.step : []));

describe('before the first question', () => {
  it.each([
    ['add-peer', 3, 'write-file'],
    ['remove-peer', 1, 'disable'],
    ['restart-peer', 1, 'stop'],
  ] as const)(
    '%s reads its host once, and tests the traffic once meanwhile',
    async (kind, index, firstStep) => {
      const { change, tests, readings } = await beginWatched(kind, index);
      const [preCheck] = change.snapshot().run.phases;
      await asked(change, firstStep);
      expect(verifiedSteps(change).slice(0, 2)).toEqual(['preflight', 'traffic']);
      expect([readings().length, tests.length]).toEqual([1, 1]);
      expect(preCheck).toMatchObject({
        phase: 'checking',
        since: change.snapshot().run.context?.traffic?.at,
      });
    },
  );

  it('the screen names the host that it waits for', async () => {
    const { change } = await beginWatched('restart-peer', 1, true);
    await eventually(() => {
      const { run, steps, now } = change.snapshot();
      expect(describeChange(run, steps, now).lines.map(({ text }) => text)).toEqual([
        'Checking all hosts once more before the first step.',
        '',
        '◐ Reading the files, units and containers of h3',
      ]);
    });
  });

  it('a reset tests no traffic, since a stale peer does harm until it is stopped', () => {
    const { steps, initialState } = changeOf('wipe-peer', five, 'h2');
    expect(steps(initialState).slice(0, 3)).toMatchObject([
      { id: 'preflight' },
      { id: 'stop' },
      { id: 'traffic' },
    ]);
  });
});

const port = (number: number) => ({ ask: ['h1'], ports: true, portByEntry: new Map([['h1', number]]) });

const readyFor = (host: string): ProbeOptions => ({
  ready: true,
  occasion: { id: 'c', kind: 'restart-all', turn: [host] },
});

it.each<[string, ProbeOptions, ProbeOptions, boolean]>([
  [
    'it has more',
    { trial: true, job: true, writes: ['/a', '/b'], ...port(1) },
    { job: true, writes: ['/a'], ...port(1) },
    true,
  ],
  ['only files are wanted', {}, { files: true }, true],
  ['it has only files', { files: true }, {}, false],
  ['an extra is missing', { job: true }, { trial: true }, false],
  ['another write was tried', { writes: ['/a'] }, { writes: ['/b'] }, false],
  ['a unit is missing', { units: ['a'] }, { units: ['a', 'b'] }, false],
  ['another port was tried', port(1), port(2), false],
  ['the hook ready was told the same', readyFor('h1'), readyFor('h1'), true],
  ['the hook ready was told of another turn', readyFor('h1'), readyFor('h2'), false],
])('whether a reading serves a later step if %s', (_, given, wanted, isServed) => {
  expect(serves({ at: 0, options: given }, { since: 0, options: wanted })).toBe(isServed);
});

describe('a peer that only gets a new list', () => {
  it.each([
    ['add-peer', 2, 3, ['upgrade', 'files', 'files', '-']],
    ['remove-peer', 3, 2, ['ssh,applications,modules', 'files', 'files', 'files', '-']],
  ] as const)(
    'is read whole only at both ends of %s, and has %i traffic tests',
    async (kind, tests, index, extras) => {
      const site = await openSite({ peers: 3 });
      const sent: Command[] = [];
      const console = openConsole('anna', {
        tapOf: (host) => (command) => {
          if (host === site.hosts[1] && command.name === 'traffic') sent.push(command);
          return { started: () => {}, ran: () => {}, answered: () => {} };
        },
      });
      await run(
        console,
        { kind, target: site.configured[index] ?? '', reason: '' },
        { expects: ['*'], confirmsGroups: true },
      );
      expect(
        site.hosts[1]?.commandLines.flatMap((args) =>
          args[0]?.includes('weave') && args[5]?.includes('sudo') ? (args[8] ?? []) : [],
        ),
      ).toEqual(extras);
      expect(sent).toHaveLength(tests);
    },
  );
});
