import { expect, it } from 'vitest';
import { seedOf } from '../../../../source/demo/world/host.ts';
import { addTarget, removeTarget } from '../../../../source/demo/world/mesh.ts';
import { seedRing, tokensWithSize } from '../../../../source/demo/world/ring.ts';
import { traceBytes, traceFolders } from '../../../support/cluster/traces.ts';
import { ids } from '../../../support/demo/build.ts';
import { Replay, recorded } from '../../../support/demo/replay.ts';

const five = ids(5);
/** Seconds in which every peer has sent its ring. */
const GOSSIP = 33;

const inUse = (weave: Replay): void => {
  weave.start(five);
  weave.shows(0, '01-launched-idle');
  weave.primeWithout('h5');
  weave.shows(0, '03-primed-5of5/a-primed');
  weave.containers('h1 h1 h2 h2 h3 h3 h4 h4 h5<h4 h5 h2');
  weave.shows(GOSSIP, '03-primed-5of5/b-with-ips');
};

/**
 * What was done to the real clusters. The direction of a connection, ports and retry times are random, and are not compared.
 * The exceptions in the stories come from these differences:
 *
 * - Real weave gives first shares to 3, 4 or 5 of 5 peers, by a race, and the simulation to 4. So late votes are held back.
 * - Real weave asks a random peer for space, weighted by what it has, and the simulation the one with the most. So only the
 *   recorded peer answers.
 * - A real host notices its own firewall in 3 s, and its dials hang. In the simulation every cut is like one at the switch.
 * - After its power cut, the recorded host still sent TCP resets. A simulated one is silent, which takes 34 to 53 s to notice.
 * - The links of peers that refuse each other come and go in another rhythm, so the recorded moment may take two minutes.
 * - Simulated containers never free their addresses.
 */
const stories: Record<string, (weave: Replay) => void> = {
  'prime waits for a quorum': (weave) => {
    weave.start(ids(2), five);
    weave.shows(0, '02-prime-2of5/a-before-prime');
    weave.prime('h1');
    weave.shows(3, '02-prime-2of5/b-blocked');
    weave.shows(30, '02-prime-2of5/c-client-killed');
    for (const id of ids(2)) weave.prime(id);
    weave.shows(3, '02-prime-2of5/e-three-primes-waiting');
    weave.start(['h3'], five);
    weave.shows(0, '02-prime-2of5/g-after');
  },
  'a firewall on a host cuts it off': (weave) => {
    inUse(weave);
    weave.world.cut(['h4'], five);
    weave.shows(8, '04-partition/a-8s-after', 'h4');
    weave.shows(77, '04-partition/b-85s-after', 'errors');
    weave.shows(60, '04-partition/c-later', 'errors');
  },
  'a switch cuts a host off': (weave) => {
    inUse(weave);
    weave.world.cut(['h4'], five);
    weave.shows(8, '04-partition/p2-a-8s');
    weave.shows(62, '04-partition/p2-b-70s');
    weave.shows(95, '04-partition/p2-c-165s');
    weave.world.heal();
    weave.shows(180, '03-primed-5of5/b-with-ips');
  },
  'weave is killed': (weave) => {
    inUse(weave);
    weave.pass(60);
    weave.world.exit('h5', 137);
    const clock = (time: string) => Date.parse(`1970-01-01T${time}Z`);
    const offset = weave.world.now - clock('11:46:51.233');
    for (const line of traceBytes('05-killed/poll-h1.txt').trim().split('\n').slice(1)) {
      weave.world.advance(offset + clock(line.slice(0, 12)));
      const { est, peers } = JSON.parse(line.slice(13));
      expect([weave.established('h1'), weave.peers('h1').join()], line).toEqual([est, peers]);
    }
  },
  'rmpeer of a live peer, and of a dead one that returns': (weave) => {
    inUse(weave);
    weave.world.exit('h5', 137);
    weave.shows(60, '11-rmpeer/a-h5-dead');
    const asked = ['h3', 'h3', 'nosuchpeer', '10.77.0.15', 'h1', 'h5', 'h5'];
    expect(asked.map((id) => weave.rmpeer('h1', id))).toEqual([262144, 0, 0, 0, 0, 65536, 0]);
    expect(weave.rmpeer('h2', 'h5')).toBe(0);
    weave.showsAtTimes('11-rmpeer/b-after');
    weave.start(['h5'], five);
    weave.showsAtTimes('11-rmpeer/c-removed-peer-returned');
  },
  'rmpeer on two peers, before gossip has spread the allocations': (weave) => {
    weave.start(five);
    weave.primeWithout('h2', 'h5');
    weave.containers('h1 h2<h1 h3 h4 h5<h1');
    weave.world.exit('h5', 137);
    weave.pass(5);
    expect(ids(2).map((on) => weave.rmpeer(on, 'h5'))).toEqual([131072, 0]);
    weave.shows(0, '11-rmpeer/d-concurrent');
    weave.shows(30, '11-rmpeer/e-concurrent-30s');
  },
  'a peer joins, a stranger is refused, a peer leaves': (weave) => {
    weave.start(five);
    weave.primeWithout('h2', 'h5');
    weave.containers('h1 h2<h3 h3 h4 h5<h4');
    weave.pass(GOSSIP);
    weave.start(['h6'], ids(6));
    weave.shows(0, '06-add-peer/a-joined-before-prime');
    weave.prime('h6');
    weave.shows(1, '06-add-peer/b-after-prime');
    weave.containers('h6<h1');
    weave.shows(GOSSIP, '06-add-peer/c-after-alloc');

    weave.start(['h7']);
    weave.prime('h7');
    weave.pass(1);
    weave.containers('h7');
    weave.world.exit('h7', 0);
    weave.start(['h7'], ids(7));
    weave.showsAtTimes('07-stale/a', 'errors');
    weave.world.wipe('h7');

    // What changed the version of h2's share before this point was not recorded.
    weave.shows(10, '10-remove/a-before', 'versions');
    weave.reset('h5');
    weave.shows(15, '10-remove/b-after-reset-before-forget', 'versions');
    for (const weaver of weave.world.weavers()) removeTarget(weave.world, weaver, '10.77.0.15');
    weave.shows(1, '10-remove/c-after-forget', 'versions');
  },
  'add, remove, restart, power cut and blocked UDP': (weave) => {
    const { world } = weave;
    weave.start(five);
    weave.primeWithout('h3', 'h5');
    weave.containers('h1 h2 h3<h1 h4 h5<h1');
    weave.shows(GOSSIP, '18-golden-add/0-before');
    weave.start(['h6'], ids(6));
    weave.shows(0, '18-golden-add/3-after-launch');
    for (const id of five) addTarget(world, weave.weaver(id), '10.77.0.16');
    weave.shows(1, '18-golden-add/7-after');

    weave.containers('h3');
    weave.shows(0, '19-golden-remove/1-before');
    weave.reset('h3');
    weave.shows(15, '19-golden-remove/5-after-reset');
    for (const weaver of world.weavers()) removeTarget(world, weaver, '10.77.0.13');
    weave.shows(1, '19-golden-remove/9-after');

    const rest = ['h1', 'h2', 'h4', 'h5', 'h6'];
    world.exit('h2', 0);
    weave.shows(5, '20-restart/2-stopped');
    weave.start(['h2'], rest);
    weave.shows(0, '20-restart/4-started');
    world.powerOff('h2');
    weave.shows(60, '20-restart/6-host-down', 'errors');
    world.boot('h2');
    weave.start(['h2'], rest);
    weave.shows(0, '20-restart/8-back');

    world.exit('h4', 0);
    world.blockUdp('h4', true);
    weave.pass(1);
    weave.start(['h4'], rest);
    weave.shows(0, '21-udp-blocked/a-5s');
    weave.shows(25, '21-udp-blocked/b-30s');
    weave.shows(35, '21-udp-blocked/c-65s');
    weave.shows(20, '21-udp-blocked/d-85s');
  },
  'peers are listed by name': (weave) => {
    for (const id of ['h7', 'h8']) {
      const { address, bridge } = weave.world.host(id);
      weave.world.addHost(id, address, [id, `host${id[1]}.example`]).bridge = bridge;
    }
    weave.up(['h7', 'h8'], ['host7.example', 'host8.example']);
    weave.shows(0, '10-remove/d-names-launched');
  },
  'peers have a password': (weave) => {
    weave.up(ids(3), ['--password', 'secret', ...weave.list(ids(3))]);
    weave.primeWithout('h3');
    weave.shows(0, '22-encrypted/2-primed');
  },
  'a peer is alone': (weave) => {
    weave.start(['h7']);
    weave.shows(0, '23-one-peer/a-idle');
    weave.prime('h7');
    weave.shows(1, '23-one-peer/c-primed');
  },
  'all five votes are in time, on 2.9.0': (weave) => {
    weave.start(five);
    weave.primeWithout();
    weave.shows(0, '25-modern-primed', 'shares', 'versions');
    const ring = seedRing(weave.weaver('h1').ring.range, weave.world.weavers().map(seedOf));
    expect(tokensWithSize(ring).map(({ owner, size }) => [owner, size])).toEqual(
      recorded('25-modern-primed', 'h1').IPAM.Entries?.map(({ Peer, Size }) => [Peer, Size]),
    );
  },
};

it.each(Object.entries(stories))('reports what real weave did: %s', (_name, story) => {
  for (let seed = 1; seed <= 10; seed++) story(new Replay(seed));
});

it('leaves out no recorded point', () => {
  const compared = Object.values(stories).flatMap((story) => {
    const weave = new Replay(1);
    story(weave);
    return [...weave.compared];
  });
  expect(new Set(compared)).toEqual(new Set(traceFolders));
});
