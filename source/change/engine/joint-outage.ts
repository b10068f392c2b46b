import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { commandOf, type JointOutage, type Step } from '../steps/step.ts';
import type { DatedOutage, EventOf, Run } from './run.ts';
import { currentDetour, decisionEffect, type RunUpdate, withEffects, withPhase } from './run-update.ts';

// Follows the time in which hosts that were prepared at once serve nobody, and lets a person cut their preparation short.

export const openJointOutage = ({ jointOutages = [] }: Run): DatedOutage | undefined =>
  jointOutages.find(({ until }) => until === undefined);

/** A preparation that is sent again belongs to the same outage. */
export const withJointOutageBegun = (run: Run, outage: JointOutage | null, since: Millis): Run =>
  outage === null || openJointOutage(run)
    ? run
    : { ...run, jointOutages: [...(run.jointOutages ?? []), { ...outage, since }] };

/** Ends the outage once one of its hosts is seen back in service. */
export function withJointOutageEnded(run: Run, context: CheckContext): Run {
  const [open, phase] = [openJointOutage(run), run.phases[run.at]];
  if (open === undefined || phase === undefined || phase.phase === 'running' || !('since' in phase))
    return run;
  const isBack = (id: HostAddress) =>
    (context.readings.get(id)?.at ?? 0) >= phase.since && open.isOver(context, id);
  const back = open.hosts.find(isBack);
  if (back === undefined) return run;
  const ended = { ...open, until: context.readings.get(back)?.at };
  return { ...run, jointOutages: run.jointOutages?.map((one) => (one === open ? ended : one)) };
}

/** Returns the hosts whose preparation keeps the outage going, and can still be interrupted. */
export function slowHosts(run: Run): readonly HostAddress[] {
  const detour = currentDetour(run);
  if (!detour || !commandOf(detour.step)?.interrupt || detour.isInterrupted || !openJointOutage(run))
    return [];
  return detour.hosts.filter((id) => !detour.ended?.includes(id));
}

export function onHostEnded(run: Run, { attempt, host }: EventOf<'host-ended'>): RunUpdate {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'running' || phase.attempt !== attempt || !phase.detour) return withEffects(run);
  const ended = [...(phase.detour.ended ?? []), host];
  return withEffects(withPhase(run, { ...phase, detour: { ...phase.detour, ended } }));
}

/** Ends the slow preparations. Their hosts count as prepared, so the step follows, unless the run is `pausing`. */
export function interruptSlowHosts(run: Run, step: Step, now: Millis): RunUpdate {
  const [phase, hosts] = [run.phases[run.at], slowHosts(run)];
  if (phase?.phase !== 'running' || !phase.detour || hosts.length === 0) return withEffects(run);
  const interrupted = withPhase(run, { ...phase, detour: { ...phase.detour, isInterrupted: true } });
  const decision = commandOf(phase.detour.step)?.interrupt?.decision(hosts, now - phase.since);
  const entries = decision && !run.pausing ? [decisionEffect(step, decision.check, decision.reason)] : [];
  return withEffects(interrupted, ...entries, { kind: 'interrupt' });
}
