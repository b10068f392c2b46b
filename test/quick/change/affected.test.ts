import { describe, expect, it } from 'vitest';
import { listAffected, summarizeAffected } from '../../../source/change/affected/describe.ts';
import { addressState } from '../../../source/change/applications/addresses.ts';
import { plannedRun, planPage } from '../../../source/change/describe/plan.ts';
import { affectedBy, planRows } from '../../../source/change/describe/plan-rows.ts';
import { addressChangesOf, summarizeAddressChanges } from '../../../source/change/history/address-changes.ts';
import type { Procedure } from '../../../source/change/procedure.ts';
import { planContent } from '../../../source/change/review/plan-content.ts';
import { planDifferences } from '../../../source/change/review/plan-differences.ts';
import type { Container } from '../../../source/host/containers.ts';
import type { OpenSockets } from '../../../source/host/facts/sockets.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { known, stoppedHost } from '../../support/cluster/host-facts.ts';
import { type Given, host, notInspected } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { changeOf, five, worldAt } from '../../support/plans/steps.ts';

const at = (last: number, name: string, ...names: string[]): Container =>
  container(name, { addresses: [`10.32.${last >> 8}.${last & 255}/12`], dnsNames: names });
const [orders, pages, replica, billing] = [
  at(1, 'app-1', 'orders.weave.local'),
  at(2, 'app-2', 'pages.weave.local'),
  at(3, 'app-3', 'PAGES.weave.local'),
  at(4, 'billing'),
];
const socket = ({ id }: Container, address: string, direction: OpenSockets['direction'] = 'incoming') =>
  ({ containerId: id, direction, protocol: 'tcp', port: 5432, address, count: 1 }) as const;
const open = (...sockets: OpenSockets[]) => ({ sockets: known({ open: sockets, isWhole: true }) });

const remove = changeOf('remove-peer', five, 'h3');
const worldWith = (h3: Given, others: Record<string, Given> = {}) => {
  const world = worldAt('18-golden-add/0-before');
  return world({
    hosts: {
      h1: { containers: containersOf([billing], { exposed: ['10.32.9.9/12'] }) },
      h2: { containers: containersOf([replica]) },
      h3: { containers: containersOf([orders, pages]), ...h3 },
      ...others,
    },
  });
};

function linesOf(change: Procedure, context: ReturnType<typeof worldWith>, list = false): readonly string[] {
  const affected = affectedBy(plannedRun(change, context));
  if (affected === null) return [];
  const lines = list ? listAffected(affected) : summarizeAffected(affected, 'v');
  return lines.map((line) => `${textOf(line)}`.replaceAll(/10\.77\.0\.1(\d)/g, 'h$1'));
}

const SOLE = 'Only h3 serves 1 name: orders.weave.local.';
const MOMENT = "This is one moment's view: no connection doesn't prove that nobody needs a name.";
const NOBODY =
  "No client on another host is connected at this moment, which doesn't prove that nobody needs them.";

describe('the plan of a removal says who is affected', () => {
  it.each<[string, Given, Record<string, Given>, string[]]>([
    ['nobody is connected', {}, {}, [SOLE, NOBODY]],
    [
      'the only host of a name is in use',
      open(socket(orders, '10.32.0.4')),
      {},
      ['orders.weave.local, which only h3 serves, is in use by billing on h1.', MOMENT],
    ],
    [
      'a replica is in use, and the only host of a name comes first',
      open(socket(pages, '10.32.9.9'), socket(orders, '10.32.0.4'), socket(orders, '10.32.0.3')),
      {},
      [
        'orders.weave.local, which only h3 serves, is in use by billing on h1 and app-3 on h2.',
        'pages.weave.local on h3, which another host also serves, is in use by the host h1.',
        MOMENT,
      ],
    ],
    [
      'a client on the same host, and one of Docker',
      open(socket(orders, '10.32.0.2'), socket(orders, '172.17.0.1')),
      {},
      [SOLE, NOBODY],
    ],
    [
      'its containers are clients themselves',
      open(socket(orders, '10.32.0.4', 'outgoing')),
      {},
      ['app-1 on h3 is connected to billing on h1.', SOLE, MOMENT],
    ],
    [
      'the host of the other replica is stopped',
      {},
      { h2: { ...stoppedHost, containers: containersOf([replica]) } },
      ['Only h3 serves 2 names: orders.weave.local and pages.weave.local.', NOBODY],
    ],
    [
      "another host can't be read",
      {},
      { h4: notInspected('h4') },
      [SOLE, NOBODY, "Not checked on h4: container names, because the host can't be read."],
    ],
    [
      "the connections can't be read",
      { sockets: { known: false, because: 'awk failed', reason: 'failed' } },
      {},
      [SOLE, MOMENT, 'Not checked on h3: connections of containers, because awk failed.'],
    ],
    [
      "a name that was chosen comes before the container's own",
      {
        containers: containersOf([{ ...orders, dnsNames: ['app-1.weave.local', 'orders.weave.local'] }]),
        ...open(socket(orders, '10.32.0.4')),
      },
      {},
      [
        'orders.weave.local, which only h3 serves, is in use by billing on h1.',
        'Only h3 serves 1 more name: app-1.weave.local.',
        MOMENT,
      ],
    ],
    ['the host has no containers', { containers: containersOf([]) }, {}, []],
    ['its weave is stopped already', stoppedHost, {}, []],
  ])('%s', (_, h3, others, expected) => expect(linesOf(remove, worldWith(h3, others))).toEqual(expected));
});

it.each([
  ['one at a time keeps a replica', 'restart-all', 'No replica stays up for 1 name: orders.weave.local.'],
  [
    'all together keeps none',
    'restart-together',
    'No replica stays up for 2 names: pages.weave.local and orders.weave.local.',
  ],
] as const)('a restart of %s', (_, kind, expected) => {
  expect(linesOf(changeOf(kind, five), worldWith({}))[0]).toBe(expected);
});

it('is short for 200 containers with 10,000 connections, and the list and JSON have the rest', () => {
  const servers = Array.from({ length: 200 }, (_, n) => at(1000 + n, `s${n}`, `s${n}.weave.local`));
  const clients = Array.from({ length: 25 }, (_, n) => at(2000 + n, `c${n}`));
  const sockets = servers.flatMap((server) =>
    clients.map(({ addresses }) => ({ ...socket(server, `${addresses[0]}`.replace('/12', '')), count: 2 })),
  );
  const context = worldWith(
    { containers: containersOf(servers), ...open(...sockets) },
    { h1: { containers: containersOf(clients) } },
  );
  expect(linesOf(remove, context)).toEqual([
    's0.weave.local, which only h3 serves, is in use by c0 on h1, c1 on h1, c2 on h1 and 22 more.',
    's1.weave.local, which only h3 serves, is in use by c0 on h1, c1 on h1, c2 on h1 and 22 more.',
    'Only h3 serves 198 more names: s2.weave.local, s3.weave.local, s4.weave.local and 195 more.',
    `${MOMENT} v lists them all, with 198 more containers in use.`,
  ]);
  expect(linesOf(remove, context, true)).toHaveLength(202);
  expect(planContent(remove, context).affected?.connections).toHaveLength(5000);
});

it('is in JSON, blocks nothing, and never makes a saved plan invalid', () => {
  const [quiet, busy] = [worldWith({}), worldWith(open(socket(orders, '10.32.0.4')))];
  const unreadable = worldWith({ sockets: { known: false, because: 'awk failed' } });
  expect(planContent(remove, busy).affected).toEqual({
    names: [{ name: 'orders.weave.local', hosts: [host('h3')], inUse: true }],
    connections: [
      {
        host: host('h3'),
        container: 'app-1',
        names: ['orders.weave.local'],
        direction: 'incoming',
        protocol: 'tcp',
        port: 5432,
        count: 1,
        remote: { address: '10.32.0.4', host: host('h1'), container: 'billing' },
      },
    ],
    notChecked: [],
  });
  expect(planPage(remove, busy).join(' ')).toContain('In use by   billing');
  for (const now of [busy, unreadable]) {
    expect(planContent(remove, now).blocked).toBe(false);
    expect(planDifferences(planContent(remove, quiet), planContent(remove, now))).toEqual([]);
  }
});

it.each([
  ['remove-peer', 'h3', ['h3']],
  ['restart-peer', 'h3', ['h3']],
  ['wipe-peer', 'h3', ['h3']],
  ['restart-all', null, five],
  ['password', null, five],
  ['align', 'h1', []],
] as const)(
  '%s reads the connections only of the hosts that it cuts off, and only in its pre-check',
  (kind, target, expected) => {
    const change = changeOf(kind, five, target);
    const asked = (step: number) =>
      five.filter((name) => change.readHost(host(name), { at: step }).args.join().includes('sockets'));
    expect([asked(0), asked(1)]).toEqual([expected, []]);
  },
);

it.each<[string, OpenSockets[], string[]]>([
  ['nobody is connected', [], ['No replica: orders.weave.local']],
  [
    'a client',
    [socket(orders, '10.32.0.4')],
    ['In use by: billing on h1, at this moment', 'No replica: orders.weave.local (in use)'],
  ],
  [
    'a server',
    [socket(pages, '10.32.0.4', 'outgoing')],
    ['Talks to: billing on h1, at this moment', 'No replica: orders.weave.local'],
  ],
  [
    'members of one service',
    [socket(pages, '10.32.0.3'), socket(pages, '10.32.0.3', 'outgoing')],
    ['In use: app-2 and app-3 use each other', 'No replica: orders.weave.local'],
  ],
])('the rows of a plan: %s', (_, sockets, expected) => {
  const [, ...rows] = planRows(plannedRun(remove, worldWith(open(...sockets))));
  expect(rows.map(({ label, text }) => `${label}: ${textOf(text(3))}`.replaceAll('10.77.0.1', 'h'))).toEqual(
    expected,
  );
});

it('names the clients that the plan knew of a container with a new address', () => {
  const planContext = worldWith(open(socket(orders, '10.32.0.4')));
  const saved = addressState.write(
    { lines: ['app-2 10.32.0.2 10.32.0.1', 'app-1 10.32.0.1 10.32.0.7'] },
    host('h3'),
  );
  const changes = addressChangesOf({ ...plannedRun(remove, planContext), saved, planContext }) ?? [];
  expect(summarizeAddressChanges(changes).map((summary) => textOf(summary(1)))).toEqual([
    'app-1 10.32.0.7 (was 10.32.0.1, used by billing on 10.77.0.11); the log has 1 more',
  ]);
});
