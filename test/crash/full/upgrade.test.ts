import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import { fileOn } from '../../support/change/change-site.ts';
import { addresses, changeTest } from '../../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../../support/change/kill-consoles.ts';

const { openSite } = changeTest();

it('an upgrade ends complete if a console is killed in each step, and only the first had the file', async () => {
  const site = await openSite({ scenario: 'old-weave', peers: 2 });
  const [h1 = '', h2 = ''] = addresses(2);
  const [old, script] = [standInScript('weave', '2.8.1'), standInScript('weave', '2.9.0')];
  const from = join(site.folder, 'weave');
  writeFileSync(from, script);
  // The swap and the start are part of the job that the stop begins.
  const steps = [`place:${h1}`, `pull:${h1}`, `copy:${h2}`, `stop:${h1}`, `stop:${h2}`];
  const { killed, end } = await killConsoles(
    site,
    { kind: 'upgrade', target: null, reason: '', args: { from } },
    pointsOf(steps, ['running']),
    { expects: ['majority'], onNews: () => rmSync(from, { force: true }) },
  );
  expect([killed, end.how]).toEqual([steps.map((step) => `${step} running`), 'finished']);
  expect(site.done).toEqual(
    [h1, h2].flatMap((on) => ['stop', 'start'].map((verb) => `${on} systemctl ${verb} -- weave.service`)),
  );
  for (const { host } of site.demo.testbed.peers) {
    expect(host.weaver).toMatchObject({ running: true, version: '2.9.0' });
    expect(['weave', 'weave.old'].map((name) => fileOn(site, host.address, `bin/${name}`))).toEqual([
      script,
      old,
    ]);
  }
  expect(site.heard.filter(({ line }) => line.includes('weave on a simulated host'))).toEqual([]);
});
