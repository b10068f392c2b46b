import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { ipsecRouter } from '../encryption.ts';
import { firewallPorts } from '../weave-port.ts';
import type { Drop } from './drop.ts';
import { type Exception, exceptionsFor, type Flow } from './exceptions.ts';
import { trafficPaths } from './path-faults.ts';
import { repairByDirectRules, repairFirewalld } from './repair-firewalld.ts';
import { canRepairWithUfw, repairUfw } from './repair-ufw.ts';
import { iptablesInsertions, nftCommand, type Repair } from './rule-syntax.ts';
import { type Routers, routersOf, weaveNetworkOf } from './weave-network.ts';

// Suggests the commands that let weave's packets through a host's firewall. It only writes them, and runs nothing.
//
// Linux keeps firewall rules in iptables or nftables. A manager such as firewalld or ufw may be in charge of them, and
// may discard rules that were added behind its back. So `repairFor`, at the end, prefers the manager's own commands.
//
//   Drop       the input: the rule that blocks the packets. `tool` says whether it is in iptables or nftables, `owner`
//              which manager made it, and `entry` at the top of which chain to accept the packets.
//   Exception  a description of packets to accept, in no firewall's syntax
//   Repair     the output: `commands`, and the note `lasting` on how to keep their effect after a reboot
//
// For example, if the chain FORWARD of plain iptables drops the traffic between containers, the command is:
//
//   iptables -I FORWARD -i weave -o weave -j ACCEPT

export type { Repair };

const repairNftables = (drop: Drop, exceptions: readonly Exception[]): Repair => ({
  commands: exceptions.map((exception) => nftCommand(drop, exception)),
  lasting:
    'To keep that over a reboot, ' +
    `make it the first rule of chain ${drop.entry} in ${drop.file ?? 'the file that defines this table'}.`,
});

/** Names the chain and the file in which the user must save a new iptables rule, so that it is loaded at boot. */
const whereToSaveRule = ({ owner, table, entry, hook }: Drop): string => {
  if (owner !== 'ufw')
    return 'that chain in the saved rules, such as /etc/iptables/rules.v4 or /etc/sysconfig/iptables';
  if (entry === 'DOCKER-USER') return 'that chain in /etc/ufw/after.rules';
  // In the table `filter`, ufw's files fill ufw's own chains instead of the built-in ones.
  if (table === 'filter') return `the chain ufw-before-${hook} in /etc/ufw/before.rules`;
  return 'that chain in /etc/ufw/before.rules';
};

const repairIptables = (drop: Drop, exceptions: readonly Exception[]): Repair => ({
  commands: iptablesInsertions(drop, exceptions).map((insertion) => `${drop.tool} ${insertion}`),
  lasting: `To keep that over a reboot, put it before the other rules of ${whereToSaveRule(drop)}.`,
});

const DONT_SAVE =
  "Edit that file by hand. Don't use iptables-save or netfilter-persistent save there: that iptables is too old " +
  "for weave's rules, and saves them in a form that can cut the host off.";

/** Returns advice without commands, for when too little is known to write a rule. */
const repairByHand = (drop: Drop, { port }: Routers): Repair => {
  const isBetweenRouters = drop.packets === 'link';
  const advice = isBetweenRouters
    ? `No IPv4 address of another peer is known, so open ${firewallPorts(port)} for the peers by hand.`
    : 'No command is known that opens only this way, so add an exception before that rule by hand.';
  return { commands: [], lasting: advice };
};

/** Whether a new iptables rule should be added through firewalld, as one of its "direct" rules. */
const shouldUseDirectRules = (view: Pick<ClusterView, 'peers'>, id: HostAddress, drop: Drop): boolean => {
  // Direct rules go into the host's default iptables, and not into iptables-legacy or iptables-nft beside it.
  if (drop.tool !== 'iptables') return false;
  // Here the repair may jump to one of weave's chains for encryption. That chain doesn't exist yet at boot, so a
  // permanent rule that names it would keep firewalld from starting.
  if (drop.hasIpsecRules && drop.table === 'mangle') return false;
  const hostRunsFirewalld = trafficPaths(view).some((path) => path.id === id && path.hasFirewalldChains);
  return hostRunsFirewalld || drop.owner === 'firewalld';
};

/**
 * Returns the repair for a drop on the host `id`. With a `flow`, which is one container's connection or DNS lookup, it
 * allows only that flow. Otherwise it allows all traffic of the dropped kind: between containers, to weave's DNS
 * server, or between this host and the other `routers`.
 */
export const repairFor = (
  view: Pick<ClusterView, 'peers'>,
  id: HostAddress,
  drop: Drop,
  routers = routersOf(view, id),
  flow?: Flow,
): Repair => {
  const network = weaveNetworkOf(view, id, routers);
  const exceptions = exceptionsFor(drop, network, flow);
  if (exceptions.length === 0) return repairByHand(drop, routers);

  if (drop.tool === 'nft') {
    if (drop.owner === 'firewalld')
      return repairFirewalld(drop, exceptions, network.range, ipsecRouter(view, id));
    return repairNftables(drop, exceptions);
  }

  // The rule is in iptables.
  if (shouldUseDirectRules(view, id, drop)) return repairByDirectRules(drop, exceptions);
  if (canRepairWithUfw(drop, exceptions)) return repairUfw(drop, exceptions);
  const repair = repairIptables(drop, exceptions);
  const misprintsRules = trafficPaths(view).some((path) => path.id === id && path.misprintsRules);
  return misprintsRules ? { ...repair, lasting: `${repair.lasting} ${DONT_SAVE}` } : repair;
};
