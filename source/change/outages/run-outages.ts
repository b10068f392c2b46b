import type { Millis } from '../../base/time.ts';
import type { LoggedOutage } from '../../journal/outage.ts';
import { unitStart } from '../../remote/unit.ts';
import { expectedUnits } from '../applications/baseline.ts';
import { typedSystemctl } from '../applications/stopped-units.ts';
import type { CheckContext } from '../checks/check.ts';
import { outagesOf } from '../describe/risks.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import type { SavedState } from '../saved-state.ts';
import { restOfJob } from '../steps/job.ts';
import { type Step, stopsWeave } from '../steps/step.ts';
import {
  beginOutage,
  type HostOutage,
  runsOldWeave,
  savedOutages,
  settleOutage,
  withOutages,
} from './outages.ts';

// Keeps the outages in the saved state of a run up to date.

const settledOutages = ({ id, saved }: Run, context: CheckContext | null): readonly HostOutage[] =>
  savedOutages(saved).map((outage) => (context ? settleOutage(context, outage, id) : outage));

/** Returns the outages without those of a stop that has turned out not to have run. */
const realOutages = (run: Run, context: CheckContext): readonly HostOutage[] =>
  settledOutages(run, context).filter(
    ({ host, open }) => !open || !runsOldWeave({ ...context, saved: run.saved }, host),
  );

/** Returns the saved state just before this step is sent. An outage that is still open goes on. */
export function withOutagesOfStep(run: Run, step: Step, now: Millis): SavedState {
  const { context, saved } = run;
  if (context === null || !stopsWeave(step) || step.staysStopped) return saved;
  const earlier = realOutages(run, context);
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

/** Returns the outages of a run as they are known now. */
export const currentOutages = (run: Run): readonly LoggedOutage[] =>
  settledOutages(run, run.context).flatMap(({ open, since, ...outage }) => {
    const host = run.procedure.hosts.find(({ address }) => address === outage.host);
    if (host === undefined) return [];
    const units = expectedUnits(run.saved, host.address);
    return {
      ...outage,
      since: since === null ? null : new Date(since * 1000).toISOString(),
      ...(open && {
        startCommand: unitStart(host).says,
        ...(units.length > 0 && { unitsCommand: typedSystemctl('start', ...units) }),
        isJob: allSteps(run).some(({ id, job }) => job && id === open.step),
      }),
    };
  });
