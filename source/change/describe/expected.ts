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

/** Returns the lines of a plan about one subject; none if there is nothing to say. */
type Expectation = (run: Run, context: CheckContext) => readonly Message[];

/** Sums up the outages that end with a start of weave. The loss by a reset is a risk. */
const passingOutages: Expectation = (run, context) =>
  plannedOutages(run, context)
    .filter(({ lasts }) => lasts !== 'for-good')
    .map(({ hosts, lasts, order }) => {
      const time = `${describeDuration(lasts)}${order}`;
      return describeLoss(context, hosts, time) ?? `Weave is down ${time}. No container uses it.`;
    });

const whoIsAffected: Expectation = (run) => {
  const affected = affectedBy(run);
  return affected ? summarizeAffected(affected, 'The JSON of the plan') : [];
};

const applications: Expectation = ({ procedure: { turns, initialState, hosts } }, context) =>
  describeApplications(forecastApplications(turns(initialState), hostAddresses(hosts), context));

const hooks: Expectation = ({ procedure: { turns, initialState } }, context) => {
  const list = listPlannedHooks(turns(initialState), context);
  return list === null ? [] : [msg`These hooks run as root: ${list}.`];
};

const observers: Expectation = ({ procedure: { leftOutObservers = [] } }) =>
  describeLeftOutObservers(leftOutObservers);

/** The subjects, in the order of their lines. */
const EXPECTATIONS: readonly Expectation[] = [passingOutages, whoIsAffected, applications, hooks, observers];

/** Returns the lines of a plan that say what to expect. */
export function expectedLines(run: Run): readonly Message[] {
  const { context } = run;
  return context === null ? [] : EXPECTATIONS.flatMap((describe) => describe(run, context));
}
