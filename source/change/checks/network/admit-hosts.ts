import { groupsBy } from '../../../base/majority.ts';
import { allHostRefs, commandLines, type Message, msg } from '../../../base/text/message.ts';
import { type Drop, predictedDrop } from '../../../cluster/traffic/drop.ts';
import { type Repair, repairFor } from '../../../cluster/traffic/repair.ts';
import { hostPart, isIpv4 } from '../../../host/address.ts';
import { trafficPathOf } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';

// When a check finds that other hosts can't reach weave's port on a host, this file builds the firewall commands that
// would let them in. The commands are only shown as advice. A `Repair` has the `commands`, and a sentence on how to
// keep their effect over a reboot (`lasting`).

/** A host whose weave port is closed to others. `sources` has their entries in PEERS. */
export type ClosedHost = {
  readonly id: HostAddress;
  readonly port: number;
  readonly sources: readonly string[];
};

/** Returns the commands that open weave's port in one firewall of a host, such as `{ tool: 'iptables-legacy' }`. */
type RepairBuilder = (firewall: Partial<Drop>) => Repair;

/** Matches a table of nftables that can filter IPv4, and whose name needs no quotes. */
const NFT_TABLE = /^(ip|inet) (\w[\w.-]*)$/;

/**
 * Returns the repair for a table of nftables, or none if its name doesn't match `NFT_TABLE`. The names of its
 * input chains are not known here, so the commands look them up.
 */
const repairTable = (name: string, repairIn: RepairBuilder): readonly Repair[] => {
  const [, family, table] = NFT_TABLE.exec(name) ?? [];
  if (family !== 'ip' && family !== 'inet') return [];
  // `entry` is the chain that gets the new rule: here, the variable of the shell loop below. The command has the rule
  // in single quotes, so they are closed around $chain to let the shell expand it.
  const { commands } = repairIn({ tool: 'nft', owner: null, family, table, entry: "'$chain'" });
  const chains = `nft list table ${name} | awk '$1 == "chain" { name = $2 } /hook input/ { print name }'`;
  return [
    {
      commands: commands.map((command) => `for chain in $(${chains}); do ${command}; done`),
      lasting: `To keep that over a reboot, add the rules to the file that defines the table ${name}.`,
    },
  ];
};

/**
 * Returns the repairs that admit only the sources, in the terms of the host's firewall. Empty if an address
 * is not known.
 */
const findRepairs = (context: CheckContext, { id, port, sources }: ClosedHost): readonly Repair[] => {
  const { facts } = lookUpHost(context, id);
  const peers = sources.map((entry) => facts?.file.resolved[entry] ?? hostPart(entry));
  const networkFacts = facts && trafficPathOf(facts);
  // The firewall is read only where weave runs.
  if (!networkFacts?.firewall.known || !peers.every(isIpv4)) return [];
  const repairIn: RepairBuilder = (firewall) => {
    // `repairFor` needs the rule that drops the packets. Assume that it is the policy of the INPUT chain.
    const assumedDrop = predictedDrop('link', { kind: 'policy' }, networkFacts);
    return repairFor(context.view, id, { ...assumedDrop, ...firewall }, { peers, port });
  };

  // The suspects are the host's firewalls whose rules don't show whether they drop the packets.
  const suspects = networkFacts.unjudgedFilters;
  if (suspects.some(({ kind }) => kind === 'firewalld'))
    return [repairIn({ owner: 'firewalld', tool: 'nft' })];
  const repairs = suspects.flatMap((suspect) => {
    if (suspect.kind === 'firewalld' || suspect.kind === 'unread') return [];
    if (suspect.kind === 'nftables') return repairTable(suspect.table ?? '', repairIn);
    return [repairIn({ tool: suspect.kind })];
  });
  const defaultFirewall = {};
  return repairs.length > 0 ? repairs : [repairIn(defaultFirewall)];
};

/**
 * Returns the commands that open weave's ports on these hosts. Hosts that need the same commands are named
 * together.
 */
export const adviseToAdmit = (context: CheckContext, hosts: readonly ClosedHost[]): readonly Message[] => {
  const repairable = hosts
    .map((host) => ({ ...host, repairs: findRepairs(context, host) }))
    .filter(({ repairs }) => repairs.length > 0);
  return groupsBy(repairable, ({ repairs }) => JSON.stringify(repairs)).map((alike) => {
    const [{ repairs }] = alike;
    const commands = [...new Set(repairs.flatMap((repair) => repair.commands))];
    const lasting = [...new Set(repairs.map((repair) => repair.lasting))].join(' ');
    const names = allHostRefs(alike.map(({ id }) => id));
    return msg`Unless a firewall on the way is the cause, run on ${names}:${commandLines(commands)}${lasting}`;
  });
};
