import { type Message, msg } from '../../base/text/message.ts';
import { affectedBy } from '../affected/affected.ts';
import { summarizeAffected } from '../affected/describe.ts';
import { describeApplications, forecastApplications } from '../applications/forecast.ts';
import type { CheckContext } from '../checks/check.ts';
import type { Run } from '../engine/run.ts';
import { listPlannedHooks } from '../hooks/describe.ts';
import { describeLeftOutObservers } from '../steps/observers.ts';
import { hostAddresses } from '../steps/step.ts';
import { describeDuration, describeLoss, plannedOutages } from './risks.ts';

// The sentences in `about` of a plan's JSON, which scripts may read. People get the same facts from `plan-rows.ts`.

/** Sums up the outages that end with a start of weave. The loss by a reset is a risk. */
const passingOutages = (run: Run, context: CheckContext): readonly Message[] =>
  plannedOutages(run, context)
    .filter(({ lasts }) => lasts !== 'for-good')
    .map(({ hosts, lasts, order }) => {
      const time = `${describeDuration(lasts)}${order}`;
      return describeLoss(context, hosts, time) ?? `Weave is down ${time}. No container uses it.`;
    });

export function expectedLines(run: Run): readonly Message[] {
  const { context, procedure } = run;
  if (context === null) return [];
  const turns = procedure.turns(procedure.initialState);
  const affected = affectedBy(run);
  const hooks = listPlannedHooks(turns, context);
  return [
    ...passingOutages(run, context),
    ...(affected ? summarizeAffected(affected, 'The JSON of the plan') : []),
    ...describeApplications(forecastApplications(turns, hostAddresses(procedure.hosts), context)),
    ...(hooks === null ? [] : [msg`These hooks run as root: ${hooks}.`]),
    ...describeLeftOutObservers(procedure.leftOutObservers ?? []),
  ];
}
