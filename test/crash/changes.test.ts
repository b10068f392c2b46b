import { afterEach, describe, expect, it } from 'vitest';
import type { DemoOptions } from '../../source/demo/cluster.ts';
import { documentedUnit, hostPaths } from '../../source/demo/machine/files.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import type { ChildNews } from '../support/change/change-child.ts';
import { openSite, type Site } from '../support/change/change-site.ts';
import {
  environmentOf,
  expectAdded,
  expectCreated,
  expectDeadRemoved,
  expectPrimed,
  expectRemoved,
  expectReset,
  expectRestarted,
  expectSynced,
  unitPlace,
} from '../support/change/change-state.ts';
import { addresses } from '../support/change/change-test.ts';
import { killConsoles, type Point, pointsOf } from '../support/change/kill-consoles.ts';
import { byDepth } from '../support/runner/depth.ts';

let site: Site;
afterEach(() => site.stop());

const [h1 = '', h2 = '', h3 = ''] = addresses(3);
const on = (step: string, ...hosts: readonly string[]) => hosts.map((address) => `${step}:${address}`);
const systemctl = (verb: string, ...hosts: readonly string[]) =>
  hosts.map((address) => `${address} systemctl ${verb} -- weave.service`);

/**
 * By turns: before a command and while it runs; between log and command, and between command and proof. Steps of the same kind
 * on two hosts get all four, and those that start or stop weave by `again`.
 */
const byTurns = (...steps: readonly string[]): readonly Point[] =>
  [...steps, 'summary'].flatMap((step, index) =>
    pointsOf([step], index % 2 === 0 || step === 'summary' ? ['ready', 'running'] : ['intent', 'outcome']),
  );

type Case = {
  readonly change: Omit<ChangeRequest, 'reason'>;
  readonly demo: Partial<DemoOptions>;
  readonly prepare?: (site: Site) => void;
  /** Where consoles are killed, one after the other. */
  readonly points: readonly Point[];
  /** Steps whose command gets the other two moments, in a second run. */
  readonly again?: readonly string[];
  readonly expects?: readonly string[];
  readonly onNews?: (site: Site) => (news: ChildNews) => void;
  /** All commands that may have run on the hosts: each of them once. */
  readonly commands: (site: Site) => readonly string[];
  readonly expectState: (site: Site) => Promise<void>;
};

/** The peer name of h3. */
const nameOfDead = ({ demo }: Site): string => demo.testbed.machine('h3').host.bridge ?? '';

/** Reboots h2 once its person has said so. */
const rebootWhenSaid =
  ({ demo }: Site) =>
  (news: ChildNews) => {
    if (news.kind === 'verifying' && news.step === 'work') void demo.faults.run('reboot h2');
  };

const cases: Readonly<Record<string, Case>> = {
  'adding a peer': {
    change: { kind: 'add-peer', target: h3 },
    demo: { peers: 2 },
    points: byTurns('write-file', 'unit', 'launch', ...on('list', h1, h2), ...on('connect', h1, h2)),
    again: ['launch'],
    commands: () => [
      ...systemctl('enable --now', h3),
      ...[h1, h2].map((address) => `${address} weave connect ${h3}`),
    ],
    expectState: (at) => expectAdded(at, [h1, h2], h3),
  },
  'removing a peer': {
    change: { kind: 'remove-peer', target: h2 },
    demo: { peers: 3 },
    // `weave reset` can't be undone, so it gets every moment.
    points: byTurns(
      'disable',
      'reset',
      ...on('list', h1, h3),
      ...on('forget', h1, h3),
      'retire-file',
    ).flatMap((point) =>
      point.step === 'reset' && point.when === 'outcome'
        ? [{ step: 'reset', when: 'running' } as const, point]
        : [point],
    ),
    again: ['disable'],
    commands: () => [
      ...systemctl('disable', h2),
      `${h2} weave reset`,
      ...[h1, h3].map((address) => `${address} weave forget ${h2}`),
    ],
    expectState: (at) => expectRemoved(at, [h1, h2, h3], h2),
  },
  'removing a dead peer': {
    change: { kind: 'reclaim-peer', target: h3 },
    demo: { scenario: 'dead-peer', peers: 3 },
    points: [
      { step: 'evidence', when: 'ready' },
      { step: `mark:${h1}`, when: 'running' },
      { step: 'rmpeer', when: 'intent' },
      { step: 'rmpeer', when: 'running' },
      { step: 'summary', when: 'release' },
    ],
    expects: ['name', 'refused', 'said'],
    commands: (at) => [
      `${h1} weave rmpeer ${nameOfDead(at)}`,
      ...[h1, h2].map((address) => `${address} weave forget ${h3}`),
    ],
    expectState: (at) => expectDeadRemoved(at, [h1, h2, h3], h3, nameOfDead(at)),
  },
  'restarting a peer whose host is rebooted': {
    change: { kind: 'restart-peer', target: h2, args: { maintenance: true } },
    demo: { peers: 3 },
    // Weave doesn't start with the host, so the console has to start it.
    prepare: ({ demo }) => demo.testbed.machine('h2').files.remove(hostPaths.wants),
    points: byTurns('stop', 'work', 'start'),
    again: ['stop', 'start'],
    expects: ['enabled'],
    onNews: rebootWhenSaid,
    commands: () => [...systemctl('stop', h2), ...systemctl('start', h2)],
    expectState: (at) => {
      const { files } = at.demo.testbed.machine('h2');
      files.link(hostPaths.wants, files.path(hostPaths.unit));
      return expectRestarted(at, [h1, h2, h3]);
    },
  },
  'resetting a stale peer': {
    change: { kind: 'wipe-peer', target: h3 },
    demo: { scenario: 'returned-peer', peers: 3 },
    points: [
      { step: 'stop', when: 'ready' },
      { step: 'stop', when: 'running' },
      { step: 'wipe', when: 'intent' },
      { step: 'wipe', when: 'running' },
      { step: 'wipe', when: 'outcome' },
      { step: 'start', when: 'running' },
      { step: 'summary', when: 'release' },
    ],
    commands: () => [...systemctl('stop', h3), `${h3} weave reset --force`, ...systemctl('enable --now', h3)],
    expectState: (at) => expectReset(at, [h1, h2, h3], h3),
  },
  'syncing the config': {
    change: { kind: 'align', target: h1 },
    demo: { peers: 3 },
    prepare: ({ demo: { testbed } }) => {
      testbed.machine('h1').files.remove(hostPaths.wants);
      testbed.machine('h2').files.write('etc/sysconfig/weave', environmentOf([h1, h2]));
      testbed
        .machine('h3')
        .files.write(unitPlace, documentedUnit.replace('[Install]', 'TimeoutStartSec=0\n[Install]'));
    },
    points: byTurns(`file:${h2}`, `unit:${h3}`, `enable:${h1}`),
    again: [`enable:${h1}`],
    commands: () => systemctl('enable', h1),
    expectState: (at) => expectSynced(at, [h1, h2, h3], { files: [h2], units: [h3] }),
  },
  'creating a cluster': {
    change: { kind: 'bootstrap', target: null },
    demo: { scenario: 'fresh-hosts', peers: 2 },
    points: [
      ...pointsOf([`file:${h1}`], ['ready', 'running']),
      ...pointsOf([`file:${h2}`], ['intent', 'outcome']),
      ...pointsOf([`unit:${h1}`], ['ready', 'running']),
      ...pointsOf([`unit:${h2}`], ['intent', 'outcome']),
      ...pointsOf([`start:${h1}`], ['ready', 'running']),
      ...pointsOf([`start:${h2}`], ['intent', 'outcome']),
      ...pointsOf(['prime', 'summary'], ['ready', 'intent', 'running']),
    ],
    commands: () => [...systemctl('enable --now', h1, h2), `${h1} weave prime`],
    expectState: (at) => expectCreated(at, [h1, h2]),
  },
  'a prime': {
    change: { kind: 'prime', target: h1 },
    demo: { scenario: 'idle', peers: 2 },
    points: pointsOf(['prime', 'summary'], ['intent', 'running']),
    commands: () => [`${h1} weave prime`],
    expectState: (at) => expectPrimed(at, [h1, h2]),
  },
};

const runs = Object.entries(cases).flatMap(([title, one]) => [
  [title, one] as const,
  ...(one.again
    ? [[`${title}, again`, { ...one, points: pointsOf(one.again, ['intent', 'outcome']) }] as const]
    : []),
]);

/** Each kill costs a lease. This run has few, and among them the command that must never run twice. */
const sample = runs.filter(([, { change }]) => change.kind === 'reclaim-peer');

describe('a change whose consoles are killed one after the other', () => {
  it.each(byDepth({ sample, full: runs }))(
    '%s',
    async (_, { change, demo, prepare, points, expects, onNews, commands, expectState }) => {
      site = await openSite(demo);
      prepare?.(site);
      const expected = commands(site);
      const request = { ...change, reason: 'T-1' };
      const { killed, end } = await killConsoles(site, request, points, { expects, onNews: onNews?.(site) });
      expect(end.how).toBe('finished');
      const isExact = ({ when }: Point) => when !== 'intent' && when !== 'outcome';
      expect(killed.filter((_, at) => isExact(points[at] as Point))).toEqual(
        points.filter(isExact).map(({ step, when }) => `${step} ${when}`),
      );
      // A prime is harmless, and may have to be sent again.
      expect(change.kind === 'prime' ? [...new Set(site.done)] : site.done).toEqual(expected);
      await expectState(site);
    },
  );
});
