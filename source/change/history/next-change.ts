import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { allHosts, type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { listingPeers } from '../../cluster/members/signs.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { polledLiveness } from '../../host/peer-state.ts';
import { quote } from '../../remote/quote.ts';
import { positionalSpecs } from '../params.ts';
import type { NamedHosts } from '../procedure.ts';
import { type ChangeKind, procedures } from '../procedures/index.ts';
import { removePeer } from '../procedures/remove.ts';
import { removeDeadPeer } from '../procedures/remove-dead.ts';

// Steps are judged by the state of the hosts, so a change that was given up is finished by running it again. Only a
// host that has died needs another change.

/** A change that a person can start. */
export type NextChange = NamedHosts & {
  readonly kind: ChangeKind;
  /** Its other arguments, if they are known. */
  readonly words?: readonly string[];
};

/** Whether neither SSH nor any peer reaches a host. */
export function seemsDead(view: ClusterView, id: HostAddress): boolean {
  const host = allHosts(view).find(({ peer }) => peer.address === id);
  if (host?.poll?.kind !== 'silent' || host.poll.why.layer !== 'ssh') return false;
  return (
    polledLiveness(host, []).state !== 'unknown' &&
    !view.peers.some((peer) => peer.id === id && peer.seenBy.length > 0)
  );
}

export const removalOfDead = (target: HostAddress): NextChange => ({ kind: removeDeadPeer.kind, target });

/** Whether a change takes its target for dead from the start. */
const expectsDeadTarget = (kind: ChangeKind): boolean =>
  procedures[kind].runsWithoutMajority === true &&
  ['remove-dead', 'replace'].includes(procedures[kind].command);

type IsLost = (id: HostAddress) => boolean;

/** Returns the hosts that a change is about and needs alive, but that are lost. */
export const lostSubjects = (change: NextChange, isLost: IsLost): readonly HostAddress[] =>
  (expectsDeadTarget(change.kind) ? (change.newHosts ?? []) : changedHosts(change)).filter(isLost);

/** Returns the change that does what an unfinished one has left. */
export function finishingChange(view: ClusterView, change: NextChange, isLost: IsLost): NextChange {
  const { kind, target, newHosts } = change;
  const [dead] = lostSubjects(change, isLost);
  if (dead !== undefined) return removalOfDead(dead);
  const [replacement] = procedures[kind].effect === 'removes' ? (newHosts ?? []) : [];
  const isPeer = view.peers.some(({ id, state }) => id === replacement && state === 'ready');
  if (replacement && isPeer && listingPeers(view, replacement).lacking.length === 0)
    return { kind: expectsDeadTarget(kind) ? removeDeadPeer.kind : removePeer.kind, target };
  return { kind, target, newHosts, ...(change.words && { words: change.words }) };
}

export function commandOfChange(change: NextChange): Message {
  const { command, variant, scope, params } = procedures[change.kind];
  // The words of a change of the whole cluster may name its target already.
  const isNamed = change.words && scope === 'cluster' && positionalSpecs(params?.args).length > 0;
  const hosts = isNamed ? [] : [change.target ?? [], change.newHosts ?? []].flat();
  const words = (change.words ?? []).map((word) => (/^[\w=@%+:,./-]+$/.test(word) ? word : quote(word)));
  return consoleCommand(command, ...(variant ? [`--${variant.flag}`] : []), ...hosts.map(hostRef), ...words);
}

/** Says how to finish a change that was given up. */
export function describeFinishing(view: ClusterView, change: NextChange, isLost: IsLost): Message {
  const next = finishingChange(view, change, isLost);
  if (lostSubjects(change, isLost).length > 0) {
    // Only the host itself can show whether it has handed its addresses over.
    const wasLeaving = procedures[change.kind].effect === 'removes' && next.target === change.target;
    const ifBack = wasLeaving
      ? msg`, see what is left: ${consoleCommand('status')}`
      : msg`: ${commandOfChange(change)}`;
    return msg`If ${hostRef(next.target)} is dead for good: ${commandOfChange(next)}. If it comes back${ifBack}.`;
  }
  const { scope, params } = procedures[next.kind];
  const sameArguments = scope === 'cluster' && params && !next.words ? ', add the arguments that it had' : '';
  return msg`To do what is left${sameArguments}: ${commandOfChange(next)}.`;
}
