import { describe, expect, it } from 'vitest';
import { planPage } from '../../../../source/change/describe/plan.ts';
import { resumeRun } from '../../../../source/change/engine/open-run.ts';
import { stepCommand } from '../../../../source/change/engine/preconditions.ts';
import { revealInput } from '../../../../source/remote/command.ts';
import { leftoverFacts } from '../../../support/cluster/host-facts.ts';
import {
  factsOf,
  type Given,
  host,
  notInspected,
  noUnit,
  noUnitFile,
  peersLine,
  spareOf,
  stepOf,
} from '../../../support/cluster/world.ts';
import { changeOf, five, including, issues, missing, six, worldAt } from '../../../support/plans/steps.ts';

const spares = ['h6', 'h7', 'h8'];
const eight = [...five, ...spares];
const add = changeOf('add-peer', five, 'h6', ['h7', 'h8']);
const healthy = worldAt('18-golden-add/0-before');
type Hosts = NonNullable<NonNullable<Parameters<typeof healthy>[0]>['hosts']>;

const network = {
  resolves: new Map(eight.map((name) => [host(name), true])),
  reaches: new Map(eight.map((name) => [host(name), spares.includes(name) ? 'refused' : 'open'] as const)),
};
const spare = (name: string, given: Given = {}) => spareOf(name, { ...network, ...given });
/** Five healthy peers, and three clean hosts. */
const adding = (hosts: Hosts = {}) =>
  healthy({
    hosts: {
      ...Object.fromEntries(eight.map((name) => [name, spares.includes(name) ? spare(name) : network])),
      ...hosts,
    },
  });
const saved = stepOf(add, 'preflight').saveState?.(adding()) ?? {};
const commandOf = (id: string) => stepCommand(stepOf(add, id, saved), { ...adding(), saved });

describe('before several hosts are added', () => {
  it.each<[string, string, Hosts]>([
    ['all are clean', '', {}],
    ['the last cannot be reached', 'block host-reached !', { h8: notInspected('h8') }],
    [
      'the second has old data',
      'block clean',
      { h7: spare('h7', { ...leftoverFacts({ container: false, volume: true, bridge: false }) }) },
    ],
    [
      'two are clones of each other',
      'block unique-host',
      { h8: spare('h8', { machineId: factsOf('h6').machineId }) },
    ],
    [
      'two cannot reach each other',
      'block ports',
      { h7: spare('h7', { reaches: new Map([...network.reaches, [host('h8'), 'timeout']]) }) },
    ],
    [
      'one has the unit of the peers already, and another has none',
      '',
      { h7: spare('h7', { unit: noUnit, unitFile: noUnitFile }) },
    ],
  ])('%s', (_, expected, hosts) => {
    expect(issues(add, 'preflight', adding(hosts))).toEqual(including(expected));
  });
});

it('names each new host in the plan, and starts one after the other', () => {
  const lines = planPage(add, adding());
  expect(lines[0]).toBe('Add h6 (10.77.0.16) h7 (10.77.0.17) h8 (10.77.0.18)?');
  expect(lines.filter((line) => /^\d/.test(line))).toEqual([
    '1  Configure h6 h7 h8',
    '2  Start weave on h6',
    '3  Start weave on h7',
    '4  Start weave on h8',
    '5  Update PEERS on 5 peers',
    '6  Connect 5 peers to h6 h7 h8',
  ]);
});

it.each([...spares.map((name) => `write-file:${host(name)}`), `list:${host('h1')}`])(
  'writes the whole list at once: %s',
  (id) => {
    const command = commandOf(id);
    expect(command && revealInput(command)).toContain(`${peersLine(...eight)}\n`);
  },
);

it('connects a peer to all new hosts with one command', () => {
  expect(commandOf(`connect:${host('h1')}`)?.says).toBe('weave connect 10.77.0.16 10.77.0.17 10.77.0.18');
});

it('needs a link from each new host to those that joined before it', () => {
  const joined = worldAt('19-golden-remove/1-before', six)();
  expect(missing(add, `launch:${host('h6')}`, joined, saved)).toBe('');
  const reversed = changeOf('add-peer', five, 'h7', ['h6']);
  expect(missing(reversed, `launch:${host('h6')}`, joined, saved)).toContain('unknown joined');
});

it.each([
  ['starts at the pre-check while files are still to be copied', `write-file:${host('h8')}`, 'preflight'],
  ['goes on in place once weave may run on a new host', `launch:${host('h7')}`, `launch:${host('h7')}`],
])('a resume %s', (_, id, expected) => {
  const step = { index: 1, of: 1, place: { index: 1, of: 1 }, id, sent: 'earlier', notes: saved } as const;
  const [run] = resumeRun({ id: 'r1', who: 'anna', step }, add, 0);
  expect(add.steps(run.saved)[run.at]?.id).toBe(expected);
});
