import { describe, expect, it } from 'vitest';
import { fileOn } from '../../support/change/change-site.ts';
import { expectCreated } from '../../support/change/change-state.ts';
import { addresses, changeTest, run } from '../../support/change/change-test.ts';
import { dropWhileRunning } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole } = memoryTest();
/** For the password, which must be in no real command line. */
const overSsh = changeTest();
const create = { kind: 'bootstrap', target: null, reason: 'T-1' } as const;
const smooth = { how: 'finished', uncertain: [], retried: [], already: [] };
const [h1, h2, h3] = addresses(3);

const commands = (hosts: readonly string[]) => [
  ...hosts.map((address) => `${address} systemctl enable --now -- weave.service`),
  `${h1} weave prime`,
];

describe('creating a cluster', () => {
  it.each([1, 3])('on %i new hosts', async (peers) => {
    const site = await openSite({ scenario: 'fresh-hosts', peers });
    expect(await run(openConsole(), create, { expects: ['alone'] })).toMatchObject(smooth);
    expect(site.done).toEqual(commands(addresses(peers)));
    await expectCreated(site, addresses(peers));
  });

  it('copies the file of the host that has one, password and IP range included', async () => {
    const site = await overSsh.openSite({ scenario: 'fresh-hosts', peers: 2 });
    const { peers, world } = site.demo.testbed;
    const rest = 'WEAVE_PASSWORD="correct-horse-battery"\nWEAVE_MTU=1350\n';
    peers[1]?.files.write('etc/sysconfig/weave', `PEERS="--ipalloc-range 10.40.0.0/16"\n${rest}`, 0o600);
    expect(await run(overSsh.openConsole(), create, { expects: ['hidden'] })).toMatchObject(smooth);
    for (const address of addresses(2))
      expect(fileOn(site, address, 'etc/sysconfig/weave')).toBe(
        `PEERS="--ipalloc-range 10.40.0.0/16 ${h1} ${h2}"\n${rest}`,
      );
    expect(world.weavers().map(({ options }) => [options.range, options.password])).toEqual(
      Array(2).fill(['10.40.0.0/16', 'correct-horse-battery']),
    );
    expect(site.heard.filter(({ line }) => line.includes('correct-horse'))).toEqual([]);
  });

  it.each([
    ['is down from the start', null],
    ['dies before its file is written', `file:${h2}`],
    ['dies before weave starts there', `start:${h2}`],
  ])('skips a host that %s, if the others are a majority', async (_, diesAt) => {
    const site = await openSite({ scenario: 'fresh-hosts', peers: 3 });
    const { testbed } = site.demo;
    const die = () => testbed.world.powerOff(testbed.machine('h3').host.id);
    if (diesAt === null) die();
    const created = await run(openConsole(), create, {
      onReady: (step) => {
        if (step === diesAt) die();
      },
      goesOnWithout: h3,
      expects: diesAt === null ? ['host-reached'] : [],
    });
    expect(created).toMatchObject({ how: 'finished', already: [] });
    expect(created.last.run.saved.away).toEqual([h3]);
    expect(site.done).toEqual(commands([h1 ?? '', h2 ?? '']));
    for (const { direct, ring } of testbed.world.weavers()) {
      expect(direct).toEqual(addresses(3));
      expect(ring.tokens.length).toBeGreaterThan(0);
    }
  });

  it('repeats no command when each SSH connection breaks while it runs', async () => {
    const site = await openSite({ scenario: 'fresh-hosts', peers: 2 });
    const dropped = dropWhileRunning(site);
    const created = await run(openConsole(), create, { lookFor: 60_000 });
    expect(created).toMatchObject({ how: 'finished', retried: [] });
    const onBoth = (command: string) => addresses(2).map((address) => `${address} ${command}`);
    expect([...new Set(dropped)]).toEqual([
      ...['write-environment', 'write-unit', 'unit-enable-now'].flatMap(onBoth),
      `${h1} weave-prime`,
    ]);
    expect(site.done).toEqual(commands(addresses(2)));
    await expectCreated(site, addresses(2));
  });

  it('is refused if a host runs weave or has old data, and changes nothing', async () => {
    const site = await openSite({ scenario: 'fresh-hosts', peers: 3 });
    const { testbed } = site.demo;
    for (const machine of [testbed.machine('h2'), testbed.machine('h3')]) {
      testbed.install(machine);
      await machine.start();
    }
    await testbed.machine('h3').stop();
    await expect(run(openConsole(), create, { givesUpAt: 'no-ring-data' })).rejects.toThrow(
      /block nothing-runs: Weave runs on 127\.77\.0\.12 .*\n.*block no-ring-data: 127\.77\.0\.13 /,
    );
    expect(site.sent).toEqual([]);
  });
});
