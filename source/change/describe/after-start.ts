import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { savedBaseline } from '../applications/baseline.ts';
import { containerFault } from '../applications/health.ts';
import { findMissing, type Missing } from '../applications/missing.ts';
import { awaitedResult } from '../applications/wait.ts';
import { workloadOn } from '../applications/workload.ts';
import type { CheckContext } from '../checks/check.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-update.ts';
import { watchedHosts, watchedStep } from '../engine/watched-hosts.ts';
import { TIME_LIMIT } from '../hooks/describe.ts';
import { findJobPart } from '../turn/job-record.ts';
import { indentedLine } from './panel.ts';
import type { Wait } from './wait.ts';
import { sortApplications } from './waiting.ts';

// What a wait shows of the applications for which a slow after-start may be waiting.

/** A hook that has run for longer probably waits for something that doesn't come. */
const USUAL_HOOK: Millis = 30_000;

const MAX_DOUBTS = 2;

const isAway = ({ verdict }: Missing): boolean =>
  verdict.state === 'failed' || verdict.state === 'recovering';

/** Says what else the hook may be waiting for, although the change would go on without it. */
function doubtsAbout(context: CheckContext, id: HostAddress): readonly Message[] {
  const workload = workloadOn(context, id);
  const { containers, now } = workload;
  if (containers === undefined) return [];
  const isNewHost = savedBaseline(context.saved, id) === null;
  if (isNewHost && containers.length === 0)
    return [msg`${hostRef(id)} has no containers yet. The hook may be waiting for them: start them now.`];
  const missing = findMissing(context, id);
  const lost = missing.filter(({ verdict }) => verdict.state === 'lost' || verdict.state === 'deleted');
  const faults = containers.flatMap((one) => {
    const isNamed = missing.some(
      (other) => isAway(other) && [one.name, one.unit].includes(other.application.name),
    );
    const says = isNamed ? null : containerFault(one, now);
    return says ? { name: one.name, says } : [];
  });
  return [...lost.map(({ application: { name }, verdict: { says } }) => ({ name, says })), ...faults]
    .slice(0, MAX_DOUBTS)
    .map(
      ({ name, says }) =>
        msg`The container ${name} on ${hostRef(id)} ${says}. The hook may be waiting for it.`,
    );
}

/** Returns the hosts that were seen at their hook after-start since the current command began. */
function hostsAtAfterStart(run: Run): readonly HostAddress[] {
  const [hook, phase, { context }] = [watchedStep(run), run.phases[run.at], run];
  if (!hook || !context || phase?.phase !== 'running') return [];
  const job = phase.detour || hook === currentStep(run) ? undefined : hook.job;
  return watchedHosts(run).filter((id) => {
    const reading = context.readings.get(id);
    if (reading?.kind !== 'facts' || reading.at <= phase.since) return false;
    return job === undefined || findJobPart(context, id, job, hook.id)?.end === null;
  });
}

/** Adds to the wait for a command what is not back on the hosts that are at their hook after-start. */
export function withAfterStart(run: Run, wait: Wait, now: Millis): Wait {
  const hosts = hostsAtAfterStart(run);
  if (run.context === null || hosts.length === 0) return wait;
  const { context } = run;
  const results = hosts.flatMap((id) =>
    findMissing(context, id)
      .filter(isAway)
      .map((missing) => awaitedResult(context, missing, [])),
  );
  const { seen, obstacles } = sortApplications(run, results);
  const doubts = hosts.flatMap((id) => doubtsAbout(context, id)).slice(0, MAX_DOUBTS);
  const isLate = now - wait.since > USUAL_HOOK;
  const sequel = `The change goes on when the hook passes, or asks you after ${TIME_LIMIT}.`;
  return {
    ...wait,
    awaited: msg`Waiting for the hook after-start on ${listHosts(hosts)}.`,
    needs: 'applications',
    seen: [...seen, ...(isLate ? [] : doubts.map((text) => indentedLine(text, 'plain', '◐ ')))],
    obstacles: [...obstacles, ...(isLate ? doubts.map((text) => ({ text })) : [])],
    outlook: wait.outlook || sequel,
    ...(doubts.length > 0 && { usualTime: 0 }),
  };
}
