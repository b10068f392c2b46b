import { groupsBy } from '../../base/majority.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { affectedBy } from '../affected/affected.ts';
import { summarizeAffected } from '../affected/describe.ts';
import { describeApplications } from '../applications/plan.ts';
import type { CheckContext } from '../checks/check.ts';
import { isWeaveStopped } from '../checks/host-lookup.ts';
import type { Run } from '../engine/run.ts';
import { buildTasks } from '../engine/tasks.ts';
import { listPlannedHooks } from '../hooks/describe.ts';
import { describeLeftOutObservers } from '../steps/observers.ts';
import { hostAddresses } from '../steps/step.ts';
import { describeDuration, describeLoss, outagesOf } from './risks.ts';

// What a change does as a matter of course, such as the outage of a restart. A plan says it once, and its `y` covers it.
// These lines are never compared with a saved plan, and never repeat a question. A risk is the warning of a check instead.

/** Returns the lines of a plan about one subject; none if there is nothing to say. */
type Expectation = (run: Run, context: CheckContext, whereAll: string) => readonly Message[];

/** Sums up the outages that end with a start of weave. The loss by a reset is a risk. */
const passingOutages: Expectation = (run, context) => {
  const outages = buildTasks(run)
    .flatMap(({ steps }) => outagesOf(run, steps))
    .map(({ hosts, lasts }) => ({ lasts, hosts: hosts.filter((id) => !isWeaveStopped(context, id)) }))
    .filter(({ hosts, lasts }) => lasts !== 'for-good' && hosts.length > 0);
  return groupsBy(outages, ({ lasts }) => `${lasts}`).map((alike) => {
    const hosts = [...new Set(alike.flatMap((outage) => outage.hosts))];
    const several = alike.length > 1 ? ', one host at a time' : ', all at the same time';
    const time = `${describeDuration(alike[0].lasts)}${hosts.length > 1 ? several : ''}`;
    return describeLoss(context, hosts, time) ?? `Weave is down ${time}. No container uses it.`;
  });
};

const whoIsAffected: Expectation = (run, _, whereAll) => {
  const affected = affectedBy(run);
  return affected ? summarizeAffected(affected, whereAll) : [];
};

const applications: Expectation = ({ procedure: { steps, initialState, hosts } }, context) =>
  describeApplications(steps(initialState), hostAddresses(hosts), context);

const hooks: Expectation = ({ procedure: { steps, initialState } }, context) => {
  const list = listPlannedHooks(steps(initialState), context);
  return list === null ? [] : [msg`These hooks run as root: ${list}.`];
};

const observers: Expectation = ({ procedure: { steps, initialState, leftOutObservers = [] } }) =>
  describeLeftOutObservers(steps(initialState), leftOutObservers);

/** The subjects, in the order of their lines. */
const EXPECTATIONS: readonly Expectation[] = [passingOutages, whoIsAffected, applications, hooks, observers];

/** Returns the lines of a plan that say what to expect. `whereAll` names the place of the lists that they cut short. */
export function expectedLines(run: Run, whereAll = 'The JSON of the plan'): readonly Message[] {
  const { context } = run;
  return context === null ? [] : EXPECTATIONS.flatMap((describe) => describe(run, context, whereAll));
}
