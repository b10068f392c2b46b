import { expect, it } from 'vitest';
import { loopbackAddress } from '../../../source/demo/testbed.ts';
import { followNewPeers } from '../../../source/session/new-peers.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const { openSite, openConsole } = memoryTest();

it.each([
  ['in every PEERS', true],
  ['only linked', false],
])('an open console gives a row to a new peer that is %s', async (_, isDistributed) => {
  const site = await openSite({ peers: 3 });
  const { testbed } = site.demo;
  const { session, service } = openConsole('anna', { configured: testbed.addresses });
  const asked: string[] = [];
  followNewPeers(session, async ({ entry }) => {
    asked.push(entry);
    return inventoryPeer({ address: entry, host: entry });
  });
  await service.prepare(null);

  const [h4, all] = [testbed.machine('h4'), [...testbed.addresses, loopbackAddress('h4')]];
  testbed.install(h4);
  for (const machine of isDistributed ? [...testbed.peers, h4] : [h4]) testbed.writeList(machine, all);
  await h4.start();
  await h4.sleep(30_000);
  expect([asked, session.snapshot().view.peers.map(({ id }) => id)]).toEqual([all.slice(3), all]);
});
