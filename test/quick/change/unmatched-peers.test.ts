import { expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import type { Check } from '../../../source/change/checks/check.ts';
import { peerListsComplete } from '../../../source/change/checks/membership/peer-lists.ts';
import { noPeerIsAway } from '../../../source/change/checks/service/together.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { file } from '../../support/cluster/host-facts.ts';
import { hostState, silent } from '../../support/cluster/host-state.ts';
import { address, all, hosts } from '../../support/cluster/mesh.ts';

/** Runs a check where PEERS has three hosts, and the config has the first two of them and these silent ones. */
const runWithSilent = (check: Check, silentHosts: readonly string[]) => {
  const list = { file: file(all(3)) };
  const configured = [...hosts(2, { 0: list, 1: list }), ...silentHosts.map((id) => hostState(id, silent()))];
  const view = buildView('c', configured, { now: 1000 });
  const readings = new Map(
    view.peers.flatMap(({ id, host }) => (host.reading ? [[id, host.reading] as const] : [])),
  );
  return check.run({ now: 1000, view, readings, saved: {} });
};

it.each([
  ['all hosts of the config answer', [], /^10\.0\.0\.3 is in PEERS, but not in the config here\./],
  [
    'a silent host of the config may be that peer',
    ['192.168.0.3'],
    /^10\.0\.0\.3 is in PEERS, but not in the config here\..* 192\.168\.0\.3 can't be read, and may be the same/,
  ],
])('an entry of PEERS without a host blocks a restart of all peers: %s', (_, silentHosts, reason) => {
  const check = noPeerIsAway([address(0), address(1)], 'It would be cut off.');
  const result = runWithSilent(check, silentHosts);
  expect(result.level).toBe('block');
  expect(render(result.because)).toMatch(reason);
});

it.each([
  ['all hosts of the config answer', [], /doesn't have\. Add it there first\.$/],
  [
    'a silent host of the config may be that peer',
    ['192.168.0.3'],
    /192\.168\.0\.3 can't be read, and may be the same/,
  ],
])('an entry of PEERS without a host blocks a change of members: %s', (_, silentHosts, reason) => {
  const result = runWithSilent(peerListsComplete([address(0), address(1)]), silentHosts);
  expect(result.level).toBe('block');
  expect(render(result.because)).toMatch(reason);
});
