import { expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { describePeer, describeQuorum } from '../../../../source/cluster/describe/peer-status.ts';
import {
  describeLastTest,
  describeStaleness,
} from '../../../../source/cluster/traffic/describe-last-test.ts';
import { isBeingChecked } from '../../../../source/host/peer-state.ts';
import { weaveFields } from '../../../../source/ui/screens/peer.ts';
import { trafficTestOf } from '../../../support/cluster/containers.ts';
import { down, hostState, silent } from '../../../support/cluster/host-state.ts';
import { address, all, hosts, live, ring } from '../../../support/cluster/mesh.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { modelOf } from '../../../support/screens/models.ts';

const unreachable = silent({ layer: 'ssh', kind: 'timeout' });

/** Four peers, of which c has died, and d is reset and owns nothing. */
const viewDuring = (effect?: 'removes') => {
  const ipam = { entries: ring(3) };
  const reports = {
    0: { connections: [live(1)], sees: [0, 1], ipam },
    1: { connections: [live(0)], sees: [0, 1], ipam },
  };
  const states = hosts(4, {}, [], reports).map((host, at) =>
    at < 2 ? host : { ...host, poll: at === 2 ? unreachable : down, reading: null },
  );
  const change = effect && { kind: 'remove-peer', effect, target: address(3) };
  return buildView('prod', states, { now: 1000, change, traffic: trafficTestOf(all(4)) });
};

it('shows a peer that a removal has reset as leaving, and leaves it out of the shown quorum only', () => {
  const view = viewDuring('removes');
  expect(view.peers.map((peer) => describePeer(peer, view).text).at(-1)).toBe('leaving');
  expect(describeQuorum(view).text).toBe('quorum ok: 2 of 3 peers linked, 2 needed');
  expect(view.quorum.mesh).toMatchObject({ configured: 4, majority: 3 });
});

it('promises no addresses to a peer that is leaving', () => {
  const view = viewDuring('removes');
  const fields = view.peers.map((peer) =>
    weaveFields({ ...peer, ipam: { ...peer.ipam, owned: 0, share: 0 } }, { ...modelOf(hosts(4)), view }),
  );
  expect(fields.at(-1)).toContainEqual(['addresses', 'none']);
});

it('says what still works without a quorum', () => {
  expect(describeQuorum(viewDuring())).toMatchObject({
    text: 'QUORUM LOST: 2 of 4 peers linked, 3 needed',
    meaning: expect.stringContaining('still carry traffic'),
  });
});

it('calls the last traffic test outdated once a tested peer is silent', () => {
  const view = viewDuring();
  expect(describeLastTest(view, 0).result).toMatch(/now outdated$/);
  expect(describeStaleness(view).map(textOf).join()).toMatch(/10.0.0.3 .*has stopped answering/);
});

it('does not take the probe that failed while a host was off for a reading of the rebooted host', () => {
  const reading = { kind: 'none', at: 500, why: { kind: 'timeout', layer: 'ssh', text: '' } } as const;
  const backSince = (since: number) =>
    isBeingChecked({ state: 'stopped', host: hostState(address(0), down, { reading, since }) });
  expect([backSince(900), backSince(100)]).toEqual([true, false]);
});
