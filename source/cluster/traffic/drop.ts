import * as z from 'zod';
import { groupsBy } from '../../base/majority.ts';
import { clean } from '../../base/text/clean.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { BlockingVerdict, BridgeFacts } from '../../host/bridge-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';

// A `Drop` is a firewall rule, or the policy of a chain, that stops packets which weave or its containers need.
// This file defines it, predicts one from a host's listed rules, and puts it into sentences for the user.

/** A name that needs no quotes. Only such names go into the commands that people paste. */
const PLAIN_NAME = /^[\w/][\w./+-]{0,99}$/;

/** The schema of a `Drop`: a firewall rule that stops packets. It checks what hosts report, and what was stored. */
export const dropSchema = z.lazy(() => {
  const name = z.string().regex(PLAIN_NAME);
  // Such a text is only displayed, so it is cleaned and shortened instead of refused.
  const shownOnly = z.string().transform((raw) => clean(raw, 300));
  return z.object({
    /** The kind of traffic that is dropped. `lookup` is DNS. `link` is the traffic between weave's routers. */
    packets: z.enum(['ping', 'tcp', 'lookup', 'link']),
    /**
     * The evidence. `trace`: the kernel traced a test packet to the rule. `counter`: the rule's counter rose in the
     * test. `busy-counter`: it rose without the test's packets, too. `reading`: no packet was sent, the rules were only
     * read.
     */
    seenBy: z.enum(['trace', 'counter', 'busy-counter', 'reading']),
    /** The program that changes its table. */
    tool: z.enum(['nft', 'iptables', 'iptables-legacy', 'iptables-nft']),
    family: z.enum(['ip', 'inet', 'bridge', 'arp', 'netdev']),
    table: name,
    chain: shownOnly,
    /** The text of the rule, or only its position; null for the policy of the chain. */
    rule: z.union([z.string().max(400), z.int()]).nullable(),
    /** The chain at whose top a repair puts the rule that accepts the packets. */
    entry: name,
    /** The netfilter hook that leads to `entry`. */
    hook: z.enum(['prerouting', 'input', 'forward', 'output', 'postrouting']),
    /** The program that manages the rule; null if none of these does. */
    owner: z.enum(['firewalld', 'ufw', 'docker']).nullable(),
    /** The file that defines a table of nftables. */
    file: shownOnly.optional(),
    /** The zones that firewalld uses. */
    zones: z.array(name).max(100).optional(),
    /** For a lookup: Docker's bridge, its subnet, and the port and address of the name server. */
    resolver: z
      .object({ link: name, port: z.int(), network: name.optional(), address: z.ipv4().optional() })
      .optional(),
    /** Set if its table has weave's rules for encryption. */
    hasIpsecRules: z.literal(true).optional(),
  });
});

/** A rule or policy of a host's firewall that drops or rejects packets of containers. */
export type Drop = z.infer<typeof dropSchema>;

/** How a host was searched for rules that drop packets; null if that did not work. */
export type SearchMethod = 'trace' | 'counters' | null;

/** The result of searching one host for the rules that drop certain packets. */
export type DropSearch = {
  readonly method: SearchMethod;
  /** Why the search did not work, as a clause. */
  readonly failure?: string;
  readonly drops: readonly Drop[];
};

/** Returns the program that manages a rule of iptables. `programs` are those that have chains in its table. */
export const iptablesOwner = (
  chain: string,
  rule: Drop['rule'],
  programs: readonly string[],
): Drop['owner'] => {
  const isChainPolicy = rule === null;
  if (chain.startsWith('ufw-') || (isChainPolicy && programs.includes('ufw'))) return 'ufw';
  // Docker leaves DOCKER-USER to the site's own rules.
  if (chain.startsWith('DOCKER')) return chain === 'DOCKER-USER' ? null : 'docker';
  // With its backend iptables, firewalld removes all rules but its own.
  if (programs.includes('firewalld')) return 'firewalld';
  // Docker sets the policy of FORWARD to DROP.
  return isChainPolicy && chain === 'FORWARD' && programs.includes('docker') ? 'docker' : null;
};

/** Returns the drop that a reading of a host's rules predicts for these packets. */
export const predictedDrop = (
  packets: Drop['packets'],
  verdict: BlockingVerdict,
  { runsUfw, hasFirewalldChains, droppedLookups }: BridgeFacts,
): Drop => {
  // Lookups and the routers' packets are addressed to the host itself. Those between containers pass through it.
  const isAddressedToHost = packets === 'lookup' || packets === 'link';
  const hook = isAddressedToHost ? 'input' : 'forward';
  const builtInChain = hook.toUpperCase();
  const chain = verdict.kind === 'rule' ? verdict.chain : builtInChain;
  const rule = verdict.kind === 'rule' ? verdict.position : null;
  const programs: string[] = [];
  if (runsUfw) programs.push('ufw');
  if (hasFirewalldChains) programs.push('firewalld');
  const drop: Drop = {
    packets,
    seenBy: 'reading',
    tool: 'iptables',
    family: 'ip',
    table: 'filter',
    chain,
    rule,
    // For input, the repair goes into INPUT itself. The dropping chain may be reached from FORWARD, too, so accepting
    // the packets there would also open that port of other machines.
    entry: hook === 'forward' && PLAIN_NAME.test(chain) ? chain : builtInChain,
    hook,
    owner: iptablesOwner(chain, rule, programs),
  };
  if (packets !== 'lookup' || !droppedLookups) return drop;
  const { verdict: _, ...resolver } = droppedLookups;
  return { ...drop, resolver };
};

const TRAFFIC_DESCRIPTIONS: Readonly<Record<Drop['packets'], string>> = {
  ping: 'pings between containers',
  tcp: 'TCP between containers',
  lookup: 'the lookups of containers in weaveDNS',
  link: "the packets between weave's routers",
};

const describeOwner = ({ owner, file, chain, tool }: Drop): string => {
  if (owner !== null) return `It belongs to ${owner === 'docker' ? 'Docker' : owner}.`;
  if (file !== undefined) return `That table is from ${file}.`;
  if (chain === 'DOCKER-USER') return "Docker leaves that chain to the site's own rules.";
  return tool === 'nft'
    ? 'No nftables.conf has that table.'
    : "It doesn't belong to firewalld, ufw or Docker.";
};

/** Names the rule or policy of a drop, as the subject of a sentence. */
const nameRule = ({ tool, family, table, chain, rule }: Drop): string => {
  const tableName = tool === 'nft' ? `nftables table ${family} ${table}` : `${tool} table ${table}`;
  const place = `chain ${chain} of ${tableName}`;
  if (rule === null) return `The policy of ${place}`;
  if (typeof rule === 'number') return `Rule ${rule} in ${place}`;
  return `A rule in ${place}`;
};

/**
 * Returns the sentences that quote a rule, and say what it drops and whose it is.
 * `packetsText` names the packets, as in `TCP between containers`.
 */
const describeDrop = (drop: Drop, packetsText = TRAFFIC_DESCRIPTIONS[drop.packets]): string => {
  const rule = nameRule(drop);
  const owner = describeOwner(drop);
  if (drop.seenBy === 'reading') {
    const sentence = `${rule} drops ${packetsText}.`;
    return drop.owner ? `${sentence} ${owner}` : sentence;
  }

  const quotation = typeof drop.rule === 'string' ? `: “${drop.rule}”` : '';
  if (drop.seenBy === 'busy-counter') {
    const doubt = 'Its counter is the only one that rose, but other traffic raises it, too.';
    return `${rule} probably drops ${packetsText}${quotation}. ${doubt} ${owner}`;
  }
  return `${rule} drops ${packetsText}${quotation}. ${owner}`;
};

/** Returns a key that is equal for all drops by the same rule. */
const ruleKey = (drop: Drop): string => JSON.stringify({ ...drop, packets: undefined, seenBy: undefined });

/**
 * Describes each rule once, even if it drops both pings and TCP.
 * `tested` names the packets, if they are those of one connection.
 */
export const describeDrops = (drops: readonly Drop[], tested?: string): string => {
  const descriptions = groupsBy(drops, ruleKey).map((group) => {
    const [drop] = group;
    const packetsText =
      group.length > 1 ? 'the packets between containers' : TRAFFIC_DESCRIPTIONS[drop.packets];
    return describeDrop(drop, tested ?? packetsText);
  });
  return descriptions.join(' ');
};

type SearchedHost = Omit<DropSearch, 'drops'> & { readonly id: HostAddress };

/** Explains a search that found no drop: how the firewall was watched, or why it couldn't be. */
const describeMethod = ({ method, failure }: SearchedHost, names: Message): Message => {
  if (method === 'trace') return msg`The kernel's trace on ${names} shows no drop.`;
  if (method === 'counters') {
    const hint = 'a trace, which also sees nftables and firewalld, needs nft 0.9.9 and Linux 5.12';
    return msg`On ${names} no counter of iptables shows a drop; ${hint}.`;
  }
  if (failure) return msg`The firewall of ${names} could not be watched: ${failure}.`;
  return msg`The firewall of ${names} could not be watched.`;
};

/** Says that no rule was found on these hosts, and how each was searched. */
export const describeSearch = (hosts: readonly SearchedHost[]): Message => {
  const groups = groupsBy(hosts, ({ method, failure }) => method ?? failure ?? '');
  return joinMessages([
    'No rule was found.',
    ...groups.map((same) => describeMethod(same[0], listHosts(same))),
  ]);
};
