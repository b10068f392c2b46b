import { Machine } from '../../../source/demo/machine/machine.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import type { Testbed } from '../../../source/demo/testbed.ts';
import { SLEEVE_MTU } from '../../../source/demo/world/host.ts';
import { firstAddress } from '../../simulation/world/addresses.ts';
import { MemoryFiles } from '../../simulation/world/files.ts';
import { openPlan, type Plan, runPlan } from './changes.ts';
import { type DefectName, defect, UNKNOWN_NAME } from './defects.ts';
import type { Site } from './site.ts';
import { edit, type Mistake, on, primeHere, restart } from './situations.ts';
import { changeByCommand } from './starts.ts';

const onH2 = (name: DefectName) => on('h2', defect(name));

/** Gives all peers a password, and then h2 this defect. */
const onEncryptingH2 = (name: DefectName) => async (testbed: Testbed) => {
  for (const machine of testbed.peers) edit(machine, (text) => `${text}WEAVE_PASSWORD=a-long-password\n`);
  await Promise.all(testbed.peers.map(restart));
  defect(name)(testbed.machine('h2'));
};

/** Returns a cut between h1 and h3, for which their weave gives the error of this defect. */
const cutsLink = (name: DefectName) => (testbed: Testbed) => {
  for (const id of ['h1', 'h3']) defect(name)(testbed.machine(id));
  testbed.world.cut(['h1'], ['h3']);
};

/** Returns a fault of the demo's menu on h2, after which the connection to web-2 is tested. */
const breaksConnection = (verb: string) =>
  ({
    on: 'containers',
    make: (_: Testbed, { faults }: Site) => faults.run(`${verb} h2`),
    tests: { from: 'db-1', to: 'web-2:80' },
  }) as const;

/** Starts a cluster of its own on the spare and on a host that is not in the config. */
const foundOtherCluster = async (testbed: Testbed): Promise<void> => {
  const { world } = testbed;
  const stranger = new Machine(world, world.addHost('h9', firstAddress(9)), new MemoryFiles(''), '2.8.1');
  stranger.writeIds();
  stranger.files.write('bin/weave', standInScript('weave', '2.8.1'), 0o755);
  const both = [testbed.machine('h4'), stranger];
  for (const machine of both) {
    testbed.install(machine);
    testbed.writeList(
      machine,
      both.map(({ host }) => host.address),
    );
    await restart(machine);
  }
  primeHere(stranger, testbed);
};

/** What happens to hosts, to their network and to connections, beyond the demo's scenarios and its menu of faults. */
export const mishaps: Readonly<Record<string, Mistake>> = {
  'a backup that others can read': {
    make: onH2('readable backup'),
    row: ['password-readable: chmod 600 /etc/sysconfig/weave.weave-console-old'],
  },
  'a removal from a cluster with a password': {
    make: async (testbed, site) => {
      for (const machine of testbed.peers)
        edit(machine, (text) => `${text}WEAVE_PASSWORD=typed-in-by-hand\n`);
      await Promise.all(testbed.peers.map(restart));
      await new Promise<void>((resolve) => testbed.world.after(60_000, resolve));
      await runPlan(site, (await openPlan(site, changeByCommand(site, 'remove h3'))) as Plan);
    },
    row: ['password-outside: password'],
  },
  'a VXLAN link that is down': {
    make: on('h2', defect('VXLAN link down'), ({ host, world }) =>
      Object.assign(host, { vxlanBlockedAt: world.now }),
    ),
    row: ['vxlan-down: ip link set vxlan-6784 up'],
  },
  'a flush of the rules for IPsec': {
    make: onEncryptingH2('IPsec rules flushed'),
    row: ['ipsec-rules-lost: restart h2'],
  },
  'a flush of the guard of IPsec': {
    make: onEncryptingH2('IPsec guard flushed'),
    row: ['ipsec-unguarded: restart h2'],
  },
  'a rule above those for IPsec': {
    make: onEncryptingH2('IPsec rules bypassed'),
    row: ['ipsec-bypassed: docker exec weave iptables -w -t mangle -I OUTPUT -j WEAVE-IPSEC-OUT'],
  },
  'a boot of a kernel without openvswitch': {
    make: on('h2', (machine) => {
      machine.host.defaultMtu = SLEEVE_MTU;
      machine.reboot();
    }),
    row: [
      'mtu-differs: set WEAVE_MTU=1376',
      'fastdp-missing: set WEAVE_NO_FASTDP=1',
      'bridge-type: install openvswitch',
    ],
  },
  'a jump of a clock': { make: onH2('wrong clock'), row: ['clock-skew: set the clock'] },
  'the start of a VPN': { make: onH2('route into the range'), row: ['range-overlap: delete the route'] },
  'a file that fills /run': { make: onH2('full /run'), row: ['no-new-containers: make room'] },
  'the copy of a unit': { make: onH2('second unit'), row: ['setup-unclear: disable the other unit'] },
  'a Docker that hangs': { make: onH2('hung Docker'), row: ['docker-unusable: restart Docker'] },
  'a slow answer of Docker': { make: onH2('slow Docker'), row: ['reading-timed-out: wait longer'] },
  'a rise of the load': { make: onH2('high load'), row: ['host-slow: lower the load'] },
  'a start that takes long': { make: onH2('starting'), row: ['not-ready: wait for the start'] },
  'an edit that adds a byte order mark': {
    make: on('h2', defect('byte order mark'), (machine) => edit(machine, (text) => `\uFEFF${text}`)),
    row: ['list-drift: sync h1', 'file-misread: sync h1'],
  },
  'an edit that puts an unknown name into PEERS': {
    make: on('h2', defect('unknown name'), (machine) =>
      edit(machine, (text) => text.replace(firstAddress(3), UNKNOWN_NAME)),
    ),
    row: ['list-drift: sync h1', 'list-unresolvable: sync h1'],
  },
  'a firewall between two peers': {
    make: cutsLink('silent firewall'),
    after: 600_000,
    row: ['tcp-timeout: open TCP and UDP'],
  },
  'a link beyond the limit of a peer': {
    make: cutsLink('connection limit'),
    after: 600_000,
    row: ['link-refused: raise the limit'],
  },
  'a restart behind a firewall for UDP': {
    make: on('h2', ({ world }) => world.blockUdp('h2', true), restart),
    after: 0,
    row: ['link-missing: open UDP for the new link'],
  },
  'the start of another cluster on the spare': {
    make: foundOtherCluster,
    row: ['other-cluster: take it out of the config'],
  },
  'the stop of a peer by a change': {
    make: async (testbed, site) => {
      void runPlan(site, (await openPlan(site, changeByCommand(site, 'restart h2'))) as Plan);
      while (testbed.machine('h2').host.weaver?.running) await site.clock.sleep(100);
    },
    after: 0,
    row: ['being-changed: wait for the change'],
  },
  'a test with packet loss': {
    make: onH2('packet loss'),
    tests: 'traffic',
    row: ['traffic-lossy: end the packet loss'],
  },
  'a test with redirected TCP': {
    make: onH2('TCP redirected'),
    tests: 'traffic',
    row: ['traffic-tcp-blocked: delete the redirection'],
  },
  'a test with dropped pings': {
    make: onH2('pings dropped'),
    tests: 'traffic',
    row: ['traffic-ping-blocked: let ICMP pass'],
  },
  'a test in which weaveDNS denies a name': {
    make: onH2('weaveDNS denies names'),
    tests: 'traffic',
    row: ['dns-fails: restart h2'],
  },
  'a repair without a new test': {
    make: async (testbed, site) => {
      await site.faults.run('drop-rule h2');
      await site.findings();
      await site.testTraffic();
      testbed.machine('h2').host.path.blockingRule = null;
    },
    row: ['traffic-unproved: test again'],
  },
  'a connection to a removed name': {
    ...breaksConnection('remove-name'),
    row: ['connection-wrong-name', 'container-name-lost'].map(
      (id) => `${id}: weave dns-add web-2 -h web-2.weave.local`,
    ),
  },
  'a connection that a rule drops': {
    ...breaksConnection('drop-rule'),
    row: [
      'connection-rule: iptables -I DOCKER-USER -i weave -o weave -s 10.40.0.1 -d 10.46.0.0 -p tcp --dport 80 -j ACCEPT; ' +
        'iptables -I DOCKER-USER -i weave -o weave -s 10.46.0.0 -d 10.40.0.1 -p tcp --sport 80 ! --syn -j ACCEPT',
      'forward-blocked: iptables -I DOCKER-USER -i weave -o weave -j ACCEPT',
    ],
  },
  'a connection over a bridge that is down': {
    ...breaksConnection('bridge-down'),
    row: ['connection-no-path: see the cause', 'bridge-broken: ip link set weave up'],
  },
  'a connection that loses large packets': {
    on: 'containers',
    make: async (_, site) => {
      await site.faults.run('lose-large h2');
      await site.testTraffic();
    },
    tests: { from: 'db-3', to: 'web-2:80' },
    row: ['connection-no-large: see the cause', 'traffic-large-packets: let large packets pass'],
  },
  'one fixed address on two hosts': {
    make: (testbed) => {
      for (const id of ['h1', 'h2']) defect('address twice')(testbed.machine(id));
    },
    row: ['container-address-duplicate: correct the fixed address'],
  },
  "a new address of Docker's bridge": {
    make: onH2('name server gone'),
    row: ['name-server-missing: create the container again'],
  },
  'a container that Docker failed to start': {
    make: onH2('failed start'),
    row: ['container-start-failed: start the container'],
  },
  'a restart of Docker that weave outlived': {
    make: onH2('old socket of Docker'),
    row: ['docker-lost: restart h2'],
  },
  'an upgrade to a weave with the other iptables': {
    make: onH2('rules of an earlier weave'),
    row: ['iptables-mixed: switch iptables'],
  },
  'firewalls that were closed later': {
    make: (testbed) => {
      for (const id of ['h1', 'h2']) defect('closed port')(testbed.machine(id));
    },
    row: ['ports-closed: let the peers in'],
  },
  'a deleted weave script': {
    make: onH2('deleted weave script'),
    row: ['start-will-fail: copy the script'],
  },
  'a pruned network': { make: onH2('pruned network'), row: ['docker-network-missing: create the network'] },
  'a network of an earlier weave': {
    make: onH2('old network'),
    row: ['docker-network-outdated: replace the network'],
  },
  'a host that is still drained': { make: onH2('owed hook'), row: ['hook-owed: run after-start'] },
  'a pruned weavedb': { make: onH2('pruned weavedb'), row: ['weavedb-missing: create weavedb'] },
  'an exposed address after a reboot': { make: onH2('lost exposure'), row: ['expose-lost: expose the host'] },
  'an exposed part of the subnet': {
    on: 'containers',
    make: onH2('narrow exposure'),
    row: ['expose-narrow: hide the host'],
  },
  'a connection that loses packets': {
    on: 'containers',
    make: on('h1', defect('loss in a connection')),
    tests: { from: 'db-1', to: 'web-2:80' },
    row: ['connection-unreliable: end the loss between two hosts'],
  },
  'a connection to the wrong port': {
    on: 'containers',
    make: () => {},
    tests: { from: 'db-1', to: 'web-2:8080' },
    row: ['connection-not-listening: use the right port'],
  },
  'a connection that a container filters': {
    on: 'containers',
    make: on('h1', defect('filter in a container')),
    tests: { from: 'db-1', to: 'web-2:80' },
    row: ['connection-unexplained: open the filter of the container'],
  },
};
