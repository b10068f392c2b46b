import { describe, expect, it } from 'vitest';
import { trafficVerdict } from '../../source/cluster/traffic/traffic-test.ts';
import { connectionCommand } from '../../source/remote/connection.ts';
import { inventoryPeer } from '../support/cluster/inventory-peer.ts';
import { readView, runTrafficTest } from '../support/namespaces/console.ts';
import { type Host, withHosts } from '../support/namespaces/hosts.ts';
import { needs } from '../support/runner/requirements.ts';

const NEEDED = [
  'Linux',
  'root',
  'filtered bridges',
  'firewall tools',
  'busybox',
  'nslookup',
  'curl',
] as const;

/** Runs `work` on a host that can trace packets, and one that has only counters. */
const withImage = (busybox: string | undefined, work: (hosts: readonly [Host, Host]) => Promise<void>) =>
  withHosts(
    [
      { iptables: 'nft', awk: 'system', hasNft: true, busybox },
      { iptables: 'legacy', awk: 'system', hasNft: false, busybox },
    ],
    work,
  );

const test = async (hosts: readonly Host[]) => runTrafficTest(hosts, await readView(hosts));

const askContainer = async ({ shell, address }: Host, ...request: string[]) => {
  const outcome = await shell.read(connectionCommand(inventoryPeer({ address }), 'plain', request));
  return 'stdout' in outcome ? outcome.stdout.trim() : outcome.why.text;
};

for (const [version, busybox, requirement] of [
  ['1.30.1 of weave 2.8.1', process.env.WEAVE_CONSOLE_OLD_BUSYBOX, 'busybox 1.30'],
  ['of this machine', undefined, 'busybox'],
] as const)
  describe.concurrent(`with the busybox ${version}`, needs(...NEEDED, requirement), () => {
    it('a traffic test passes, and a container is asked', () =>
      withImage(busybox, async ([one, other]) => {
        if (requirement === 'busybox 1.30') expect(await one.run('/run/image/busybox')).toContain('v1.30.1');
        const result = await test([one, other]);
        expect([trafficVerdict(result), result.withTcp]).toEqual(['ok', true]);

        await one.run(`printf 'search weave.local\\nnameserver 172.17.0.1\\n' >/run/resolv.conf`);
        await one.run('mount --bind /run/resolv.conf /etc/resolv.conf');
        expect(await askContainer(one, 'lookup', 'plain')).toBe('lookup found 172.17.0.1 - 10.32.0.1');
        expect(await askContainer(one, 'reach', '-', '10.40.0.1')).toBe('to 10.40.0.1 pinged - 10.32.0.1');
        expect(await askContainer(one, 'reach', '80', '10.40.0.1')).toBe('to 10.40.0.1 open - 10.32.0.1');
        expect(await askContainer(one, 'reach', '81', '10.40.0.1')).toBe(
          'to 10.40.0.1 refused yes 10.32.0.1',
        );
        expect(await askContainer(one, 'listeners')).toMatch(/^listeners 0+:0050$/);
      }));

    it('a rule is found by the trace, and by its counter', () =>
      withImage(busybox, async (hosts) => {
        const rule = '-A FORWARD -p tcp -j REJECT --reject-with tcp-reset';
        for (const host of hosts) await host.run(`iptables ${rule}`);
        expect((await test(hosts)).hosts.map(({ search }) => search)).toMatchObject([
          { method: 'trace', drops: [{ packets: 'tcp', rule }] },
          { method: 'counters', drops: [{ packets: 'tcp', rule }] },
        ]);
      }));
  });

describe.concurrent('a program that fails is named', needs(...NEEDED), () => {
  /** Makes a program of the image fail, whether it is called by its name or through busybox. */
  const breakProgram = ({ run }: Host, name: string) =>
    run(`cd /run/image; real=$(readlink busybox); rm -f busybox ${name}
      printf '#!/bin/sh\\necho broken >&2; exit 1' >${name}
      printf '#!/bin/sh\\n[ "$1" != ${name} ] || exec "$@"; exec %s "$@"' "$real" >busybox
      chmod +x busybox ${name}`);

  it.each(['nsenter', 'ip', 'ping', 'nc', 'curl', 'sort'])('%s in a traffic test', (name) =>
    withImage(undefined, async (hosts) => {
      await breakProgram(hosts[0], name);
      const result = await test(hosts);
      expect(trafficVerdict(result)).toBe('unknown');
      expect(result.hosts[0]?.notTested).toContain(`the program ${name} failed`);
    }),
  );

  it('in the search for a rule', () =>
    withImage(undefined, async (hosts) => {
      await hosts[1].run('iptables -A FORWARD -p tcp -j DROP');
      await breakProgram(hosts[0], 'awk');
      await breakProgram(hosts[1], 'iptables-save');
      expect((await test(hosts)).hosts.map(({ search }) => search)).toEqual([
        { method: null, drops: [], failure: 'the program awk failed' },
        { method: null, drops: [], failure: 'the program iptables-save failed' },
      ]);
    }));

  it.each([
    ['ping', 'reach - 10.40.0.1'],
    ['nslookup', 'lookup plain.weave.local'],
    ['awk', 'listeners'],
  ])('%s in a container', (name, request) =>
    withImage(undefined, async ([host]) => {
      await breakProgram(host, name);
      expect(await askContainer(host, ...request.split(' '))).toBe(`failed ${name} broken`);
    }),
  );
});
