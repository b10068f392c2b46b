import { describe, expect, it } from 'vitest';
import { UsageProblem } from '../../../../source/base/text/usage-problem.ts';
import { planPage } from '../../../../source/change/describe/plan.ts';
import { healParams, storeSides } from '../../../../source/change/procedures/params/heal.ts';
import { stepDiff } from '../../../../source/change/steps/step.ts';
import { boundedNotes } from '../../../../source/lock/record.ts';
import { container, containersOf } from '../../../support/cluster/containers.ts';
import { known } from '../../../support/cluster/host-facts.ts';
import { host, noContainer, stepOf, unitOf } from '../../../support/cluster/world.ts';
import { ids } from '../../../support/demo/build.ts';
import { clusterOf, WatchedBench } from '../../../support/demo/watched-bench.ts';
import { shownFindings } from '../../../support/plans/messages.ts';
import { issues, missing } from '../../../support/plans/steps.ts';

/** Sides such as `h1 h2 h3`, each seeded by itself. PEERS names all hosts, and the network is whole. */
const splitInto = (...sides: readonly string[]): WatchedBench => {
  const groups = sides.map((side) => side.split(' '));
  const all = ids(groups.flat().length);
  const bench = new WatchedBench(all.length);
  for (const group of groups) bench.create(group);
  for (const id of all) bench.world.exit(id, 0);
  bench.start(all).pass(120);
  return bench;
};
const threeAgainstTwo = () => splitInto('h1 h2 h3', 'h4 h5');

const inactive = unitOf({ active: 'inactive', sub: 'dead' });
const stop = (bench: WatchedBench, ...hosts: readonly string[]): WatchedBench => {
  for (const id of hosts) {
    bench.world.exit(id, 0);
    bench.facts.set(id, {
      unit: inactive,
      container: known({ status: 'exited', exitCode: 0, restartPolicy: 'no' }),
    });
  }
  bench.pass(5);
  return bench;
};
const wipe = (bench: WatchedBench, ...hosts: readonly string[]): WatchedBench => {
  for (const id of hosts) {
    bench.world.wipe(id);
    bench.facts.set(id, { unit: inactive, container: noContainer });
  }
  bench.pass(5);
  return bench;
};
const start = (bench: WatchedBench, id: string): WatchedBench => {
  bench.facts.delete(id);
  bench.up([id]);
  return bench;
};

const names = (addresses: readonly string[] = []) => addresses.join(' ').replaceAll('10.77.0.1', 'h');
/** The peers that would be reset, or why none is. */
const chosen = (bench: WatchedBench, keep?: string): string => {
  try {
    return names(healParams.restore(bench.params('heal-split', { keep }))?.reset);
  } catch (error) {
    if (error instanceof UsageProblem) return error.message;
    throw error;
  }
};
const planned = (bench: WatchedBench, keep?: string) =>
  bench.procedure('heal-split', bench.params('heal-split', { keep }));

describe('the side to reset', () => {
  const later = (bench: WatchedBench, happens: (bench: WatchedBench) => void): WatchedBench => {
    happens(bench);
    bench.pass(120);
    return bench;
  };
  it.each<readonly [string, () => WatchedBench, string | undefined, string]>([
    ['is the smaller one', threeAgainstTwo, undefined, 'h4 h5'],
    ['may come first in the config', () => splitInto('h1', 'h2 h3'), undefined, 'h1'],
    ['is all but the largest of three', () => splitInto('h1 h2', 'h3 h4 h5', 'h6'), undefined, 'h1 h2 h6'],
    ['is the one that a person does not name', threeAgainstTwo, 'h5', 'h1 h2 h3'],
    [
      'includes a stopped peer that owns addresses there',
      () => stop(threeAgainstTwo(), 'h5'),
      undefined,
      'h4 h5',
    ],
    [
      'leaves out a peer that is down',
      () => later(threeAgainstTwo(), ({ world }) => world.powerOff('h5')),
      undefined,
      'h4',
    ],
    [
      'is a peer that lost its data and started alone, although it is an owner on both sides',
      () =>
        later(clusterOf(3), (bench) => {
          bench.world.wipe('h3');
          bench.world.cut(['h1', 'h2'], ['h3']);
          bench.create(['h3']).world.heal();
          bench.pass(600);
        }),
      undefined,
      'h3',
    ],
    [
      'is not chosen in a tie',
      () => splitInto('h1 h2', 'h3 h4'),
      undefined,
      'No side is clearly the largest: h1 h2 | h3 h4. Name a peer of the side to keep: weave-console heal --keep h1 or weave-console heal --keep h3',
    ],
    ['is chosen by a person in a tie', () => splitInto('h1 h2', 'h3 h4'), 'h4', 'h1 h2'],
    [
      'is not chosen if a peer that is down could make it a tie',
      () => later(splitInto('h1 h2', 'h3 h4'), ({ world }) => world.powerOff('h4')),
      undefined,
      'No side is clearly the largest: h1 h2 | h3. Name a peer of the side to keep: weave-console heal --keep h1 or weave-console heal --keep h3',
    ],
    [
      'is never one that only the network has cut off',
      () => later(clusterOf(5), ({ world }) => world.cut(['h1', 'h2', 'h3'], ['h4', 'h5'])),
      'h1',
      "The peers are one cluster, but can't reach each other: h1 h2 h3 | h4 h5. Do not reset any peer. They rejoin once the cause is fixed; weave-console status shows it.",
    ],
    [
      'does not exist in a healthy cluster',
      () => clusterOf(3),
      undefined,
      'There is nothing to heal: the peers of c that answer are all in one cluster.',
    ],
  ])('%s', (_, bench, keep, expected) => {
    expect(chosen(bench(), keep)).toBe(expected);
  });

  it('stays in a lock record that has no room for the containers of 50 peers', () => {
    const reset = Array.from({ length: 50 }, (_, at) => `10.77.100.${100 + at}`);
    const containers = Object.fromEntries(
      reset.map((id) => [`attached:${id}`, ['c'.repeat(200), 'd'.repeat(200)]]),
    );
    const saved = boundedNotes({ ...containers, ...storeSides({ keep: host('h1'), reset }).saved });
    expect(healParams.restore({ saved })?.reset).toEqual(reset);
  });

  it('is not restored in part', () => {
    const { 'reset:1': _, ...saved } = storeSides({ keep: host('h1'), reset: ['h4', 'h5'].map(host) }).saved;
    expect(healParams.restore({ saved })).toBeUndefined();
  });
});

describe('the steps of a heal, after it was planned for h4 and h5', () => {
  const [h4, h5] = [host('h4'), host('h5')];
  const stopped = (bench: WatchedBench) => stop(bench, 'h4', 'h5');
  it.each<readonly [string, string, (bench: WatchedBench) => unknown, string]>([
    ['may start', 'preflight', () => {}, ''],
    [
      "don't start if the side could not join for the network",
      'preflight',
      ({ world }) => world.cut(['h1', 'h2', 'h3'], ['h4', 'h5']),
      'block ports',
    ],
    [
      "don't start if the split was healed meanwhile",
      'preflight',
      (bench) => start(start(wipe(bench, 'h4', 'h5'), 'h4'), 'h5'),
      'block sides !',
    ],
    [
      "don't start while the side has a peer that the config lacks",
      'preflight',
      (bench) => {
        bench.world.addHost('h9', host('h9'));
        bench.up(['h9'], [h4]);
      },
      'block whole-side !',
    ],
    [
      'stop nothing once the kept side is gone',
      `stop:${h4}`,
      (bench) => stop(bench, 'h1', 'h2', 'h3'),
      'block kept-side !, unknown same-ring !, unknown no-partition',
    ],
    [
      'reset no peer while another of its side runs',
      `wipe:${h4}`,
      (bench) => stop(bench, 'h4'),
      'block side-stopped !',
    ],
    ['reset a peer once its whole side is stopped', `wipe:${h4}`, stopped, ''],
    [
      "reset no peer while another of its side can't be read",
      `wipe:${h4}`,
      (bench) => stopped(bench).world.powerOff('h5'),
      'unknown side-stopped !, unknown side-comes-back',
    ],
    [
      'start no peer while another has its old data',
      `start:${h4}`,
      (bench) => wipe(stopped(bench), 'h4'),
      'block old-data-gone',
    ],
    ['start a peer once its whole side is reset', `start:${h4}`, (bench) => wipe(bench, 'h4', 'h5'), ''],
  ])('%s', (_, step, happens, expected) => {
    const bench = threeAgainstTwo();
    const procedure = planned(bench);
    happens(bench);
    expect(issues(procedure, step, bench.context(procedure))).toBe(expected);
  });

  it('leave a peer alone that a reboot has let join after its reset', () => {
    const bench = threeAgainstTwo();
    const procedure = planned(bench);
    const context = start(wipe(bench, 'h4', 'h5'), 'h5').context(procedure);
    expect(['stop', 'wipe'].map((step) => missing(procedure, `${step}:${h5}`, context))).toEqual(['', '']);
    expect(issues(procedure, `start:${h4}`, context)).toBe('');
  });

  it('are not done with a peer that runs on the wrong side', () => {
    const bench = threeAgainstTwo();
    const procedure = planned(bench);
    for (const step of ['stop', 'wipe', 'start'])
      expect(missing(procedure, `${step}:${h4}`, bench.context(procedure)), step).toContain('block');
  });

  it.each([
    [
      'adds what a short list lacks, and keeps its options',
      `--no-dns ${h4} ${h5}`,
      `+ PEERS="--no-dns ${h4} ${h5} ${ids(3).map(host).join(' ')}"`,
    ],
    ['leaves a list without its own host as it is', ['h1', 'h2', 'h3', 'h5'].map(host).join(' '), undefined],
  ])('correct PEERS: it %s', (_, list, added) => {
    const bench = threeAgainstTwo();
    bench.lists.set('h4', list);
    const procedure = planned(bench);
    const context = bench.context(procedure);
    expect(stepDiff(stepOf(procedure, `list:${h4}`), context)?.lines.at(-1)).toBe(added);
    expect(issues(procedure, 'preflight', context)).toBe('');
  });
});

describe('the plan of a heal', () => {
  it('names the containers of the whole side once, and those that can never start again', () => {
    const bench = threeAgainstTwo();
    bench.facts.set('h4', { containers: containersOf([container('web', { method: 'proxy' })]) });
    bench.facts.set('h5', { containers: containersOf([container('db', { method: 'attach' })]) });
    const procedure = planned(bench);
    expect(planPage(procedure, bench.context(procedure)).filter((line) => line.startsWith('▲'))).toEqual([
      expect.stringMatching(
        /2 containers on h4 h5 will lose the weave network: web db\..* must be recreated: web\.$/,
      ),
    ]);
  });

  it('warns if the larger side is reset', () => {
    const bench = threeAgainstTwo();
    const procedure = planned(bench, 'h4');
    expect(issues(procedure, 'preflight', bench.context(procedure))).toBe('warn larger-side');
  });
});

describe('the finding of a split', () => {
  it.each([
    [
      'offers the heal',
      ['h1 h2 h3', 'h4 h5'],
      { remedy: ['Heal the split: keep h1 h2 h3, reset h4 h5.'], fix: { kind: 'heal-split' } },
    ],
    [
      'counts the sides',
      ['h1 h2 h3', 'h4', 'h5'],
      { title: '3 clusters: h1 h2 h3 | h4 | h5', fix: { kind: 'heal-split' } },
    ],
    [
      'has a command for each side of a tie',
      ['h1', 'h2'],
      { remedy: [expect.any(String), '  weave-console heal --keep h1', '  weave-console heal --keep h2'] },
    ],
  ])('%s', (_, sides, expected) => {
    expect(shownFindings(splitInto(...sides).view())[0]).toMatchObject(expected);
  });
});
