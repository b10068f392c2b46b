import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import type { CheckContext } from '../checks/check.ts';
import { hostsToCompare, hostsToRead, probeOptionsFor, readsAllOf } from '../steps/reads.ts';
import { commandOf, isAlreadyDone, type Step } from '../steps/step.ts';
import { batchCandidates } from './batch.ts';
import { outcomeFromJob } from './job.ts';
import type { Run } from './run.ts';
import { allSteps } from './run-update.ts';
import { maxContextAge, readIntervals, unreadGroupHosts } from './step-readings.ts';

// Until the next command is sent, one reading of a host serves all steps whose facts it has. Each still runs all its checks.

/** Returns the hosts that must be read before the current step, its group and its batch can be judged. */
export const hostsToBegin = (run: Run, step: Step): readonly HostAddress[] => [
  ...new Set([...[step, ...batchCandidates(run, step)].flatMap(hostsToRead), ...unreadGroupHosts(run, step)]),
];

const sendsNothing = (run: Run, step: Step, context: CheckContext): boolean =>
  step.action.kind === 'check-only' ||
  outcomeFromJob(run, step, context) !== null ||
  isAlreadyDone(step, { ...context, saved: run.saved });

function servesStep(given: ProbeOptions, run: Run, host: HostAddress, at: number, context: CheckContext) {
  const steps = allSteps(run);
  // A step that a job has carried out is only verified.
  const isVerifying = steps[at] !== undefined && outcomeFromJob(run, steps[at], context) !== null;
  return readsAllOf(given, probeOptionsFor(steps, host, at, { view: context.view, isVerifying }));
}

/**
 * Whether the current step can do with what the previous one has read since `since`. A command gets new readings, unless
 * it is the first, or only writes a file: a write refuses a file that changed after it was read.
 */
export function canReuseReadings(run: Run, step: Step, context: CheckContext, since: Millis): boolean {
  const isFirst = run.sent.size === 0 && run.doneByHand.size === 0;
  const maxAge = (isFirst ? readIntervals.ready : maxContextAge) * waitFactor(context.view);
  // What a restore has to do shows only in a new reading.
  if (context.now - since >= maxAge || commandOf(step)?.varies) return false;
  if (!isFirst && !commandOf(step)?.file?.diff && !sendsNothing(run, step, context)) return false;
  return hostsToBegin(run, step).every((host) => {
    const reading = context.readings.get(host);
    return reading?.options && reading.at >= since && servesStep(reading.options, run, host, run.at, context);
  });
}

/** Returns the hosts to read while the current step is verified, for the steps after it that can reuse them. */
export function hostsToReadAhead(run: Run, context: CheckContext, at = run.at + 1): readonly HostAddress[] {
  const [steps, position] = [allSteps(run), { view: context.view, isVerifying: true }];
  const step = steps[at];
  const isServed = (host: HostAddress) =>
    servesStep(probeOptionsFor(steps, host, run.at, position), run, host, at, context);
  if (!step || commandOf(step)?.varies || !hostsToRead(step).every(isServed)) return [];
  if (!sendsNothing(run, step, context)) return commandOf(step)?.file?.diff ? hostsToRead(step) : [];
  return [
    ...new Set([...hostsToRead(step), ...hostsToCompare(step), ...hostsToReadAhead(run, context, at + 1)]),
  ];
}
