import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { stepCommand } from '../../../../source/change/engine/preconditions.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import type { Tombstone } from '../../../../source/host/tombstone.ts';
import type { PeerReport } from '../../../../source/weave/peer-report.ts';
import { container, containersOf } from '../../../support/cluster/containers.ts';
import { leftoverFacts } from '../../../support/cluster/host-facts.ts';
import {
  factsOf,
  fileOf,
  host,
  inspectionOf,
  memberFileOf,
  noContainer,
  notInspected,
  peersLine,
  stepOf,
  traced,
  unitOf,
} from '../../../support/cluster/world.ts';
import {
  blindTo,
  changeOf,
  five,
  including,
  issues,
  missing,
  worldAt,
} from '../../../support/plans/steps.ts';

const known = <T>(value: T) => ({ known: true, value }) as const;
const four = five.slice(0, 4);
const id = host('h5');
const member = changeOf('wipe-peer', five, 'h5');
const stranger = changeOf('wipe-peer', four, 'h5');

/** A real cluster in which h1 had taken over the addresses of h5, which came back with its old data. */
const [survivor, returned] = ['h1', 'h5'].map(
  (name) => traced('11-rmpeer/c-removed-peer-returned', name).ipam,
);
const ringOf = (ipam: PeerReport['ipam'] | undefined) => (report: PeerReport) => ({
  ...report,
  ipam: ipam ?? null,
});
const toFour = <T>(value: T) => Object.fromEntries(four.map((name) => [name, value]));
const healthy = worldAt('18-golden-add/0-before');
type Changes = NonNullable<Parameters<typeof healthy>[0]>;
const back = ({ reports, ...given }: Changes = {}, world = healthy): CheckContext =>
  world({ ...given, reports: { ...toFour(ringOf(survivor)), h5: ringOf(returned), ...reports } });
/** The same site, where no peer lists h5. Its own list is empty. */
const asSpare: typeof healthy = ({ reports, hosts, ...given } = {}) => {
  const own = reports?.h5;
  const recorded = traced('18-golden-add/0-before', 'h5');
  return worldAt(
    '18-golden-add/0-before',
    four,
  )({
    last: { [id]: recorded },
    ...given,
    reports: { ...reports, h5: typeof own === 'function' ? own(recorded) : (own ?? recorded) },
    hosts: { ...hosts, h5: { file: memberFileOf([]), ...hosts?.h5 } },
  });
};
const down = factsOf('h5', {
  unit: unitOf({ active: 'inactive', sub: 'dead' }),
  container: known({ status: 'exited', exitCode: 0, restartPolicy: 'no' }),
});
const stopped = ({ reports, hosts, ...given }: Changes = {}, world = healthy) =>
  back({ ...given, reports: { h5: 'refused', ...reports }, hosts: { h5: { facts: down }, ...hosts } }, world);
const clean = inspectionOf('h5', {
  facts: { ...down, container: noContainer },
  ...leftoverFacts({ container: false, volume: false, bridge: false }),
});
const name = healthy().view.peers.at(-1)?.host.lastReport?.report.name ?? '';
const mark: Tombstone = {
  name,
  address: id,
  nickname: 'h5',
  at: null,
  run: 'r0',
  executor: host('h1'),
  begun: true,
};
const marked = { h2: { facts: factsOf('h2', { reclaimed: known([mark]) }) } };
const lag = ringOf(survivor && { ...survivor, entries: survivor.entries.slice(1) });
const silent = (...names: string[]) => ({
  reports: Object.fromEntries(names.map((one) => [one, 'timeout' as const])),
});

describe('before stale data is reset', () => {
  it.each<[string, string, CheckContext]>([
    ['the peer came back after its addresses were taken over', '', back()],
    [
      'the peer has a ring that was seeded separately',
      '',
      back({
        reports: {
          ...toFour(ringOf(traced('07-stale/a', 'h1').ipam)),
          h5: ringOf(traced('07-stale/a', 'h7').ipam),
        },
      }),
    ],
    ['the cluster is healthy', 'block minority !', healthy()],
    ['the peer has no ring', 'block minority !', back({ reports: { h5: ringOf(null) } })],
    ['all other peers time out', 'block larger-part !', back(silent(...four))],
    [
      'three of the four other peers time out',
      'block larger-part !, block majority',
      back(silent('h2', 'h3', 'h4')),
    ],
    [
      'another peer has the same stale ring',
      'block others-agree !',
      back({ reports: { h4: ringOf(returned) } }),
    ],
    [
      'the other peers are partitioned',
      'block no-partition',
      back({ reports: { h1: (report) => blindTo('h2', 'h3')(ringOf(survivor)(report)) } }),
    ],
    [
      'the host is unreachable over SSH',
      'block host-reached, unknown root, unknown docker',
      back({ hosts: { h5: notInspected('h5') } }),
    ],
    [
      'the peer list names only the host itself',
      'block own-list !, block whole-list',
      back({ hosts: { h5: { file: fileOf([peersLine('h5')]) } } }),
    ],
    [
      'a container is still attached',
      'warn containers',
      back({ hosts: { h5: { containers: containersOf([container('web')]) } } }),
    ],
    // A stopped one, of which the others count on nothing, or on something.
    ['the peer is stopped and its addresses were taken over', '', stopped()],
    [
      'the peer is stopped and still owns addresses',
      'block minority !',
      healthy({ reports: { h5: 'refused' }, hosts: { h5: { facts: down } } }),
    ],
    // It may only be seconds behind, unless there is more evidence.
    ['the ring of the peer may only be lagging', 'block minority !', back({ reports: { h5: lag } })],
    [
      'the ring lags and another peer has a tombstone for it',
      '',
      back({ reports: { h5: lag }, hosts: marked }),
    ],
  ])('%s', (_, expected, context) => {
    expect(issues(member, 'preflight', context)).toEqual(including(expected));
  });

  it('a conflict or a refused link proves that the data differs for good', () => {
    const context = back({ reports: { h5: lag } });
    const conflicts = [{ kind: 'claimed', certain: true, peers: [id] }] as never;
    expect(issues(member, 'preflight', { ...context, view: { ...context.view, conflicts } })).toBe('');
    const refused = (address: string, fault: 'ring-conflict' | 'seeded-apart') => {
      const h5 = (report: PeerReport) => {
        const [row] = report.connections;
        return { ...lag(report), connections: row ? [{ ...row, fault, peer: null, address }] : [] };
      };
      return issues(member, 'preflight', back({ reports: { h5 } }));
    };
    for (const fault of ['ring-conflict', 'seeded-apart'] as const)
      expect(refused(`${host('h1')}:6783`, fault)).not.toContain('minority');
    expect(refused('10.77.0.99:6783', 'seeded-apart')).toContain('block minority !');
  });

  it('a person decides between two peers', () => {
    const two = changeOf('wipe-peer', ['h1', 'h5'], 'h5');
    const pair = worldAt('18-golden-add/0-before', ['h1', 'h5']);
    const hosts = {
      h1: { file: fileOf([peersLine('h1', 'h5')]) },
      h5: { file: fileOf([peersLine('h1', 'h5')]) },
    };
    const context = pair({ reports: { h1: ringOf(survivor), h5: ringOf(returned) }, hosts });
    expect(issues(two, 'preflight', context)).toBe('block majority');
  });

  it('no address may get lost, also if nobody knows the name of the peer', () => {
    expect(issues(stranger, 'preflight', back({}, asSpare))).toBe('');
    const owning = {
      reports: toFour(ringOf(healthy().view.peers[0]?.host.lastReport?.report.ipam)),
    };
    expect(issues(stranger, 'preflight', back(owning, asSpare))).toContain('block orphans !');
    const unseen = (report: PeerReport): PeerReport => {
      const blind = blindTo('h5')(report);
      const peers = blind.peers.map((one) => ({
        ...one,
        links: one.links?.filter(({ nickname }) => nickname !== 'h5') ?? null,
      }));
      return { ...blind, peers };
    };
    const nameless: Changes = {
      reports: { ...toFour(unseen), h5: 'refused' },
      last: {},
      hosts: { h5: { facts: { ...down, hostname: 'renamed' } } },
    };
    expect(issues(member, 'preflight', healthy(nameless))).toContain('unknown minority !');
    expect(issues(stranger, 'stop', asSpare(nameless))).toContain('warn orphans !');
  });
});

describe('while it is reset', () => {
  const saved = { away: [], word: ['h5'], [`name:${id}`]: [name] };
  const blocks = (procedure: Procedure, step: string, context: CheckContext) =>
    issues(procedure, step, context, saved);

  it('weave is down: a running one would hand its wrong data to the others', () => {
    expect(blocks(member, 'wipe', back())).toBe('block stopped !');
    expect(blocks(member, 'wipe', stopped())).toBe('');
    expect(blocks(stranger, 'wipe', stopped({}, asSpare))).toBe('block disabled');
    expect(missing(member, 'wipe', stopped(), saved)).toBe('block nothing-left');
    expect(missing(member, 'wipe', stopped({ hosts: { h5: clean } }), saved)).toBe('');
  });

  it('it starts only clean, and is done when all agree', () => {
    expect(blocks(member, 'start', stopped())).toBe('block nothing-left');
    expect(blocks(member, 'start', stopped({ hosts: { h5: clean } }))).toBe('');
    expect(missing(member, 'start', back(), saved)).toBe('block same-ring');
    expect(missing(member, 'start', back({ reports: { h5: ringOf(survivor) } }), saved)).toBe('');
  });

  it('the others lose their marks of it', () => {
    const step = `unmark:${host('h2')}`;
    expect(missing(member, step, back())).toBe('');
    expect(missing(member, step, back({ hosts: marked }))).toBe('block unmarked:h2');
    const command = stepCommand(stepOf(member, step), back({ hosts: marked }));
    expect(command?.args).toEqual(['/var/lib/weave-console', name]);
  });
});
