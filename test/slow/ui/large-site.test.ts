import { describe, expect, it } from 'vitest';
import { Service } from '../../../source/demo/machine/service.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { withGoal } from '../../support/change/change-console.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { steadyScreen } from '../../support/screens/steady-screen.ts';

const [, h2 = '', , , , h6 = ''] = addresses(6);
const { openSite, openConsole, drive, asked, eventually } = memoryTest();

const longHosts = Object.fromEntries(
  [1, 2, 3, 4, 5, 6].map((n) => [
    `h${n}`,
    { hostname: `prod-eu-central-1-payments-worker-0${n}.corp.example.com` },
  ]),
);

describe.each([
  ['site', {}, 'api'],
  ['site-long', longHosts, 'payments-settlement-reconciliation-api'],
])('5 peers with 30 applications each (%s)', (prefix, names, application) => {
  it.each<[string, Omit<ChangeRequest, 'reason'>]>([
    ['add', { kind: 'add-peer', target: h6 }],
    ['remove', { kind: 'remove-peer', target: h2 }],
    ['restart', { kind: 'restart-peer', target: h2 }],
    ['restart-all', { kind: 'restart-all', target: null }],
  ])('the plan and the last screen of %s fit into 80x24', async (name, given) => {
    const site = await openSite({ names });
    for (const { world, host, services } of site.demo.testbed.peers) {
      services.push(...Array.from({ length: 30 }, (_, n) => new Service(world, host, `${application}${n}`)));
      for (const service of services) {
        // An enabled unit would start the removed weave again, which blocks.
        service.isEnabled = name !== 'remove';
        service.start();
      }
    }
    await new Promise<void>((resolve) => site.world.after(600_000, resolve));
    const console = openConsole('anna', { hasLabels: true });
    const expectScreen = async (screen: string, kind: string) => {
      expect(screen).not.toContain('Space');
      await expect(screen).toMatchFileSnapshot(`../../golden/screens/${prefix}-${name}-${kind}-80x24.txt`);
    };

    await console.service.prepare(given.target);
    const request = await withGoal(console.service, { ...given, reason: 'CHG-77' });
    const plan = console.service.plan(request);
    if (!plan.ok) throw new Error('There is no plan.');
    await asked(plan.maintenance, 'preflight');
    const planned = steadyScreen(console, plan.maintenance);
    plan.maintenance.send({ kind: 'pause' });

    const change = await begin(console, request);
    await drive(change, { expects: ['*'], confirmsGroups: true });
    await eventually(() => expect(console.session.snapshot().view.change).toBeFalsy());
    // Simulated time runs on while a file is read, so the files come last.
    await expectScreen(steadyScreen(console, change), 'done');
    await expectScreen(planned, 'plan');
  });
});
