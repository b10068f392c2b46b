import { dirname } from 'node:path';
import { afterAll, assert, beforeAll, expect, it, vi } from 'vitest';
import { planChange } from '../../source/change/planning.ts';
import { type Connections, connect } from '../../source/cli/cluster/connect.ts';
import { type DemoCluster, startDemo } from '../../source/demo/cluster.ts';
import { systemClock } from '../../source/disk/clock.ts';
import type { RemoteShell } from '../../source/ports.ts';
import { isBorrowing } from '../../source/remote/read-host.ts';
import { pollOnce } from '../../source/session/polling/poll-once.ts';
import { createHostReader, createPlanReader } from '../../source/session/read-host.ts';
import { inventoryAt } from '../support/change/change-console.ts';
import { addresses } from '../support/change/change-test.ts';

// The hosts run the real probe for a plan to restart h2, of which h1 is a bystander.

const [h1 = '', h2 = ''] = addresses(2);
let demo: DemoCluster;
let connections: Connections;

beforeAll(async () => {
  demo = await startDemo({ scenario: 'healthy', peers: 2, containers: 2, seed: 7, speed: 10 });
  vi.stubEnv('XDG_STATE_HOME', dirname(demo.configFile));
  connections = await connect(inventoryAt(demo.configFile));
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await connections.parts.close();
  await demo.stop();
});

/** Polls the hosts, and opens the plan `age` ms later. `probes` tells of each of its probes how much it has read. */
async function openPlan(age = 0) {
  const { parts, read } = connections;
  const view = await pollOnce(parts, [h1, h2]);
  const procedure = planChange('restart-peer', h2, { inventory: parts.inventory, view });
  assert(typeof procedure !== 'string');
  const probes: string[] = [];
  const shellOf = (host: string): RemoteShell => ({
    read: (command, options) => {
      probes.push(isBorrowing(command) ? 'part' : 'whole');
      return read(host).read(command, options);
    },
  });
  const clock = { ...systemClock, now: () => (view.peers[0]?.host.reading?.at ?? 0) + age };
  const forPlan = createPlanReader(procedure, shellOf, clock);
  const whole = createHostReader(procedure, read, clock);
  return {
    probes,
    read: (host: string) => forPlan(host, { view }),
    readWhole: (host: string) => whole(host, { view }),
  };
}

it('a plan that borrows knows all that a whole reading tells', async () => {
  const { probes, read, readWhole } = await openPlan();
  const [borrowed, whole] = [await read(h1), await readWhole(h1)];
  assert(borrowed.kind === 'facts' && whole.kind === 'facts');
  expect(probes).toEqual(['part']);
  expect(borrowed.facts.containers).toMatchObject({ value: { attached: [{}, {}] } });
  expect({ ...borrowed.facts, clock: null }).toEqual({ ...whole.facts, clock: null });
});

it.each([
  { name: 'a host of which it needs more', hosts: [h2], age: 0, expected: ['whole'] },
  { name: 'a host that polling has read a while ago', hosts: [h1], age: 300_000, expected: ['whole'] },
  { name: 'a host the second time', hosts: [h1, h1], age: 0, expected: ['part', 'whole'] },
])('a plan reads all of $name', async ({ hosts, age, expected }) => {
  const { probes, read } = await openPlan(age);
  for (const host of hosts) await read(host);
  expect(probes).toEqual(expected);
});

it('a plan reads all of a host whose weave has stopped since', async () => {
  const { probes, read } = await openPlan();
  await demo.testbed.machine('h1').stop();
  await read(h1);
  expect(probes).toEqual(['part', 'whole']);
});
