import { expect, it } from 'vitest';
import { healthy, summarizeStatus } from '../../support/change/change-journey.ts';
import { fileOn } from '../../support/change/change-site.ts';
import { environmentOf } from '../../support/change/change-state.ts';
import { addresses, begin, run, unfinished } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive } = memoryTest();
const [h1 = '', h2 = '', h3 = '', h4 = '', h5 = ''] = addresses(5);

it('ends in a complete cluster, as the docs say, if the second new host dies for good', async () => {
  const site = await openSite({ peers: 3 });
  const request = { kind: 'add-peer', target: h4, newHosts: [h5], reason: '' } as const;
  const change = await begin(openConsole(), request);
  const isLast = (step: string) => step === `launch:${h5}`;
  const paused = await drive(change, {
    onReady: (step) => void (isLast(step) && site.demo.faults.run('off h5')),
    waits: isLast,
    pausesAt: 'host-reached',
  });
  expect(paused.how).toBe('paused');

  const ben = openConsole('ben');
  const { id } = await unfinished(ben);
  expect(await ben.service.breakLock(await ben.service.lock(), id.slice(0, 6), 'h5 is broken')).toEqual({
    ok: true,
  });
  const human = { expects: ['*'] };
  expect(await run(ben, { kind: 'align', target: h4, reason: '' }, human)).toMatchObject({ how: 'finished' });
  expect(await run(ben, { kind: 'reclaim-peer', target: h5, reason: '' }, human)).toMatchObject({
    how: 'finished',
  });
  expect(summarizeStatus(await site.status())).toMatchObject(healthy([h1, h2, h3, h4]));
  for (const host of [h1, h2, h3, h4])
    expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf([h1, h2, h3, h4]));
});
