import { hostsWithVerb } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { findMoves } from '../../../cluster/members/moves.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { hasRouterDied } from '../../../host/startup/port-obstacles.ts';
import { unitName } from '../../../remote/unit.ts';
import { type CheckContext, isOnlyPlanned } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { block, type CheckIssue, withCommands } from '../result.ts';
import { adviceIfExpelled, adviseExpulsion, isExpelled } from './expulsion.ts';

// What a check advises about a peer that it needs, and that is not there.

/** Returns the sentence that a host has moved, if it seems so. Nobody must then be told to remove it as dead. */
export const describeMove = ({ view }: CheckContext, id: HostAddress): Message | null => {
  const move = findMoves(view).find(({ host }) => host === id);
  return move ? msg`${hostRef(id)} can't be reached, and seems to have moved to ${move.to}.` : null;
};

/** Returns the advice for a host that can't be reached, if other peers see it. It must then not be removed as dead. */
export const adviceIfSeen = ({ view }: CheckContext, id: HostAddress): Message | null => {
  const seenBy = view.peers.find((peer) => peer.id === id)?.seenBy ?? [];
  if (seenBy.length === 0) return null;
  return msg`${hostsWithVerb(seenBy, 'still sees', 'still see')} it, so it is alive: fix SSH first.`;
};

/** The same for a change that may be meant to shut the host out. A plan then also says how to expel it. */
export const adviceOrExpulsion = (context: CheckContext, id: HostAddress): Message | null => {
  const advice = adviceIfSeen(context, id);
  if (!isOnlyPlanned(context)) return advice;
  if (advice === null) return adviceIfExpelled(context, id);
  return isExpelled(context, id)
    ? adviseExpulsion(context, id)
    : msg`${advice} ${adviseExpulsion(context, id)}`;
};

/**
 * Returns a result that blocks until a stopped weave is started, and says how. In a plan that is another
 * change, with all its checks. Once this change holds the lock, it can only be done by hand.
 */
export const startFirst = (context: CheckContext, id: HostAddress, because: Message): CheckIssue => {
  const unit = lookUpHost(context, id).state?.peer.unit ?? 'weave.service';
  const { facts } = lookUpHost(context, id);
  const reset =
    facts && hasRouterDied(facts)
      ? msg` If its data is damaged: ${consoleCommand('reset', hostRef(id))}.`
      : '';
  if (isOnlyPlanned(context))
    return msg`${because} Start it first: ${consoleCommand('restart', hostRef(id))}.${reset}`;
  return withCommands(block(msg`${because} Start it first.`), id, [`systemctl start ${unitName(unit)}`]);
};
