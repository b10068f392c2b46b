import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_PEER_ROWS, MAX_REPORT_BYTES } from '../../../source/base/limits.ts';
import { readSeeds } from '../../../source/findings/addresses/split.ts';
import { ipamPhase, type PeerReport } from '../../../source/weave/peer-report.ts';
import { readConnection, readReport } from '../../../source/weave/read-report.ts';
import { reportOf, traceBytes } from '../../support/cluster/traces.ts';

const healthy = traceBytes('03-primed-5of5/a-primed/h1.report.json');
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Cn}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/u;

const expectPrintable = (bytes: string): ReturnType<typeof readReport> => {
  const read = readReport(bytes);
  JSON.stringify(read, (_, value: unknown) => {
    if (typeof value === 'string') {
      expect(value).not.toMatch(UNPRINTABLE);
      expect(value.length).toBeLessThanOrEqual(4096);
    }
    return value;
  });
  return read;
};

type Path = readonly (string | number)[];
const pathOf = (text: string): Path => text.split('.').map((key) => (/^\d/.test(key) ? Number(key) : key));

/** The healthy report with another value at `Router.Peers.0.Name` or the like. */
const changed = (path: string, value: unknown): string => {
  const report: unknown = JSON.parse(healthy);
  const keys = pathOf(path);
  const last = keys.at(-1) ?? '';
  const parent = keys.slice(0, -1).reduce((at, key) => (at as never)[key], report) as Record<
    string | number,
    unknown
  >;
  parent[last] = value;
  return JSON.stringify(report);
};

describe('a report', () => {
  it('has these values', () => {
    const { ipam, peers, targets, ...report } = reportOf(healthy);
    expect(report).toMatchObject({
      ready: true,
      version: '2.8.1',
      name: '12:e0:96:5c:ff:26',
      nickname: 'h1',
      encryption: false,
    });
    expect(targets).toHaveLength(5);
    expect(ipam).toMatchObject({
      paxos: null,
      range: '10.32.0.0/12',
      rangeSize: 1048576,
      pendingAllocates: 0,
    });
    expect(ipam?.entries[0]).toEqual({
      token: '10.32.0.0',
      size: 262144,
      owner: '12:e0:96:5c:ff:26',
      nickname: 'h1',
      known: true,
      version: 0,
    });
    // A 64-bit number keeps all digits.
    expect(peers.map(({ uid }) => uid)).toContain('16360564252988692763');
  });

  it('may be short', () => {
    const report = reportOf(traceBytes('16-http/report-projection.out'));
    expect(report.peers).toContainEqual({
      name: '82:93:65:46:db:ca',
      nickname: 'h5',
      uid: null,
      links: null,
    });
    expect([report.connections.length, ipamPhase(report)]).toEqual([5, 'ready']);
  });

  it('may have text that looks like a UID', () => {
    const text = '"UID":12345678901234567890, "UID": 1}';
    expect(reportOf(changed('Router.NickName', text)).nickname).toBe(text);
  });

  it.each(['Targets', 'Connections', 'Peers'])('may have a null or no Router.%s', (field) => {
    const key = field.toLowerCase() as 'targets' | 'connections' | 'peers';
    for (const value of [null, undefined])
      expect(reportOf(changed(`Router.${field}`, value))[key]).toEqual([]);
  });

  it.each([
    ['', 'the answer is empty'],
    ['404 page not found\n', 'the answer is not JSON, or was cut short'],
    ['{}', 'JSON, but without Version, Router and IPAM'],
    ['null', 'the answer: Invalid input: expected object, received null'],
    [changed('Router.Connections.2.Address', 7), /^Router\.Connections\[2\]\.Address: /],
    [
      changed('Router.Peers.1.Connections.0.Established', 'yes'),
      /^Router\.Peers\[1\]\.Connections\[0\]\.Established: /,
    ],
    [changed('IPAM.Entries.3.Size', '4'), /^IPAM\.Entries\[3\]\.Size: /],
    [changed('Router', []), /^Router: /],
  ])('is refused with a reason: %.40s', (bytes, why) => {
    expect(readReport(bytes)).toMatchObject({ kind: 'garbled', why: expect.stringMatching(why) });
  });

  it('is refused if it was cut anywhere', () => {
    for (let end = 0; end < healthy.length; end += 7)
      expect(readReport(healthy.slice(0, end)).kind).toBe('garbled');
  });
});

describe('a hostile report', () => {
  /** Any value at one of these, and any text at one of those. */
  const paths =
    'Version Router Router.Name Router.Targets Router.Peers Router.Peers.0 Router.Peers.0.UID Router.Connections ' +
    'Router.Connections.0 IPAM IPAM.Paxos IPAM.RangeNumIPs IPAM.Entries IPAM.Entries.0 IPAM.Entries.0.Size';
  const texts =
    'Version Router.Name Router.NickName Router.Targets.0 Router.Connections.0.Info Router.Connections.4.Info ' +
    'Router.Connections.0.Address Router.Connections.0.State Router.Peers.0.UID IPAM.Range IPAM.Entries.0.Nickname';

  it('never throws, and gives only printable text', () => {
    const any = fc.oneof(fc.json({ maxDepth: 6, stringUnit: 'binary' }), fc.string({ unit: 'binary' }));
    fc.assert(fc.property(any, (bytes) => void expectPrintable(bytes)));
    fc.assert(
      fc.property(
        fc.constantFrom(...paths.split(' ')),
        fc.jsonValue({ stringUnit: 'binary' }),
        (path, value) => {
          expectPrintable(changed(path, value));
        },
      ),
    );
    const parts = '\x1b[2J|\x1b]8;;http://x\x07|\u202e|\u200b|\x9b1m|\ud800|\n|h1|(|)|, retry: '.split('|');
    fc.assert(
      fc.property(fc.constantFrom(...texts.split(' ')), fc.array(fc.constantFrom(...parts)), (path, text) => {
        expect(expectPrintable(changed(path, text.join(''))).kind).toBe('report');
      }),
    );
  });

  it.each([
    ['nested arrays', '['.repeat(2_000_000)],
    ['nested objects', '{"Router":'.repeat(500_000)],
    ['one string', JSON.stringify({ Version: '\x1b]8;;'.repeat(1_000_000), Router: {} })],
    ['keys', `{"Version":"2",${Array.from({ length: 200_000 }, (_, index) => `"k${index}":1`).join(',')}}`],
    ['UIDs', `{"Router":{"Peers":[${Array(20_000).fill('{"UID":18446744073709551615}').join(',')}]}}`],
    ['noise', '\u0000"UID":'.repeat(1_000_000)],
  ])('with megabytes of %s does not block the program', (_, bytes) => {
    expectPrintable(bytes);
  });
});

describe('the limits', () => {
  const { Router, IPAM, ...rest } = JSON.parse(healthy);
  const times = <T>(count: number, row: T): T[] => Array.from({ length: count }, () => row);

  it('leave room for 500 peers that own three ranges each', () => {
    const { Connections: _, ...peer } = Router.Peers[0];
    const bytes = JSON.stringify({
      ...rest,
      Router: {
        ...Router,
        Peers: times(500, peer),
        Connections: times(500, Router.Connections[1]),
        Targets: times(500, '10.100.100.100'),
      },
      IPAM: { ...IPAM, Entries: times(1500, IPAM.Entries[0]) },
    });
    expect(bytes.length * 2).toBeLessThan(MAX_REPORT_BYTES);
    expect(reportOf(bytes).peers).toHaveLength(500);
  });

  it.each([
    ['Router', { Targets: times(MAX_PEER_ROWS + 1, '') }],
    ['Router', { Connections: times(MAX_PEER_ROWS + 1, {}) }],
    ['Router', { Peers: times(MAX_PEER_ROWS, { Connections: times(100, {}) }) }],
    ['IPAM', { Entries: times(100_000, {}) }],
    ['IPAM', { PendingClaims: times(100_000, {}) }],
  ])('refuse a longer list in %s', (part, value) => {
    const read = readReport(JSON.stringify({ ...rest, [part]: value }));
    expect(read).toMatchObject({ kind: 'garbled', why: expect.stringMatching(/: more than \d+ rows$/) });
  });
});

describe('the phase of IPAM', () => {
  const report = reportOf(healthy);
  const entry = { token: '10.32.0.0', size: 4, owner: 'a', nickname: 'a', known: true, version: 0 };
  const paxos = { elector: true, known: 2, quorum: 3 };

  it.each<readonly [string, Partial<NonNullable<PeerReport['ipam']>> | null]>([
    ['absent', null],
    ['idle', {}],
    ['awaiting-consensus', { paxos, pendingAllocates: 1 }],
    ['priming', { paxos: { ...paxos, elector: false } }],
    ['ready', { entries: [entry], paxos }],
    ['waiting-for-space', { entries: [entry], pendingAllocates: 1 }],
    ['owners-unreachable', { entries: [{ ...entry, known: false }], pendingAllocates: 1 }],
    ['owners-unreachable', { entries: [{ ...entry, size: 0 }] }],
  ])('%s: %j', (phase, over) => {
    const ipam = over && report.ipam && { ...report.ipam, entries: [], ...over };
    expect(ipamPhase({ ...report, ipam })).toBe(phase);
  });
});

describe('a connection', () => {
  it.each([
    ['sleeve e2:cf:aa:94:b7:62(h2)', 'h2'],
    ['encrypted   fastdp e2:cf:aa:94:b7:62(h2)', 'h2'],
    ['unencrypted sleeve e2:cf:aa:94:b7:62(a (b) c)', 'a (b) c'],
    ['fastdp e2:cf:aa:94:b7:62()', ''],
    ['sleeve', undefined],
  ])('names its peer: %s', (info, nickname) => {
    const peer = nickname === undefined ? null : { name: 'e2:cf:aa:94:b7:62', nickname };
    for (const state of ['established', 'pending'])
      expect(readConnection(state, info)).toMatchObject({ peer, fault: null });
  });

  const RETRY = ', retry: 2026-11-22 12:03:23.099565686 +0000 UTC m=+43.528569712';

  it.each([
    ['ourself', 'cannot connect to ourself, retry: never'],
    ['refused', `dial tcp :0->10.0.0.2:6783: connect: connection refused${RETRY}`],
    ['no-route', `dial tcp :0->10.0.0.2:6783: connect: no route to host${RETRY}`],
    ['no-route', 'dial tcp :0->10.0.0.2:6783: connect: network is unreachable'],
    ['timeout', `dial tcp :0->10.0.0.2:6783: i/o timeout${RETRY}`],
    ['timeout', 'dial tcp 10.0.0.2:6783: connect: connection timed out'],
    [
      'reset',
      `failed to receive remote protocol header: read tcp 10.0.0.1:4: connection reset by peer${RETRY}`,
    ],
    ['reset', 'write tcp 10.0.0.1:4->10.0.0.2:6783: write: broken pipe'],
    ['reset', 'EOF'],
    [
      'seeded-apart',
      `IP allocation was seeded by different peers (received: [a(h1)], ours: [b(h2)])${RETRY}`,
    ],
    ['range-mismatch', 'Incompatible IP allocation ranges (received: 10.32.0.0/12, ours: 10.40.0.0/16)'],
    ['name-collision', 'local "X(a)" and remote "X(b)" peer names collision, retry: never'],
    ['password', `no password specified, but peer requested an encrypted connection${RETRY}`],
    ['password', `password specified, but peer requested an unencrypted connection${RETRY}`],
    ['password', 'Unable to decrypt TCP msg'],
    ['version', 'remote version range [3,4] is incompatible with ours [1,2]'],
    ['clock', 'host clock skew of 1200s exceeds 900s limit'],
    ['no-forwarders', 'no working forwarders to e2:cf:aa:94:b7:62(h2)'],
    ['duplicate', 'Multiple connections to e2:cf:aa:94:b7:62(h2) added to a(h1)'],
    [
      'ring-conflict',
      'Received update for IP range I own at 10.36.0.0 v2: incoming message says owner a v103',
    ],
    ['ring-conflict', 'Inconsistent entries for 10.36.0.0: owned by a but incoming message says b'],
    ['unresolvable', 'lookup host9 on 10.0.0.53:53: no such host'],
    ['other', 'something nobody has met'],
    [null, ''],
  ] as const)('has the fault %s: %s', (fault, info) => {
    expect(readConnection('retrying', info).fault).toBe(fault);
  });

  it('has the time of the next try, and the peer that an error names', () => {
    expect(readConnection('failed', `x${RETRY}`).retry).toBe('2026-11-22 12:03:23.099565686 +0000 UTC');
    expect(readConnection('retrying', 'x').retry).toBeNull();
    const peerIn = (info: string) => readConnection('failed', info).peer;
    expect(peerIn('no working forwarders to a:b(h2)')).toEqual({ name: 'a:b', nickname: 'h2' });
    expect(peerIn('local "X(a)" and remote "X(b)" peer names collision, retry: never')).toEqual({
      name: 'X',
      nickname: 'b',
    });
    expect(peerIn('connection refused')).toBeNull();
  });

  it('lists the seeds of another cluster', () => {
    const info =
      'IP allocation was seeded by different peers (received: [12:e0(h1) 3a:60(h3)], ours: [ba:51(h7)])';
    expect(readSeeds(info)).toEqual([
      { name: '12:e0', nickname: 'h1' },
      { name: '3a:60', nickname: 'h3' },
    ]);
    expect(readSeeds('connection refused')).toBeNull();
  });
});
