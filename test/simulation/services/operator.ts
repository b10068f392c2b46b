import { applicationsInTheWay } from '../../../source/change/describe/waiting.ts';
import { hostsInTheWay } from '../../../source/change/engine/absence.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { allSteps, currentStep } from '../../../source/change/engine/run-update.ts';
import { maintenanceOf, optionalReason, stopsWeave } from '../../../source/change/steps/step.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { textOf } from '../../support/plans/messages.ts';
import type { DriveParts } from '../drive.ts';
import { takeSeat } from '../seat.ts';

/** A replica that is well has proved that by then, even a slow one with rare checks. */
const LONGEST_WAIT = 120_000;
/** How long the operator waits for a host that SSH doesn't reach. */
const ABSENCE_WAIT = 160_000;
/** How long the operator looks at an application that the screen calls failed. */
const FAILURE_WAIT = 20_000;
/**
 * How long the operator looks at a step that has failed, before each retry. A drain that a cut link has left may still run,
 * and a second fault may end the next one.
 */
const RETRY_WAITS = [5_000, LONGEST_WAIT + 10_000, LONGEST_WAIT + 10_000];

/**
 * An operator who may leave a question open for a while, accepts warnings, and goes on without an application or a hook only after
 * waiting for it. Resolves with what stood in the way, or null if the change is finished.
 */
export const driveUnderServices = async (change: ActiveChange, parts: DriveParts): Promise<string | null> => {
  const { turn, process, history, log, reboot, addressOf, isDrained, afterStartOf } = parts;
  const seat = takeSeat(change, parts);
  const readingTime = process.random() < 0.4 ? 0 : 14_000 * process.random();
  /** Such a person says no to a warning in a drain, and gives up where after-start fails. */
  const isCautious = process.random() < 0.3;
  const [retries, worked] = [new Map<string, number>(), new Set<string>()];
  /** The host that is owed after-start since its reboot, as long as nothing has gone wrong. */
  let rebooted: string | null = null;
  /** The file of after-start as it was at the last stop. An edited one must be confirmed again. */
  let confirmedHook: string | null = null;
  let obstacle = 'It was paused.';

  await seat.untilEnded(() => {
    const { run, step, phase } = seat.screen();
    if (!step || !phase || run.ended) return;
    if (run.ahead && parts.isHasty && readingTime === 0) {
      const next = currentStep(run.ahead);
      if (next?.on && stopsWeave(next)) confirmedHook = afterStartOf(addressOf(next.on));
      return seat.confirmEarly();
    }
    const work = maintenanceOf(step);
    if (phase.phase === 'ready' && work) {
      if (worked.has(step.id)) return;
      if (!work.mustReboot && !parts.alwaysReboots && process.random() < 0.2)
        return change.send({ kind: 'work-done' });
      worked.add(step.id);
      rebooted = addressOf(work.host);
      return reboot(rebooted);
    }
    if (phase.phase === 'ready') {
      const isOwed = rebooted && isDrained(rebooted) && afterStartOf(rebooted) === confirmedHook;
      // The stop's confirmation ends at a failed drain, so one that was never sent covers nothing.
      const wasStopped = allSteps(run).some(
        (one) => stopsWeave(one) && one.on === step.on && run.sent.has(one.id),
      );
      if (isOwed && wasStopped && !step.id.startsWith('containers:'))
        log.violate(
          'no-key',
          `After its reboot, ${rebooted} stays drained until somebody confirms ${step.id}.`,
        );
      if (stopsWeave(step) && seat.waited() < readingTime) return;
      if (stopsWeave(step) && step.on !== null) confirmedHook = afterStartOf(addressOf(step.on));
      return seat.confirm(step, phase);
    }
    if (hostsInTheWay(run).length > 0 && seat.waited() > ABSENCE_WAIT) {
      log.count('people', 'gave up on a host');
      turn.givesUp = true;
      return change.send({ kind: 'give-up' });
    }
    const hasFailed = phase.phase === 'failed' || phase.phase === 'uncertain';
    const open = currentUnresolvedChecks(run);
    if (hasFailed || open.length > 0 || (rebooted && !isDrained(rebooted))) rebooted = null;
    // A container that crashes can't be brought back. The judges take this answer for no excuse.
    if (phase.phase === 'failed' && step.id.startsWith('containers:'))
      return change.send({ kind: 'skip', reason: 'It crashes.' });
    if (run.procedure.target && open.some(({ check, level }) => check === 'starters' && level === 'block'))
      parts.disableUnits(addressOf(run.procedure.target));
    const [first] = open;
    if (phase.phase === 'blocked' && first && open.every(({ level }) => level === 'warn')) {
      if (step.on === null || !isDrained(addressOf(step.on))) return seat.accept(first);
      if (seat.waited() < readingTime) return;
      log.count('people', 'were asked in a drain');
      if (!isCautious) return seat.accept(first);
      turn.leftAt = history.now();
      return change.send({ kind: 'pause' });
    }
    const patience = RETRY_WAITS[retries.get(seat.place()) ?? 0] ?? Number.POSITIVE_INFINITY;
    if (hasFailed && seat.waited() > patience && run.lock.kind === 'held') {
      retries.set(seat.place(), (retries.get(seat.place()) ?? 0) + 1);
      log.count('people', 'retried');
      return change.send({ kind: 'retry' });
    }
    const awaited = applicationsInTheWay(run);
    if (awaited[0] && seat.waited() > (awaited[0].hasFailed ? FAILURE_WAIT : LONGEST_WAIT))
      return seat.waive(awaited);
    const isStuck = !awaited[0] && (hasFailed || open.length > 0) && seat.waited() > FAILURE_WAIT;
    // The judges take this for no excuse either: the question before the next stop must name the host.
    if (isStuck && step.id.startsWith('hook-after-') && optionalReason(step, run.context) !== null) {
      log.count('people', isCautious ? 'gave up at after-start' : 'skipped after-start');
      turn.givesUp = isCautious;
      return change.send(isCautious ? { kind: 'give-up' } : { kind: 'skip', reason: 'It fails.' });
    }
    if (seat.waited() < (phase.phase === 'running' ? 10 : 2) * LONGEST_WAIT) return;
    obstacle = `${seat.place()}: ${open.map(({ because }) => textOf(because)).join(' ')}`;
    log.violate('resumable', `Neither \`a\` nor \`s\` leads on from ${obstacle}`);
  });
  return seat.place() === 'finished' ? null : obstacle;
};
