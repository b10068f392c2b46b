import { expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import type { Check } from '../../../source/change/checks/check.ts';
import { peerListsComplete } from '../../../source/change/checks/membership/peer-lists.ts';
import { noPeerIsAway } from '../../../source/change/checks/service/together.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { file } from '../../support/cluster/host-facts.ts';
import { address, all, hosts } from '../../support/cluster/mesh.ts';

const planned = [address(0), address(1)];

it.each<readonly [string, Check]>([
  ['a restart of all peers', noPeerIsAway(planned, 'It would be cut off.')],
  ['a change of members', peerListsComplete(planned)],
])('a peer that PEERS has gained since the plan blocks %s', (_, check) => {
  const list = { file: file(all(3)) };
  const view = buildView('c', hosts(2, { 0: list, 1: list }), { now: 1000 });
  const readings = new Map(
    view.peers.flatMap(({ id, host }) => (host.reading ? [[id, host.reading] as const] : [])),
  );
  const { level, because } = check.run({ now: 1000, view, readings, saved: {} });
  expect([level, render(because)]).toEqual([
    'block',
    expect.stringMatching(/^PEERS names 10\.0\.0\.3, which this change doesn't cover\./),
  ]);
});
