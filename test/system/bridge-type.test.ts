import { assert, describe, expect, it } from 'vitest';
import { describeChange } from '../../source/change/describe/describe.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import { SLEEVE_MTU } from '../../source/demo/world/host.ts';
import { collectFindings } from '../../source/findings/index.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import { withGoal } from '../support/change/change-console.ts';
import { addresses, begin } from '../support/change/change-test.ts';
import { memoryTest } from '../support/change/memory-test.ts';

const [h1 = '', h2 = '', , h4 = ''] = addresses(4);
const careless = { expects: ['*'], confirmsGroups: true };
const { openSite, openConsole, drive, eventually } = memoryTest();

/** Opens a site whose kernels have no openvswitch. Its peers have started once since their boot. */
async function open(scenario: ScenarioName = 'healthy') {
  const site = await openSite({ scenario, peers: 3 });
  const { testbed } = site.demo;
  for (const host of testbed.world.hosts.values()) {
    host.defaultMtu = SLEEVE_MTU;
    Object.assign(host.path, { hasFastdp: false, mtu: SLEEVE_MTU });
  }
  return { site, testbed };
}

const run = async (request: Omit<ChangeRequest, 'reason'>) =>
  (await drive(await begin(openConsole(), { ...request, reason: '' }), careless)).how;

async function expectPlan(request: Omit<ChangeRequest, 'reason'>, text: RegExp) {
  const { session, service } = openConsole();
  await eventually(() => expect(session.snapshot().view.reports).toHaveLength(3));
  const started = service.plan(await withGoal(service, { ...request, reason: '' }));
  assert(started.ok);
  await eventually(() => {
    const { run, steps, now, log } = started.maintenance.snapshot();
    const { title, lines } = describeChange(run, steps, now, { log });
    expect([title, ...lines.map((line) => line.text)].join('\n')).toMatch(text);
  });
}

describe('without openvswitch', () => {
  it.each([
    ['restart-peer', h2, {}],
    ['restart-peer', h2, { maintenance: true }],
    ['restart-all', null, {}],
    ['restart-together', null, {}],
    ['password', null, {}],
    ['set', null, { settings: ['WEAVE_DEBUG=1'] }],
    ['set', null, { settings: ['WEAVE_MTU=1400'] }],
  ] as const)('%s %s %j is blocked', async (kind, target, args) => {
    await open();
    await expectPlan({ kind, target, args }, /blocked.*plain bridge.*set WEAVE_NO_FASTDP=1/s);
  });

  it('add is blocked while the peers ask for fast datapath', async () => {
    await open();
    await expectPlan({ kind: 'add-peer', target: h4 }, /blocked.*h4 has no openvswitch/s);
  });

  it('the advice mends the whole cluster without a reboot', async () => {
    const { testbed } = await open();
    const { session } = openConsole('ben');
    const ids = () => collectFindings(session.snapshot().view).map(({ id }) => id);
    await eventually(() => expect(ids()).toContain('bridge-type'));
    const { bootId } = testbed.machine('h2').host;
    expect(await run({ kind: 'set', target: null, args: { settings: ['WEAVE_NO_FASTDP=1'] } })).toBe(
      'finished',
    );
    await eventually(() => expect(ids()).toEqual([]));
    expect(testbed.machine('h2').host.bootId).toBe(bootId);
    await expectPlan(
      { kind: 'set', target: null, args: { unset: ['WEAVE_NO_FASTDP'] } },
      /blocked.*no openvswitch/s,
    );
  });

  it('sync warns before it takes the setting from a host', async () => {
    const { testbed } = await open();
    const { files } = testbed.machine('h2');
    files.write(hostPaths.environmentFile, `${files.read(hostPaths.environmentFile)}WEAVE_NO_FASTDP=1\n`);
    await expectPlan({ kind: 'align', target: h1 }, /another type of bridge than on h2/);
  });

  it('create gives all hosts the setting', async () => {
    const { testbed } = await open('fresh-hosts');
    expect(await run({ kind: 'bootstrap', target: null })).toBe('finished');
    expect(testbed.machine('h2').files.read(hostPaths.environmentFile)).toContain('WEAVE_NO_FASTDP="1"');
  });
});
