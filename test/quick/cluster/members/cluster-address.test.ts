import { describe, expect, it } from 'vitest';
import { joinCluster } from '../../../../source/change/steps/join.ts';
import { buildView } from '../../../../source/cluster/build-view.ts';
import type { PeerView } from '../../../../source/cluster/cluster-view.ts';
import { locateHosts } from '../../../../source/cluster/identity/locate-hosts.ts';
import { findAddressIn, findClusterAddress } from '../../../../source/cluster/members/cluster-address.ts';
import { chooseNewEntry, listEntryFor } from '../../../../source/cluster/members/list-entries.ts';
import { knownIfParsed } from '../../../../source/host/facts/known.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import { withNewPeer } from '../../../../source/host/inventory.ts';
import { readOwnAddresses } from '../../../../source/host/own-addresses.ts';
import { ProbeFields } from '../../../../source/host/probe-fields.ts';
import { hostsAsRecorded } from '../../../../source/session/change/recorded-names.ts';
import { bareHost, file, hostFacts } from '../../../support/cluster/host-facts.ts';
import { down, facts, hostState, silent } from '../../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { all, hosts } from '../../../support/cluster/mesh.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';

const read = (...lines: string[]) =>
  readOwnAddresses(new ProbeFields(lines.map((line) => `= address ${line}`)));
const owning = (cidrs: string) =>
  read(...cidrs.split(' ').map((cidr) => `2: eth0    inet ${cidr} scope global eth0`));

/** Sites of three peers whose PEERS is 10.0.0.1 to 10.0.0.3. `N` is the number of a peer. */
const sites = {
  'one network': { login: '10.0.0.N', own: '10.0.0.N/24' },
  'two networks': { login: '192.168.0.N', own: '192.168.0.N/24 10.0.0.N/24' },
  'public logins by NAT': { login: '203.0.113.N', own: '10.0.0.N/24' },
  'single addresses': { login: '203.0.113.N', own: '203.0.113.N/32 10.0.0.N/32' },
  'PEERS behind a NAT': { login: '10.0.0.N', own: '192.168.0.N/24' },
};

const peersOf = (site: keyof typeof sites) => {
  const of = (text: string, at: number) => text.replaceAll('N', String(at + 1));
  const own = Object.fromEntries(
    [0, 1, 2].map((at) => [at, { addresses: knownIfParsed(owning(of(sites[site].own, at))) }]),
  );
  return hosts(3, own).map((host, at) => ({
    ...host,
    peer: { ...host.peer, host: of(sites[site].login, at) },
  }));
};

const withNewHost = (site: keyof typeof sites, named: string, own: string | null, host = named) => {
  const reading = facts({
    ...bareHost,
    hostname: 'new',
    file: file(null),
    addresses: knownIfParsed(own ? owning(own) : undefined),
  });
  const peer = inventoryPeer({ address: named, host });
  const spare = hostState(named, down, {
    peer,
    reading,
    lastReading: reading.kind === 'facts' ? reading : null,
  });
  return { peer, view: buildView('prod', [...peersOf(site), spare], { now: 1000 }) };
};

it('reads the addresses at which other hosts may reach a host', () => {
  expect(
    read(
      '1: lo    inet 127.0.0.1/8 scope host lo',
      '2: ens5    inet 10.0.3.7/20 metric 100 brd 10.0.15.255 scope global dynamic ens5',
      '3: docker0    inet 172.17.0.1/16 brd 172.17.255.255 scope global docker0',
      '4: br-0123456789ab    inet 172.18.0.1/16 scope global br-0123456789ab',
      '5: weave    inet 10.32.0.1/12 scope global weave',
      '6: tun0    inet 10.8.0.6 peer 10.8.0.5/32 scope global tun0',
      '7: eth1    inet 169.254.3.3/16 scope link eth1',
      '8: eth2    inet 300.1.1.1/8 scope global eth2',
    ),
  ).toEqual([
    { ip: '10.0.3.7', subnet: '10.0.0.0/20' },
    { ip: '10.8.0.6', subnet: '10.8.0.6/32' },
  ]);
  expect(read()).toBeUndefined();
});

describe('the address of a new host in the cluster', () => {
  it.each([
    ['is the one that was named', 'one network', '10.0.0.9', '10.0.0.9/24 10.0.0.99/24', '10.0.0.9'],
    ['is the named one in a routed subnet', 'one network', '10.0.5.9', '10.0.5.9/24 10.9.0.9/24', '10.0.5.9'],
    ['is the private one', 'two networks', '192.168.0.9', '192.168.0.9/24 10.0.0.9/24', '10.0.0.9'],
    [
      'is the private one in another rack',
      'two networks',
      '192.168.0.9',
      '192.168.0.9/24 10.0.5.9/24',
      '10.0.5.9',
    ],
    ['is never the login address', 'two networks', '192.168.0.9', '192.168.0.9/24', 'none'],
    ['is not guessed among two', 'two networks', '192.168.0.9', '10.0.0.9/24 10.0.0.99/24', 'several'],
    [
      'is not guessed if both networks are routed',
      'two networks',
      '192.168.5.9',
      '192.168.5.9/24 10.0.5.9/24',
      'several',
    ],
    ['is not known without a list of addresses', 'two networks', '192.168.0.9', null, 'unknown'],
    ['needs no list of addresses', 'one network', '10.0.0.9', null, 'as-named'],
    ['is the only one, in another zone', 'public logins by NAT', '203.0.113.9', '10.0.5.9/24', '10.0.5.9'],
    [
      'is the private one',
      'single addresses',
      '203.0.113.9',
      '203.0.113.9/32 10.0.0.9/32 100.64.0.9/32',
      '10.0.0.9',
    ],
    ['is never the public one', 'single addresses', '203.0.113.9', '203.0.113.9/32', 'none'],
    ['stays as it was named', 'PEERS behind a NAT', '10.0.0.9', '192.168.0.9/24', 'as-named'],
  ] as const)('%s, with %s', (_, site, named, own, expected) => {
    const { view, peer } = withNewHost(site, named, own);
    const found = findClusterAddress(view, peer);
    expect(found.kind === 'found' ? found.ip : found.kind).toBe(expected);
  });

  it('is the private one of a running peer that no PEERS lists', () => {
    const { view, peer } = withNewHost('two networks', '192.168.0.9', '192.168.0.9/24 10.0.0.9/24');
    const rows = view.outside.map((host) => ({ ...view.peers[0], id: peer.address, host }) as PeerView);
    const withRow = { ...view, peers: [...view.peers, ...rows], outside: [] };
    expect(findClusterAddress(withRow, peer)).toEqual({ kind: 'found', ip: '10.0.0.9' });
  });

  it('is that of the config, if the config has both', () => {
    const { view, peer } = withNewHost('two networks', '10.7.0.9', '10.0.0.9/24', '192.168.0.9');
    expect(findClusterAddress(view, peer)).toEqual({ kind: 'as-named' });
  });

  it.each([
    ['the one from which it sends to the peers', '10.9.0.9', { kind: 'found', ip: '10.9.0.9' }],
    ['none if it would send to them from its public address', '203.0.113.9', { kind: 'none' }],
  ])('with /32 addresses is %s', (_, source, expected) => {
    const { view, peer } = withNewHost(
      'single addresses',
      '203.0.113.9',
      '203.0.113.9/32 10.8.0.9/32 10.9.0.9/32',
    );
    const own = hostFacts({ routeSources: new Map([['10.0.0.1', source]]) });
    expect(findClusterAddress(view, peer, { members: [], own })).toMatchObject(expected);
  });

  it.each([
    [
      'must be given if the host was named by its inner address',
      '192.168.0.9',
      '192.168.0.9/24',
      'behind-nat',
    ],
    ['is the outer address by which it was named', '10.0.0.9', '192.168.0.9/24', 'as-named'],
    ['is a public address of its own', '198.51.100.9', '198.51.100.9/24', 'as-named'],
  ])('behind a NAT %s', (_, named, own, kind) => {
    const { view, peer } = withNewHost('PEERS behind a NAT', named, own);
    expect(findClusterAddress(view, peer).kind).toBe(kind);
  });

  it('is the one in the network that a person names', () => {
    const { view } = withNewHost('two networks', 'new', '192.168.5.9/24 10.0.5.9/24');
    expect(findAddressIn('10.0.0.0/16', view, 'new')).toEqual({ kind: 'found', ip: '10.0.5.9' });
    expect(findAddressIn('10.1.0.0/16', view, 'new')).toEqual({ kind: 'none', networks: ['10.1.0.0/16'] });
  });

  it.each([
    ['replaces a name that leads the peers to the login address', '192.168.0.9', '10.0.0.9'],
    ['leaves a name that leads the peers to it', '10.0.0.9', 'new'],
  ])('%s', (_, resolvedTo, entry) => {
    const { view, peer } = withNewHost('two networks', 'new', '192.168.0.9/24 10.0.0.9/24');
    const members = [hostFacts({ file: file(all(3), { resolved: { new: resolvedTo } }) })];
    expect(
      chooseNewEntry(view, peer, null, members, findClusterAddress(view, peer, { members, own: null })),
    ).toBe(entry);
  });
});

describe('a peer with two networks that no list has', () => {
  const withList = (list: string[], count: number) =>
    peersOf('two networks')
      .slice(0, count)
      .map((host, at): HostState => {
        const reading = { ...host.lastReading, facts: { ...host.lastReading?.facts, file: file(list) } };
        const peer = inventoryPeer({ address: `192.168.0.${at + 1}` });
        return { ...host, peer, reading, lastReading: reading } as HostState;
      });

  it("is listed on the peers' network", () => {
    const view = buildView('prod', withList(['10.0.0.1'], 3), { now: 1000 });
    expect(listEntryFor(view, '192.168.0.2')).toBe('10.0.0.2');
  });

  it('leaves the choice of the network to a person if it is alone, and follows that choice', () => {
    const spare = withNewHost('two networks', '192.168.0.9', '192.168.0.9/24 10.0.0.9/24');
    const view = buildView('prod', [...withList([], 1), ...spare.view.outside], { now: 1000 });
    expect(findClusterAddress(view, spare.peer)).toEqual({
      kind: 'several',
      ips: ['192.168.0.9', '10.0.0.9'],
    });
    const joining = joinCluster({
      run: 'run',
      members: view.peers.map(({ host }) => host.peer),
      newHosts: [spare.peer],
      addressChoice: { addresses: ['10.0.0.9'] },
    });
    const saved = joining.saveState({ now: 1000, view, readings: new Map(), saved: {} });
    expect(saved).toMatchObject({ list: ['10.0.0.1', '10.0.0.9'] });
  });
});

it.each([
  [
    'is found if all peers have the same number in both networks',
    ['192.168.0.1', '192.168.0.2'],
    '192.168.0.3',
  ],
  ['is not guessed if one peer is numbered differently', ['192.168.0.1', '192.168.0.7'], null],
  ['is not guessed from a single peer', ['192.168.0.1'], null],
])('a peer that is down, and known only by its login address, %s', (_, logins, expected) => {
  const up = logins.map((address, at) => ({
    ...(peersOf('two networks')[at] as HostState),
    peer: inventoryPeer({ address }),
  }));
  expect(locateHosts({ hosts: [...up, hostState('192.168.0.3', silent())] }).hostOf('10.0.0.3')).toBe(
    expected,
  );
});

it('a peer that is down is also found by its number if PEERS has names', () => {
  const resolved = { db1: '10.0.0.1', db2: '10.0.0.2', db3: '10.0.0.3' };
  const up = [1, 2].map((number) => {
    const reading = facts(
      hostFacts({
        file: { ...file(['db1', 'db2', 'db3']), resolved },
        addresses: knownIfParsed(owning(`192.168.0.${number}/24 10.0.0.${number}/24`)),
      }),
    );
    return hostState(`192.168.0.${number}`, down, {
      reading,
      lastReading: reading.kind === 'facts' ? reading : null,
    });
  });
  expect(locateHosts({ hosts: [...up, hostState('192.168.0.3', silent())] }).hostOf('db3')).toBe(
    '192.168.0.3',
  );
});

it.each([
  ['a new host gets both addresses', [], [{ address: '10.0.0.9', host: 'new' }]],
  [
    'a spare keeps its settings',
    [{ address: 'new', port: 2222 }],
    [{ address: '10.0.0.9', host: 'new', port: 2222 }],
  ],
  [
    'an earlier host at that address goes',
    [{ address: '10.0.0.9', host: 'old' }],
    [{ address: '10.0.0.9', host: 'new' }],
  ],
])('in the config, %s', (_, before, after) => {
  expect(withNewPeer<{ address: string }>(before, { address: 'new' }, '10.0.0.9')).toEqual(after);
});

describe('a change that is resumed', () => {
  const adding = {
    procedure: 'add-peer',
    target: 'new',
    peers: ['10.0.0.1', '10.0.0.2', 'new'],
    step: {
      index: 1,
      of: 4,
      place: { index: 1, of: 4 },
      id: 'launch',
      sent: 'this' as const,
      notes: { entry: ['10.0.0.3'] },
    },
  };
  const logins = ['192.168.0.1', '192.168.0.2', '192.168.0.3'];
  const peers = peersOf('two networks');
  const row = (id: string, name: string, address: string) => ({
    id,
    name,
    nickname: 'db',
    addresses: [id, address],
    wall: 0,
  });
  it.each([
    ['calls the peers by the login addresses of its record', peers, { target: null, peers: logins }, logins],
    ['does not count a new host twice that PEERS lists by now', peers, adding, adding.peers],
    [
      "leaves out a new host that can't be read at its address in PEERS",
      peers.with(2, hostState('10.0.0.3', silent())),
      adding,
      all(2),
    ],
    [
      'never takes a peer of the record for another',
      peers,
      { target: null, peers: [...all(3), '192.168.0.3'] },
      all(3),
    ],
    [
      'finds a host that it has reset by the addresses in its record',
      peers.with(2, hostState('10.0.0.3', down)),
      {
        procedure: 'remove-peer',
        target: 'gone',
        peers: [...all(2), 'gone'],
        identities: [row('gone', 'X', '10.0.0.3')],
      },
      [...all(2), 'gone'],
    ],
    [
      'does not take a peer for its namesake that the config lacks',
      hosts(2, { 1: { hostname: 'db' } }),
      {
        procedure: 'remove-peer',
        target: 'db.west',
        peers: ['10.0.0.1', 'db.east', 'db.west'],
        identities: [row('db.east', 'B', '10.0.0.2'), row('db.west', 'X', '10.0.0.3')],
      },
      ['10.0.0.1', 'db.east'],
    ],
  ])('%s', (_, states, record, expected) => {
    const view = buildView('prod', states, { now: 1000 });
    const configs = states.map(({ peer }) => peer);
    expect(hostsAsRecorded(configs, view, aRecord(record)).map(({ address }) => address)).toEqual(expected);
  });
});
