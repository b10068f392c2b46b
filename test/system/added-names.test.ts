import { expect, it } from 'vitest';
import { runContainer } from '../../source/demo/world/containers.ts';
import { addresses, changeTest } from '../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../support/change/kill-consoles.ts';

const { openSite } = changeTest();

it('gives an added name back, although the console that has stopped weave is killed', async () => {
  const site = await openSite({ peers: 2 });
  const { world, host } = site.demo.testbed.machine('h2');
  runContainer(world, host, { name: 'shop', method: 'proxy', restartPolicy: 'always' });
  const dnsNames = ['shop.weave.local', 'orders.weave.local'];
  const shop = Object.assign(host.containers.at(-1) ?? {}, { dnsNames });
  const restart = { kind: 'restart-peer', target: addresses(2)[1] ?? '', reason: '' } as const;
  const points = pointsOf(['stop'], ['running']);
  const { killed, end } = await killConsoles(site, restart, points, { expects: ['*'] });
  expect([killed.length, end.how, shop.dnsNames]).toEqual([1, 'finished', dnsNames]);
});
