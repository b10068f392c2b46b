import { expect, it } from 'vitest';
import { fullMesh, linkedWithAllPeers, noPartition } from '../../../source/change/checks/network/links.ts';
import { warnOfOnlyRelay } from '../../../source/change/checks/network/partial-mesh.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { readConnection } from '../../../source/weave/read-report.ts';
import { address, failed, live, mesh, type Over } from '../../support/cluster/mesh.ts';
import { textOf } from '../../support/plans/messages.ts';

const [hub, b, c] = [address(0), address(1), address(2)];
const contextOf = (peers: Record<number, Over>) => ({
  now: 1000,
  view: buildView('c', mesh(3, peers), { now: 1000 }),
  readings: new Map(),
  saved: {},
});

/** Returns a cluster in which b and c dial only the hub, but for what `over` says of c. */
const star = (over: Over = {}) => {
  const spoke = { hasNoDiscovery: true, targets: [hub], connections: [live(0)] } as const;
  return contextOf({ 0: { hasNoDiscovery: true, targets: [] }, 1: spoke, 2: { ...spoke, ...over } });
};

it('has no finding for peers that dial only a hub', () => {
  const { view } = star();
  expect(view.peers.map(({ state, links }) => `${state} ${links.expected}`)).toEqual([
    'ready 2',
    'ready 1',
    'ready 1',
  ]);
  expect(collectFindings(view)).toEqual([]);
});

it.each<[string, Over, boolean]>([
  ['neither dials the other', {}, true],
  ['one has discovery', { hasNoDiscovery: undefined }, false],
  ['one dials the other in vain', { connections: [live(0), failed(1, 'timeout', 'i/o timeout')] }, false],
  ["they don't see each other", { sees: [0, 2] }, false],
])('judges two peers without a link: %s', (_, over, isFine) => {
  const context = star(over);
  const checks = [fullMesh([hub, b, c]), linkedWithAllPeers(b, [hub, c])];
  expect(checks.map((one) => one.run(context).level === 'pass')).toEqual([isFine, isFine]);
  expect(context.view.missingLinks).toHaveLength(isFine ? 0 : 1);
});

it('warns before the only hub stops', () => {
  expect([hub, b].map((id) => warnOfOnlyRelay([id]).run(star()).level)).toEqual(['warn', 'pass']);
});

it.each([
  'Connection limit reached (1)',
  'no overlays in common with peer',
  'Merge of incoming data causes: Ring not sorted',
  'socket: too many open files',
  'bind: cannot assign requested address',
])('blames no network for a peer that is cut off by "%s"', (error) => {
  const refusal = failed(2, readConnection('failed', error).fault, error);
  const context = contextOf({
    0: { sees: [0, 1], connections: [live(1), refusal] },
    1: { sees: [0, 1], connections: [live(0), refusal] },
    2: { sees: [2], connections: [0, 1].map((to) => failed(to, 'reset', 'connection reset by peer')) },
  });
  expect(collectFindings(context.view)).toMatchObject([
    { id: 'link-refused', severity: 'critical', peers: [c], because: expect.stringContaining(error) },
  ]);
  expect(textOf(noPartition([hub, b, c]).run(context).because)).toContain(error);
});
