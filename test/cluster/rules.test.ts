import { describe, expect, it } from 'vitest';
import { buildView } from '../../source/cluster/build-view.ts';
import { configTable, syncSources } from '../../source/cluster/describe/config-table.ts';
import type { HostFacts } from '../../source/host/host-facts.ts';
import type { PeerReport } from '../../source/weave/peer-report.ts';
import { file, known } from '../support/host-mesh.ts';
import { facts, silent, told, traceReports, unitFacts, unknownFact, watch } from '../support/watches.ts';

const ids = ['10.77.0.11', '10.77.0.12', '10.77.0.13'];
const reports = [...traceReports('03-primed-5of5/a-primed').values()] as [PeerReport, PeerReport, PeerReport];

type Peer = {
  readonly report?: Partial<PeerReport> | null;
  readonly host?: Partial<HostFacts>;
  readonly file?: Partial<HostFacts['file']>;
  readonly skew?: number;
};

/** Three peers that differ only in this. */
const viewOf = (...peers: readonly Peer[]) =>
  buildView(
    'prod',
    ids.map((id, index) => {
      const { report = {}, host = {}, skew = 0, ...given } = peers[index] ?? {};
      const poll = report === null ? silent() : told({ ...(reports[index] as PeerReport), ...report });
      const environment = file(ids, { settings: { PEERS: '', WEAVE_MTU: '1400' }, ...given.file });
      return watch(id, poll, { reading: facts({ file: environment, ...host }, 1000, skew) });
    }),
    { now: 2000 },
  );

/** The cells of one peer that are not ok. */
const cellsOf = (peer: number, ...peers: readonly Peer[]): string =>
  configTable(viewOf(...peers))
    .columns.flatMap(({ title, cells }) => {
      const { state = 'ok', word = '' } = cells[peer] ?? {};
      return state === 'ok' ? [] : [state === 'unknown' ? `${title}?` : `${title}: ${word}`];
    })
    .join(', ');

const password = (digest: string | null, over: Partial<PeerReport> = { encryption: true }): Peer => ({
  file: {
    settings: { PEERS: '', WEAVE_MTU: '1400', WEAVE_PASSWORD: '(removed)' },
    passwordDigest: digest,
  },
  report: over,
});
const unit = (over: Parameters<typeof unitFacts>[0]): Peer => ({ host: { unit: known(unitFacts(over)) } });
const settings = (given: Record<string, string>): Peer => ({ file: { settings: given } });

describe('the config screen', () => {
  it.each<readonly [string, Peer, string, string]>([
    ['nothing', {}, '', ''],
    ['another list', { file: { peers: ids.slice(1, 2) } }, 'PEERS: differs', 'PEERS on h2: lacks h1 h3.'],
    [
      'an entry twice',
      { file: { peers: [...ids, '10.77.0.11'] } },
      'PEERS: differs',
      'PEERS on h2: names h1 twice.',
    ],
    ['no PEERS', { file: { peers: null } }, 'PEERS: differs', 'PEERS on h2: not set.'],
    [
      'no file',
      { file: { state: 'missing', peers: null, settings: {} } },
      'PEERS: differs',
      'PEERS on h2: not set.',
    ],
    [
      'an unreadable file',
      { file: { state: 'unreadable', peers: null, settings: {} } },
      'PEERS?, password?, variables?, in use?',
      '',
    ],
    [
      'a hidden value',
      { file: { settings: { PEERS: '', WEAVE_MTU: '1400', X: '(removed)' }, hidden: { X: 'a' } } },
      'variables: differs',
      'Settings on h2: X another value (hidden), the others not set.',
    ],
    [
      'another value',
      settings({ PEERS: '', WEAVE_MTU: '1300' }),
      'variables: differs',
      'Settings on h2: WEAVE_MTU 1300, the others 1400.',
    ],
    [
      'a launch option',
      settings({ PEERS: '--no-dns', WEAVE_MTU: '1400' }),
      'variables: differs',
      'Settings on h2: launch options --no-dns, the others not set.',
    ],
    [
      'a password',
      password('x'),
      'password: set, encryption: on',
      'WEAVE_PASSWORD on h2: set, the others have none. Encryption on h2: on, the others off.',
    ],
    [
      'a password that weave does not use',
      password('x', {}),
      'password: set, in use: not used',
      'WEAVE_PASSWORD on h2: set, the others have none. WEAVE_PASSWORD on h2: set in the file, but weave runs without it.',
    ],
    ['another unit', unit({ digest: 'bb' }), 'unit: differs', 'Unit file on h2: differs from the others.'],
    [
      'no unit',
      unit({ load: 'not-found', digest: null, enabled: '' }),
      'unit: differs, boot?',
      'Unit file on h2: differs from the others.',
    ],
    ['a disabled unit', unit({ enabled: 'disabled' }), 'boot: disabled', 'Start at boot on h2: disabled.'],
    ['an unknown unit', { host: { unit: unknownFact } }, 'unit?, boot?', ''],
    [
      'another version',
      { report: { version: '2.8.0' } },
      'version: 2.8.0',
      'Weave version on h2: 2.8.0, the others 2.8.1.',
    ],
    ['a wrong clock', { skew: 75_400 }, 'clock: +75 s', 'Clock on h2: 75 s ahead.'],
    ['a nearly right clock', { skew: 59_000 }, '', ''],
    [
      'other targets',
      { report: { targets: [] } },
      'targets: differs',
      'Peer list in use on h2: lacks h1 h3 10.77.0.14 10.77.0.15.',
    ],
    ['no report', { report: null }, 'version?, range?, encryption?, in use?, targets?', ''],
  ])('of three peers, of which one has %s', (_, peer, cells, sentences) => {
    expect([cellsOf(0, {}, peer), cellsOf(1, {}, peer)]).toEqual(['', cells]);
    expect(configTable(viewOf({}, peer)).differences.join(' ')).toBe(sentences);
  });

  it('compares passwords by digest, if all hosts have one', () => {
    expect(cellsOf(1, password('x'), password('y'), password('x'))).toBe('password: set');
    expect(cellsOf(1, password('x'), password(null), password('x'))).toBe('');
    expect(cellsOf(1, password('x'), {}, password('x'))).toContain('password: none');
  });

  it('offers the peer with the fewest differences first, to copy its files', () => {
    const sources = syncSources(
      viewOf(
        { file: { peers: ids.slice(0, 2), settings: { PEERS: '', WEAVE_MTU: '1300' } } },
        unit({ digest: 'bb' }),
      ),
    );
    expect(sources.map(({ id, differences }) => `${id} ${differences.length}`)).toEqual([
      '10.77.0.13 0',
      '10.77.0.12 1',
      '10.77.0.11 2',
    ]);
  });
});
