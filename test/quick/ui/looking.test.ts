import { describe, expect, it } from 'vitest';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { describeUnchecked } from '../../../source/cluster/describe/gaps.ts';
import { renderForView } from '../../../source/cluster/describe/names.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { unknownFact } from '../../../source/host/facts/known.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { known, unitFacts } from '../../support/cluster/host-facts.ts';
import { facts, hostState, silent, told } from '../../support/cluster/host-state.ts';
import { address, live, meshReport, nickname } from '../../support/cluster/mesh.ts';
import { frame, plain } from '../../support/screens/scenes.ts';

// What an account sees that lacks root, and a console that may change nothing.

const five = [0, 1, 2, 3, 4];
const hidden = unknownFact('that needs root', 'rights');
const viewOf = (hosts: readonly HostState[], previous?: ClusterView) =>
  buildView('prod', hosts, { now: hosts[0]?.poll?.at ?? 0, previous });

function withoutRoot(
  index: number,
  poll: HostState['poll'],
  sudo: HostConfig['sudo'],
  more: Partial<HostFacts> = {},
) {
  const reading = facts({
    hostname: nickname(index),
    root: false,
    container: hidden,
    leftovers: hidden,
    ...more,
  });
  const host = hostState(address(index), poll, { reading });
  return { ...host, peer: { ...host.peer, user: 'dev', sudo } };
}

function dashboard(view: ClusterView, readOnly = false) {
  const hosts = view.peers.map(({ host }) => host.peer);
  const inventory = { cluster: 'prod', color: null, readOnly, interval: 2_000, quiet: 0, hosts };
  const [elections, found, logs] = [new Map(), new Map(), new Map()];
  const model = {
    inventory,
    view,
    events: [],
    elections,
    found,
    logs,
    traffic: { isRunning: false },
    now: view.at,
  } as const;
  return (rows: number) => frame({ model, readOnly }, 80, rows).map(plain).join('\n');
}

it.each([
  ['passwordless', 8, 'sudo refuses this account'],
  ['prompt', 8, 'sudo needs a password'],
  ['never', 0, 'that needs root'],
] as const)('without root and with "sudo": "%s", status exits with %i', (sudo, code, because) => {
  const view = viewOf(five.map((index) => withoutRoot(index, told(meshReport(index, 5)), sudo)));
  expect(statusExitCode(view, 'unknown')).toBe(code);
  expect(renderForView(view, describeUnchecked(view)[0] ?? '')).toContain(`because ${because}.`);
});

const refused = silent({ kind: 'refused', layer: 'weave' });

it.each([
  ['an enabled unit', unitFacts({ active: 'inactive' }), false],
  ['no unit', unitFacts({ load: 'not-found', active: 'inactive' }), true],
])('with %s and no access to Docker, hosts count as new: %#', (_, unit, isFresh) => {
  const view = viewOf(five.map((index) => withoutRoot(index, refused, 'never', { unit: known(unit) })));
  expect(view.isFresh).toBe(isFresh);
});

describe('with a stopped peer', () => {
  const up = five.slice(0, 4);
  const pollOf = (index: number) =>
    index === 4
      ? refused
      : told(
          meshReport(index, 5, {
            sees: up,
            connections: up.filter((to) => to !== index).map((to) => live(to)),
          }),
        );
  const viewFor = (sudo: HostConfig['sudo']) =>
    viewOf(
      five.map((index) =>
        withoutRoot(
          index,
          pollOf(index),
          sudo,
          index === 4 ? { unit: known(unitFacts({ active: 'inactive' })) } : {},
        ),
      ),
    );

  it.each([
    ['a console that may get root', 'prompt', false, true],
    ['a read-only console', 'prompt', true, false],
    ['an account without sudo', 'never', false, false],
  ] as const)('%s is told to start it: %s %s %s', (_, sudo, readOnly, isTold) => {
    const screen = dashboard(viewFor(sudo), readOnly)(24);
    expect(screen).toContain('Weave is stopped on e');
    expect(/Start it|Blocked now|a add/.test(screen)).toBe(isTold);
  });

  it.each([17, 18, 20, 24])('no remark takes the row of a peer in %i lines', (rows) => {
    const screen = dashboard(viewFor('never'))(rows);
    expect(screen.match(/│ [▸ ] [a-e] +[✔✖]/g)).toHaveLength(5);
  });
});

it('calls UDP blocked in one direction only once a new link has had its time', () => {
  const hostsAt = (at: number, state: 'pending' | 'established') =>
    [0, 1].map((index) => {
      const connections = [live(1 - index, index === 0 ? state : 'established')];
      return hostState(address(index), { ...told(meshReport(index, 2, { connections })), at });
    });
  const isBlocked = (view: ClusterView) => collectFindings(view).some(({ id }) => id === 'udp-blocked');
  const fresh = viewOf(hostsAt(2_000, 'pending'), viewOf(hostsAt(0, 'established')));
  const lasting = viewOf(hostsAt(8_000, 'pending'), fresh);
  expect([fresh, lasting, viewOf(hostsAt(0, 'pending'))].map(isBlocked)).toEqual([false, true, true]);
});
