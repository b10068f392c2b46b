import { expect, it } from 'vitest';
import { linksComeBack } from '../../../../source/change/checks/network/closed-ports.ts';
import { resultTexts } from '../../../../source/change/checks/result.ts';
import { runChecks } from '../../../../source/change/checks/run-checks.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { probeOptionsFor } from '../../../../source/change/steps/reads.ts';
import type { PortReachability } from '../../../../source/host/host-facts.ts';
import { pathOf } from '../../../support/cluster/containers.ts';
import { traceAddress } from '../../../support/cluster/traces.ts';
import { type Given, stepOf } from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { changeOf, five, maintenanceOf, worldAt } from '../../../support/plans/steps.ts';

const restart = maintenanceOf(five, 'h2');
const world = (hosts: Record<string, Given>) =>
  worldAt('18-golden-add/0-before')({
    hosts: Object.fromEntries(five.map((name) => [name, { reaches: new Map(), ...hosts[name] }])),
  });
const judge = (hosts: Record<string, Given>, change: Procedure = restart) => {
  const record = runChecks(stepOf(change, 'preflight').preconditions, world(hosts)).find(
    ({ check }) => check === 'links-return',
  );
  const text =
    record &&
    resultTexts(record)
      .map((one) => textOf(one))
      .join(' ');
  return `${record?.level}: ${text?.replace(/(?<![\d,]|-s )10\.77\.0\.1/g, 'h')}`;
};

const drops = (...protocols: ('tcp' | 'udp')[]): Given => ({
  ...pathOf({ droppedLinks: protocols.map((protocol) => ({ protocol, verdict: { kind: 'policy' } })) }),
});
const tried = (reach: PortReachability): Given => ({
  reaches: new Map([[traceAddress('h2'), reach]]),
});
const everywhere = (given: Given) => Object.fromEntries(five.map((name) => [name, given]));
const firewalld: Given = { ...pathOf({ unjudgedFilters: [{ kind: 'firewalld' }] }) };

it.each<[string, Record<string, Given>, RegExp]>([
  ['passes if a new connection works', { h2: firewalld, h3: tried('open') }, /^pass/],
  ['lets a connection overrule the rules for TCP', { h2: drops('tcp'), h3: tried('open') }, /^pass/],
  ['passes if only another peer is closed', { h4: drops('tcp', 'udp') }, /^pass/],
  [
    'keeps the rules for UDP',
    { h2: drops('tcp', 'udp'), h3: tried('open') },
    /^warn: h2 refuses new connections to 6783-6784\/udp \(by the rules/,
  ],
  [
    'prints commands that let only the peers in',
    { h2: drops('tcp') },
    /opens itself.* iptables -I INPUT -s 10\.77\.\S+ -p tcp --dport 6783 -j ACCEPT/,
  ],
  [
    'finds a filter that it cannot read',
    { h3: tried('timeout') },
    /^warn: .*tried from h3: timeout.* Open 6783\/tcp/,
  ],
  [
    'speaks to firewalld',
    { h2: firewalld, h3: tried('unreachable') },
    /firewall-cmd --permanent --add-rich-rule/,
  ],
  [
    'names the links that will end',
    { h2: drops('tcp'), h4: drops('tcp'), h5: drops('udp') },
    /^block: .*So does h4, and the restart will end/,
  ],
  ['foresees a cut-off', everywhere(drops('tcp')), /^block: .*will cut it off/],
  ['is not sure of it for UDP', everywhere(drops('udp')), /^block: .*may cut it off/],
])('the check before a restart %s', (_, hosts, expected) => expect(judge(hosts)).toMatch(expected));

it.each([
  ['a restart of all', maintenanceOf(five)],
  ['a reset', changeOf('wipe-peer', five, 'h2')],
])('%s warns, too', (_, change) => expect(judge({ h2: drops('tcp') }, change)).toMatch(/^warn/));

it.each([
  ['refused', 'pass'],
  ['timeout', 'block'],
] as const)('a new port is tried in place of the old one: %s gives %s', (reach, level) => {
  const ids = five.map(traceAddress);
  const check = linksComeBack(ids, ids, { newPort: 7000 });
  const context = world(everywhere({ reaches: new Map(ids.map((id) => [id, reach])) }));
  expect([check.run(context).level, ...(check.reads?.[0]?.entries?.(context.view).values() ?? [])]).toEqual([
    level,
    7000,
  ]);
});

it('is repeated in each turn, by the peer and one other', () => {
  const stop = stepOf(maintenanceOf(five), `stop:${traceAddress('h2')}`);
  const closed = { reaches: new Map(five.map((name) => [traceAddress(name), 'timeout'] as const)) };
  const result = runChecks(stop.preconditions, world({ h1: closed, h2: closed })).find(
    ({ check }) => check === 'links-return',
  );
  expect(`${result?.level} ${textOf(result?.because ?? '')}`).toMatch(/^block .*will cut it off/);
  expect(five.map((name) => probeOptionsFor([stop], traceAddress(name), 0, world({})).ask?.length)).toEqual([
    1,
    4,
    undefined,
    undefined,
    undefined,
  ]);
});

it.each([
  ['before its files', 'rollback-check'],
  ['at its restart', 'restart-back'],
])('blocks the rollback of a password %s', (_, id) => {
  const ids = five.map(traceAddress);
  const saved = { 'rolling-back': ['yes'], restarted: ids, 'back-turns': [] };
  const context = world(everywhere({ reaches: new Map(ids.map((one) => [one, 'timeout'])) }));
  expect(runChecks(stepOf(changeOf('password', five), id, saved).preconditions, context)).toContainEqual(
    expect.objectContaining({ check: 'links-return', level: 'block' }),
  );
});

it('tries each peer from one other', () => {
  const asked = five.map(
    (name) => probeOptionsFor([stepOf(restart, 'preflight')], traceAddress(name), 0, world({})).ask,
  );
  expect(asked).toEqual(['h5', 'h1', 'h2', 'h3', 'h4'].map((name) => [traceAddress(name)]));
});
