import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { acceptedAbsentPeers, isSeen, lookUpHost, withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { hostsMissedBy } from '../checks/result.ts';
import { requiredHosts } from '../procedure.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { commandOf, type Expected, isAlreadyDone, provedHost, type Step, stepHosts } from '../steps/step.ts';
import type { Run } from './run.ts';
import { allSteps, currentStep } from './run-update.ts';

// Who is absent from a change, and what follows from that. A person accepts an absence in the pre-check, or later by
// going on without the host. Its steps are then left out, and `runChecks` no longer waits for it.

/** Whether what a step needs on a host doesn't answer. */
const isAway = (context: CheckContext, id: HostAddress, answer: Expected['answer']): boolean => {
  const { report, problem } = lookUpHost(context, id);
  return answer === 'weave' ? report === null : problem !== null;
};

/** Makes a pre-check save which of the hosts that it `expects` are absent. */
export const withAbsentPeersSaved = (preCheck: Step): Step => {
  const { expects } = preCheck;
  if (expects === undefined) return preCheck;
  const saveState = (context: CheckContext): SavedState => {
    const away = expects.hosts.filter((id) => isAway(context, id, expects.answer));
    const { leftOutHosts = [] } = changeState.read(context.saved);
    const absentPeers = [...new Set([...away, ...leftOutHosts])];
    return { ...changeState.write({ absentPeers }), ...preCheck.saveState?.(context) };
  };
  return { ...preCheck, saveState };
};

const wasLeftOut = (context: Pick<CheckContext, 'saved'>, id: HostAddress): boolean =>
  withoutLeftOutHosts(context, [id]).length === 0;

/** Returns the hosts that a step changes, or whose traffic alone it tests. */
const ownHosts = (step: Step): readonly HostAddress[] => {
  const tested = provedHost(step);
  return tested === undefined ? stepHosts(step) : [tested];
};

/** Whether a host can't take a step now. */
const cannotTake = ({ needsWeave }: Step, context: CheckContext, id: HostAddress): boolean =>
  isAway(context, id, 'ssh') || (needsWeave === true && isAway(context, id, 'weave'));

/** Whether a step is passed over because its hosts are absent. One that was absent from the start may be back in time. */
export const isLeftOut = (step: Step, context: CheckContext): boolean => {
  const isAbsent = (id: HostAddress) =>
    wasLeftOut(context, id) || (acceptedAbsentPeers(context).includes(id) && cannotTake(step, context, id));
  const hosts = ownHosts(step);
  return hosts.length > 0 && hosts.every(isAbsent);
};

/** Returns what an absent host still needs if it misses this step. Null if its next start of weave makes up for it. */
export const remainingWork = (step: Step): Message | null => {
  if (step.needsWeave || step.action.kind !== 'command' || step.on === null) return null;
  return step.ifLeftOut ?? msg`${hostRef(step.on)} missed this: ${step.title}`;
};

/** Whether SSH doesn't reach a host. The poll shows that before the change has read the host again. */
export const isUnreachable = (context: CheckContext, id: HostAddress): boolean => {
  const { state, problem } = lookUpHost(context, id);
  if (state?.poll?.kind === 'report') return false;
  const why = state?.poll?.kind === 'silent' && state.poll.why.layer === 'ssh' ? state.poll.why : problem;
  return why !== null && why.waitsFor === undefined;
};

/** Returns the hosts whose silence keeps the current step from going on. */
function silentHosts(run: Run): readonly HostAddress[] {
  const { context, saved, lock, ended, procedure } = run;
  const step = currentStep(run);
  const phase = run.phases[run.at];
  if (!context || !step || !phase || !('checks' in phase) || phase.phase === 'ready') return [];
  if (lock.kind !== 'held' || ended !== null || (run.at === 0 && run.sent.size === 0)) return [];
  const own = ownHosts(step);
  const missed = hostsMissedBy(phase.checks);
  const isInTheWay = (id: HostAddress): boolean => {
    if (isUnreachable(context, id)) return own.includes(id) || missed.includes(id);
    // If weave doesn't come back on a step's own host, the step has failed, and the next host may fail alike.
    const isMissed = own.includes(id) ? step.needsWeave === true : missed.includes(id);
    return isMissed && lookUpHost(context, id).silence !== null && !acceptedAbsentPeers(context).includes(id);
  };
  const remaining = withoutLeftOutHosts(
    { saved },
    procedure.hosts.map(({ address }) => address),
  );
  // Then this console was cut off, and is about to connect again. Without any host, the change could never end.
  if (remaining.every((id) => isUnreachable(context, id))) return [];
  return remaining.filter(isInTheWay);
}

/** Whether a host lives, so that a restart of all that is still to come would cut it off. */
const isIndispensable = (run: Run, id: HostAddress): boolean =>
  run.context !== null &&
  isSeen(run.context, id) &&
  allSteps(run)
    .slice(run.at)
    .some((later) => commandOf(later)?.weave === 'restarts' && !run.sent.has(later.id));

/** Returns the silent hosts that a person may go on without. */
export const hostsInTheWay = (run: Run): readonly HostAddress[] =>
  silentHosts(run).filter((id) => !isIndispensable(run, id));

/** Returns the silent hosts that the change must wait for. */
export const indispensableHosts = (run: Run): readonly HostAddress[] =>
  silentHosts(run).filter((id) => isIndispensable(run, id));

/** Returns the run after the decision to go on without these hosts. Where SSH works, the files are still updated. */
export function withoutHosts(run: Run, hosts: readonly HostAddress[]): Run {
  const { context } = run;
  const { absentPeers = [], leftOutHosts = [] } = changeState.read(run.saved);
  const leftOut = [...leftOutHosts, ...hosts.filter((id) => context !== null && isUnreachable(context, id))];
  const saved = {
    ...run.saved,
    ...changeState.write({
      absentPeers: [...new Set([...absentPeers, ...hosts])],
      leftOutHosts: leftOut.length > 0 ? leftOut : undefined,
    }),
  };
  return { ...run, saved, context: context && { ...context, saved } };
}

/** Whether the other hosts show the result of the current step, so that it doesn't matter who is absent. */
export function isProvedByOthers(run: Run): boolean {
  const step = currentStep(run);
  return Boolean(step && run.context && run.sent.has(step.id) && isAlreadyDone(step, run.context));
}

/** Whether a step that is still to be done relies on a host that was left out. */
export function reliesOnLeftOutHost(run: Run): boolean {
  if (changeState.read(run.saved).leftOutHosts === undefined) return false;
  return allSteps(run)
    .slice(isProvedByOthers(run) ? run.at + 1 : run.at)
    .some((step) => requiredHosts(run.procedure, step).some((id) => wasLeftOut(run, id)));
}
