import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { stepCommand } from '../../../../source/change/engine/preconditions.ts';
import { USUAL_TIMEOUT } from '../../../../source/host/slowness.ts';
import { stoppedHost } from '../../../support/cluster/host-facts.ts';
import {
  fileOf,
  host,
  notInspected,
  peersLine,
  stepOf,
  traced,
  tracedAll,
} from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import {
  changeOf,
  five,
  including,
  issues,
  missing,
  withFault,
  withIpam,
  worldAt,
} from '../../../support/plans/steps.ts';

const prime = changeOf('prime', five, 'h1');
const idle = worldAt('01-launched-idle');
type Changes = NonNullable<Parameters<typeof idle>[0]>;
const threeDown = { h3: 'refused', h4: 'refused', h5: 'refused' } as const;
const recorded = (folder: string, ...names: string[]): Changes['reports'] => {
  const reports = tracedAll(folder, ...names);
  return Object.fromEntries(names.map((name) => [name, reports[host(name)] ?? null]));
};
/** h1 and h2 as they were recorded; the others are down. */
const twoUp = (folder: string, given: Changes = {}) =>
  idle({ ...given, reports: { ...threeDown, ...recorded(`02-prime-2of5/${folder}`, 'h1', 'h2') } });
const threeAway = 'warn seen:h3, warn seen:h4, warn seen:h5';
const primed = recorded('03-primed-5of5/a-primed', ...five);
const waits = (quorum: number) => withIpam({ paxos: { elector: true, known: 1, quorum } });
const startedWith = (...targets: string[]): Changes => ({
  reports: { h1: (report) => ({ ...report, targets }) },
});

describe('before a prime', () => {
  it.each<[string, string, CheckContext]>([
    ['all peers are idle', '', idle()],
    // Joining a cluster that is there does no harm.
    [
      'the other peers are already primed',
      '',
      idle({ reports: { ...primed, h1: traced('01-launched-idle', 'h1') } }),
    ],
    ['three of five peers are down', threeAway, twoUp('a-before-prime')],
    ['three peers are down and a prime is already waiting', threeAway, twoUp('b-blocked')],
    [
      'three peers are down, two also without SSH, and a prime is waiting',
      threeAway,
      twoUp('b-blocked', { hosts: { h3: notInspected('h3'), h4: notInspected('h4') } }),
    ],
    [
      'the target refuses the connection',
      'block answers:h1, unknown self-recognised, unknown quorum-fits',
      idle({ reports: { h1: 'refused' } }),
    ],
    [
      'a peer meets a peer of another cluster',
      'block at-most-one-ring !',
      idle({ reports: { h2: withFault('seeded-apart') } }),
    ],
    [
      'two peers have rings of different clusters',
      'block at-most-one-ring !',
      idle({ reports: { h1: traced('07-stale/a', 'h1'), h2: traced('07-stale/a', 'h7') } }),
    ],
    [
      'the target has not recognised its own address',
      'block self-recognised',
      idle({ reports: { h1: withFault(null) } }),
    ],
    [
      'the target was started with only two of five peers',
      'block quorum-fits',
      idle(startedWith(host('h1'), host('h2'))),
    ],
    [
      'the target was started with two extra peers',
      'warn quorum-fits',
      idle(startedWith(...five.map(host), 'a', 'b')),
    ],
    ['the target is waiting with a quorum of two', 'block quorum-fits', idle({ reports: { h1: waits(2) } })],
    [
      'another peer is waiting with a quorum of two',
      'block quorum-fits',
      idle({ reports: { h2: waits(2) } }),
    ],
    [
      'the peer list of the target names only itself',
      'block same-lists',
      idle({ hosts: { h1: { file: fileOf([peersLine('h1')]) } } }),
    ],
  ])('%s', (_, expected, context) => {
    expect(issues(prime, 'preflight', context)).toEqual(including(expected));
  });
});

describe('the prime', () => {
  it('runs without the accepted peers, and never with a short list', () => {
    const saved = stepOf(prime, 'preflight').saveState?.(twoUp('a-before-prime'));
    expect(saved).toEqual({ away: ['h3', 'h4', 'h5'].map(host) });
    expect(issues(prime, 'prime', twoUp('a-before-prime'), saved)).toBe('');
    expect(stepCommand(stepOf(prime, 'prime', saved), idle())?.name).toBe('weave-prime');
    expect(issues(prime, 'prime', idle(startedWith(host('h1'))), { away: [] })).toBe('block quorum-fits');
  });

  const later = (...names: string[]) => recorded('02-prime-2of5/g-after', ...names);
  it.each<[string, string, Changes['reports']]>([
    ['all five peers have the ring', '', primed],
    ['three peers have the ring and two are down', '', later('h1', 'h2', 'h3')],
    [
      'two peers are still waiting for a quorum',
      'block ring-there',
      recorded('02-prime-2of5/b-blocked', 'h1', 'h2'),
    ],
    [
      'a peer that answers has no ring yet',
      'block ring-there',
      { ...later('h1', 'h2'), h3: traced('01-launched-idle', 'h3') },
    ],
    ['a peer has not been polled yet', 'unknown ring-there', { ...later('h1', 'h2'), h3: null }],
    ['the target times out', 'block answers:h1', { ...later('h2', 'h3'), h1: 'timeout' }],
  ])('is done when all that answer agree: %s', (_, expected, reports) => {
    expect(missing(prime, 'prime', idle({ reports: { ...threeDown, ...reports } }))).toBe(expected);
  });

  it('says what it waits for, what continues without us, and when nothing can come', () => {
    const { progress, failFastReason: hopeless } = stepOf(prime, 'prime').wait;
    expect(progress?.(twoUp('b-blocked')).waitsFor[0]).toBe('1 more peer needed: 2 of 3 are up');
    expect(progress?.(twoUp('b-blocked')).stillRuns).toMatch(/^weave prime keeps waiting on /);
    expect(progress?.(twoUp('g-after')).stillRuns).toBeNull();
    const since = 70_000;
    const down = idle({ reports: { h1: 'refused' }, hosts: { h1: stoppedHost } });
    expect(hopeless?.(twoUp('b-blocked'), since)).toBeNull();
    expect(hopeless?.(idle({ reports: { h1: 'timeout' } }), since)).toBeNull();
    expect(hopeless?.(twoUp('a-before-prime'), 95_000)).toBeNull();
    expect(textOf(hopeless?.(twoUp('a-before-prime'), since))).toMatch(/weave was restarted there/);
    expect(textOf(hopeless?.(down, since))).toMatch(/is stopped/);
  });

  it('has longer to begin on a slow host, where a stop is still told as early', () => {
    const { failFastReason: hopeless } = stepOf(prime, 'prime').wait;
    const slowed = (context: CheckContext) => {
      const peers = context.view.peers.map((one) => ({
        ...one,
        host: { ...one.host, peer: { ...one.host.peer, timeout: 2 * USUAL_TIMEOUT } },
      }));
      return { ...context, view: { ...context.view, peers } };
    };
    const slow = slowed(twoUp('a-before-prime'));
    expect(hopeless?.(slow, 70_000)).toBeNull();
    expect(textOf(hopeless?.(slow, 50_000))).toMatch(/weave was restarted there/);
    const down = slowed(idle({ reports: { h1: 'refused' }, hosts: { h1: stoppedHost } }));
    expect(textOf(hopeless?.(down, 70_000))).toMatch(/is stopped/);
  });
});
