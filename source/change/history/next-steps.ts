import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { findMoves, type Move } from '../../cluster/members/moves.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isUnreachable } from '../engine/absence.ts';
import type { Run } from '../engine/run.ts';
import { needsNoResume } from '../engine/stop-rules.ts';
import { formatArguments } from '../params.ts';
import { isChangeKind, procedures } from '../procedures/index.ts';
import { changeState } from '../saved-state.ts';
import { debtorsOf, describeDebts } from './debts.ts';
import {
  commandOfChange,
  describeFinishing,
  lostSubjects,
  type NextChange,
  removalOfDead,
} from './next-change.ts';
import { currentOutages } from './outages.ts';

// Where a change leads on to if it has ended without some host, or was given up.

/** Returns the change that would start this run again. */
export function changeOf({ procedure: { kind, target, newHosts }, saved }: Run): NextChange | null {
  if (!isChangeKind(kind)) return null;
  const { params } = procedures[kind];
  return { kind, target, newHosts, words: formatArguments(params?.args, params?.toArguments(saved) ?? {}) };
}

/** Says which hosts owe after-start while a change waits for its resume. An open outage says that itself. */
export function describePausedDebts(run: Run): readonly Message[] {
  if (needsNoResume(run)) return [];
  const stopped = currentOutages(run).flatMap(({ host, hookCommand }) => (hookCommand ? host : []));
  return describeDebts(
    run,
    debtorsOf(run).filter(({ address }) => !stopped.includes(address)),
  );
}

/** Returns the hosts that a change is about, and has gone on without. */
export function leftOutSubjects({ procedure, saved }: Run): readonly HostAddress[] {
  const { leftOutHosts = [] } = changeState.read(saved);
  return leftOutHosts.filter((id) => changedHosts(procedure).includes(id));
}

/** Returns the moves of the hosts that a change has lost sight of, because they have a new address. */
export const movesDuring = ({ context, procedure }: Run): readonly Move[] =>
  context === null || procedure.addressChange
    ? []
    : findMoves(context.view).filter(({ host }) => isUnreachable(context, host));

/** The peers see a host for up to a minute after its death, so only SSH is asked. `remove-dead` checks the rest. */
const isLostIn =
  (run: Run) =>
  (id: HostAddress): boolean =>
    run.context !== null &&
    isUnreachable(run.context, id) &&
    !movesDuring(run).some(({ host }) => host === id);

/** Returns the hosts that were lost during a change, and that somebody must remove unless they return. */
export function hostsToRemove(run: Run): readonly HostAddress[] {
  const change = changeOf(run);
  if (change === null) return [];
  const { leftOutHosts = [] } = changeState.read(run.saved);
  return [...new Set([...lostSubjects(change, isLostIn(run)), ...leftOutHosts.filter(isLostIn(run))])];
}

/** Returns the change that undoes one that is given up, if there is one. */
export function wayBackOf(run: Run): NextChange | null {
  const { wayBack } = run.procedure;
  if (!wayBack || run.sent.has(wayBack.before ?? '') || hostsToRemove(run).includes(wayBack.target))
    return null;
  return { kind: wayBack.kind, target: wayBack.target };
}

/** Says what to do about a host that has come back with a new address. */
function describeMove(run: Run, { host, from, to }: Move): Message {
  const hook = debtorsOf(run).some(({ address }) => address === host) ? ', and run its hook after-start' : '';
  return msg`${hostRef(host)} runs at its new address ${to}. To correct PEERS${hook}: ${consoleCommand('move', from, to)}.`;
}

/** Returns the sentences that say what to do after a change has ended. There are none if all went well. */
export function describeNextSteps(run: Run, isGivenUp = run.isGivenUp === true): readonly Message[] {
  const change = changeOf(run);
  const view = run.context?.view;
  if (!change || !view) return [];
  const [advisedOn] = isGivenUp ? lostSubjects(change, isLostIn(run)) : [];
  const removals = hostsToRemove(run)
    .filter((id) => id !== advisedOn)
    .map((id) => {
      // The end of the change already says that its own host is lost.
      const what = changedHosts(change).includes(id) ? '' : msg`${hostRef(id)} doesn't answer. `;
      return msg`${what}If ${hostRef(id)} is dead for good: ${commandOfChange(removalOfDead(id))}.`;
    });
  const moves = movesDuring(run);
  const moving = moves.map((move) => describeMove(run, move));
  if (!isGivenUp) return [...moving, ...removals];
  const wayBack = wayBackOf(run);
  const back = wayBack ? [msg`To go back instead: ${commandOfChange(wayBack)}.`] : [];
  // The restart of a host that is back has nothing left to do.
  const isOnlyMoveLeft = !procedures[change.kind].effect && moves.some(({ host }) => host === change.target);
  const finishing = isOnlyMoveLeft ? [] : [describeFinishing(view, change, isLostIn(run))];
  return [...moving, ...describeDebts(run), ...removals, ...finishing, ...back];
}
