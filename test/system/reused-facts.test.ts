import { expect, it } from 'vitest';
import type { Machine } from '../../source/demo/machine/machine.ts';
import { systemByRelease } from '../../source/demo/releases.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import { waitUntil } from '../../source/session/emitter.ts';
import { asked } from '../support/change/change-driver.ts';
import { addresses, begin, changeTest, run } from '../support/change/change-test.ts';

// The hosts run the real probe, which leaves out what the plan has read unless its stamp has changed.

const { openSite, openConsole } = changeTest();
const [, h2 = '', h3 = ''] = addresses(3);

/** Opens a plan until it has read all hosts, and then does something to one of them. */
async function afterPlan(request: ChangeRequest, name: string, happen: (machine: Machine) => unknown) {
  const site = await openSite({ peers: 2 });
  const console = openConsole();
  await console.service.prepare(request.target);
  const params = await console.service.resolveParams(request.kind, request.args);
  const planned = console.service.plan({ ...request, params });
  if (!planned.ok) throw new Error(planned.why);
  const plan = planned.maintenance;
  await waitUntil(plan, () => plan.snapshot().run.phases[0]?.phase !== 'checking' || null);
  plan.send({ kind: 'pause' });
  await happen(site.demo.testbed.machine(name));
  return console;
}

it('a restart notices a Docker that was updated after its plan', async () => {
  const restart = { kind: 'restart-peer', target: h2, reason: '' } as const;
  const console = await afterPlan(restart, 'h2', (machine) => {
    machine.system = systemByRelease['2.9.0'];
  });
  const human = { expects: ['majority'], givesUpAt: 'docker-fits' };
  await expect(run(console, restart, human)).rejects.toThrow(`Docker ${systemByRelease['2.9.0'].docker}`);
});

it('an add notices images that were deleted after its plan', async () => {
  const add = { kind: 'add-peer', target: h3, reason: '' } as const;
  const console = await afterPlan(add, 'h3', (machine) => {
    machine.wasBare = true;
    machine.images.delete('weaveworks/weaveexec:2.8.1');
  });
  const change = await begin(console, add);
  await asked(change, `pull:${h3}`);
  expect(change.snapshot().steps.map(({ id }) => id)).toContain(`copy:${h3}`);
});
