import { expect, it } from 'vitest';
import { containerFacts, known, unitFacts } from '../../support/cluster/host-facts.ts';
import { facts, hostState, silent, told } from '../../support/cluster/host-state.ts';
import {
  address,
  failed,
  live,
  mesh,
  meshReport,
  nickname,
  type Over,
  others,
} from '../../support/cluster/mesh.ts';
import { primeScreenOf, scriptedCluster, type World } from '../../support/session/scripted-cluster.ts';

type Host = (index: number) => World[number];

const peers = [0, 1, 2, 3, 4];
const noRing = { entries: [] };
const itself = failed(0, 'ourself', 'cannot connect to ourself, retry: never');
const stopped: Host = (index) =>
  hostState(address(index), silent({ kind: 'refused', layer: 'weave' }), {
    reading: facts({
      hostname: nickname(index),
      unit: known(unitFacts({ active: 'inactive' })),
      container: known(containerFacts({ status: 'exited' })),
    }),
  });
const noSsh: Host = (index) => hostState(address(index), silent({ text: 'SSH timed out.' }));

/** `weave prime` waits on `a`: only the peers in `up` run and see each other. `others`: what the rest does. */
const waiting = (up = [0, 1], rest = stopped, over: Over = {}): World =>
  peers.map((index) => {
    if (!up.includes(index)) return rest(index);
    const down = peers.filter((peer) => !up.includes(peer));
    const connections = [
      ...up.filter((to) => to !== index).map((to) => live(to)),
      itself,
      ...down.map((to) => failed(to, 'refused', 'dial tcp: connection refused')),
    ];
    const paxos = { elector: true, known: up.length, quorum: 3 };
    const ipam = index === 0 ? { ...noRing, paxos } : noRing;
    const first = index === 0 ? over : {};
    return hostState(address(index), told(meshReport(index, 5, { sees: up, connections, ipam, ...first })));
  });
const cutOff: Host = (index) =>
  hostState(
    address(index),
    told(
      meshReport(index, 5, { sees: [2, 3, 4], connections: [2, 3, 4].map((to) => live(to)), ipam: noRing }),
    ),
  );

// A reading of the host takes longest. The clock moves only when the test moves it.
it.each<[cause: string, before: World, after: World, text: string]>([
  ['a peer stops', waiting([0, 1, 4]), waiting(), 'e is stopped'],
  ['SSH breaks', waiting(), waiting([0, 1], noSsh), 'e doesn.t answer SSH'],
  ['the cluster is partitioned', waiting(), waiting([0, 1], cutOff), 'The cluster is partitioned: '],
  [
    'a link waits for UDP',
    waiting(),
    waiting([0, 1], stopped, { connections: [live(1, 'pending'), itself] }),
    'The link between a and b waits for UDP',
  ],
])('the prime screen shows within a second that %s, and the end', async (_, before, after, text) => {
  for (const phase of [0, 130, 290, 530]) {
    const { session, advance, become, until } = scriptedCluster(before);
    const endPolling = session.pollFast();
    const shown = primeScreenOf(session, address(0));
    const delayOf = (words: string) => until(shown, new RegExp(`\\b${words}`));
    await advance(4000 + phase);
    expect(shown()).not.toMatch(new RegExp(`\\b${text}`));
    become(after);
    expect(await delayOf(text)).toBeLessThanOrEqual(1000);
    become(mesh(5, Object.fromEntries(others(0, 5).map((index) => [index, { ipam: noRing }]))));
    expect(await delayOf('Addresses are allocated on a')).toBeLessThanOrEqual(1000);
    become(mesh(5));
    expect(await delayOf('Addresses are allocated: all 5 peers')).toBeLessThanOrEqual(1000);
    endPolling();
    await session.stop();
  }
});
