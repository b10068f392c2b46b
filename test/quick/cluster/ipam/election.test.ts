import { describe, expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { describeElection } from '../../../../source/cluster/describe/prime-progress.ts';
import {
  findPrimingPeer,
  mayStillBePriming,
  type PrimeWaits,
  primeScreenPeer,
  readElection,
  trackPrimeWaits,
} from '../../../../source/cluster/ipam/election.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import { bareHost, stoppedHost } from '../../../support/cluster/host-facts.ts';
import { down, facts, hostState, mute, silent, told } from '../../../support/cluster/host-state.ts';
import {
  address,
  failed,
  live,
  mesh,
  meshReport,
  nickname,
  type Over,
  others,
} from '../../../support/cluster/mesh.ts';
import { traceAddress, traceWatches } from '../../../support/cluster/traces.ts';

const view = (hosts: readonly HostState[]) => buildView('prod', hosts, { now: 2000 });

const none: Over['ipam'] = { entries: [] };
const election = (known: number, quorum: number): Over['ipam'] => ({
  entries: [],
  paxos: { elector: true, known, quorum },
});
const refused = (to: number) => ({
  ...failed(to, 'refused', `dial tcp :0->${address(to)}:6783: connect: connection refused, retry: later`),
  retry: '2026-11-22 11:31:41.27 +0000 UTC',
});
const itself = failed(0, 'ourself', 'cannot connect to ourself');
const five = [0, 1, 2, 3, 4].map(address);

const stopped = (index: number, host: Parameters<typeof facts>[0] = stoppedHost): HostState => {
  const reading = facts({ hostname: nickname(index), ...host });
  return hostState(address(index), down, { reading, lastReading: reading.kind === 'facts' ? reading : null });
};
const reports = (index: number, over: Over) =>
  hostState(address(index), told(meshReport(index, 5, { ipam: none, ...over })));

/** Prime waits on a, which sees b. The other three of five peers are stopped. */
const twoOfFive = (a: Over = {}, rest: (index: number) => HostState = stopped): HostState[] => {
  const connections = [live(1), itself, refused(2), refused(3), refused(4)];
  const hosts = mesh(5, {
    0: { sees: [0, 1], connections, ipam: election(2, 3), ...a },
    1: { sees: [0, 1], connections: [live(0)], ipam: none },
  });
  return hosts.map((host, index) => (index < 2 ? host : rest(index)));
};
const lastIs = (peer: HostState) => twoOfFive({}, (index) => (index === 4 ? peer : stopped(index)));
const firstIs = (change: (host: HostState) => HostState, hosts = twoOfFive()) =>
  hosts.map((host, index) => (index === 0 ? change(host) : host));

const worlds: Readonly<Record<string, readonly HostState[]>> = {
  'nobody ran prime': traceWatches('01-launched-idle', ['h1', 'h2']),
  '2 of 5 peers are up': twoOfFive(),
  '2 of 5 peers are up, in a recording': traceWatches('02-prime-2of5/b-blocked', [
    'h1',
    'h2',
    'h3',
    'h4',
    'h5',
  ]),
  'a host without SSH': lastIs(hostState(address(4), silent({ text: 'SSH timed out.', nextTryIn: 3000 }))),
  'a host without weave': lastIs(stopped(4, bareHost)),
  'weave does not respond': lastIs(hostState(address(4), mute)),
  'a closed port': lastIs(reports(4, { sees: [4], connections: [] })),
  'a partition': twoOfFive({}, (index) =>
    reports(index, {
      sees: [2, 3, 4],
      connections: others(index, 5)
        .slice(2)
        .map((to) => live(to)),
    }),
  ),
  'blocked UDP': twoOfFive({ connections: [live(1, 'pending'), itself] }),
  'a clone': lastIs(hostState(address(4), told({ ...meshReport(1, 5, { ipam: none }), nickname: 'e' }))),
  'a peer that is in no list': twoOfFive(
    { targets: five.slice(0, 4), connections: [live(1), itself] },
    (index) =>
      index === 4 ? reports(4, { sees: [4], targets: [address(4)], connections: [] }) : stopped(index),
  ),
  'a peer is linked, and its vote is still out': twoOfFive({ sees: [0, 1, 2] }),
  'a restarted peer counts twice': twoOfFive({ ipam: election(3, 3) }),
  'PEERS is too short': twoOfFive({ targets: five.slice(0, 3), ipam: election(2, 2) }),
  'PEERS is too long': twoOfFive({ targets: [...five, 'h2.example', 'h9'], ipam: election(2, 4) }),
  'its own address counts as another peer': twoOfFive({ ipam: election(2, 4) }),
  'PEERS was another one when prime began': twoOfFive({ ipam: election(2, 2) }),
  'weave was stopped since': firstIs(({ lastReport }) => ({ ...stopped(0), lastReport })),
  'the peer does not answer now': firstIs((host) => ({ ...host, poll: silent({}, 1900) })),
  'the peer never answered': [hostState(address(0), null)],
  'all agree': mesh(5),
  'one peer has no addresses yet': mesh(3, { 1: { ipam: none } }),
  'the peer is stopped, others have addresses': firstIs(() => stopped(0), mesh(3)),
  'one peer is down, others have addresses': mesh(4).map((host, index) =>
    index === 3 ? hostState(address(3), silent()) : host,
  ),
  'two clusters': traceWatches('07-stale/a', ['h1', 'h7']),
};

const linesOf = (hosts: readonly HostState[]): readonly string[] => {
  const built = view(hosts);
  const found = readElection(built, hosts[0]?.peer.address ?? '');
  return found === null ? [] : describeElection(built, found).map(({ tone, text }) => `  ${tone}: ${text}`);
};

it('says what weave prime waits for', async () => {
  const text = Object.entries(worlds).flatMap(([title, hosts]) => [title, ...linesOf(hosts)]);
  await expect(`${text.join('\n')}\n`).toMatchFileSnapshot('../../../golden/prime.txt');
});

it.each([1, 2, 3, 4, 5, 6, 7])('finds the quorum of %i peers right', (count) => {
  const first = { sees: [0], connections: [itself], ipam: election(1, Math.floor(count / 2) + 1) };
  const rest = others(0, count).map((index) => [index, { ipam: none }]);
  expect(linesOf(mesh(count, { 0: first, ...Object.fromEntries(rest) })).join()).not.toContain(
    'would be right',
  );
});

describe('the peer on which prime waits', () => {
  const idle = twoOfFive({ ipam: none });
  const follow = (...steps: readonly (readonly HostState[])[]): PrimeWaits => {
    let before = view([]);
    let waits: PrimeWaits = new Map();
    for (const [index, hosts] of steps.entries()) {
      const next = buildView('prod', hosts, { now: index, previous: before });
      waits = trackPrimeWaits(waits, before, next, index);
      before = next;
    }
    return waits;
  };

  it.each<readonly [string, PrimeWaits, readonly (readonly [string, number | null])[]]>([
    ['never, without prime', follow(idle, idle), []],
    ['since prime began', follow(idle, twoOfFive(), twoOfFive()), [[address(0), 1]]],
    ['for an unknown time', follow(twoOfFive(), twoOfFive()), [[address(0), null]]],
    ['no longer', follow(idle, twoOfFive(), mesh(5)), [[address(0), null]]],
  ])('waits %s', (_, waits, expected) => {
    expect([...waits]).toEqual(expected);
  });

  it('is shown, unless another one was chosen', () => {
    const waiting = view(twoOfFive());
    const done = view(mesh(3));
    expect(primeScreenPeer(waiting, new Map(), address(3))).toBe(address(3));
    expect(primeScreenPeer(waiting, new Map(), null)).toBe(address(0));
    expect(primeScreenPeer(done, new Map([[address(2), null]]), null)).toBe(address(2));
    expect(primeScreenPeer(done, new Map(), null)).toBe(address(0));
    expect(findPrimingPeer(done)).toBeNull();
  });

  it('waits until addresses are allocated, or weave is stopped', () => {
    expect(mayStillBePriming(view(twoOfFive()), address(0))).toBe(true);
    expect(mayStillBePriming(view(mesh(3, { 1: { ipam: none } })), address(0))).toBe(false);
    expect(mayStillBePriming(view(twoOfFive()), address(4))).toBe(false);
    expect(readElection(view(mesh(2)), traceAddress('h1'))).toBeNull();
  });
});
