import { describe, expect, it } from 'vitest';
import { addressesRestored } from '../../../source/change/checks/addresses/addresses-at-restart.ts';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { describeRisks } from '../../../source/change/describe/risks.ts';
import { outagesOf, risksOf } from '../../../source/change/engine/risks.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { hostState } from '../../../source/change/saved-state.ts';
import type { Step } from '../../../source/change/steps/step.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { host } from '../../support/cluster/world.ts';
import { plainLines } from '../../support/plans/messages.ts';
import { changeOf, five, withIpam, worldAt } from '../../support/plans/steps.ts';
import { recordedWorld } from '../../support/setups/recordings.ts';

const warningsOf = (run: Run, steps: readonly Step[]) =>
  run.context ? describeRisks(run, run.context, risksOf(run, run.context, steps)) : [];

const healthy = worldAt('18-golden-add/0-before');
const [recorded] = recordedWorld('reset-at-each-start').readings.values();
const resetting = recorded?.facts ?? {};

describe('a peer that owns no addresses after its restart', () => {
  it.each([
    ['blocks the start', {}, false, 'block'],
    ['passes the start if its unit resets weave', resetting, false, 'pass'],
    ['is still warned of at the end if its unit resets weave', resetting, true, 'warn'],
  ])('%s', (_, facts, exactly, level) => {
    const context = healthy({ hosts: { h2: facts }, reports: { h2: withIpam({ entries: [] }) } });
    const saved = hostState.write({ addressCount: 65536 }, host('h2'));
    const results = runChecks([addressesRestored(host('h2'), { exactly })], { ...context, saved });
    expect(results).toMatchObject([{ level }]);
  });
});

describe('a restart of all peers together, of which one has a unit that resets weave', () => {
  const context = healthy({
    hosts: {
      h2: { ...resetting, containers: containersOf([container('db')]) },
      h4: { containers: containersOf([container('web')]) },
    },
  });
  const procedure = changeOf('restart-together', five);
  const run = { procedure, context, saved: {} } as Run;
  const steps = procedure.steps({});

  it('has a lasting outage on that peer alone', () => {
    expect(outagesOf(run, steps)).toEqual([
      { hosts: [host('h2')], lasts: 'for-good' },
      { hosts: ['h1', 'h3', 'h4', 'h5'].map(host), lasts: 6 },
    ]);
  });

  it('says which containers come back', () => {
    expect(plainLines(warningsOf(run, steps)[0] ?? '')).toEqual([
      '1 container on 10.77.0.12 loses the weave network until weave is back, and may get another address: db. 1 container on 10.77.0.14 loses the weave network for about 6 s: web.',
    ]);
  });
});

it.each([
  [
    'a container of the proxy at a reset',
    'wipe-peer',
    ['proxy'],
    'until weave is back, and may get another address',
  ],
  ['an attached one', 'wipe-peer', ['attach'], 'until attached again by hand'],
  ['both kinds', 'wipe-peer', ['proxy', 'plugin'], "until attached again, by weave's proxy or by hand"],
  ['any container at a removal', 'remove-peer', ['proxy'], 'for good'],
] as const)('says what becomes of %s', (_, kind, methods, time) => {
  const containers = containersOf(methods.map((method) => container(method, { method })));
  const procedure = changeOf(kind, five, 'h2');
  const run = { procedure, context: healthy({ hosts: { h2: { containers } } }), saved: {} } as Run;
  expect(plainLines(warningsOf(run, procedure.steps({}))[0] ?? '').join()).toContain(`network ${time}:`);
});
