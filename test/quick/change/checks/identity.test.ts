import { describe, expect, it } from 'vitest';
import { allocate } from '../../../../source/demo/world/ipam.ts';
import { collectFindings } from '../../../../source/findings/index.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { factsOf, fileOf, host } from '../../../support/cluster/world.ts';
import { ids } from '../../../support/demo/build.ts';
import { clusterOf, WatchedBench } from '../../../support/demo/watched-bench.ts';
import { textOf } from '../../../support/plans/messages.ts';

const three = ids(3).map(host).join(' ');
const PASSES = /^✔ \d+ checks passed/m;

describe('PEERS goes on as it is written', () => {
  const full = (id: string) => `${id}.corp.example`;
  const short = (id: string) => id;
  const alias = (id: string) => `db-${id}`;
  const named = (inConfig: typeof host, inList: typeof host) => {
    const bench = clusterOf(3, 1);
    for (const id of ids(4)) {
      bench.config.set(
        id,
        inventoryPeer({ address: inConfig(id), host: inConfig === alias ? host(id) : inConfig(id) }),
      );
      bench.dns.set(id, host(id)).set(full(id), host(id));
    }
    for (const id of ids(3)) bench.lists.set(id, ids(3).map(inList).join(' '));
    return bench;
  };

  it.each([
    ['ssh aliases', 'addresses', alias, host],
    ['ssh aliases', 'short names', alias, short],
    ['addresses', 'short names', host, short],
    ['addresses', 'full names', host, full],
    ['full names', 'addresses', full, host],
    ['short names', 'full names', short, full],
    ['full names', 'short names', full, short],
  ])('if the config has %s and PEERS has %s', (_, __, inConfig, inList) => {
    const bench = named(inConfig, inList);
    expect(bench.titles()).toEqual([]);
    const plan = bench.plan('add-peer', inConfig('h4'));
    expect(plan).toMatch(PASSES);
    expect(new Set(plan.match(/\+ PEERS=.*/g))).toEqual(
      new Set([`+ PEERS="${ids(4).map(inList).join(' ')}"`]),
    );
    expect(plan).toContain(`$ weave connect ${inList('h4')}\n`);
    expect(bench.plan('remove-peer', inList('h3'))).toContain(`+ PEERS="${ids(2).map(inList).join(' ')}"`);
  });

  it.each([
    ['nowhere', ''],
    ['to another machine', host('h2')],
  ])('but not with a name that resolves %s', (_, ip) => {
    const bench = named(host, short);
    bench.dns.set('h4', ip);
    expect(bench.plan('add-peer', host('h4'))).toContain(`+ PEERS="h1 h2 h3 ${host('h4')}"`);
  });

  it('and each peer forgets its own word for a removed one', () => {
    const bench = clusterOf(4);
    bench.weaver('h2').direct.splice(2, 1, 'h3');
    expect(bench.plan('remove-peer', 'h3')).toMatch(
      /on h1 h4:\s+\$ weave forget 10.77.0.13\s+on h2:\s+\$ weave forget h3\n/,
    );
  });

  it('with the port that the cluster uses', () => {
    const bench = clusterOf(3, 1);
    const list = ids(3).map((id) => `${id}:6790`);
    for (const id of ids(3)) {
      bench.lists.set(id, `--port 6790 ${list.join(' ')}`);
      bench.weaver(id).direct.splice(0, 3, ...list);
    }
    expect(bench.plan('remove-peer', 'h3')).toContain('$ weave forget h3:6790');
    expect(bench.plan('add-peer', 'h4')).toContain(`$ weave connect ${host('h4')}:6790`);
  });
});

it.each([
  ['--nickname db#', false],
  ['--nickname=db#', false],
  ['--name 02:00:00:00:00:0#', false],
  ['--nickname h#', true],
  ['--host 10.77.0.1#', true],
  ['--http-addr 10.77.0.1#:6784', true],
  ['-H tcp://h#:12375', true],
])('%s is no difference, and is never copied; a new host gets its own: %s', (option, follows) => {
  const bench = clusterOf(3, 1);
  const own = (id: string) => option.replace('#', id.slice(1));
  for (const id of ids(3)) bench.lists.set(id, `${own(id)} --no-dns ${three}`);
  expect(bench.titles()).toEqual([]);
  expect(bench.plan('align', 'h1')).not.toContain('+ PEERS');
  expect(bench.plan('add-peer', 'h4')).toContain(
    `+ PEERS="${follows ? `${own('h4')} ` : ''}--no-dns ${three} ${host('h4')}"`,
  );
  bench.lists.set('h4', own('h1'));
  expect(bench.plan('add-peer', 'h4')).toMatch(/blocked: h4 has the same --[\w-]+ as h1/);
  bench.lists.set('h2', `${own('h2')} ${three}`);
  expect(bench.plan('align', 'h1').match(/\+ PEERS.*/g)).toEqual([
    `+ PEERS="${own('h2')} --no-dns ${three}"`,
  ]);
});

it.each([
  ['10.77.0.1#:6784', []],
  ['0.0.0.0:678#', ['settings']],
  ['127.0.0.1:678#', ['settings']],
  ['172.17.0.1:678#', ['settings']],
  [':678#', ['settings']],
])('WEAVE_HTTP_ADDR=%s differs in %j', (address, drift) => {
  const bench = clusterOf(3);
  for (const id of ids(3)) {
    const settings = { WEAVE_HTTP_ADDR: address.replace('#', id.slice(1)) };
    bench.facts.set(id, { file: fileOf([`PEERS="${three}"`], { settings }) });
  }
  expect(bench.view().peers[2]?.drift).toEqual(drift);
});

it.each([
  ['their addresses', host, `+ PEERS="${three}"`],
  ['forwarded ports', () => host('h1'), "don't resolve"],
])('creates a cluster of ssh aliases only by what they stand for: %s', (_, sshTo, text) => {
  const bench = new WatchedBench(3);
  for (const id of ids(3)) bench.config.set(id, inventoryPeer({ address: `db-${id}`, host: sshTo(id) }));
  const plan = bench.plan('bootstrap');
  expect(plan).toContain(text);
  expect(PASSES.test(plan)).toBe(sshTo === host);
});

it('tells a clone how to get a new machine-id, unless it has a name of its own', () => {
  const bench = clusterOf(3, 1);
  const { machineId } = factsOf('h1');
  bench.facts.set('h4', { machineId });
  expect(bench.plan('add-peer', 'h4')).toContain(
    'rm -f /etc/machine-id /var/lib/dbus/machine-id\n    tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id',
  );
  bench.lists.set('h4', '--name 02:00:00:00:00:04');
  expect(bench.plan('add-peer', 'h4')).toMatch(PASSES);
});

it("doesn't take a peer that is down, and that no list names, for an old name to remove", () => {
  const bench = clusterOf(3, 1);
  allocate(bench.world, bench.weaver('h3'));
  bench.pass(10);
  bench.world.powerOff('h3');
  bench.config.delete('h3');
  for (const id of ids(2)) {
    bench.lists.set(id, ids(2).map(host).join(' '));
    bench.weaver(id).direct.splice(2);
  }
  bench.pass(100);
  expect(bench.plan('add-peer', 'h4')).toContain(
    'h3 owns addresses, but is neither reachable nor in PEERS. Only if it is gone for good:',
  );
});

describe('a reinstalled host', () => {
  /** Returns the old name. */
  const reinstall = (bench: WatchedBench, options = '--name 02:00:00:00:00:01'): string => {
    const { name } = bench.weaver('h3');
    bench.world.wipe('h3');
    bench.start(['h3'], `${options} ${three}`).pass(30);
    allocate(bench.world, bench.weaver('h3'));
    bench.pass(100);
    return name;
  };
  const expectOnlyRmpeer = (plan: string, name: string) => {
    expect(plan.match(/\$ .*|PEERS=/g)).toEqual([`$ weave rmpeer ${name}`]);
    expect(plan).not.toMatch(/blocked:|not known:/);
  };

  it('lives, and only its old name is removed', () => {
    const bench = clusterOf(3, 1);
    const old = reinstall(bench);
    expect(collectFindings(bench.view())).toMatchObject([
      { id: 'owner-unreachable', fix: { kind: 'reclaim-peer', target: old } },
    ]);
    expectOnlyRmpeer(bench.plan('reclaim-peer', old), old);
    expect(bench.plan('reclaim-peer', 'h3')).toContain(
      `blocked: Weave on h3 is running. To remove its old name: weave-console remove-dead ${old}`,
    );
    expect(bench.plan('add-peer', 'h4') + bench.plan('remove-peer', 'h2')).not.toContain('blocked:');
  });

  it('may have another nickname', () => {
    const bench = clusterOf(3);
    const old = reinstall(bench, '--name 02:00:00:00:00:01 --nickname db');
    expect(textOf(collectFindings(bench.view())[0]?.remedy)).toContain(`remove-dead ${old}`);
    expectOnlyRmpeer(bench.plan('reclaim-peer', old), old);
  });

  it.each(['on', 'off'])('may have two old names, and be %s', (power) => {
    const bench = clusterOf(3);
    const names = [reinstall(bench), reinstall(bench, '--name 02:00:00:00:00:02')];
    if (power === 'off') bench.world.powerOff('h3');
    bench.pass(100);
    for (const name of names) expectOnlyRmpeer(bench.plan('reclaim-peer', name), name);
  });

  it('is not hit by rmpeer if its nickname is the old name', () => {
    const bench = clusterOf(3);
    const old = reinstall(bench, `--name 02:00:00:00:00:01 --nickname ${bench.weaver('h3').name}`);
    expect(bench.plan('reclaim-peer', old)).toContain(
      `blocked: Peer 02:00:00:00:00:01 has the nickname ${old}`,
    );
  });
});

it.each([
  ['that answers', host('h4'), 'h4', 'Weave on h4 answers'],
  ['that only the others see', host('h4'), 'h5', 'still see h4'],
  ['that the config has under an alias', 'db4', 'h5', 'which may be db4'],
])('never removes as dead a peer without addresses %s', (_, address, sshTo, why) => {
  const bench = new WatchedBench(5).create(ids(3), ids(4).map(host).join(' '));
  bench.start(['h4'], bench.lists.get('h1')).world.powerOff('h5');
  for (const id of ['h4', 'h5']) bench.config.delete(id);
  bench.config.set(sshTo, inventoryPeer({ address }));
  expect(collectFindings(bench.view()).filter(({ fix }) => fix?.kind === 'reclaim-peer')).toEqual([]);
  expect(bench.plan('reclaim-peer', address)).toMatch(new RegExp(`blocked: .*${why}`));
});

it('counts the quorum of prime from consensus=N', () => {
  const planWith = (count: number) =>
    new WatchedBench(3).start(ids(3), `--ipalloc-init consensus=${count} ${three}`).plan('prime', 'h1');
  expect(planWith(5)).toMatch(PASSES);
  expect(planWith(1)).toContain('warning: Because of --ipalloc-init, prime needs only 1 of 3 peers.');
  expect(planWith(7)).toContain(
    'h1 needs 4 peers, 2 would be right for 3: it has --ipalloc-init consensus=7.',
  );
});

it('tells each host its own reason why weave will not start', () => {
  const bench = clusterOf(3);
  bench.facts.set('h1', { routes: { known: true, value: ['10.0.0.0/8'] } });
  bench.facts.set('h2', { routes: { known: true, value: ['10.40.0.0/16'] } });
  expect(collectFindings(bench.view())[0]?.because).toMatch(/10.0.0.0\/8 on h1 .* 10.40.0.0\/16 on h2 /);
});
