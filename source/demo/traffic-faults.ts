import type { Fault } from './fault.ts';
import { hostPaths } from './machine/files.ts';
import type { Machine } from './machine/machine.ts';
import { removeDnsNames, restartContainer, restoreContainers } from './world/containers.ts';
import { type Container, type Host, newPath, runningWeaver } from './world/host.ts';
import { deleteBridge, isConntrackFull } from './world/path.ts';

// Entries of the demo's menu of faults. Each is offered for a simulated host if it is `possible` there. After `run`,
// the user sees `done`, or the text that `run` returns. `host.path` has the state of the host's bridge and firewall.

const runsWithBridge = ({ host }: Machine): boolean => runningWeaver(host) !== null && host.bridge !== null;

const isBlockedByFirewalld = ({ host: { path } }: Machine): boolean =>
  path.firewalld?.forwards === false || path.firewalld?.answersLookups === false;
const findContainerWithDnsName = ({ host }: Machine) =>
  host.containers.find(({ dnsNames }) => dnsNames.length > 0);
const findAttachedByHand = ({ host }: Machine) =>
  host.containers.find(({ method, link }) => method === 'attach' && link !== null);
const lacksLinkOrName = ({ link, dnsNames }: Container): boolean => link !== 'ok' || dnsNames.length === 0;

/** Returns the next host that has weave, or the first one after the last. */
const nextWeaveHost = ({ world, host }: Machine): Host | undefined => {
  const hosts = [...world.hosts.values()].filter(({ weaver }) => weaver !== null);
  return hosts.length > 1 ? hosts[(hosts.indexOf(host) + 1) % hosts.length] : undefined;
};

/**
 * Returns the hosts further down the list with which a host loses large packets, so that the menu has each pair once.
 */
const largePacketLossPartners = ({ world, host }: Machine): readonly Host[] => {
  const hosts = [...world.hosts.values()];
  return hosts.slice(hosts.indexOf(host)).filter(({ id }) => world.losesLargePackets(host.id, id));
};

const MTU_LINE = 'WEAVE_MTU=1300\n';
const settingsOf = ({ files }: Machine): string | null => files.read(hostPaths.environmentFile);

const rebootWithSettings = (machine: Machine, text: string): void => {
  machine.files.write(hostPaths.environmentFile, text);
  machine.reboot();
};

const changePath = (change: Partial<Host['path']>) => (machine: Machine) =>
  void Object.assign(machine.host.path, change);

/** The faults that cut containers off while the routers stay linked. `*` in their texts stands for the host. */
export const trafficFaults = {
  flush: {
    label: 'Flush iptables on *',
    done: "The firewall of * has lost weave's rules. A restart of weave adds them again.",
    possible: (machine) => runsWithBridge(machine) && machine.host.path.hasWeaveRules,
    run: changePath({ hasWeaveRules: false, blockingRule: null }),
  },
  'drop-rule': {
    label: 'Add a DROP rule to DOCKER-USER on *',
    done: 'The firewall of * drops the packets of containers. A restart of weave does not change that.',
    possible: (machine) =>
      runsWithBridge(machine) && machine.system.isUserChainFirst && machine.host.path.blockingRule === null,
    run: changePath({ blockingRule: { kind: 'rule', chain: 'DOCKER-USER', position: 1, target: 'DROP' } }),
  },
  firewalld: {
    label: 'Start firewalld on *',
    done:
      "firewalld on * has weave's ports open, but rejects the packets of containers. " +
      'Only a traffic test shows that.',
    possible: (machine) => runsWithBridge(machine) && !isBlockedByFirewalld(machine),
    run: changePath({ firewalld: { forwards: false, answersLookups: false } }),
  },
  vxlan: {
    label: 'Drop UDP port 6784 (VXLAN) on *',
    done:
      'Fast datapath to and from * is dropped. ' +
      'After a minute its links use sleeve, but running containers stay cut off.',
    possible: (machine) =>
      runsWithBridge(machine) && machine.host.path.hasFastdp && machine.host.vxlanBlockedAt === null,
    run: ({ world, host }) => {
      host.vxlanBlockedAt = world.now;
    },
  },
  'bridge-down': {
    label: 'Take the bridge down on *',
    done: 'The bridge "weave" on * is down.',
    possible: (machine) => runsWithBridge(machine) && machine.host.path.isBridgeUp,
    run: changePath({ isBridgeUp: false }),
  },
  'delete-bridge': {
    label: 'Delete the bridge on *',
    done: 'The bridge "weave" on * is gone. A restart of weave makes a new one, without the containers.',
    possible: runsWithBridge,
    run: ({ host }) => deleteBridge(host),
  },
  'lose-large': {
    label: 'Lose large packets between * and the next peer',
    possible: (machine) => {
      const other = nextWeaveHost(machine);
      return other !== undefined && !machine.world.losesLargePackets(machine.host.id, other.id);
    },
    run: (machine) => {
      const other = nextWeaveHost(machine) as Host;
      machine.world.loseLargePackets(machine.host.id, other.id, true);
      return `Large packets between * and ${other.name} vanish. Only a traffic test shows that.`;
    },
  },
  mtu: {
    label: 'Reboot * with WEAVE_MTU=1300',
    done: '* goes down, and comes back in about 20 s with a smaller MTU.',
    possible: (machine) => runsWithBridge(machine) && settingsOf(machine)?.includes('WEAVE_MTU=') === false,
    run: (machine) => rebootWithSettings(machine, `${settingsOf(machine)}${MTU_LINE}`),
  },
  'fill-conntrack': {
    label: 'Fill the conntrack table on *',
    done: 'The conntrack table on * is full, so new connections and lookups fail.',
    possible: (machine) => runsWithBridge(machine) && !isConntrackFull(machine.host),
    run: ({ host: { path } }) => {
      path.conntrack = { ...path.conntrack, count: path.conntrack.max };
    },
  },
  'remove-name': {
    label: 'Remove the name of a container on *',
    possible: (machine) => runsWithBridge(machine) && findContainerWithDnsName(machine) !== undefined,
    run: (machine) => {
      const container = findContainerWithDnsName(machine) as Container;
      removeDnsNames(container);
      return `${container.name} on * has no name in weaveDNS.`;
    },
  },
  'dead-name': {
    label: 'Add a name for a dead address on *',
    possible: (machine) => runsWithBridge(machine) && machine.host.path.foreignNames.length === 0,
    run: (machine) => {
      const name = findContainerWithDnsName(machine)?.dnsNames[0] ?? 'db.weave.local';
      machine.host.path.foreignNames = [{ owner: 'weave:extern', address: '10.32.9.9', name }];
      return `* has given ${name} the address 10.32.9.9, which no container has.`;
    },
  },
  'restart-attached': {
    label: 'Restart a container of weave attach on *',
    possible: (machine) => runsWithBridge(machine) && findAttachedByHand(machine) !== undefined,
    run: (machine) => {
      const container = findAttachedByHand(machine) as Container;
      restartContainer(machine.world, machine.host, container);
      return `Docker restarted ${container.name} on *, which now runs without weave.`;
    },
  },
} satisfies Record<string, Fault>;

/** The cures for `trafficFaults`, where a restart of weave is not the cure. */
export const trafficCures = {
  'delete-rule': {
    label: 'Delete the blocking rule on *',
    done: 'The rule that stopped the packets of containers on * is gone.',
    possible: ({ host }) => host.up && host.path.blockingRule !== null,
    run: changePath({ blockingRule: null }),
  },
  'open-firewalld': {
    label: 'Let containers through firewalld on *',
    done: 'firewalld on * lets the packets and the lookups of containers pass.',
    possible: (machine) => machine.host.up && isBlockedByFirewalld(machine),
    run: changePath({ firewalld: { forwards: true, answersLookups: true } }),
  },
  'remove-dead-name': {
    label: 'Remove the name for a dead address on *',
    done: 'The name that * had added is gone.',
    possible: ({ host }) => host.up && host.path.foreignNames.length > 0,
    run: changePath({ foreignNames: [] }),
  },
  'no-vxlan': {
    label: 'Open UDP port 6784 on *',
    done: 'The links of * use fast datapath again.',
    possible: ({ host }) => host.vxlanBlockedAt !== null,
    run: ({ host }) => {
      host.vxlanBlockedAt = null;
    },
  },
  'bridge-up': {
    label: 'Bring the bridge up on *',
    done: 'The bridge "weave" on * is up.',
    possible: ({ host }) => host.up && host.bridge !== null && !host.path.isBridgeUp,
    run: changePath({ isBridgeUp: true }),
  },
  'pass-large': {
    label: 'Let large packets through to *',
    done: 'Large packets to and from * get through again.',
    possible: (machine) => largePacketLossPartners(machine).length > 0,
    run: (machine) => {
      for (const { id } of largePacketLossPartners(machine))
        machine.world.loseLargePackets(machine.host.id, id, false);
    },
  },
  'no-mtu': {
    label: 'Reboot * without WEAVE_MTU',
    done: '* goes down, and comes back in about 20 s with the usual MTU.',
    possible: (machine) => machine.host.up && settingsOf(machine)?.includes(MTU_LINE) === true,
    run: (machine) => rebootWithSettings(machine, `${settingsOf(machine)}`.replace(MTU_LINE, '')),
  },
  'empty-conntrack': {
    label: 'Empty the conntrack table on *',
    done: 'The conntrack table on * has room again.',
    possible: ({ host }) => host.up && isConntrackFull(host),
    run: changePath({ conntrack: newPath().conntrack }),
  },
  'bring-back': {
    label: 'Bring the containers on * back',
    done: 'The containers on * run, with their links and names.',
    possible: (machine) => runsWithBridge(machine) && machine.host.containers.some(lacksLinkOrName),
    run: ({ world, host }) => restoreContainers(world, host),
  },
} satisfies Record<string, Fault>;
