import { resultKey } from '../../source/change/checks/result.ts';
import { applicationsInTheWay } from '../../source/change/describe/waiting.ts';
import { hostsInTheWay } from '../../source/change/engine/absence.ts';
import { stepsSkippedTogether } from '../../source/change/engine/run-steps.ts';
import { optionalReason } from '../../source/change/steps/step.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { textOf } from '../support/plans/messages.ts';
import { type SeatParts, takeSeat } from './seat.ts';

export type DriveParts = SeatParts & {
  /** How long the person looks at a step that doesn't move. */
  readonly patience: number;
  /** Whether they skip an optional step that is stuck, and go on without a host. */
  readonly skips: boolean;
  /** Whether they answer a question that is asked ahead. */
  readonly isHasty: boolean;
  readonly alwaysReboots: boolean;
  readonly isDrained: (address: string) => boolean;
  readonly afterStartOf: (address: string) => string | null;
  readonly reboot: (address: string) => void;
  /** Disables the units of a host's applications, as a blocked removal advises. */
  readonly disableUnits: (address: string) => void;
};

/** How long (ms) a final check may take whose screen says that it tests again. */
const RETESTS_TAKE = 90_000;

/**
 * A careless person at a change: accepts every warning, calls any peer dead, retries, skips what is stuck, and presses `y` out of
 * turn. They never override a check. Resolves with what stood in the way, or null if the change is finished.
 */
export const drive = async (change: ActiveChange, parts: DriveParts): Promise<string | null> => {
  const { turn, process, history, log, patience, skips, addressOf, reboot } = parts;
  const seat = takeSeat(change, parts);
  const { screen } = seat;
  const retried = new Set<string>();
  let obstacle = 'It was paused.';

  await seat.untilEnded(() => {
    const { run, step, phase } = screen();
    if (!step || !phase || run.ended) return;
    const skip = () => change.send({ kind: 'skip', reason: 'not tonight' });
    const [place, waited] = [seat.place(), seat.waited()];

    if (phase.phase === 'ready') {
      if (step.action.kind === 'human' && step.id !== 'trial' && step.on !== null) {
        if (process.random() < 0.8) return skip();
        reboot(addressOf(step.on));
      }
      return seat.confirm(step, phase);
    }
    if (run.ahead && parts.isHasty) return process.random() < 0.3 ? seat.confirmEarly() : undefined;
    if (process.random() < 0.1 && !run.ahead)
      change.send({ kind: 'confirmed', confirmationId: run.lastNumber, typed: step.confirmWord });

    const open =
      'checks' in phase ? phase.checks.filter(({ level }) => level !== 'pass' && level !== 'unchecked') : [];
    for (const result of phase.phase === 'blocked' ? open : []) {
      const known = run.acknowledged.get(`${step.id}/${result.check}`);
      if (result.level === 'warn' && !(known && resultKey(known) === resultKey(result))) seat.accept(result);
    }
    if (screen().phase?.phase !== phase.phase || screen().run.at !== run.at) return;
    if (
      ['failed', 'uncertain'].includes(phase.phase) &&
      waited > 2_000 &&
      !retried.has(place) &&
      run.lock.kind === 'held'
    ) {
      retried.add(place);
      log.count('people', 'retried');
      return change.send({ kind: 'retry' });
    }
    const why = () =>
      `${place}: ${open
        .flatMap(({ because, details = [] }) => [because, ...details])
        .map(textOf)
        .join(' ')}`;
    const isUnderWay = ['checking', 'running', 'verifying'].includes(phase.phase) || run.lock.kind !== 'held';
    const inTheWay = hostsInTheWay(run);
    // Whoever has rebooted a host waits for it as long as for anything.
    const hostWait = step.action.kind === 'human' ? Math.max(3_000, patience / 2) : 3_000;
    if (skips && waited > hostWait && inTheWay.length > 0) return seat.goOnWithout(inTheWay);
    const awaited = applicationsInTheWay(run);
    if (awaited.length > 0 && waited < 60_000) return;
    if (skips && !isUnderWay && awaited[0]?.hasFailed) return seat.waive(awaited);
    if (skips && !isUnderWay && waited > 3_000 && optionalReason(step, run.context) !== null) {
      log.count('people', 'skipped');
      for (const one of stepsSkippedTogether(run, step)) history.skipped.add(one.on && addressOf(one.on));
      log.say(`${turn.who} skips ${why()}`);
      return skip();
    }
    const usualTime = step.wait.stableFor + (run.retests ? RETESTS_TAKE : 15_000);
    if (waited < patience + (isUnderWay ? usualTime : 0)) return;
    obstacle = why();
    change.send({ kind: 'pause' });
  });
  return seat.place() === 'finished' ? null : obstacle;
};
