import { expect, it } from 'vitest';
import { checkStep } from '../../../../source/change/steps/builders.ts';
import type { BridgeFacts } from '../../../../source/host/bridge-facts.ts';
import { createStepTraffic } from '../../../../source/session/change/step-traffic.ts';
import type { PeerReport } from '../../../../source/weave/peer-report.ts';
import { pathOf, trafficTestOf } from '../../../support/cluster/containers.ts';
import { host, inspectionOf, type Look, tracedAll, worldOf } from '../../../support/cluster/world.ts';
import { five } from '../../../support/plans/recorded-changes.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

const hosts = five.map(host);
const stepOf = (id: string, mayReuse = true) =>
  checkStep({
    id,
    title: id,
    why: '',
    preconditions: [],
    action: { kind: 'check-only', traffic: { hosts, reuseFor: mayReuse ? 60_000 : undefined } },
  });

/** Five peers that have had one test. What is set in `world.path` and `world.looks` shows only once the hosts are read again. */
const afterOneTest = async (
  result = trafficTestOf(hosts),
  firstPath: Partial<BridgeFacts> = { rulesDigest: '1' },
) => {
  const { clock, advance } = fakeClock(100_000);
  const looks: Record<string, Look> = tracedAll('18-golden-add/0-before', ...five);
  const world = { looks, path: firstPath, answers: true, tests: 0 };
  const look = () => ({
    looks: { ...world.looks },
    readings: five.map((name) => inspectionOf(name, { ...pathOf(world.path) })),
  });
  let known = look();
  const traffic = createStepTraffic({
    clock,
    tester: async () => {
      world.tests += 1;
      return result;
    },
    context: () => worldOf({ now: clock.now(), ...known }),
    readingsWithPath: () => worldOf(known).readings,
    read: () => {
      known = look();
    },
    untilKnown: async () => world.answers,
    onResult: () => {},
  });
  await traffic.test(stepOf('first'));
  await advance(10_000);
  return { world, traffic, advance };
};
type Tested = Awaited<ReturnType<typeof afterOneTest>>;

const withPath =
  (path: Partial<BridgeFacts>) =>
  ({ world }: Tested) => {
    world.path = { ...world.path, ...path };
  };

const withReport =
  (edit: (report: PeerReport) => Look) =>
  ({ world }: Tested) => {
    world.looks = { ...world.looks, [host('h2')]: edit(world.looks[host('h2')] as PeerReport) };
  };

it('uses a test again whose result still holds', async () => {
  const { world, traffic } = await afterOneTest();
  await traffic.test(stepOf('final'));
  expect([world.tests, traffic.last()?.step]).toEqual([1, 'final']);
});

it.each([
  ['has begun since then', 100_000, 1],
  ['is older', 100_001, 2],
])('a step that may rely on earlier work, and whose own test %s', async (_, since, tests) => {
  const { world, traffic } = await afterOneTest();
  await traffic.test(stepOf('first', false), false, since);
  expect(world.tests).toBe(tests);
});

it.each<[string, (tested: Tested) => unknown]>([
  ['a minute has passed', ({ advance }) => advance(51_000)],
  ['a command may have changed the traffic', ({ traffic }) => traffic.invalidate()],
  ['a firewall has other rules', withPath({ rulesDigest: '2' })],
  ['the link of fast datapath is down', withPath({ downVxlan: 'vxlan-6784' })],
  ['a link is gone', withReport((report) => ({ ...report, connections: [] }))],
  ['a weave has stopped', withReport(() => 'refused')],
  ['the hosts are not read in time', ({ world }) => Object.assign(world, { answers: false })],
])('tests again if %s', async (_, happen) => {
  const tested = await afterOneTest();
  await happen(tested);
  await tested.traffic.test(stepOf('final'));
  expect(tested.world.tests).toBe(2);
});

it.each([
  ['the first test proved nothing', () => afterOneTest(trafficTestOf([])), true],
  ['the firewalls cannot be read', () => afterOneTest(undefined, { rulesDigest: undefined }), true],
  ['the step wants a test of its own', () => afterOneTest(), false],
])('tests again if %s', async (_, arrange, mayReuse) => {
  const { world, traffic } = await arrange();
  await traffic.test(stepOf('final', mayReuse));
  expect(world.tests).toBe(2);
});
