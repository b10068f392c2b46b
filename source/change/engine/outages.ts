import type { Millis } from '../../base/time.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { wasStartedSince } from '../checks/service/together.ts';
import {
  beginOutage,
  type HostOutage,
  runsOldWeave,
  savedOutages,
  settleOutage,
  withOutages,
} from '../outages/outages.ts';
import type { SavedState } from '../saved-state.ts';
import { restOfJob } from '../steps/job.ts';
import { commandOf, receivingHosts, type Step, stepHosts, stopsWeave } from '../steps/step.ts';
import { findJobPart } from '../turn/job-record.ts';
import { outagesOf } from './risks.ts';
import type { Run } from './run.ts';
import { allSteps, currentStep } from './run-update.ts';

// Keeps the outages in the saved state of a run up to date.

/** Returns the context with the run's latest saved state. Its own copy of that lags until the next poll. */
export const withLatestState = ({ saved }: Run, context: CheckContext): CheckContext =>
  context.saved === saved ? context : { ...context, saved };

export const settledOutages = (run: Run, context: CheckContext | null): readonly HostOutage[] =>
  savedOutages(run.saved).map((outage) => (context ? settleOutage(context, outage, run.id) : outage));

/** Returns the outages without those of a stop that has turned out to have run nowhere. */
function realOutages(run: Run, given: CheckContext): readonly HostOutage[] {
  const context = withLatestState(run, given);
  return settledOutages(run, context).filter(
    ({ host, open }) => !open || open.isMissed || !runsOldWeave(context, host),
  );
}

/** Returns an outage as it is once its host gets the command again: nobody knows yet whether it misses that, too. */
const withNewAttempt = (outage: HostOutage, { id }: Step): HostOutage =>
  outage.open?.isMissed ? { ...outage, open: { step: id, oldStart: outage.open.oldStart } } : outage;

/** Returns the saved state just before this step is sent. An outage that is still open goes on. */
export function withOutagesOfStep(run: Run, step: Step, now: Millis): SavedState {
  const { context, saved } = run;
  if (context === null || !stopsWeave(step) || step.staysStopped) return saved;
  const receivers = receivingHosts(step, context);
  const earlier = realOutages(run, context).map((outage) =>
    receivers.includes(outage.host) ? withNewAttempt(outage, step) : outage,
  );
  const begun = outagesOf(run, [step, ...restOfJob(allSteps(run), step)]).flatMap(({ hosts, lasts }) =>
    hosts
      .filter((id) => !earlier.some(({ host, open }) => open && host === id))
      .flatMap((host) => beginOutage(context, { host, announced: lasts }, step.id, now)),
  );
  return withOutages(saved, [...earlier, ...begun]);
}

/** Returns the saved state after the command of this step has certainly not run. */
export const withoutOutagesOfStep = ({ saved, sent }: Run, { id }: Step): SavedState =>
  withOutages(
    saved,
    savedOutages(saved).filter(({ open }) => open?.step !== id || sent.has(id)),
  );

/** Returns the saved state at the end of a step. */
export const withSettledOutages = (run: Run, context: CheckContext): SavedState =>
  withOutages(run.saved, realOutages(run, context));

// A host that misses a restart of all peers keeps its old weave, but its containers lose the other hosts all the same.
// If the others have a new password, they stay cut off until that host restarts, too.

/** Whether the step restarts weave on its hosts at the same time. */
export const restartsTogether = (step: Step): boolean =>
  step.on === null && commandOf(step)?.weave === 'restarts';

/** Returns the hosts that show that the current step, a restart of all that was sent, has never begun there. */
function hostsWithoutRestart({ phases, at, sent }: Run, step: Step, context: CheckContext) {
  const phase = phases[at];
  if (!restartsTogether(step) || !sent.has(step.id) || !phase || !('since' in phase)) return [];
  if (phase.phase === 'running') return [];
  return stepHosts(step).filter((id) => {
    const isReadSince = areRead(context, [id], phase.since);
    const hasJobBegun = step.job !== undefined && findJobPart(context, id, step.job, step.id) !== undefined;
    const isIdle = knownValue(lookUpHost(context, id).facts?.running) === false;
    return isReadSince && isIdle && !hasJobBegun && runsOldWeave(context, id) === true;
  });
}

/** Whether waiting for a restart of all is pointless: each host is back, or has never begun. */
export function isOnlyRetryLeft(run: Run, step: Step, context: CheckContext): boolean {
  const without = hostsWithoutRestart(run, step, context);
  return without.length > 0 && receivingHosts(step, context).every((id) => without.includes(id));
}

/** Returns the run with these hosts noted as having missed the step. It is the same run if that is no news. */
export function withMissedRestart(run: Run, step: Step, hosts: readonly HostAddress[]): Run {
  if (hosts.length === 0) return run;
  const outages = savedOutages(run.saved).map((outage) =>
    outage.open?.step === step.id && hosts.includes(outage.host)
      ? { ...outage, open: { ...outage.open, isMissed: true } }
      : outage,
  );
  const saved = withOutages(run.saved, outages);
  return saved === run.saved ? run : { ...run, saved };
}

/** Notes the hosts that this context shows to have missed a restart that others have had. */
export function withObservedMisses(run: Run, given: CheckContext): Run {
  const step = currentStep(run);
  if (step === undefined || !restartsTogether(step)) return run;
  const context = { ...given, saved: run.saved };
  const hasAnyRestarted = stepHosts(step).some((id) => wasStartedSince(context, step.id, id));
  return hasAnyRestarted ? withMissedRestart(run, step, hostsWithoutRestart(run, step, context)) : run;
}
