import { afterEach, describe, expect, it } from 'vitest';
import type { DemoOptions } from '../../../source/demo/cluster.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { fileOn, openSite, reinstall, type Site } from '../../support/change/change-site.ts';
import { expectMembers } from '../../support/change/change-state.ts';
import { addresses } from '../../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../../support/change/kill-consoles.ts';

let site: Site;
afterEach(() => site.stop());

const [h1 = '', h2 = '', h3 = '', h4 = ''] = addresses(4);
const on = (step: string, ...hosts: readonly string[]) => hosts.map((address) => `${step}:${address}`);
const ran = (command: string, ...hosts: readonly string[]) => hosts.map((address) => `${address} ${command}`);
const start = 'systemctl enable --now -- weave.service';
const marks = () => fileOn(site, h1, 'var/lib/weave-console/reclaimed') ?? '';

type Case = {
  readonly change: Omit<ChangeRequest, 'reason'>;
  readonly demo: Partial<DemoOptions>;
  readonly prepare?: () => void;
  /** The steps in which a console is killed. */
  readonly steps: readonly string[];
  /** All commands that may have run on the hosts, each once. `name` is the peer name of h3 at the beginning. */
  readonly commands: (name: string) => readonly string[];
  readonly expectState: (name: string) => Promise<void>;
};

const deadPeer = { scenario: 'dead-peer', peers: 3 } as const;
const reclaim = ['write-file', 'unit', 'evidence', ...on('mark', h1, h2), 'rmpeer'];
const reinstalled = { kind: 'replace-reinstalled-peer', target: h3, newHosts: [h3] } as const;

const cases: Readonly<Record<string, Case>> = {
  'adding two hosts': {
    change: { kind: 'add-peer', target: h3, newHosts: [h4] },
    demo: { peers: 2 },
    steps: [
      ...[h3, h4].flatMap((host) => [`write-file:${host}`, `unit:${host}`]),
      ...on('launch', h3, h4),
      ...on('list', h1, h2),
      ...on('connect', h1, h2),
    ],
    commands: () => [...ran(start, h3, h4), ...ran(`weave connect ${h3} ${h4}`, h1, h2)],
    expectState: () => expectMembers(site, [h1, h2, h3, h4], { kept: [h1, h2] }),
  },
  'replacing a running peer': {
    change: { kind: 'replace-peer', target: h2, newHosts: [h3] },
    demo: { peers: 2 },
    steps: [
      'write-file',
      'unit',
      'launch',
      'disable',
      'reset',
      ...on('list', h1, h3),
      ...on('forget', h1, h3),
      `connect:${h1}`,
      'retire-file',
    ],
    commands: () => [
      `${h3} ${start}`,
      `${h2} systemctl disable -- weave.service`,
      `${h2} weave reset`,
      ...ran(`weave forget ${h2}`, h1, h3),
      `${h1} weave connect ${h3}`,
    ],
    expectState: () => expectMembers(site, [h1, h3], { kept: [h1], gone: h2 }),
  },
  'replacing a dead peer': {
    change: { kind: 'replace-dead-peer', target: h3, newHosts: [h4] },
    demo: deadPeer,
    steps: [...reclaim, ...on('list', h1, h2), 'launch', ...on('forget', h1, h2), ...on('connect', h1, h2)],
    commands: (name) => [
      `${h1} weave rmpeer ${name}`,
      `${h4} ${start}`,
      ...ran(`weave forget ${h3}`, h1, h2),
      ...ran(`weave connect ${h4}`, h1, h2),
    ],
    expectState: (name) => {
      expect(marks()).toContain(`${name} ${h3} `);
      return expectMembers(site, [h1, h2, h4], { kept: [h1, h2], gone: h3 });
    },
  },
  'replacing a reinstalled peer that gets another peer name': {
    change: reinstalled,
    demo: deadPeer,
    prepare: () => reinstall(site, 'h3', 'f'.repeat(32)),
    steps: [...reclaim, 'launch'],
    commands: (name) => [`${h1} weave rmpeer ${name}`, `${h3} ${start}`],
    expectState: (name) => {
      expect(marks()).toContain(`${name} no-host.invalid `);
      return expectMembers(site, [h1, h2, h3], { kept: [] });
    },
  },
  'replacing a reinstalled peer that gets its old peer name': {
    change: reinstalled,
    demo: deadPeer,
    prepare: () => reinstall(site, 'h3'),
    steps: ['launch', ...on('unmark', h1, h2)],
    commands: (name) => [`${h1} weave rmpeer ${name}`, `${h3} ${start}`],
    expectState: () => {
      expect(marks()).toBe('');
      return expectMembers(site, [h1, h2, h3], { kept: [] });
    },
  },
};

describe('a change with new hosts whose console is killed in each step, and resumed with a config that lacks them', () => {
  it.each(Object.entries(cases))('%s', async (_, { change, demo, prepare, steps, commands, expectState }) => {
    site = await openSite(demo);
    const name = site.demo.testbed.machine('h3').host.bridge ?? '';
    prepare?.();
    const points = [...steps, 'summary'].flatMap((step, index) =>
      pointsOf([step], [index % 2 === 0 ? 'running' : 'outcome']),
    );
    const { end } = await killConsoles(site, { ...change, reason: 'T-1' }, points, {
      expects: ['name', 'refused', 'said'],
      unknown: site.demo.spares.map(({ address }) => address),
    });
    expect(end.how).toBe('finished');
    expect(site.done).toEqual(commands(name));
    await expectState(name);
  });
});
