import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, messageKey, msg } from '../../base/text/message.ts';
import type { Run } from '../engine/run.ts';
import { stepReplacedBy } from '../engine/run-steps.ts';
import { allSteps } from '../engine/run-update.ts';
import { commandOf, type Step } from '../steps/step.ts';

/**
 * Says why these steps are needed, if they are a fallback: another way to do the work of steps that have failed. Hosts
 * with the same failure share a line.
 */
export const fallbackReasonLines = (run: Run, steps: readonly Step[]): readonly Message[] => {
  const failures: { id: string; text: Message }[] = [];
  for (const [index, step] of allSteps(run).entries()) {
    const phase = run.phases[index];
    // A failed step that has a fallback counts as skipped.
    if (phase?.phase !== 'skipped' || !phase.failure) continue;
    const fallback = commandOf(step)?.fallback;
    if (fallback && steps.some(({ id }) => id === fallback.step))
      failures.push({ id: step.on ?? '', text: msg`could not ${fallback.couldNot}: ${phase.failure}` });
  }
  return groupsBy(failures, ({ text }) => messageKey(text)).flatMap((same) => [
    msg`${listHosts(same)} ${same[0].text}`,
    '',
  ]);
};

/** Returns the verb of the work that `r` tries again while this fallback is blocked, such as `pull`. */
export function verbToRepeat(run: Run, step: Step): string | undefined {
  const replaced = run.lock.kind === 'held' ? stepReplacedBy(run, step) : undefined;
  return replaced && commandOf(replaced)?.fallback?.couldNot;
}
