import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { wasStartedSince } from '../checks/service/together.ts';
import { runsOldWeave, savedOutages, withOutages } from '../outages/outages.ts';
import { commandOf, receivingHosts, type Step, stepHosts } from '../steps/step.ts';
import { findJobPart } from '../turn/job-record.ts';
import type { Run } from './run.ts';
import { currentStep } from './run-update.ts';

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
    const isReadSince = (context.readings.get(id)?.at ?? Number.NEGATIVE_INFINITY) >= phase.since;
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
