import { expect, it } from 'vitest';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { statusPage } from '../../../source/cli/status/page.ts';
import { describeTraffic } from '../../../source/cluster/traffic/describe.ts';
import { trafficTable } from '../../../source/cluster/traffic/table.ts';
import type { TrafficTest } from '../../../source/cluster/traffic/traffic-test.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { trafficFindings } from '../../../source/findings/json/traffic-document.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import { container, containersOf, failing, pathOf, trafficTestOf } from '../../support/cluster/containers.ts';
import { dropOf, FIREWALLD, traced } from '../../support/cluster/drops.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { traceAddress } from '../../support/cluster/traces.ts';
import { modelOf, WALL } from '../../support/screens/models.ts';
import { models } from '../../support/screens/samples.ts';
import { hostsWith, lastTest, tested } from '../../support/screens/traffic-samples.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

const h2 = traceAddress('h2');
const status = (facts: Record<string, Partial<HostFacts>>, test?: TrafficTest) => {
  const { view } = tested(modelOf(hostsWith(facts)), test);
  const clock = { ...fakeClock().clock, wall: () => WALL };
  return {
    code: statusExitCode(view, 'free'),
    text: statusPage({ view, lock: { kind: 'free' }, clock }).join('\n'),
  };
};

const firewalld = (rulesDigest: string) => ({
  h2: { ...pathOf({ unjudgedFilters: [{ kind: 'firewalld' }], rulesDigest }) },
});
const passed = lastTest(undefined, { [h2]: { rulesDigest: '1' } });
const failed = lastTest(failing('none', h2), {
  [h2]: { rulesDigest: '1', search: traced(dropOf(FIREWALLD)) },
});
const named = (address: string) => ({
  h2: {
    containers: containersOf([], {
      foreignNames: [{ owner: 'weave:extern', address, name: 'db.weave.local' }],
    }),
  },
});
const ONLY_A_TEST = 'h2 runs firewalld; only a test can tell';

it.each<[string, Parameters<typeof status>, number, string[], string[]]>([
  [
    'names a filter that it cannot judge',
    [firewalld('1')],
    0,
    ['healthy, firewall not checked', ONLY_A_TEST],
    [],
  ],
  ['trusts a test of the same rules', [firewalld('1'), passed], 0, ['Traffic proved'], [ONLY_A_TEST]],
  [
    'does not trust a stand-in',
    [firewalld('1'), lastTest(undefined, { [h2]: { rulesDigest: '1', isStandIn: true } })],
    0,
    [ONLY_A_TEST],
    [],
  ],
  [
    'calls a pass stale after the rules have changed',
    [firewalld('2'), passed],
    0,
    ['now outdated', ONLY_A_TEST],
    ['proved'],
  ],
  [
    'does not call a host proved that is cut off now',
    [{ h2: { ...pathOf({ bridge: known({ state: 'down', mtu: 65_535 }) }) } }, passed],
    3,
    ['cut off', 'now outdated'],
    ['proved'],
  ],
  ['repeats the finding of a failed test', [firewalld('1'), failed], 3, ['cut off', 'firewall-cmd'], []],
  [
    'asks for a new test after a repair',
    [firewalld('2'), failed],
    3,
    ['The last traffic test failed'],
    ['cut off', 'firewall-cmd'],
  ],
  ['finds a dead name', [named('10.32.9.9')], 3, ['weave dns-remove 10.32.9.9 -h db.weave.local'], []],
  ['leaves the name of an outside service alone', [named('192.168.0.9')], 0, [], ['dns-remove']],
  [
    'leaves a name for a container on another host alone',
    [
      {
        ...named('10.32.9.9'),
        h3: { containers: containersOf([container('db', { addresses: ['10.32.9.9/12'] })]) },
      },
    ],
    0,
    [],
    ['dns-remove'],
  ],
  [
    'calls no name dead while a host hides its containers',
    [{ ...named('10.32.9.9'), h3: { containers: { known: false, because: 'no' } } }],
    8,
    ['Not checked on h3: containers'],
    ['dns-remove'],
  ],
])('status %s', (_, given, code, says, omits) => {
  const result = status(...given);
  expect([
    result.code,
    says.filter((words) => !result.text.includes(words)),
    omits.filter((words) => result.text.includes(words)),
  ]).toEqual([code, [], []]);
});

it.each([
  ['packets are lost', failed, 'traffic fails'],
  ['only lookups fail', lastTest(undefined, { [h2]: { dns: 'silent' } }), 'lookups fail'],
  [
    'only single containers fail',
    lastTest(undefined, { [h2]: { faults: ['containers'] } }),
    'containers are cut off',
  ],
])('the headline of a test in which %s', (_, test, text) => {
  expect(describeTraffic(test).text).toBe(text);
});

it('a partition is one finding, also after a test', () => {
  const { view } = models.partition();
  const side = (id: string) => view.quorum.mesh.cliques[0]?.includes(id);
  const traffic = trafficTestOf(
    view.peers.map(({ id }) => id),
    (from, to) => (side(from) === side(to) ? undefined : 'none'),
  );
  const keys = collectFindings(view).map(({ key }) => key);
  expect(
    [collectFindings({ ...view, traffic }), trafficFindings(view, traffic)].map((some) =>
      some.map(({ key }) => key),
    ),
  ).toEqual([keys, keys]);
});

it('a matrix of 30 hosts has column labels', () => {
  const ids = Array.from({ length: 30 }, (_, at) => `web-${at + 1}.prod`);
  const { rows, headings } = trafficTable(trafficTestOf(ids), (id) => id, 80);
  expect(rows.slice(0, headings).map((row) => row[1]?.text)).toEqual([
    '---------111111111122222222223',
    '123456789012345678901234567890',
  ]);
});
