import { expect, it } from 'vitest';
import { currentUnresolvedChecks } from '../../source/change/engine/preconditions.ts';
import { describeQuorum } from '../../source/cluster/describe/peer-status.ts';
import type { Machine } from '../../source/demo/machine/machine.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { call } from '../simulation/world/programs.ts';
import { addresses, begin } from '../support/change/change-test.ts';
import { memoryTest } from '../support/change/memory-test.ts';
import { textOf } from '../support/plans/messages.ts';

const { openSite, openConsole, drive, eventually } = memoryTest();
const [h1 = ''] = addresses(1);
const careless = { expects: ['*'], confirmsGroups: true };
const obstacles = (change: ActiveChange) =>
  currentUnresolvedChecks(change.snapshot().run)
    .map(({ because }) => textOf(because))
    .join('\n');

/** Gives its unit `ExecStartPost=weave prime`. Like `first-start.sh`, the start returns while that waits. */
function primeAtStart(machine: Machine, onStart = () => {}): void {
  const start = machine.start.bind(machine);
  machine.start = async () => {
    onStart();
    const hasStarted = await start();
    const { unit } = machine;
    machine.unit = { ...unit, active: 'activating', sub: 'start-post' };
    void Promise.resolve(call(machine, 'weave', 'prime')).then(() => {
      machine.unit = unit;
    });
    await machine.sleep(8_000);
    return hasStarted;
  };
}

const create = () => begin(openConsole(), { kind: 'bootstrap', target: null, reason: '' });

it.each([1, 3, 5])('create ends with %i hosts whose units wait for the quorum', async (peers) => {
  const { hosts, world, status } = await openSite({ scenario: 'fresh-hosts', peers });
  const times: number[] = [];
  for (const { machine } of hosts) primeAtStart(machine, () => times.push(world.now));
  await drive(await create(), careless);
  expect((await status()).code).toBe(0);
  expect(times).toHaveLength(peers);
  expect((times.at(-1) ?? 0) - (times[0] ?? 0)).toBeLessThan(20_000);
});

it.each([
  ['first', 0],
  ['second', 1],
  ['last', 2],
])('create ends if a container on the %s of three hosts asks for an address', async (_, index) => {
  const { hosts, status } = await openSite({ scenario: 'fresh-hosts', peers: 3 });
  for (const { machine } of hosts.slice(index, index + 1)) {
    const start = machine.start.bind(machine);
    machine.start = async () => {
      const hasStarted = await start();
      void call(machine, 'weave', 'prime');
      return hasStarted;
    };
  }
  await drive(await create(), careless);
  expect((await status()).code).toBe(0);
});

it('create says for whom the units wait', async () => {
  const { hosts, world } = await openSite({ scenario: 'fresh-hosts', peers: 2 });
  for (const { machine } of hosts) primeAtStart(machine, () => world.cut(['h1'], ['h2']));
  const change = await create();
  drive(change, careless).catch(() => {});
  await eventually(() =>
    expect(obstacles(change)).toMatch(/needs a quorum\. 1 more peer needed: 1 of 2 are up\. h2.* runs, but/),
  );
});

it('prime ends without a peer that is cut off, and warns of it', async () => {
  const site = await openSite({ scenario: 'idle', peers: 3 });
  site.world.cut(['h1', 'h2'], ['h3']);
  await site.pass(120_000);
  const anna = openConsole();
  await eventually(() =>
    expect(describeQuorum(anna.session.snapshot().view).text).toBe('not primed: 3 of 3 peers up, 2 linked'),
  );
  const change = await begin(anna, { kind: 'prime', target: h1, reason: '' });
  await drive(change, careless);
  expect(JSON.stringify(change.snapshot().log)).toContain('has no link to the peers that have addresses');
});
