import type { Drop } from './drop.ts';
import type { Exception } from './exceptions.ts';
import { forEachPeer, type Repair, words } from './rule-syntax.ts';

// Writes the commands that let dropped packets pass ufw, Ubuntu's front end to iptables. A `Drop` is the rule in the
// way, and an `Exception` describes packets to accept. For example, TCP from a peer to weave's port becomes:
//
//   ufw prepend allow in from 10.0.0.2 to any port 6783 proto tcp

/** Whether a rule added with the `ufw` command would see the packets before they are dropped. */
const ufwRuleComesFirst = (drop: Drop): boolean => {
  if (drop.owner !== 'ufw' || drop.table !== 'filter') return false;
  // These chains run before the rules that the `ufw` command adds.
  if (drop.chain.startsWith('ufw-before') || drop.entry === 'DOCKER-USER') return false;
  return true;
};

/** Whether the dropped packets are replies from this host. Only weave's router opens connections itself. */
const dropsOwnReplies = (drop: Drop): boolean => {
  const isTrafficOfRouters = drop.packets === 'link';
  return drop.hook === 'output' && !isTrafficOfRouters;
};

/** Whether the `ufw` command can describe these packets. It has no syntax for pings, or for requiring IPsec. */
const hasUfwSyntax = ({ protocol, isEncrypted }: Exception): boolean => protocol !== 'icmp' && !isEncrypted;

/** Whether `repairUfw` helps against this drop. It doesn't for replies, because it adds no rules for them. */
export const canRepairWithUfw = (drop: Drop, exceptions: readonly Exception[]): boolean =>
  ufwRuleComesFirst(drop) && !dropsOwnReplies(drop) && exceptions.every(hasUfwSyntax);

/** Returns the shell line that adds an exception before ufw's other rules. */
const ufwCommand = ({ hook }: Drop, exception: Exception): string =>
  forEachPeer(exception, (source, target) => {
    const { inLink, outLink, protocol, ports } = exception;
    return words(
      hook === 'forward' ? 'ufw route prepend allow' : 'ufw prepend allow',
      inLink && `in on ${inLink}`,
      !inLink && hook === 'input' && 'in',
      outLink && `out on ${outLink}`,
      !outLink && hook === 'output' && 'out',
      source && `from ${source}`,
      protocol && `to ${target ?? 'any'}`,
      ports && `port ${ports.join(':')}`,
      protocol && `proto ${protocol}`,
    );
  });

/** Returns the `ufw` commands that accept the packets. */
export const repairUfw = (drop: Drop, exceptions: readonly Exception[]): Repair => ({
  // ufw accepts replies by itself.
  commands: exceptions.filter(({ isReply }) => !isReply).map((exception) => ufwCommand(drop, exception)),
  lasting: 'ufw keeps that over a reboot. Before ufw 0.36, write "insert 1" in place of "prepend".',
});
