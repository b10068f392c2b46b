import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { LoggedJointOutage } from '../../journal/outage.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckContext } from '../checks/check.ts';
import { awaitsStop, hooksOn } from '../hooks/state.ts';
import type { Step } from '../steps/step.ts';
import { jointDrainIn } from './expected-outages.ts';
import type { EventOf, JointOutage, Run } from './run.ts';
import { currentStep, journalEffect, type RunUpdate, withEffects, withPhase } from './run-update.ts';

// Follows the time in which hosts that were drained at once serve nobody, and lets a person cut their drain short.

export const openJointOutage = ({ jointOutages = [] }: Run): JointOutage | undefined =>
  jointOutages.find(({ until }) => until === undefined);

function drainPhase({ phases, at }: Run) {
  const phase = phases[at];
  return phase?.phase === 'running' && phase.hook?.name === 'before-stop'
    ? { ...phase, hook: phase.hook }
    : null;
}

/** Begins an outage if this update sends such a drain. One that is sent again belongs to the same outage. */
export function withJointOutageBegun([run, effects]: RunUpdate, now: Millis): RunUpdate {
  const isSent = effects.some((effect) => effect.kind === 'run' && effect.hook?.name === 'before-stop');
  const step = isSent && !openJointOutage(run) ? currentStep(run) : undefined;
  const drain = step && jointDrainIn(run, [step]);
  if (!drain) return [run, effects];
  return [{ ...run, jointOutages: [...(run.jointOutages ?? []), { ...drain, since: now }] }, effects];
}

/** Ends the outage once one of its hosts is seen back in service. */
export function withJointOutageEnded(run: Run, context: CheckContext): Run {
  const [open, phase] = [openJointOutage(run), run.phases[run.at]];
  if (open === undefined || phase === undefined || phase.phase === 'running' || !('since' in phase))
    return run;
  const isBack = (id: HostAddress) =>
    (context.readings.get(id)?.at ?? 0) >= phase.since &&
    hooksOn(context, id)?.debt === null &&
    !awaitsStop(context, id, run.id);
  const back = open.hosts.find(isBack);
  if (back === undefined) return run;
  const ended = { ...open, until: context.readings.get(back)?.at };
  return { ...run, jointOutages: run.jointOutages?.map((one) => (one === open ? ended : one)) };
}

export const loggedJointOutagesOf = ({ jointOutages = [] }: Run): readonly LoggedJointOutage[] =>
  jointOutages.map(({ hosts, isWholeSite, atMost, since, until }) => ({
    hosts,
    isWholeSite,
    announced: atMost / 1000,
    seconds: until === undefined ? null : Math.ceil((until - since) / 1000),
  }));

/** Returns the hosts whose before-stop keeps the outage going, and can still be interrupted. */
export function slowDrains(run: Run): readonly HostAddress[] {
  const hook = drainPhase(run)?.hook;
  if (!hook || hook.isInterrupted || !openJointOutage(run)) return [];
  return hook.hosts.filter((id) => !hook.ended?.includes(id));
}

export function onHookEnded(run: Run, { attempt, host }: EventOf<'hook-ended'>): RunUpdate {
  const phase = drainPhase(run);
  if (phase?.attempt !== attempt) return withEffects(run);
  const ended = [...(phase.hook.ended ?? []), host];
  return withEffects(withPhase(run, { ...phase, hook: { ...phase.hook, ended } }));
}

/** Ends the slow drains. Their hosts count as drained, so the stop follows, unless the run is `pausing`. */
export function interruptDrains(run: Run, step: Step, now: Millis): RunUpdate {
  const [phase, hosts] = [drainPhase(run), slowDrains(run)];
  if (phase === null || hosts.length === 0) return withEffects(run);
  const interrupted = withPhase(run, { ...phase, hook: { ...phase.hook, isInterrupted: true } });
  const effect = { kind: 'interrupt' } as const;
  if (run.pausing) return withEffects(interrupted, effect);
  const reason = msg`The hook before-stop still ran on ${listHosts(hosts)} after ${formatDuration(now - phase.since)}. A person decided to stop waiting for it.`;
  const entry = journalEffect({
    kind: 'acknowledged',
    step: step.id,
    check: 'slow-drain',
    reason: render(reason),
    parts: entryParts({ reason }),
  });
  return withEffects(interrupted, entry, effect);
}
