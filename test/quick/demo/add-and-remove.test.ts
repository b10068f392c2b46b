import { expect, it } from 'vitest';
import { documentedUnit, hostPaths } from '../../../source/demo/machine/files.ts';
import type { Weaver } from '../../../source/demo/world/host.ts';
import { buildWeaveReport } from '../../../source/demo/world/report.ts';
import { openHosts } from '../../support/demo/open-hosts.ts';

it('adds and removes a peer with the same result as a real cluster', async () => {
  const { testbed, run, close } = await openHosts('healthy');
  const report = (host: string) => buildWeaveReport(testbed.world, testbed.world.host(host).weaver as Weaver);
  const targets = (host: string) => [...(report(host).Router.Targets ?? [])].sort();
  const owned = (host: string, of: string) =>
    (report(host).IPAM.Entries ?? []).reduce((sum, one) => sum + (one.Nickname === of ? one.Size : 0), 0);
  const succeeds = async (host: string, line: string) =>
    expect(await run(host, line)).toMatchObject({ code: 0 });

  const six = [...testbed.addresses, '127.77.0.16'];
  const added = testbed.machine('h6');
  added.files.write(hostPaths.unit, documentedUnit);
  testbed.writeList(added, six);
  await succeeds('h6', 'systemctl enable --now -- weave.service');
  await succeeds('h6', 'weave prime');
  expect(targets('h1')).toEqual(testbed.addresses);
  for (const { host } of testbed.peers) await succeeds(host.id, 'weave connect 127.77.0.16');
  for (const host of ['h1', 'h5', 'h6']) expect(targets(host)).toEqual(six);
  expect(owned('h1', 'h6')).toBe(0);

  expect(owned('h1', 'h3')).toBeGreaterThan(0);
  await succeeds('h3', 'systemctl disable -- weave.service');
  await succeeds('h3', 'weave reset');
  const rest = ['h1', 'h2', 'h4', 'h5', 'h6'];
  await testbed.pass(15_000);
  for (const host of rest) await succeeds(host, 'weave forget 127.77.0.13');
  await testbed.pass(5000);
  for (const host of rest) {
    expect(targets(host)).toEqual(six.filter((address) => address !== '127.77.0.13'));
    expect(JSON.stringify(report(host))).not.toMatch(/127\.77\.0\.13|"h3"|"IsKnownPeer":false/);
    expect(rest.reduce((sum, one) => sum + owned(host, one), 0)).toBe(2 ** 20);
  }
  close();
});
