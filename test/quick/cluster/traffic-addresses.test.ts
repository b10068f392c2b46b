import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  chooseDockerAddress,
  chooseWeaveAddresses,
  MOST_TESTS,
  standInAddress,
} from '../../../source/cluster/traffic/addresses.ts';
import { formatIpv4, ipv4Range, rangesOverlap } from '../../../source/host/address.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';

type Share = readonly [owner: string, token: string, size: number];
const peers = (names: string, shares: readonly Share[], defaultSubnet = '10.32.0.0/12') =>
  [...names].map(
    (name) =>
      ({
        name,
        ipam: { defaultSubnet, entries: shares.map(([owner, token, size]) => ({ owner, token, size })) },
      }) as unknown as PeerReport,
  );
const HALVES: readonly Share[] = [
  ['a', '10.32.0.0', 2 ** 19],
  ['b', '10.40.0.0', 2 ** 19],
];
const first = (count: number, from = '10.32.0.1') =>
  Array.from({ length: count }, (_, at) => formatIpv4((ipv4Range(from)?.[0] ?? 0) + at));

it.each<[string, PeerReport[], string[], (string | null)[]]>([
  ['near the containers of each peer', peers('ab', HALVES), [], ['10.32.0.123/12', '10.40.0.123/12']],
  ['beyond the addresses in use', peers('a', HALVES), first(200), ['10.32.1.67/12']],
  ['of another peer for one without a share', peers('ac', HALVES), [], ['10.32.0.123/12', '10.32.0.115/12']],
  ['in the default subnet', peers('ab', HALVES, '10.40.1.0/24'), [], ['10.40.1.115/24', '10.40.1.123/24']],
  ['before prime', peers('ab', []), [], ['10.32.0.123/12', '10.32.0.115/12']],
  [
    'nowhere in a range that is nearly full',
    peers('a', [['a', '10.32.0.0', 256]], '10.32.0.0/24'),
    first(238),
    [null],
  ],
  ['nowhere without IPAM', [{ name: 'a', ipam: null } as PeerReport], [], [null]],
])('chooses addresses %s', (_, reports, used, expected) => {
  expect(chooseWeaveAddresses(reports, used, 3)).toEqual(expected);
});

it('never takes an address that is in use, that is among the next 16, or that another end or test has', () => {
  const all = first(254);
  const reports = peers('abc', [['a', '10.32.0.0', 256]], '10.32.0.0/24');
  fc.assert(
    fc.property(fc.subarray(all), (used) => {
      const reserved = [...used, ...all.filter((one) => !used.includes(one)).slice(0, 16)];
      const chosen = Array.from({ length: MOST_TESTS }, (_, test) =>
        chooseWeaveAddresses(reports, used, test),
      )
        .flat()
        .flatMap((cidr) => cidr?.replace('/24', '') ?? []);
      expect(new Set([...reserved, ...chosen]).size).toBe(reserved.length + chosen.length);
    }),
  );
});

it("takes an address on Docker's bridge that neither the bridge nor a container has", () => {
  expect(chooseDockerAddress('172.17.0.123/16', ['172.17.0.131'], 3)).toBe('172.17.0.115/16');
});

it('has stand-ins for 1000 hosts in each test, far from the metadata address', () => {
  expect([standInAddress(0, 0), standInAddress(0, 1000), standInAddress(1, 0)]).toEqual([
    '169.254.64.1/22',
    '169.254.67.233/22',
    '169.254.68.1/22',
  ]);
  expect(rangesOverlap(standInAddress(MOST_TESTS - 1, 1000), '169.254.128.0/17')).toBe(false);
});
