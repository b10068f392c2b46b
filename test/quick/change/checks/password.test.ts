import { expect, it } from 'vitest';
import { linksEncrypted, warnOfOpenNetwork } from '../../../../source/change/checks/config/password.ts';
import type { PeerReport } from '../../../../source/weave/peer-report.ts';
import { fileOf, host } from '../../../support/cluster/world.ts';
import { worldAt } from '../../../support/plans/steps.ts';

const three = ['h1', 'h2', 'h3'];

const withPlainLinkToH3 = (report: PeerReport): PeerReport => ({
  ...report,
  connections: report.connections.map((one) =>
    one.address.startsWith(`${host('h3')}:`) ? { ...one, info: `un${one.info}` } : one,
  ),
});

it.each([
  ['no trusted subnets', '', 'block'],
  ['a trusted subnet that has its other end', '--trusted-subnets 10.77.0.0/24', 'pass'],
  ['a second trusted subnet that has its other end', '--trusted-subnets=10.9.0.0/16,10.77.0.13/32', 'pass'],
  ['a trusted subnet elsewhere', '--trusted-subnets 10.9.0.0/16', 'block'],
  ['a trusted subnet that is not IPv4', '--trusted-subnets fd00::/64', 'pass'],
])('a link without encryption, on a peer with %s', (_, option, level) => {
  const context = worldAt(
    '22-encrypted/2-primed',
    three,
  )({
    reports: { h1: withPlainLinkToH3 },
    hosts: { h1: { file: fileOf([`PEERS="${option} ${three.map(host).join(' ')}"`]) } },
  });
  expect(linksEncrypted(three.map(host), true).run(context).level).toBe(level);
});

it.each([
  ['encrypted', '22-encrypted/2-primed', 'warn'],
  ['not encrypted', '03-primed-5of5/b-with-ips', 'pass'],
])('turning encryption off in a cluster that is %s', (_, trace, level) => {
  expect(warnOfOpenNetwork(three.map(host)).run(worldAt(trace, three)()).level).toBe(level);
});
