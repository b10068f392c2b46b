import { describe, expect, it } from 'vitest';
import { msg } from '../../../source/base/text/message.ts';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { unpassedNote } from '../../../source/change/describe/task-outcome.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import type { Procedure } from '../../../source/change/procedure.ts';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { changeState, endState, type SavedState } from '../../../source/change/saved-state.ts';
import { trafficOf } from '../../../source/change/steps/step.ts';
import type { Task } from '../../../source/change/tasks/tasks.ts';
import type { LinkFault } from '../../../source/cluster/link-states.ts';
import type { TrafficTest } from '../../../source/cluster/traffic/traffic-test.ts';
import type { Container, HostContainers } from '../../../source/host/containers.ts';
import { container, containersOf, failing, trafficTestOf } from '../../support/cluster/containers.ts';
import { host, stepOf } from '../../support/cluster/world.ts';
import { plainLines } from '../../support/plans/messages.ts';
import { changeOf, five, maintenanceOf, six, worldAt } from '../../support/plans/steps.ts';
import { recordedWorld } from '../../support/setups/recordings.ts';

const healthy = worldAt('18-golden-add/0-before');
const ids = five.map(host);
const [H2, H4, H5] = [host('h2'), host('h4'), host('h5')];
const restart = maintenanceOf(five, 'h2');
const named = (text: string) => text.replaceAll(/10\.77\.0\.1(\d)/g, 'h$1');

const tested = (test: TrafficTest, saved: SavedState = {}, context = healthy()): CheckContext => ({
  ...context,
  saved,
  traffic: { step: '', at: 0, test },
});

/** The level and the sentence of one check of a step. */
const said = (step: string, check: string, context: CheckContext, procedure = restart) => {
  const [result] = runChecks(
    stepOf(procedure, step, context.saved).preconditions.filter(({ id }) => id === check),
    context,
  );
  return named(plainLines(msg`${result?.level}: ${result?.because}`, ...(result?.details ?? [])).join('\n'));
};

it.each<[ChangeKind, string | null, string]>([
  ['restart-peer', 'h2', 'preflight > traffic, start > traffic:h2, traffic:h2 > summary'],
  ['add-peer', 'h6', 'preflight > traffic, prime > traffic:h6, connect:h2 > summary'],
  [
    'upgrade',
    null,
    'preflight > traffic, start:h1 > traffic:h1, trial > stop:h2, start:h2 > traffic:h2, traffic:h2 > summary',
  ],
  ['remove-peer', 'h2', 'preflight > traffic, disable > reset, retire-backups > summary'],
  ['prime', 'h1', ''],
])('tests traffic in %s', (kind, target, expected) => {
  const steps = changeOf(kind, ['h1', 'h2'], target).steps({});
  expect(
    named(steps.flatMap((one, at) => (trafficOf(one) ? `${steps[at - 1]?.id} > ${one.id}` : [])).join(', ')),
  ).toBe(expected);
});

describe('traffic', () => {
  const fine = trafficTestOf(ids);
  const cutOff = trafficTestOf(ids, failing('none', H2));
  const small = trafficTestOf(ids, failing('no-large', H2));
  const untested = trafficTestOf(ids, failing('unknown', H2), {
    [H2]: { notTested: 'it needs root', dns: 'unknown' },
  });
  const noDns = trafficTestOf(ids, undefined, { [H2]: { dns: 'silent' } });
  const noBridge = trafficTestOf(ids, failing('unknown', H2), {
    [H2]: { notTested: 'it has no bridge', dns: 'unknown', faults: ['bridge'] },
  });
  const baseline = (test: TrafficTest) => stepOf(restart, 'traffic').saveState?.(tested(test)) ?? {};

  it('that fails before the change only warns', () => {
    expect(said('traffic', 'traffic-before', tested(cutOff))).toBe(
      "warn: Traffic was already failing before this change. Containers on h2 can't reach other hosts. For the cause, run: weave-console traffic",
    );
  });

  it.each([
    ['works as before', fine, fine, 'pass'],
    ['is mended', cutOff, fine, 'pass'],
    ['does not come back', fine, cutOff, 'block'],
    ['loses large packets now', fine, small, 'block'],
    ['fails as before', cutOff, cutOff, 'unchecked'],
    ['fails less than before', cutOff, small, 'unchecked'],
    ['fails more than before', small, cutOff, 'block'],
    [
      'fails elsewhere than before',
      trafficTestOf(ids, failing('none', H4, H5)),
      trafficTestOf(ids, failing('none', H2, H5)),
      'block',
    ],
    [
      'has one container cut off, which only warns',
      fine,
      trafficTestOf(ids, undefined, { [H2]: { faults: ['containers'] } }),
      'unchecked',
    ],
    [
      'fails, and only had a nearly full conntrack table before',
      trafficTestOf(ids, undefined, { [H2]: { faults: ['conntrack'] } }),
      cutOff,
      'block',
    ],
    [
      'loses large packets, and only had another MTU before',
      trafficTestOf(ids, undefined, { [H2]: { faults: ['mtu'] } }),
      small,
      'block',
    ],
    ['has lost DNS', fine, noDns, 'block'],
    ['lacks DNS as before', noDns, noDns, 'unchecked'],
    ['has lost the bridge', fine, noBridge, 'block'],
    ['lacks the bridge as before', noBridge, noBridge, 'unchecked'],
    ["can't be tested any more", fine, untested, 'unknown'],
    ["can't be tested, as before", untested, untested, 'unchecked'],
    ['fails, and was not known before', untested, cutOff, 'block'],
    [
      'fails on a peer that was stopped before',
      trafficTestOf(ids.filter((id) => id !== H2)),
      cutOff,
      'block',
    ],
  ])('after a start %s', (_, before, after, level) => {
    for (const step of [`traffic:${H2}`, 'summary'])
      expect(said(step, 'traffic', tested(after, baseline(before)))).toMatch(new RegExp(`^${level}:`));
  });

  it.each([
    ['passes', fine, 'pass: Containers can reach other hosts'],
    ['fails', cutOff, 'unchecked: Traffic is no worse than before the change, apart from that of h2.'],
    [
      'is not known',
      untested,
      'unchecked: Traffic is no worse than before the change, apart from that of h2.',
    ],
    ['passes while others fail', trafficTestOf(ids, failing('none', H4, H5)), 'block: '],
  ])('of a host that was left out never blocks by itself, if it %s', (_, test, expected) => {
    const saved = changeState.write({ absentPeers: [H2], leftOutHosts: [H2] });
    expect(said('summary', 'traffic', tested(test, saved))).toContain(expected);
  });

  it.each([
    ['fails as before', cutOff, 'still fails'],
    ['is mended', fine, null],
  ])('that %s after a start has its note in the checklist', (_, after, expected) => {
    const step = stepOf(restart, `traffic:${H2}`);
    const saved = step.saveState?.(tested(after, baseline(cutOff))) ?? {};
    const run: Partial<Run> = { saved, acknowledged: new Map(), overridden: new Map() };
    const task: Partial<Task> = { steps: [step], phase: 'done' };
    expect(unpassedNote(run as Run, task as Task)).toBe(expected);
  });

  it.each([
    ['works', fine, [], []],
    ['still fails', cutOff, [expect.stringContaining("can't reach other hosts")], []],
    ['is not known', untested, [], [`The traffic of ${H2} is not known: it needs root.`]],
  ])('is left for the end of the change if it %s', (_, test, trafficFaults, untested) => {
    const saved = stepOf(restart, 'summary').saveState?.(tested(test, baseline(test))) ?? {};
    expect(endState.read(saved)).toEqual({
      trafficFaults,
      untested,
      lostContainers: [],
      gaps: [],
      unproved: test === fine ? [] : [expect.any(String)],
    });
  });

  it('is not all that counts on a new host, whose container may be off the new bridge', () => {
    const stray = container('p6', { method: 'plugin', brokenLink: { name: 'vethwl1', fault: 'off-bridge' } });
    const joined = worldAt(
      '19-golden-remove/1-before',
      six,
    )({ hosts: { h6: { containers: containersOf([stray]) } } });
    const saved = stepOf(changeOf('add-peer', five, 'h6'), 'summary').saveState?.(tested(fine, {}, joined));
    expect(endState.read(saved ?? {}).lostContainers?.join('\n')).toMatch(
      /^p6 on \S+ is cut off from weave\. To mend that, run there:\s+docker restart p6$/,
    );
  });

  it('is not proved by a test that passes during an address conflict', () => {
    const context = tested(fine, baseline(fine));
    const view = { ...context.view, faults: [{ fault: 'ring-conflict' } as LinkFault] };
    const saved = stepOf(restart, 'summary').saveState?.({ ...context, view }) ?? {};
    expect(endState.read(saved).unproved).toEqual([expect.stringContaining('the same address')]);
  });
});

describe('containers', () => {
  const c = container('c');
  const n = container('n', { restartPolicy: 'no' });
  const m = container('m', { method: 'attach' });
  const p = container('p', { method: 'plugin' });
  const on = (attached: readonly Container[], over?: Partial<HostContainers>) => ({
    containers: containersOf(attached, over),
  });

  const occupied = healthy({ hosts: { h2: on([c, n, m, p]), h4: on([container('web')]) } });

  it.each<[string, Procedure, string]>([
    [
      'a maintenance of all',
      maintenanceOf(five, null),
      "warn: If you reboot h2, 3 containers won't come back without help: n (restart policy no), m (attached by hand), p (on --net weave).",
    ],
    [
      'a maintenance that all survive',
      maintenanceOf(five, 'h4'),
      'pass: Each container on h4 comes back by itself, or this change can bring it back',
    ],
    ['a restart', changeOf('restart-peer', five, 'h2'), 'pass: No container on h2 needs help to come back'],
    ['an upgrade', changeOf('upgrade', five), 'pass: No container on h1 h2 h3 h4 h5 needs help to come back'],
    [
      'a removal',
      changeOf('remove-peer', five, 'h2'),
      "warn: When weave is reset, 4 containers on h2 will lose the weave network: c n m p. Start them on another host first. A fixed address can move only after the reset. A container of weave's proxy can't start again afterwards, even if you stop it now, and must be recreated: c n.",
    ],
  ])('get a warning only if they need help after %s', (_, change, expected) => {
    expect(said('preflight', 'containers', occupied, change)).toBe(expected);
  });

  it('are not promised back by a unit that resets weave', () => {
    const [resetting] = recordedWorld('reset-at-each-start').readings.values();
    const context = healthy({ hosts: { h2: { ...resetting?.facts, ...on([c]) } } });
    expect(said('preflight', 'containers', context)).toBe(
      "warn: When the unit resets weave at its restart, 1 container on h2 will lose the weave network: c. Only those of weave's proxy get it back. Start each on another host first. A container of weave's proxy can't start again afterwards, even if you stop it now, and must be recreated: c.",
    );
  });

  it.each([
    ['some', [c.id], /must be recreated: n\.$/],
    ['all', [c.id, n.id], /another host first\.$/],
  ])(
    'need not be recreated after a reset if they mount the entry point by name: %s',
    (_, resetProofIds, end) => {
      const context = healthy({ hosts: { h2: on([c, n], { resetProofIds }) } });
      expect(said('preflight', 'containers', context, changeOf('remove-peer', five, 'h2'))).toMatch(end);
    },
  );

  it.each([
    [
      'are named if they are stopped, and a reset breaks them',
      [],
      /^warn: These stopped .* on h2 can never start again after the reset: c\./,
    ],
    ['are not named if they are stopped, and outlive a reset', [c.id], /^pass/],
  ])('%s', (_, resetProofIds, text) => {
    const stopped = {
      stoppedProxyIds: [c.id],
      unattached: [{ ...c, state: 'stopped' as const }],
      resetProofIds,
    };
    const context = healthy({ hosts: { h2: on([], stopped) } });
    expect(said('preflight', 'containers', context, changeOf('remove-peer', five, 'h2'))).toMatch(text);
  });

  it('are counted first, however many there are', () => {
    const many = Array.from({ length: 1024 }, (_, at) => container(`c${at}`, { method: 'attach' }));
    expect(
      said(
        'preflight',
        'containers',
        healthy({ hosts: { h2: on(many, { unlisted: 48_976 }) } }),
        changeOf('remove-peer', five, 'h2'),
      ),
    ).toBe(
      'warn: When weave is reset, 50,000 containers on h2 will lose the weave network: c0 c1 c2 c3 c4 and 49,995 more. Start them on another host first. A fixed address can move only after the reset.',
    );
  });
});
