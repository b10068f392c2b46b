import { movePeer } from '../../change/procedures/move.ts';
import { findMoves, type Move } from '../../cluster/members/moves.ts';
import type { FindingContext } from '../finding.ts';

// Reports a peer that has a new IP address, `to`, while PEERS still has the old one, `from`. A spare is a host of the
// config that is no member. If the pairing is only a guess, `isSure` is false.

/** Returns the finding for one move: a wrong PEERS if the host answers or is a spare, or else its new address. */
const reportMove = (context: FindingContext, { host, nickname, name, from, to, isSure }: Move) => {
  const who = nickname || name;
  const isAnsweringMember = context.peers.some(({ id, report }) => id === host && report !== null);
  const isSpare = context.spares.some(({ id }) => id === host);
  const move = isSure ? 'Move' : `If ${who} was at the old address, move`;
  const andConfig = host === from ? ', and the config here' : '';
  const common = {
    severity: 'warning',
    peers: [host],
    subject: ['moved', from, to],

    remedy: `${move} ${who} to ${to}. That corrects PEERS on all hosts${andConfig}.`,
    suggestedChange: { kind: movePeer.kind, target: null, args: [from, to] },
  } as const;
  if (isAnsweringMember || isSpare)
    return {
      ...common,
      id: isSpare ? 'not-in-peers' : 'list-drift',
      title: `PEERS names ${from}, which is no peer, and lacks ${who}`,
      because: `${who} is linked from ${to}, and no weave answers at ${from}.`,
    } as const;
  return {
    ...common,
    id: isSure ? 'unseen' : 'not-in-config',
    denies: 'login',
    aliases: isSure ? undefined : [from, who],
    title: `${who} is ${isSure ? '' : 'probably '}now at ${to}`,
    because: `Nothing answers at ${from}, and ${who} is linked from ${to}.`,
  } as const;
};

/**
 * Reports hosts that have a new IP address.
 * Such a host stays linked as long as it dials the others, but they can't dial it.
 */
export const reportMovedPeers = (context: FindingContext) =>
  findMoves(context).map((move) => reportMove(context, move));
