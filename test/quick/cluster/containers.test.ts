import { describe, expect, it } from 'vitest';
import { describeSearchGaps, findContainers } from '../../../source/cluster/containers/search.ts';
import {
  addressUse,
  describeAddressUse,
  findAddressOwner,
  peerAddressUse,
} from '../../../source/cluster/ipam/address-use.ts';
import { searchResult } from '../../../source/findings/json/find-document.ts';
import { UNREPORTED, unknownFact } from '../../../source/host/facts/known.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { silent } from '../../support/cluster/host-state.ts';
import { modelOf, NOW } from '../../support/screens/models.ts';
import { hostsWith, someContainers } from '../../support/screens/traffic-samples.ts';

const { view } = modelOf(hostsWith(someContainers));
const { id } = container('db-backup');
const withoutLast = (hosts: readonly HostState[]) =>
  hosts.map((host, at) => (at === 4 ? { ...host, poll: silent({}, NOW) } : host));

describe('a search', () => {
  it.each([
    ['an address', '10.32.0.7', ['db'], true],
    ['an address with its prefix', '10.32.0.7/12', ['db'], true],
    ['a name, and not the names that contain it', 'db', ['db'], true],
    ['a name in another case, as docker inspect prints it', ' /shop ', ['Shop'], true],
    ['a DNS name without its domain, on all hosts', 'api', ['api-10', 'api-2'], true],
    ['a DNS name with its domain and final dot', 'postgres.weave.local.', ['db'], true],
    ['a short id', id, ['db-backup'], true],
    ['a full id', id.padEnd(64, 'f'), ['db-backup'], true],
    ['the beginning of an id', id.slice(0, 7), ['db-backup'], false],
    ['a part of a name', 'back', ['db-backup'], false],
    ['a part of an address', '10.40.', ['api-2'], false],
    ['nothing for an address that another one contains', '0.32.0.7', [], false],
    ['nothing for the middle of an id', id.slice(3, 10), [], false],
    ['nothing for an empty query', ' ', [], false],
  ])('finds %s', (_, query, names, isExact) => {
    const search = findContainers(view, query);
    expect([search.matches.map((match) => match.container.name), search.isExact]).toEqual([names, isExact]);
  });

  it('finds a container that has lost its link', () => {
    const hosts = hostsWith({ h3: { containers: containersOf([], { detached: [container('lost')] }) } });
    expect(findContainers(modelOf(hosts).view, '10.32.0.7').matches).toMatchObject([
      { host: '10.77.0.13', container: { name: 'lost', method: null, isCutOff: true } },
    ]);
  });

  const nameless = hostsWith({ h3: { containers: containersOf([container('x', { dnsNames: null })]) } });
  const slow = { containerDetails: unknownFact('docker ran out of time') };
  const exporter = (doubt: { mayBeSidecar?: true }, facts = {}) =>
    hostsWith({
      h2: {
        containers: containersOf([], { unattached: [{ id, name: 'exporter', state: 'running', ...doubt }] }),
        ...facts,
      },
    });
  it.each([
    ['all hosts were searched', hostsWith(), 'db', 'not-found', /^$/],
    [
      'a host is down',
      withoutLast(hostsWith()),
      'db',
      'unknown',
      /^The containers on h5 .*: SSH .* timed out\.$/,
    ],
    ['weave tells no names', nameless, 'db', 'unknown', /on h3 .*DNS names/],
    [
      'weave tells no names, which an address needs not',
      nameless,
      '10.32.0.9',
      'not-found',
      /range that h\d .* owns/,
    ],
    [
      'a host lists only some',
      hostsWith({ h2: { containers: containersOf([], { unlisted: 3 }) } }),
      'db',
      'unknown',
      /on h2 .*too many/,
    ],
    [
      'a container may be a sidecar',
      exporter({ mayBeSidecar: true }, slow),
      'exporter',
      'unknown',
      /on h2 .*sidecar, since docker ran out of time/,
    ],
    [
      'only its namespace is hidden',
      exporter({ mayBeSidecar: true }),
      'exporter',
      'unknown',
      /on h2 .*exporter may be a sidecar\.$/,
    ],
    ['another container may be a sidecar', exporter({ mayBeSidecar: true }, slow), 'db', 'not-found', /^$/],
    ['details are missing that it needs not', exporter({}, slow), 'exporter', 'not-found', /^$/],
    [
      'the snapshot is old',
      hostsWith({ h1: { containers: UNREPORTED } }),
      'db',
      'unknown',
      /on h1 .*did not report/,
    ],
    [
      'the address is foreign',
      hostsWith(),
      '192.0.2.1',
      'not-found',
      /outside weave's range 10\.32\.0\.0\/12/,
    ],
  ])('without a match says what it knows if %s', (_, hosts, query, result, words) => {
    const cluster = modelOf(hosts).view;
    const search = findContainers(cluster, query);
    expect(searchResult(search)).toBe(result);
    expect(describeSearchGaps(cluster, search).join(' ')).toMatch(words);
  });
});

describe('addresses', () => {
  it('belong to the owner of the entry that begins with them', () => {
    const entries = view.space.rings[0]?.entries ?? [];
    expect(entries.length).toBeGreaterThan(1);
    expect(entries.map(({ token }) => findAddressOwner(view, token)?.name)).toEqual(
      entries.map(({ owner }) => owner),
    );
  });

  it('that are free on the peers add up to those of the cluster', () => {
    const free = view.peers.reduce((sum, peer) => sum + (peerAddressUse(view, peer).free ?? Number.NaN), 0);
    expect(addressUse(view)).toMatchObject({ free, usable: 2 ** 20 - 2, isComplete: true });
  });

  it('are only limits while a peer does not answer', () => {
    const partial = modelOf(withoutLast(hostsWith())).view;
    expect(partial.peers.map((peer) => peerAddressUse(partial, peer)).at(-1)).toEqual({
      used: null,
      free: null,
    });
    expect(describeAddressUse(partial).join()).toMatch(/at least \d+ used, at most [\d,]+ free/);
  });
});
