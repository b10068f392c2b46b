import { expect, it, onTestFinished } from 'vitest';
import { loopbackAddress } from '../../../source/demo/stage.ts';
import { followNewPeers } from '../../../source/session/new-peers.ts';
import { openMemorySite } from '../../support/change/memory-site.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

it.each([
  ['in every PEERS', true],
  ['only linked', false],
])('an open console gives a row to a new peer that is %s', async (_, isDistributed) => {
  const site = await openMemorySite({ peers: 3 });
  onTestFinished(site.stop);
  const { stage } = site.demo;
  const { session, service } = site.connect('anna', { configured: stage.addresses });
  const asked: string[] = [];
  followNewPeers(session, async ({ entry }) => {
    asked.push(entry);
    return inventoryPeer({ address: entry, host: entry });
  });
  await service.prepare(null);

  const [h4, all] = [stage.machine('h4'), [...stage.addresses, loopbackAddress('h4')]];
  stage.install(h4);
  for (const machine of isDistributed ? [...stage.peers, h4] : [h4]) stage.writeList(machine, all);
  await h4.start();
  await h4.sleep(30_000);
  expect([asked, session.snapshot().view.peers.map(({ id }) => id)]).toEqual([all.slice(3), all]);
});
