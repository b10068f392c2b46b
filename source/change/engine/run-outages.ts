import type { Millis } from '../../base/time.ts';
import type { CheckContext } from '../checks/check.ts';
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
import { receivingHosts, type Step, stopsWeave } from '../steps/step.ts';
import { outagesOf } from './expected-outages.ts';
import type { Run } from './run.ts';
import { allSteps } from './run-update.ts';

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
