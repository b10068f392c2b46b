import { listHosts, lowerFirst } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { batchCandidates } from '../engine/batch.ts';
import type { Run } from '../engine/run.ts';
import { unreadGroupHosts } from '../engine/step-readings.ts';
import { currentTask } from '../engine/tasks.ts';
import { beginsJob } from '../steps/job.ts';
import { hostsToRead } from '../steps/reads.ts';
import { type Step, trafficOf } from '../steps/step.ts';
import { indentedLine, leaveAction } from './panel.ts';
import type { Wait } from './wait.ts';

// The wait of a step whose checks wait for readings of its hosts, or for a traffic test.

/** A shorter check gets no details, which would only flicker. */
const DETAILS_AFTER: Millis = 2_000;

/** Says what is being checked before a step. */
function checkingText(run: Run, step: Step, since: Millis): Message {
  if (run.lock.kind === 'none') return 'Checking whether this is possible. Nothing is changed.';
  if (run.at === 0) return 'Checking all hosts once more before the first step.';
  if (run.answer?.step === step.id)
    return 'Checking that nothing has failed since the question was shown. The step then begins.';
  if (run.prepared.length > 0)
    return 'Checking that nothing has failed during the drain. The step then goes on.';
  const retested = run.retests?.filter((retest) => retest.since === since).map(({ host }) => host) ?? [];
  if (retested.length > 0) return msg`Testing the traffic again, because ${listHosts(retested)} may be back.`;
  if (trafficOf(step)) return 'Testing with real packets whether containers can reach other hosts.';
  const title = currentTask(run)?.title ?? step.title;
  if (step.job && !beginsJob(step)) return msg`Checking what the host has done: ${lowerFirst(title)}`;
  return msg`Checking before the next step: ${lowerFirst(title)}`;
}

/** Says which readings and which test the step has asked for at `since`, and has not got yet. */
function pendingWork(run: Run, step: Step, since: Millis): readonly Message[] {
  const { readings, traffic } = run.context ?? {};
  const needed = [step, ...batchCandidates(run, step)].flatMap(hostsToRead);
  const unread = needed.filter((id) => (readings?.get(id)?.at ?? Number.NEGATIVE_INFINITY) < since);
  const hosts = [...new Set([...unread, ...unreadGroupHosts(run, step)])];
  const test = traffic?.step === step.id && traffic.at >= since ? undefined : trafficOf(step);
  return [
    ...(hosts.length > 0 ? [msg`Reading the files, units and containers of ${listHosts(hosts)}`] : []),
    ...(test ? [msg`Testing the traffic of ${listHosts(test.only ? [test.only] : test.hosts)}`] : []),
  ];
}

/** Returns the wait of a step that is being checked since that time. */
export function checkingWait(run: Run, step: Step, since: Millis, now: Millis): Wait {
  const pending = now - since >= DETAILS_AFTER ? pendingWork(run, step, since) : [];
  return {
    title: 'checking',
    awaited: checkingText(run, step, since),
    since,
    // The checks themselves say what is wrong with a host, and a question may follow.
    hosts: [],
    needs: 'login',
    usualTime: 0,
    seen: pending.map((text) => indentedLine(text, 'plain', '◐ ')),
    actions: [leaveAction(run)],
  };
}
