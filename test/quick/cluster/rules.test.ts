import { describe, expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { configRows } from '../../../source/cluster/describe/config-rows.ts';
import { syncSources } from '../../../source/cluster/describe/sync-sources.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { file, known, unitFacts, unknownFact } from '../../support/cluster/host-facts.ts';
import { facts, hostState, silent, told } from '../../support/cluster/host-state.ts';
import { traceReports } from '../../support/cluster/traces.ts';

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
      return hostState(id, poll, { reading: facts({ file: environment, ...host }, 1000, skew) });
    }),
    { now: 2000 },
  );

/** What the config screen says of the second peer: each difference, and each setting that is not known there. */
const saidOfSecond = (...peers: readonly Peer[]): string =>
  configRows(viewOf(...peers))
    .flatMap(({ label, value, differences, unknown }) => [
      ...differences.map(
        ({ peers: differing, text }) =>
          `${label}${differing.join() === ids[1] ? '' : ' elsewhere'}: ${text}.`,
      ),
      ...(value !== null && unknown.includes(ids[1] ?? '') ? [`${label}?`] : []),
    ])
    .join(' ');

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
  it.each<readonly [string, Peer, string]>([
    ['nothing', {}, ''],
    ['another list', { file: { peers: ids.slice(1, 2) } }, 'PEERS: lacks h1 h3.'],
    ['an entry twice', { file: { peers: [...ids, '10.77.0.11'] } }, 'PEERS: names h1 twice.'],
    ['no PEERS', { file: { peers: null } }, 'PEERS: not set.'],
    [
      'no file',
      { file: { state: 'missing', peers: null, settings: {} } },
      'PEERS: not set. Settings file: none.',
    ],
    [
      'an unreadable file',
      { file: { state: 'unreadable', peers: null, settings: {} } },
      'Password? Password in use? PEERS? Settings?',
    ],
    [
      'a hidden value',
      {
        file: { settings: { PEERS: '', WEAVE_MTU: '1400', WEAVE_X: '(removed)' }, hidden: { WEAVE_X: 'a' } },
      },
      'Settings: WEAVE_X another value (hidden), the others not set.',
    ],
    [
      'a variable of its own, which no sync would delete',
      settings({ PEERS: '', WEAVE_MTU: '1400', TZ: 'UTC' }),
      '',
    ],
    [
      'another value',
      settings({ PEERS: '', WEAVE_MTU: '1300' }),
      'Settings: WEAVE_MTU 1300, the others 1400.',
    ],
    [
      'a launch option',
      settings({ PEERS: '--no-dns', WEAVE_MTU: '1400' }),
      'Settings: launch options --no-dns, the others not set.',
    ],
    ['a password', password('x'), 'Encryption: on. Password: set, the others have none.'],
    [
      'a password that weave does not use',
      password('x', {}),
      'Password: set, the others have none. Password in use: set in the file, but weave runs without it.',
    ],
    ['another unit', unit({ digest: 'bb' }), 'Unit file: differs from the others.'],
    [
      'no unit',
      unit({ load: 'not-found', digest: null, enabled: '' }),
      'Unit file: differs from the others. Start at boot?',
    ],
    ['a disabled unit', unit({ enabled: 'disabled' }), 'Start at boot: disabled.'],
    ['an unknown unit', { host: { unit: unknownFact } }, 'Unit file? Start at boot?'],
    ['another version', { report: { version: '2.8.0' } }, 'Weave version: 2.8.0.'],
    ['a wrong clock', { skew: 75_400 }, 'Clock: 75 s ahead.'],
    ['a nearly right clock', { skew: 59_000 }, ''],
    ['other targets', { report: { targets: [] } }, 'PEERS in use: lacks h1 h3 10.77.0.14 10.77.0.15.'],
    ['no report', { report: null }, 'Weave version? IP range? Encryption? Password in use? PEERS in use?'],
  ])('of three peers, of which one has %s', (_, peer, said) => {
    expect(saidOfSecond({}, peer)).toBe(said);
  });

  it('has each value once, and says of the password only that it is set', () => {
    const rows = configRows(viewOf(password('x'), password('x'), password('x')));
    expect(Object.fromEntries(rows.map(({ label, value }) => [label, value]))).toMatchObject({
      'Weave version': '2.8.1',
      'IP range': '10.32.0.0/12',
      Encryption: 'on',
      Password: 'set',
      PEERS: ids.join(' '),
      Settings: 'WEAVE_MTU=1400 --no-restart',
    });
  });

  it('compares passwords by digest, if all hosts have one', () => {
    expect(saidOfSecond(password('x'), password('y'), password('x'))).toBe(
      'Password: another one than the others have.',
    );
    expect(saidOfSecond(password('x'), password(null), password('x'))).toBe('');
    expect(saidOfSecond(password('x'), {}, password('x'))).toContain('Password: not set.');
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
