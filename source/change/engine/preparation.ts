import type { Millis } from '../../base/time.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { HostCommand } from '../steps/action.ts';
import { commandOf, type JointOutage, preparationOf, type Step, stepCommands } from '../steps/step.ts';
import type { Answer, DatedOutage, EventOf, Run } from './run.ts';
import {
  allSteps,
  currentDetour,
  currentStep,
  decisionEffect,
  type RunUpdate,
  withEffects,
  withPhase,
} from './run-update.ts';
import { sendStep } from './send.ts';

// A step's result may have to hold until a later step. Such a preparation runs whenever that step is confirmed and the
// result doesn't hold: at first, after a wait, and after a resume. The step is then checked again, and its own command
// follows only if the confirmation still covers it.

/** A second check that takes longer counts as a wait, in ms. */
const USUAL_CHECK: Millis = 30_000;

/** How often one confirmation lets a preparation run again. It may itself cause the wait that follows it. */
const MAX_RENEWALS = 2;

export const currentPreparation = (run: Run): Step | undefined =>
  preparationOf(allSteps(run), currentStep(run));

/** Returns the hosts that this session has prepared for the current step, and that show it. */
export function preparedHosts(run: Run): readonly HostAddress[] {
  const { context, prepared } = run;
  return prepared.flatMap(({ on }) =>
    context && currentPreparation(run)?.prepares?.holds(context, on) ? on : [],
  );
}

function pendingCommands(run: Run): readonly HostCommand[] {
  const preparation = currentPreparation(run);
  if (preparation === undefined || run.context === null) return [];
  const fresh = preparedHosts(run).filter(
    (id) => !run.prepared.some(({ on, isStale }) => on === id && isStale),
  );
  return stepCommands(preparation, run.context).filter(({ on }) => !fresh.includes(on));
}

/** Whether a preparation needs a new confirmation: it was undone behind this session's back, or it has run too often. */
export function hasPreparationLapsed(run: Run): boolean {
  const holding = preparedHosts(run);
  return pendingCommands(run).some((pending) =>
    run.prepared.some(
      ({ on, renewals }) => on === pending.on && (!holding.includes(on) || renewals >= MAX_RENEWALS),
    ),
  );
}

/** Marks the preparations as stale once their step waits or asks, since no reading shows all that may undo them. */
export function withStalePreparations(run: Run, now: Millis): Run {
  const phase = run.phases[run.at];
  if (run.prepared.every(({ isStale }) => isStale) || !phase || !('since' in phase)) return run;
  if (phase.phase === 'running' || phase.phase === 'verifying') return run;
  // Hosts that are always slow to read would be so again.
  const isSlow = now - phase.since > USUAL_CHECK && run.prepared.every(({ renewals }) => renewals === 0);
  if (phase.phase === 'checking' && !isSlow) return run;
  return { ...run, prepared: run.prepared.map((one) => ({ ...one, isStale: true })) };
}

/** Sends the preparation of a confirmed step; null if none of its hosts needs one. */
export function startPreparation(
  run: Run,
  step: Step,
  now: Millis,
  answer: Answer | undefined,
): RunUpdate | null {
  const [preparation, pending, { context }] = [currentPreparation(run), pendingCommands(run), run];
  if (!preparation?.prepares || !context) return null;
  const isPending = ({ on }: Pick<HostCommand, 'on'>) => pending.some((one) => one.on === on);
  const begun = stepCommands(preparation.prepares.takeBack, context)
    .filter(isPending)
    .map(({ on, command: takeBack }) => {
      const last = run.prepared.find((one) => one.on === on);
      const renewals = last && !answer ? last.renewals + 1 : 0;
      const bootId = knownValue(lookUpHost(context, on).facts?.bootId);
      return { on, takeBack, step: step.id, isRepeated: last !== undefined, renewals, bootId };
    });
  const prepared = [...run.prepared.filter((one) => !isPending(one)), ...begun];
  const next = withJointOutageBegun({ ...run, prepared }, preparation.prepares.outage(context), now);
  return sendStep(next, preparation, pending, now, { answer, purpose: { kind: 'prepare' } });
}

// Follows the time in which hosts that were prepared at once serve nobody, and lets a person cut their preparation short.

export const openJointOutage = ({ jointOutages = [] }: Run): DatedOutage | undefined =>
  jointOutages.find(({ until }) => until === undefined);

/** A preparation that is sent again belongs to the same outage. */
const withJointOutageBegun = (run: Run, outage: JointOutage | null, since: Millis): Run =>
  outage === null || openJointOutage(run)
    ? run
    : { ...run, jointOutages: [...(run.jointOutages ?? []), { ...outage, since }] };

/** Ends the outage once one of its hosts is seen back in service. */
export function withJointOutageEnded(run: Run, context: CheckContext): Run {
  const [open, phase] = [openJointOutage(run), run.phases[run.at]];
  if (open === undefined || phase === undefined || phase.phase === 'running' || !('since' in phase))
    return run;
  const isBack = (id: HostAddress) => areRead(context, [id], phase.since) && open.isOver(context, id);
  const back = open.hosts.find(isBack);
  if (back === undefined) return run;
  const ended = { ...open, until: context.readings.get(back)?.at };
  return { ...run, jointOutages: run.jointOutages?.map((one) => (one === open ? ended : one)) };
}

/** Returns the hosts whose preparation keeps the outage going, and can still be interrupted. */
export function slowHosts(run: Run): readonly HostAddress[] {
  const detour = currentDetour(run);
  if (!detour || !commandOf(detour.step)?.interrupt || detour.isInterrupted || !openJointOutage(run))
    return [];
  return detour.hosts.filter((id) => !detour.ended?.includes(id));
}

export function onHostEnded(run: Run, { attempt, host }: EventOf<'host-ended'>): RunUpdate {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'running' || phase.attempt !== attempt || !phase.detour) return withEffects(run);
  const ended = [...(phase.detour.ended ?? []), host];
  return withEffects(withPhase(run, { ...phase, detour: { ...phase.detour, ended } }));
}

/** Ends the slow preparations. Their hosts count as prepared, so the step follows, unless the run is `pausing`. */
export function interruptSlowHosts(run: Run, step: Step, now: Millis): RunUpdate {
  const [phase, hosts] = [run.phases[run.at], slowHosts(run)];
  if (phase?.phase !== 'running' || !phase.detour || hosts.length === 0) return withEffects(run);
  const interrupted = withPhase(run, { ...phase, detour: { ...phase.detour, isInterrupted: true } });
  const decision = commandOf(phase.detour.step)?.interrupt?.decision(hosts, now - phase.since);
  const entries = decision && !run.pausing ? [decisionEffect(step, decision.check, decision.reason)] : [];
  return withEffects(interrupted, ...entries, { kind: 'interrupt' });
}
