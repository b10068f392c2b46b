import { expect, it } from 'vitest';
import { runContainer } from '../../source/demo/world/containers.ts';
import { drive } from '../support/change/change-driver.ts';
import { addresses, begin, changeTest } from '../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../support/change/kill-consoles.ts';

const { openSite, openConsole } = changeTest();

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

it('shows the restore of a name that was added after the pre-check, before it runs', async () => {
  const site = await openSite({ peers: 2 });
  const [h1, h2] = addresses(2);
  const { world, host } = site.demo.testbed.machine('h2');
  runContainer(world, host, { name: 'shop', method: 'proxy', restartPolicy: 'always' });
  const anna = openConsole();
  const change = await begin(anna, { kind: 'restart-all', target: null, reason: '' });
  const dnsNames = ['shop.weave.local', 'orders.weave.local'];
  const shown = new Set<string>();
  change.subscribe(() => {
    const { phases, at } = change.snapshot().run;
    const phase = phases[at];
    if (phase?.phase !== 'ready') return;
    if (phase.question.steps.has(`stop:${h1}`)) Object.assign(host.containers.at(-1) ?? {}, { dnsNames });
    if (phase.question.steps.has(`stop:${h2}`)) for (const id of phase.question.steps.keys()) shown.add(id);
  });
  const { how } = await drive(change, { expects: ['*'], confirmsGroups: true }, anna.personClock);
  expect([how, host.containers.at(-1)?.dnsNames]).toEqual(['finished', dnsNames]);
  expect(shown).toContain(`names-after-start:${h2}`);
});
