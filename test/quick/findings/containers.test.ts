import { expect, it } from 'vitest';
import { findContainers } from '../../../source/cluster/containers/search.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { Container } from '../../../source/host/containers.ts';
import { currentReport } from '../../../source/host/host-state.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { told } from '../../support/cluster/host-state.ts';
import { modelOf } from '../../support/screens/models.ts';
import { hostsWith } from '../../support/screens/traffic-samples.ts';

type Listed = ReturnType<typeof containersOf>;
const none = containersOf([]);
const statesOf = (h1: Listed, h2 = none) =>
  hostsWith({
    h1: { containers: h1 },
    h2: { containers: h2 },
    h3: { containers: none },
    h4: { containers: none },
    h5: { containers: none },
  });
const idsOf = (states: ReturnType<typeof statesOf>) =>
  collectFindings(modelOf(states).view)
    .map(({ severity, id }) => `${severity} ${id}`)
    .join();
const at = (address: string, over: Partial<Container> = {}) =>
  containersOf([container('web', { addresses: [address], ...over })]);

const web = container('web', { addresses: ['10.32.0.5/12'] });
const stock = container('stock', { addresses: ['10.44.9.20/12'] });
const PART = { exposed: ['10.44.9.1/24'], bridgeAddresses: ['10.44.9.1/24'] };

const DUPLICATE = 'warning container-address-duplicate';

it.each([
  ['a fixed address on two hosts', at('10.2.1.5/24'), at('10.2.1.5/24', { isNew: true }), DUPLICATE],
  [
    'an address of a container and an exposed host',
    at('10.2.1.5/24'),
    containersOf([], { bridgeAddresses: ['10.2.1.5/24'] }),
    DUPLICATE,
  ],
  ['an address that weave has just handed on', at('10.32.0.5/12'), at('10.32.0.5/12', { isNew: true }), ''],
  [
    'an address that a new container took by itself',
    at('10.32.0.5/12'),
    at('10.32.0.5/12', { isNew: true, hasUnallocatedAddress: true }),
    DUPLICATE,
  ],
  ['an allocated address that two old containers have', at('10.32.0.5/12'), at('10.32.0.5/12'), DUPLICATE],
  [
    'an exposed address that is gone',
    none,
    containersOf([], { exposed: ['10.32.0.9/12'], bridgeAddresses: [] }),
    'info expose-lost',
  ],
  [
    'an exposed part of the subnet with a container of that host',
    at('10.32.0.5/12'),
    containersOf([stock], PART),
    'warning expose-narrow',
  ],
  [
    'an exposed part of the subnet with a container of another host',
    containersOf([stock]),
    containersOf([web], PART),
    'warning expose-narrow',
  ],
  [
    'an exposed part of the subnet without a container',
    none,
    containersOf([web], PART),
    'info expose-narrow',
  ],
  [
    "an exposed part of the subnet whose traffic doesn't cross that host",
    containersOf([stock, web]),
    containersOf([], PART),
    'info expose-narrow',
  ],
  [
    'an exposed part of the subnet on a bridge that iptables does not see',
    at('10.32.0.5/12'),
    containersOf([stock], { ...PART, isBridgeUnfiltered: true }),
    'info expose-narrow',
  ],
  [
    'an exposed part of the subnet without masquerading',
    at('10.32.0.5/12'),
    containersOf([stock], { ...PART, masqueraded: [] }),
    'info expose-narrow',
  ],
  [
    'an exposed part beside the whole subnet',
    at('10.32.0.5/12'),
    containersOf([stock], { bridgeAddresses: ['10.44.9.1/24', '10.40.0.1/12'] }),
    '',
  ],
  ['an exposed subnet of isolated containers', at('10.44.9.5/24'), containersOf([], PART), ''],
  [
    'an exposed address of a host that lists no addresses',
    none,
    containersOf([], { exposed: ['10.32.0.9/12'] }),
    '',
  ],
  [
    'a missing network that nobody uses',
    none,
    containersOf([], { dockerFaults: { isSocketStale: false, isNetworkMissing: true } }),
    'info docker-network-missing',
  ],
  [
    'a missing network that the cluster uses',
    at('10.32.0.5/12', { method: 'plugin' }),
    containersOf([], { dockerFaults: { isSocketStale: false, isNetworkMissing: true } }),
    'warning docker-network-missing',
  ],
  [
    'a failed container without a restart policy',
    none,
    containersOf([], {
      unattached: [
        { id: 'a', name: 'once', state: 'stopped', failure: { error: 'no network', shouldRun: false } },
      ],
    }),
    '',
  ],
])('judges %s', (_, h1, h2, expected) => {
  expect(idsOf(statesOf(h1, h2))).toBe(expected);
});

it.each([
  ['is released, if weave has allocated it', PART, 'weave hide net:10.44.9.0/24'],
  ['is hidden, if weave has not allocated it', { ...PART, exposed: [] }, 'weave hide 10.44.9.1/24'],
  [
    'is hidden alone, if the host has another one there',
    { ...PART, exposed: ['10.44.9.1/24', '10.44.9.2/28'], bridgeAddresses: ['10.44.9.1/24', '10.44.9.2/28'] },
    'weave hide 10.44.9.1/24',
  ],
  [
    'gets no name that may belong to another address',
    {
      exposed: ['10.44.9.1/24', '10.2.0.1/24'],
      bridgeAddresses: ['10.2.0.1/24'],
      exposedNames: ['gate.weave.local'],
    },
    'weave expose 10.44.9.1/12',
  ],
  [
    'comes back with its name',
    { ...PART, bridgeAddresses: [], exposedNames: ['gate.weave.local'] },
    'weave expose 10.44.9.1/12 -h gate.weave.local',
  ],
  [
    'comes back with the whole subnet, if it is lost',
    { ...PART, bridgeAddresses: [] },
    'weave expose 10.44.9.1/12',
  ],
])('a narrow exposed address %s', (_, exposure, command) => {
  const [finding] = collectFindings(
    modelOf(statesOf(containersOf([web]), containersOf([stock], exposure))).view,
  );
  expect(finding?.repair?.map((one) => one.command)).toEqual([command]);
});

it('takes a fixed address for moved if the reading of its old host is older', () => {
  const states = statesOf(at('10.2.1.5/24'), at('10.2.1.5/24', { isNew: true }));
  const later = states.map((host, index) =>
    index === 1 && host.reading
      ? { ...host, reading: { ...host.reading, at: host.reading.at + 10_000 } }
      : host,
  );
  expect(idsOf(later)).toBe('');
});

it.each([
  ['weaveDNS', '172.20.0.1', ['172.20.0.1'], false],
  ['a resolver on all addresses of the host', '172.20.0.1', ['0.0.0.0'], false],
  ['an address of the host where nothing listens', '172.20.0.1', ['127.0.0.53'], true],
  ["the former address of Docker's bridge", '172.18.0.1', ['172.20.0.1'], true],
  ['a container', '10.32.0.53', [], false],
  ['a container that is gone', '10.32.0.54', [], true],
  ['a server of the site', '192.168.7.53', [], false],
])('judges a name server that is %s', (_, server, listeners, isMissing) => {
  const dns = {
    listenAddress: '172.20.0.1:53',
    domain: 'weave.local',
    isGivenByProxy: true,
    localAddresses: ['172.20.0.1'],
    listeners,
  };
  const h1 = containersOf([container('app', { nameServers: [server] })], { dns });
  expect(idsOf(statesOf(h1, at('10.32.0.53/12')))).toBe(isMissing ? 'warning name-server-missing' : '');
});

it.each([
  [
    'a container of the proxy that waits',
    'a',
    'running',
    ['job waits for an address in 10.33.0.0/30, and that subnet is full.'],
  ],
  [
    'a container of the plugin that waits',
    null,
    'created',
    ['job waits for an address in 10.33.0.0/30, and that subnet is full.'],
  ],
  ['no container that is just starting', 'a', 'starting', []],
] as const)('names %s', (_, id, state, expected) => {
  const h1 = containersOf([container('old', { addresses: ['10.33.0.1/30'] })], {
    unattached: [{ id: 'a', name: 'job', state }],
  });
  const states = statesOf(h1, at('10.33.0.2/30')).map((host, index) => {
    const report = currentReport(host);
    if (index > 0 || !report?.ipam) return host;
    return {
      ...host,
      poll: told({
        ...report,
        ipam: { ...report.ipam, pendingAllocates: 1, waits: [{ id, subnet: '10.33.0.0/30' }] },
      }),
    };
  });
  const { view } = modelOf(states);
  expect(collectFindings(view).map(({ because }) => because)).toEqual(expected);
  expect(findContainers(view, 'job').matches).toHaveLength(expected.length);
});
