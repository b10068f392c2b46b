import { describe, expect, it } from 'vitest';
import { render } from '../../../../source/base/text/render.ts';
import type { CheckRecord } from '../../../../source/change/checks/result.ts';
import { runChecks } from '../../../../source/change/checks/run-checks.ts';
import { planPage } from '../../../../source/change/describe/plan.ts';
import { runPreconditions, stepCommand } from '../../../../source/change/engine/preconditions.ts';
import { removalState, type SavedState } from '../../../../source/change/saved-state.ts';
import { captureConnectTargets, connectTargetsForPeer } from '../../../../source/change/steps/peer-lists.ts';
import { container, containersOf } from '../../../support/cluster/containers.ts';
import { leftoverFacts } from '../../../support/cluster/host-facts.ts';
import {
  factsOf,
  fileOf,
  host,
  inspectionOf,
  noContainer,
  noFile,
  notInspected,
  noUnit,
  peersLine,
  spareOf,
  stepOf,
  traced,
  tracedAll,
  unitOf,
  worldOf,
} from '../../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../../support/plans/played-change.ts';
import {
  blindTo,
  changeOf,
  five,
  including,
  issues,
  missing,
  six,
  withIpam,
  worldAt,
} from '../../../support/plans/steps.ts';

const remove = changeOf('remove-peer', six, 'h3');
const last = changeOf('remove-peer', ['h3'], 'h3');
const unknown = { known: false, because: 'nobody knows' } as const;
const rest = six.filter((name) => name !== 'h3');

const before = worldAt('19-golden-remove/1-before', six);
type Changes = NonNullable<Parameters<typeof before>[0]>;
const sixLines = Object.fromEntries(six.map((name) => [name, { file: fileOf([peersLine(...six)]) }]));
const removing = ({ hosts, ...given }: Changes = {}) =>
  before({ ...given, hosts: { ...sixLines, ...hosts } });
const h3 = (given: Parameters<typeof factsOf>[1]): Changes => ({
  hosts: { h3: { facts: factsOf('h3', given), file: fileOf([peersLine(...six)]) } },
});

const isRemoveDead = ({ because }: CheckRecord) => render(because).includes('weave-console remove-dead');

describe('before a peer is removed', () => {
  it.each<[string, string, Changes]>([
    ['the cluster is healthy', '', {}],
    [
      'the network is partitioned',
      'block no-partition',
      { reports: tracedNames('04-partition/b-85s-after') },
    ],
    [
      'the peer has no weave container',
      'block runs, unknown heir !',
      { ...h3({ container: noContainer }), reports: { h3: 'refused' } },
    ],
    [
      'the host is unreachable',
      'block runs, unknown heir !',
      { reports: { h3: 'timeout' }, hosts: { h3: notInspected('h3') } },
    ],
    ['weave times out but SSH works', 'block runs', { reports: { h3: 'timeout' } }],
    ['the peer has not reported yet', 'unknown runs', { reports: { h3: null } }],
    [
      'the peer has no connections',
      'block heir !',
      { reports: { h3: (report) => ({ ...report, connections: [] }) } },
    ],
    [
      'a container is still attached',
      'warn containers',
      { hosts: { h3: { ...sixLines.h3, containers: containersOf([container('web')]) } } },
    ],
    [
      'the attached containers are unknown',
      'warn containers',
      { hosts: { h3: { ...sixLines.h3, containers: unknown } } },
    ],
    ['the unit has Restart=always', '', h3({ unit: unitOf({ restart: 'always' }) })],
    ['the state of the unit is unknown', 'unknown restart-policy', h3({ unit: unknown })],
    ['the host has no weave unit', 'warn restart-policy', h3({ unit: noUnit })],
  ])('%s', (_, expected, given) => {
    expect(issues(remove, 'preflight', removing(given))).toEqual(including(expected));
  });

  it('remove-dead is advised only if no other peer sees it', () => {
    const silent = { h3: 'timeout' } as const;
    const blind = Object.fromEntries(rest.map((name) => [name, blindTo('h3')]));
    const advice = [silent, { ...blind, ...silent }].map((reports) => {
      const context = removing({ reports, hosts: { h3: notInspected('h3') } });
      return runPreconditions(stepOf(remove, 'preflight'), context).some(isRemoveDead);
    });
    expect(advice).toEqual([false, true]);
  });

  it('nobody can remove the last one while it is linked with a peer that no PEERS names', () => {
    for (const step of ['preflight', 'reset'])
      expect(issues(last, step, removing())).toContain('block alone !');
  });

  it('its unit is disabled', () => {
    const resetWith = (unit: Parameters<typeof unitOf>[0]) =>
      issues(remove, 'reset', removing(h3({ unit: unitOf(unit) })));
    expect(resetWith({})).toBe('block disabled');
    expect(resetWith({ enabled: 'enabled-runtime' })).toBe('block disabled');
    expect(resetWith({ enabled: 'disabled' })).toBe('');
  });
});

describe('after its reset', () => {
  const saved = { name: ['3a:60:92:67:c7:4d'], addresses: ['10.77.0.13:6783'], away: [] };
  const reset = worldAt('19-golden-remove/5-after-reset', rest);
  const old = tracedAll('19-golden-remove/1-before', ...six);
  const clean = spareOf('h3');
  const left = (leftovers: Parameters<typeof leftoverFacts>[0]) => ({
    hosts: { h3: spareOf('h3', leftoverFacts(leftovers)) },
  });

  it.each<[string, string, Changes]>([
    ['the reset was clean', '', {}],
    [
      'a peer still has its view from before the reset',
      'block handed-over, block gone',
      { reports: { h4: old[host('h4')] ?? null } },
    ],
    ['a peer has an empty ring', 'block handed-over', { reports: { h4: withIpam({ entries: [] }) } }],
    ['a peer times out', 'unknown handed-over, unknown gone', { reports: { h4: 'timeout' } }],
    [
      'the data volume is left behind',
      'block nothing-left',
      left({ container: false, volume: true, bridge: false }),
    ],
    [
      'it is unknown whether the bridge is gone',
      'unknown nothing-left',
      left({ container: false, volume: false, bridge: null }),
    ],
    [
      'the container is gone but the host is not cleaned up',
      'block nothing-left, block disabled',
      { hosts: { h3: spareOf('h3', { facts: factsOf('h3', { container: noContainer }) }) } },
    ],
  ])('the others own its addresses, and nothing is left: %s', (_, expected, { hosts, ...given }) => {
    const context = reset({ ...given, hosts: { h3: clean, ...hosts } });
    expect(missing(remove, 'reset', context, saved)).toBe(expected);
  });

  it('to reclaim its addresses is advised only if weave does not answer there', () => {
    const advice = [old[host('h3')] ?? null, null].map((own) => {
      const context = reset({
        saved,
        reports: { h3: own, h4: old[host('h4')] ?? null },
        // A later reading would show that what answers there is not weave.
        hosts: { h3: { ...clean, at: 99_000 } },
      });
      return runChecks(stepOf(remove, 'reset').postconditions, context).some(({ because }) =>
        render(because).includes('reclaim them'),
      );
    });
    expect(advice).toEqual([false, true]);
  });

  it('the others forget it, by the very strings that were noted', () => {
    const step = (noted: SavedState) => stepOf(remove, `forget:${host('h1')}`, noted);
    const forget = (noted: SavedState) => stepCommand(step(noted), removing())?.args.slice(4);
    expect(forget({ 'targets:10.77.0.11': ['host3', '10.77.0.13:6783'] })).toEqual([
      'forget',
      'host3',
      '10.77.0.13:6783',
    ]);
    expect(forget({})).toEqual(['forget', '10.77.0.13']);
    expect(forget({ 'targets:10.77.0.11': ['a&peer=b'] })).toBeUndefined();
    const named = worldOf({
      looks: tracedAll('10-remove/d-names-launched', 'h7', 'h8'),
      readings: [inspectionOf('h8', { facts: factsOf('host8.example') })],
    });
    expect(connectTargetsForPeer(named, host('h7'), host('h8'), [host('h7')])).toEqual(['host8.example']);
    const forgotten = worldAt('19-golden-remove/9-after', rest)({ saved });
    expect(missing(remove, step({}).id, forgotten)).toBe('');
    expect(missing(remove, step({}).id, reset({ saved }))).toBe('block forgotten:h1');
  });

  it.each([
    ['a first attempt that still hangs is no obstacle', 'connecting', [], ''],
    ['a repeated attempt that still hangs is no obstacle', 'retrying', [], ''],
    [
      'an attempt for another spelling of the address blocks',
      'retrying',
      ['10.77.0.13:6783'],
      'block forgotten:h1',
    ],
    ['a target for another peer is no obstacle', 'retrying', ['10.77.0.12'], ''],
    ['a target for another port of the host blocks', 'retrying', ['10.77.0.13:6790'], 'block forgotten:h1'],
    ['an attempt that weave will repeat blocks', 'failed', [], 'block forgotten:h1'],
    ['a link of a host that is back is left to the final check', 'established', [], ''],
    ['a link that a target would renew blocks', 'established', ['10.77.0.13:6783'], 'block forgotten:h1'],
  ] as const)('after weave forget, %s', (_, state, targets, expected) => {
    const address = '10.77.0.13:6783';
    const connections = [{ address, outbound: true, state, info: '', peer: null, fault: null, retry: null }];
    const context = worldOf({
      looks: { [host('h1')]: { ...traced('19-golden-remove/9-after', 'h1'), targets, connections } },
      saved: { ...saved, ...removalState.write({ endpoints: [address] }) },
    });
    expect(missing(remove, `forget:${host('h1')}`, context)).toBe(expected);
  });

  it("its address is noted with the site's port, although no peer is linked with it", () => {
    const file = fileOf([peersLine(...six), 'WEAVE_PORT=6790']);
    const onOtherPort = removing({ hosts: { h1: { file } } });
    const noted = captureConnectTargets(onOtherPort, host('h9'), [host('h1')]);
    expect(removalState.read(noted).endpoints).toContain(`${host('h9')}:6790`);
  });

  it('its file has no list of peers', () => {
    const file = (given: Parameters<typeof spareOf>[1]) =>
      missing(remove, 'retire-file', reset({ hosts: { h3: spareOf('h3', given) } }));
    expect([file({}), file({ file: fileOf([peersLine(...six)]) })]).toEqual(['', 'block file-retired']);
    expect(file({ file: { ...noFile, state: 'unreadable' } })).toBe('unknown file-retired');
    expect(file({ file: fileOf([peersLine(...six)]), origins: undefined })).toBe('unknown file-retired');
  });
});

it('removes the name by which PEERS calls the peer', () => {
  const named = { file: fileOf([`PEERS="${six.join(' ')}"`]) };
  const context = removing({ hosts: Object.fromEntries(six.map((name) => [name, named])) });
  const saved = stepOf(remove, 'preflight').saveState?.(context) ?? {};
  const command = stepCommand(stepOf(remove, `list:${host('h2')}`, saved), context);
  expect(command?.input?.reveal()).toContain('\nPEERS="h1 h2 h4 h5 h6"\n');
});

describe('as a real cluster did', () => {
  const play = () => playChange(procedureFor('remove-peer', host('h3')));

  it('verifies each step to the end', () => {
    const change = play().until('end', 'done');
    const { phases, saved } = change.snapshot().run;
    expect(phases.every(({ phase }) => phase === 'done')).toBe(true);
    const each = (what: string) => rest.map((name) => `${what}:${host(name)}`);
    expect(change.ran).toEqual(['disable', 'reset', ...each('list'), ...each('forget'), 'retire-file']);
    expect(saved).toMatchObject({
      name: ['3a:60:92:67:c7:4d'],
      word: ['h3'],
      owned: ['10.38.0.0 131072 v2'],
      list: rest.map(host),
      addresses: ['10.77.0.13:6783'],
      'targets:10.77.0.11': ['10.77.0.13'],
    });
  });

  it.each(['reset', `forget:${host('h1')}`])('fails if %s ends well and did nothing', (id) => {
    const change = play().until(id, 'running');
    const { reports } = change.fixture;
    change.ends();
    // The host is clean, and the others have heard of nothing.
    change.fixture.reports = reports;
    change.pass(100);
    expect(change.snapshot().run.phases.find(({ phase }) => phase === 'failed')).toMatchObject({
      changed: 'maybe',
    });
  });
});

function tracedNames(folder: string): Changes['reports'] {
  const reports = tracedAll(folder, ...five);
  return Object.fromEntries(five.map((name) => [name, reports[host(name)] ?? null]));
}

describe('a linked peer to which nobody can log in', () => {
  const route = `ip route add unreachable ${host('h3')}`;
  const refusal = (kind: 'remove-peer' | 'reclaim-peer', cutOn: readonly string[], isSeen: boolean) => {
    const why = { kind: 'auth', layer: 'ssh', text: 'login refused' } as const;
    const cut = cutOn.map((name) => [name, { ...sixLines[name], nullRoutes: [host('h3')] }]);
    const context = removing({
      reports: {
        ...(!isSeen && Object.fromEntries(rest.map((name) => [name, blindTo('h3')]))),
        h3: 'timeout',
      },
      hosts: { ...Object.fromEntries(cut), h3: { ...notInspected('h3'), why } },
    });
    return runPreconditions(stepOf(changeOf(kind, six, 'h3'), 'preflight'), context)
      .filter(({ check, level }) => ['dead', 'unseen', 'runs'].includes(check) && level !== 'pass')
      .flatMap(({ because, details = [] }) => [because, ...details].map((text) => render(text)))
      .join(' ');
  };

  it.each([
    ['remove gives the way', 'remove-peer', [], true, route],
    ['remove-dead gives the way', 'reclaim-peer', [], true, route],
    ['its links must end first', 'reclaim-peer', rest, true, 'Wait a minute'],
    ['remove leads on after the cut', 'remove-peer', rest, false, 'weave-console remove-dead'],
    ['one peer without the route is too many', 'reclaim-peer', rest.slice(1), false, route],
  ] as const)('%s', (_, kind, cutOn, isSeen, expected) => {
    expect(refusal(kind, cutOn, isSeen)).toContain(expected);
  });

  it('counts as dead once all peers have cut it off', () => {
    expect(refusal('reclaim-peer', rest, false)).toBe('');
  });
});

it('gives the error of a living host without SSH once', () => {
  const context = worldAt('18-golden-add/0-before')({
    hosts: { h5: notInspected('h5') },
    reports: { h5: 'timeout' },
  });
  const page = planPage(changeOf('remove-peer', five, 'h5'), context).join(' ');
  expect(page.match(/can't be reached|fix SSH first/g)).toEqual(["can't be reached", 'fix SSH first']);
});
