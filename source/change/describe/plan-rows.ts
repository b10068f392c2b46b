import { memoize } from '../../base/memoize.ts';
import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import { type Affected, findAffected } from '../affected/affected.ts';
import { affectedRows } from '../affected/describe.ts';
import { applicationRows, forecastApplications } from '../applications/forecast.ts';
import type { CheckContext } from '../checks/check.ts';
import { describeContainers } from '../checks/network/containers.ts';
import { hostsReachedThrough } from '../checks/network/jump-host.ts';
import { jointOutageIn, outagesOf } from '../engine/risks.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { listPlannedHooks } from '../hooks/describe.ts';
import { listOrCount, type Row } from '../row.ts';
import { describeLeftOutObservers } from '../steps/observers.ts';
import { hostAddresses, isHostWork, maintenanceOf, stepHosts } from '../steps/step.ts';
import { buildTasks } from '../tasks/tasks.ts';
import { areContainersKnown, containerNames, describeTimeWithout, plannedOutages } from './risks.ts';

// What a change does as a matter of course, such as the outage of a restart. A plan says it once, and its `y` covers it.
// These rows are never compared with a saved plan. A risk is the warning of a check instead.

/** Returns the rows about one subject; none if there is nothing to say. */
type Subject = (run: Run, context: CheckContext) => readonly Row[];

const jointDrain: Subject = (run) => {
  const drain = jointOutageIn(run, allSteps(run));
  if (drain === null) return [];
  const who = drain.isWholeSite ? 'all hosts' : listHosts(drain.hosts);
  const text = msg`${who}, for as long as their hooks take (limit: ${formatDuration(drain.atMost)})`;
  return [{ label: 'Drained', text: () => text, explanation: 'Meanwhile none of them is in service.' }];
};

const outages: Subject = (run, context) =>
  plannedOutages(run, context).flatMap((outage): Row | readonly [] => {
    const { hosts, lasts, order } = outage;
    const isForWork = lasts === 'until-started' && allSteps(run).some(maintenanceOf);
    const time = `${isForWork ? 'until your work is done' : describeTimeWithout(run, context, outage)}${order}`;
    const { total } = describeContainers(context, hosts);
    const isKnown = areContainersKnown(context, hosts);
    if (isKnown && total === 0)
      return lasts === 'for-good' ? [] : { label: 'Outage', text: () => `${time}; no container uses weave` };
    const names = containerNames(context, hosts);
    const who = (most: number): Message =>
      isKnown ? listOrCount(names, most, 'container', total) : msg`the containers on ${listHosts(hosts)}`;
    return {
      label: 'Outage',
      text: (most) => msg`${time}: ${who(most)}`,
      explanation: "Meanwhile they can't reach other hosts over weave, or look up names in weaveDNS.",
    };
  });

const jumpHosts: Subject = (run, context) => {
  const worked = allSteps(run).flatMap((step) =>
    isHostWork(step) && step.stage !== 'update' ? stepHosts(step) : [],
  );
  return worked
    .filter((id) => hostsReachedThrough(context, id).length > 0)
    .map((id) => ({
      label: 'Jump host',
      text: () => msg`${hostRef(id)}: SSH goes through it, so the change waits until it is back`,
      explanation: 'The other peers keep running. The lock is suspended until this host is back.',
    }));
};

/** Returns who is affected by the steps of a plan; null if it stops no running weave. */
export const affectedBy = memoize((run: Run): Affected | null => {
  const groups = buildTasks(run).map(({ steps }) => outagesOf(run, steps).flatMap(({ hosts }) => hosts));
  return run.context && findAffected(run.context, groups);
});

const whoIsAffected: Subject = (run) => {
  const affected = affectedBy(run);
  return affected ? affectedRows(affected) : [];
};

const applications: Subject = ({ procedure: { turns, initialState, hosts } }, context) =>
  applicationRows(forecastApplications(turns(initialState), hostAddresses(hosts), context));

const hooks: Subject = ({ procedure: { turns, initialState } }, context) => {
  const list = listPlannedHooks(turns(initialState), context);
  if (list === null) return [];
  const explanation = "These are your site's own programs, and run as root.";
  return [{ label: 'Hooks', text: () => list, explanation }];
};

const observers: Subject = ({ procedure: { leftOutObservers = [] } }) =>
  describeLeftOutObservers(leftOutObservers).map(() => ({
    label: 'Leaves out',
    text: () => msg`the observers: ${listHosts(leftOutObservers)}`,
  }));

/** The subjects, in the order of importance. */
const SUBJECTS: readonly Subject[] = [
  jointDrain,
  outages,
  jumpHosts,
  whoIsAffected,
  applications,
  hooks,
  observers,
];

export function planRows(run: Run): readonly Row[] {
  const { context } = run;
  return context === null ? [] : SUBJECTS.flatMap((rowsOf) => rowsOf(run, context));
}

export const LABEL_WIDTH = 12;

/** Returns the label of a row, padded to the column of its text. */
export const paddedLabel = ({ label }: Row): string => label.padEnd(LABEL_WIDTH);

export const describeRowGaps = (run: Run): readonly Message[] => describeGaps(affectedBy(run)?.gaps ?? []);
