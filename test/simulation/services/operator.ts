import { applicationsInTheWay } from '../../../source/change/describe/waiting.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { stopsWeave } from '../../../source/change/steps/step.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { textOf } from '../../support/plans/messages.ts';
import type { DriveParts } from '../drive.ts';
import { takeSeat } from '../seat.ts';

/** A replica that is well has proved that by then, even a slow one with rare checks. */
const LONGEST_WAIT = 120_000;
/** How long the operator looks at an application that the screen calls failed. */
const FAILURE_WAIT = 20_000;

/**
 * An operator who may leave a question open for a while, accepts every warning, and goes on without an application only after
 * waiting for it. Resolves with what stood in the way, or null if the change is finished.
 */
export const driveUnderServices = async (change: ActiveChange, parts: DriveParts): Promise<string | null> => {
  const { process, log, reboot, addressOf } = parts;
  const seat = takeSeat(change, parts);
  const readingTime = process.random() < 0.4 ? 0 : 14_000 * process.random();
  let obstacle = 'It was paused.';

  await seat.untilEnded(() => {
    const { run, step, phase } = seat.screen();
    if (!step || !phase || run.ended) return;
    if (phase.phase === 'ready') {
      if (stopsWeave(step) && seat.waited() < readingTime) return;
      if (step.action.kind === 'human' && step.id !== 'trial' && step.on !== null) reboot(addressOf(step.on));
      return seat.confirm(step, phase);
    }
    // A container that crashes can't be brought back. The judges take this answer for no excuse.
    if (phase.phase === 'failed' && step.id.startsWith('containers:'))
      return change.send({ kind: 'skip', reason: 'It crashes.' });
    const open = currentUnresolvedChecks(run);
    const [first] = open;
    if (phase.phase === 'blocked' && first && open.every(({ level }) => level === 'warn'))
      return seat.accept(first);
    const awaited = applicationsInTheWay(run);
    if (awaited[0] && seat.waited() > (awaited[0].hasFailed ? FAILURE_WAIT : LONGEST_WAIT))
      seat.waive(awaited);
    if (seat.waited() < 2 * LONGEST_WAIT) return;
    obstacle = `${seat.place()}: ${open.map(({ because }) => textOf(because)).join(' ')}`;
    log.violate('resumable', `Neither \`a\` nor \`s\` leads on from ${obstacle}`);
  });
  return seat.place() === 'finished' ? null : obstacle;
};
