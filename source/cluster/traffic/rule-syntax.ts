import type { Drop } from './drop.ts';
import { type Exception, isLeaving } from './exceptions.ts';

// Writes firewall repairs in the syntax of iptables and nft. A `Drop` is a rule that blocks packets which weave needs.
// An `Exception` describes packets to accept, and becomes a rule at the top of the chain `drop.entry`.
// `isLeaving(drop)` is true if the packets are dropped on their way out, in the hook output or postrouting.

/** The commands that repair a firewall. `lasting` tells the user how the repair survives a reboot. */
export type Repair = { readonly commands: readonly string[]; readonly lasting: string };

/** The mark by which weave knows the packets that have arrived inside its IPsec. */
const IPSEC_MARK = '0x20000/0x20000';

/** Joins the parts of a command with blanks, and skips those that are false, empty or undefined. */
export const words = (...given: readonly (string | false | undefined)[]): string =>
  given.filter(Boolean).join(' ');

const echoType = ({ isReply }: Exception): string => (isReply ? 'echo-reply' : 'echo-request');
const portSide = ({ isReply }: Exception): string => (isReply ? 'sport' : 'dport');

/** Writes an exception as a rule of iptables, without its chain. */
export const iptablesRule = (drop: Drop, exception: Exception): string => {
  const { inLink, outLink, sources, targets, protocol, ports, isReply, isEncrypted, exceptHost } = exception;
  return words(
    inLink && `-i ${inLink}`,
    outLink && `-o ${outLink}`,
    sources && `-s ${sources.join()}`,
    targets && `-d ${targets.join()}`,
    protocol && `-p ${protocol}`,
    ports && `--${portSide(exception)} ${ports.join(':')}`,
    protocol === 'tcp' && isReply && '! --syn',
    protocol === 'icmp' && `--icmp-type ${echoType(exception)}`,
    isEncrypted && (isLeaving(drop) ? '-m policy --dir out --pol ipsec' : `-m mark --mark ${IPSEC_MARK}`),
    // `exceptHost` excludes the host's own packets from the exception.
    exceptHost && `-m addrtype ! --${isLeaving(drop) ? 'src' : 'dst'}-type LOCAL`,
    '-j ACCEPT',
  );
};

/** Returns the arguments of iptables that put these exceptions at the top of `chain`. */
export const iptablesInsertions = (drop: Drop, exceptions: readonly Exception[], chain = drop.entry) => {
  const insert = (rule: string) => words(drop.table !== 'filter' && `-t ${drop.table}`, `-I ${chain}`, rule);
  const rules = exceptions.map((exception) => iptablesRule(drop, exception));
  const chainMarksForIpsec =
    drop.hasIpsecRules && drop.table === 'mangle' && ['INPUT', 'OUTPUT'].includes(chain);
  if (!chainMarksForIpsec) return rules.map(insert);
  // Weave encrypts only packets that its WEAVE-IPSEC chains have marked, and an ACCEPT above them would skip that.
  // So a jump to weave's chain is inserted first, and the exceptions go below it, at position 2.
  const jump = `-j WEAVE-IPSEC-${isLeaving(drop) ? 'OUT' : 'IN'}`;
  return [insert(jump), ...rules.map((rule) => insert(`2 ${rule}`))];
};

const nftSet = (items: readonly string[]): string =>
  items.length === 1 ? items.join() : `{ ${items.join(', ')} }`;

/** Writes the command of nft that puts an exception before a drop. */
export const nftCommand = (drop: Drop, exception: Exception): string => {
  const { inLink, outLink, sources, targets, protocol, ports, isReply, exceptHost = [] } = exception;
  const address = (side: string) => (protocol === 'arp' ? `arp ${side} ip` : `ip ${side}`);
  const rule = words(
    inLink && `iifname "${inLink}"`,
    outLink && `oifname "${outLink}"`,
    protocol === 'arp' && 'ether type arp',
    sources && `${address('saddr')} ${nftSet(sources)}`,
    targets && `${address('daddr')} ${nftSet(targets)}`,
    // Here the host's own packets are excluded by its addresses on weave.
    exceptHost.length > 0 && `${address(isLeaving(drop) ? 'saddr' : 'daddr')} != ${nftSet(exceptHost)}`,
    ports && `${protocol} ${portSide(exception)} ${ports.join('-')}`,
    protocol === 'tcp' && isReply && 'tcp flags & (syn | ack) != syn',
    protocol === 'icmp' && `icmp type ${echoType(exception)}`,
    protocol === 'esp' && 'ip protocol esp',
    'accept',
  );
  return `nft 'insert rule ${drop.family} ${drop.table} ${drop.entry} ${rule}'`;
};

/** Writes a command for a program that takes one source and one target at a time. Several peers make a loop. */
export const forEachPeer = (
  { sources = [], targets = [] }: Exception,
  command: (source?: string, target?: string) => string,
): string => {
  const loop = (peers: readonly string[], body: string) => `for peer in ${peers.join(' ')}; do ${body}; done`;
  if (sources.length > 1) return loop(sources, command('$peer', targets[0]));
  if (targets.length > 1) return loop(targets, command(sources[0], '$peer'));
  return command(sources[0], targets[0]);
};
