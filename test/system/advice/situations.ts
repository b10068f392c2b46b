import { documentedUnit, hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import type { Testbed } from '../../../source/demo/testbed.ts';
import { runContainer } from '../../../source/demo/world/containers.ts';
import { handOverAddresses, prime, takeOverAddresses } from '../../../source/demo/world/ipam.ts';
import { defect } from './defects.ts';
import type { Site } from './site.ts';

/**
 * What a console finds in a situation: each finding's id, and what its advice leads a person to do. That is a change as it is
 * typed, the commands that are pasted, or the name of some work in `by-hand.ts`.
 */
export type Row = readonly string[];

export const scenarios: Readonly<Record<ScenarioName, Row>> = {
  healthy: [],
  idle: ['not-primed: prime h1'],
  'waiting-for-quorum': ['tcp-refused: restart h3', 'awaiting-consensus: restart h3'],
  partition: ['owner-unreachable: fix the network'],
  'dead-peer': ['owner-unreachable: remove-dead h5'],
  'two-dead-peers': ['owner-unreachable: remove-dead h4'],
  'stopped-peer': ['tcp-refused: restart h5'],
  drift: ['list-drift: sync h1', 'unit-not-enabled: sync h1', 'list-drift: sync h1'],
  'not-uniform': ['not-uniform: adopt'],
  'seeded-apart': ['seeded-apart: heal'],
  'moved-host': ['unseen: move h5 127.78.0.15'],
  clones: [
    'name-collision: systemctl stop weave.service; weave stop; rm -f /etc/machine-id /var/lib/dbus/machine-id; tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id; weave reset --force; systemctl start weave.service',
  ],
  'fresh-hosts': ['not-primed: create'],
  'returned-peer': ['removed-came-back: reset h5'],
  'old-weave': [],
  containers: [],
  applications: [],
  'patch-day': [],
  'cut-off': ['forward-blocked: restart h2', 'traffic-large-packets: let large packets pass'],
  'slow-links': [],
  big: [],
};

const ATTACH = 'container-detached: weave attach 10.46.0.1/12 db-2';

const bothWays = (options: string) => [`firewall-cmd ${options}`, `firewall-cmd --permanent ${options}`];
const CLEAR_FLOWS =
  "docker exec weave sh -c 'ip link add vethwcflows type veth && weaveutil add-datapath-interface datapath vethwcflows; ip link del vethwcflows'";
const DNS_RULE =
  'rule priority=-32000 family=ipv4 source address=172.17.0.0/16 destination address=172.17.0.1 port port=53';

/** The faults of the demo's menu, on h2 of three peers with containers. */
export const faults: Readonly<Record<string, Row>> = {
  cut: ['owner-unreachable: fix the network'],
  kill: ['unit-failed: restart h2'],
  stop: ['tcp-refused: restart h2'],
  off: ['owner-unreachable: remove-dead h2'],
  reboot: [ATTACH],
  hang: ['weaver-hangs: restart h2'],
  udp: ['traffic-blocked: see the cause', 'udp-blocked: open UDP'],
  drop: [],
  mute: ['unseen: mend SSH'],
  prime: [],
  'stop-docker': ['tcp-refused: systemctl start docker'],
  upgrade: ['docker-mismatch: upgrade --download 2.9.0'],
  flush: ['forward-blocked: restart h2'],
  'drop-rule': ['forward-blocked: iptables -I DOCKER-USER -i weave -o weave -j ACCEPT'],
  firewalld: [
    `forward-blocked: ${['--change-interface=weave', '--add-forward'].flatMap((option) => bothWays(`--zone=block ${option}`)).join('; ')}`,
    `dns-blocked: ${['udp', 'tcp'].flatMap((protocol) => bothWays(`--add-rich-rule="${DNS_RULE} protocol=${protocol} accept"`)).join('; ')}`,
  ],
  vxlan: [`flows-stale: ${CLEAR_FLOWS}`, 'link-fallback: open UDP 6784'],
  'dead-name': ['dns-name-dead: weave dns-remove 10.32.9.9 -h web-2.weave.local'],
  'bridge-down': ['bridge-broken: ip link set weave up'],
  'delete-bridge': ['bridge-broken: restart h2'],
  'lose-large': ['traffic-large-packets: let large packets pass'],
  mtu: ['mtu-differs: set WEAVE_MTU=1300', ATTACH, 'list-drift: sync h1'],
  'fill-conntrack': ['conntrack-full: sysctl -w net.netfilter.nf_conntrack_max=524288'],
  'remove-name': ['container-name-lost: weave dns-add web-2 -h web-2.weave.local'],
  'restart-attached': [ATTACH],
};

export const edit = ({ files }: Machine, change: (text: string) => string): void =>
  files.write(hostPaths.environmentFile, change(files.read(hostPaths.environmentFile) ?? ''));
const setting = (line: string) => (machine: Machine) => edit(machine, (text) => `${text}${line}\n`);
export const option = (word: string) => (machine: Machine) =>
  edit(machine, (text) => text.replace('PEERS="', `$&${word} `));
export const restart = (machine: Machine) => machine.stop().then(() => machine.start());

type Work = (machine: Machine, testbed: Testbed) => unknown;

export const on =
  (id: string, ...works: readonly Work[]) =>
  async (testbed: Testbed) => {
    for (const work of works) await work(testbed.machine(id), testbed);
  };
const onAll = (work: (machine: Machine) => void) => (testbed: Testbed) => testbed.peers.map(work);

const install: Work = (machine, testbed) => testbed.install(machine);
const password = setting('WEAVE_PASSWORD=typed-in-by-hand');

export const primeHere: Work = ({ host }, { world }) => host.weaver && prime(world, host.weaver);

/** Primes h1 as a cluster of one, so that it owns all addresses, and lets the others join. `edit` changes the file of each. */
const primeAlone = async (testbed: Testbed, edit: (machine: Machine) => void = () => {}): Promise<void> => {
  const pass = (time: number) => new Promise<void>((resolve) => testbed.world.after(time, resolve));
  for (const machine of testbed.peers) await machine.stop();
  await on(
    'h1',
    (machine) => testbed.writeList(machine, testbed.addresses.slice(0, 1)),
    edit,
    restart,
    primeHere,
  )(testbed);
  await pass(2000);
  for (const { host } of testbed.peers)
    await on(host.id, (machine) => testbed.writeList(machine), edit, restart)(testbed);
  await pass(60_000);
};

/** Something that people do by hand to the peers of the scenario `on`. By default these are three healthy ones, and h4 is a spare. */
export type Mistake = {
  readonly on?: ScenarioName;
  readonly peers?: number;
  readonly make: (testbed: Testbed, site: Site) => unknown;
  /** How long after it the person looks, in ms. By default two minutes. */
  readonly after?: number;
  /** What the person tests then: all traffic, or the connection from a container to a name and a port. */
  readonly tests?: 'traffic' | Site['connection'];
  readonly row: Row;
};

/** The mistakes for which the demo has no scenario. */
export const mistakes: Readonly<Record<string, Mistake>> = {
  'a password in one file': { make: on('h2', password), row: ['password-mismatch: sync h1'] },
  'a password in all files': { make: onAll(password), row: ['password-mismatch: restart --together'] },
  'one peer restarted with a password': {
    make: on('h2', password, restart),
    row: ['password-mismatch: sync h1'],
  },
  'one peer restarted with the password of all files': {
    make: (testbed) => on('h2', () => onAll(password)(testbed), restart)(testbed),
    row: ['password-mismatch: restart --together'],
  },
  'an MTU in all files': { make: onAll(setting('WEAVE_MTU=1300')), row: ['mtu-pending: set WEAVE_MTU=1300'] },
  'an option in all files': { make: onAll(option('--conn-limit=50')), row: ['settings-pending: restart h1'] },
  'another range in one file': {
    make: on('h2', option('--ipalloc-range=10.99.0.0/16')),
    row: ['range-pending: put the range back', 'list-drift: sync h1'],
  },
  'a peer restarted with a short list': {
    make: on('h2', (machine, testbed) => testbed.writeList(machine, testbed.addresses.slice(0, 2)), restart),
    row: ['list-drift: sync h1'],
  },
  'Restart= in one unit': {
    make: on('h2', ({ files }) =>
      files.write(hostPaths.unit, documentedUnit.replace('[Install]', 'Restart=always\n$&')),
    ),
    row: ['restart-policy: give all the same Restart='],
  },
  'weave launch by hand': {
    make: on('h2', async (machine, { world }) => {
      const { weaver, id } = machine.host;
      await machine.stop();
      if (weaver) world.launch(id, weaver.options, weaver.version);
    }),
    row: ['launched-by-hand: weave stop; systemctl start weave.service'],
  },
  'one peer upgraded': {
    make: on(
      'h2',
      (machine) => machine.stop(),
      ({ files, host }) => {
        files.write('bin/weave', standInScript('weave', '2.9.0'), 0o755);
        host.weaver = null;
      },
      restart,
    ),
    row: ['version-skew: upgrade'],
  },
  'weave started on the spare': { make: on('h4', install, restart), row: ['not-in-peers: add h4'] },
  'weave tried on the spare, and stopped': {
    make: on(
      'h4',
      install,
      (machine, testbed) => testbed.writeList(machine, []),
      restart,
      (machine) => machine.stop(),
      ({ files }) =>
        [hostPaths.unit, hostPaths.wants, hostPaths.environmentFile].map((path) => files.remove(path)),
    ),
    row: ['leftover: weave reset --force'],
  },
  'a unit without --no-restart': {
    make: (testbed) =>
      Promise.all(
        testbed.peers.map((machine) => {
          machine.files.write(hostPaths.unit, documentedUnit.replace('--no-restart ', ''));
          return restart(machine);
        }),
      ),
    row: ['restart-policy: add --no-restart'],
  },
  'a peer restarted with another range': {
    make: on('h2', option('--ipalloc-range=10.99.0.0/16'), restart),
    row: ['range-mismatch: start with the same range', 'list-drift: sync h1'],
  },
  'rmpeer of a peer that lives': {
    make: on(
      'h1',
      ({ host }, { world }) =>
        host.weaver && takeOverAddresses(world, host.weaver, world.host('h2').bridge ?? ''),
    ),
    row: ['ring-divergence: reset h2'],
  },
  'a container taken off the bridge': {
    make: on('h2', ({ world, host }) => {
      runContainer(world, host, { name: 'web', method: 'proxy', restartPolicy: 'no' });
      for (const container of host.containers) container.link = 'off-bridge';
    }),
    row: ['container-off-bridge: ip link set vethwepl70007 master weave up'],
  },
  'prime on a peer with too long a list': {
    on: 'idle',
    peers: 5,
    make: async (testbed) => {
      for (const machine of testbed.peers.slice(3)) await machine.stop();
      await on(
        'h1',
        (machine) => testbed.writeList(machine, [...testbed.addresses, '10.0.0.8', '10.0.0.9']),
        restart,
        primeHere,
      )(testbed);
    },
    row: [
      'tcp-refused: restart h4',
      'awaiting-consensus: restart h4',
      'quorum-too-big: sync h2',
      'list-drift: sync h2',
      'list-drift: sync h2',
    ],
  },
  'a list that is twice too long': {
    make: on('h1', (machine, testbed) =>
      testbed.writeList(machine, [...testbed.addresses, '10.0.0.7', '10.0.0.8', '10.0.0.9']),
    ),
    row: ['list-drift: correct PEERS'],
  },
  'prime with a list that was twice too long, and is corrected': {
    on: 'idle',
    make: async (testbed) => {
      await on(
        'h1',
        (machine) => testbed.writeList(machine, [...testbed.addresses, '10.0.0.7', '10.0.0.8', '10.0.0.9']),
        restart,
        primeHere,
        (machine) => testbed.writeList(machine),
      )(testbed);
    },
    row: ['awaiting-consensus: see the cause', 'quorum-too-big: restart h1', 'list-drift: restart h1'],
  },
  'prime on a lone peer with too short a list': {
    on: 'idle',
    peers: 5,
    make: async (testbed) => {
      for (const machine of testbed.peers) await machine.stop();
      await on(
        'h1',
        (machine) => testbed.writeList(machine, testbed.addresses.slice(0, 3)),
        restart,
        primeHere,
      )(testbed);
    },
    row: [
      'tcp-refused: restart h2',
      'awaiting-consensus: restart h2',
      'quorum-too-small: sync h2',
      'list-drift: sync h2',
    ],
  },
  'a range that is nearly used up': {
    on: 'idle',
    make: async (testbed) => {
      await primeAlone(testbed, option('--ipalloc-range=10.99.0.0/27'));
      const { world, host } = testbed.machine('h1');
      for (let at = 0; at < 28; at++)
        runContainer(world, host, { name: `web-${at}`, method: 'proxy', restartPolicy: 'no' });
    },
    row: ['range-full: remove containers'],
  },
  'a range that is used up': {
    on: 'idle',
    make: async (testbed) => {
      await primeAlone(testbed, option('--ipalloc-range=10.99.0.0/27'));
      const machine = testbed.machine('h1');
      for (let at = 0; at < 30; at++)
        runContainer(machine.world, machine.host, {
          name: `web-${at}`,
          method: 'proxy',
          restartPolicy: 'no',
        });
      defect('no free address')(machine);
    },
    row: ['address-wait: remove containers'],
  },
  'the only owner of addresses switched off': {
    on: 'idle',
    make: (testbed) => primeAlone(testbed).then(() => testbed.world.powerOff('h1')),
    row: ['all-owners-unreachable: remove-dead h1', 'owner-unreachable: remove-dead h1'],
  },
  'a peer without addresses switched off': {
    on: 'idle',
    make: (testbed) => primeAlone(testbed).then(() => testbed.world.powerOff('h3')),
    row: ['tcp-no-route: remove-dead h3'],
  },
  'a new address, of which no log tells': {
    on: 'moved-host',
    peers: 5,
    make: (testbed, site) => {
      for (const { host } of testbed.peers) host.log.length = 0;
      site.reopen();
    },
    row: ['not-in-config: move 10.0.0.5 127.78.0.15'],
  },
  'a peer that was reset and disabled by hand': {
    make: on(
      'h2',
      ({ files }) => files.remove(hostPaths.wants),
      ({ host, world }) => host.weaver && handOverAddresses(world, host.weaver),
      (machine) => machine.sleep(900),
      (machine) => machine.stop(),
      ({ host, world }) => world.wipe(host.id),
    ),
    row: ['unfinished-change: add h2'],
  },
  'a peer reinstalled': {
    make: on(
      'h2',
      (machine) => machine.stop(),
      ({ host, world }) => world.wipe(host.id),
      ({ files }) =>
        [hostPaths.unit, hostPaths.wants, hostPaths.environmentFile].map((path) => files.remove(path)),
    ),
    row: ['tcp-refused: remove-dead h2'],
  },
};
