import { Secret } from '../../base/text/secret.ts';
import type { CheckContext } from '../checks/check.ts';
import { isLeftOut } from '../steps/absent-peers.ts';
import { commandOf, isAlreadyDone, type Step, stepCommands, stepDiff, stepHosts } from '../steps/step.ts';
import type { Run } from './run.ts';
import { allSteps, restOfGroup } from './run-steps.ts';

// Decides which steps one confirmation covers, and what of them must stay the same until they run.

/** What a confirmation covers, by step id: the file's diff, or the commands. It has secrets, so that a change to them counts, too. */
type Shown = ReadonlyMap<string, Secret>;

const fingerprint = (step: Step, context: CheckContext): Secret => {
  const diffOf = commandOf(step)?.file?.diff;
  const diff = diffOf?.(context);
  const commands = () =>
    stepCommands(step, context).map(({ on, command }) => [on, command.script, command.args]);
  return new Secret(JSON.stringify(diffOf ? [diff?.lines, diff?.whole.reveal()] : commands()));
};

/** Whether a step can be confirmed before its turn: its command is known, changes something, and needs no word but the `typed` one. */
const canBeConfirmedEarly = (step: Step, context: CheckContext, typed?: string): boolean =>
  (step.confirmWord === undefined || step.confirmWord === typed) &&
  stepCommands(step, context).length > 0 &&
  (commandOf(step)?.file?.diff === undefined || (stepDiff(step, context)?.lines.length ?? 0) > 0);

/** Returns those of `steps` that have work to do. A start or restore has, although weave runs now, if a stop comes before it. */
const withWork = (steps: readonly Step[], context: CheckContext): readonly Step[] => {
  const open = new Set(steps.filter((one) => !isAlreadyDone(one, context) && !isLeftOut(one, context)));
  const stopped = new Set([...open].flatMap((one) => (commandOf(one)?.weave === 'stops' ? [one.on] : [])));
  const restarted = new Set([...open].flatMap((one) => (commandOf(one)?.weave ? stepHosts(one) : [])));
  return steps.filter((one) => {
    if (open.has(one)) return true;
    if (one.isRestore) return stepHosts(one).some((id) => restarted.has(id));
    return commandOf(one)?.weave === 'starts' && stopped.has(one.on);
  });
};

/** Returns what the operator sees of this step, and of the rest of its group that can be confirmed with it. */
export const shownForConfirmation = (run: Run, step: Step, context: CheckContext): Shown => {
  const rest = withWork([step, ...restOfGroup(run, step)], context).filter(
    (one) => one !== step && canBeConfirmedEarly(one, context, step.confirmWord),
  );
  return new Map([step, ...rest].map((one) => [one.id, fingerprint(one, context)]));
};

/** Whether two confirmations would cover the same. */
export const isSameShown = (a: Shown, b: Shown): boolean =>
  a.size === b.size && [...a].every(([id, shown]) => b.get(id)?.same(shown) === true);

/** Returns what a person reads of a step: the changed lines of its file, or its command. */
const visibleEffect = (step: Step, context: CheckContext): string =>
  JSON.stringify(
    stepDiff(step, context)?.lines ?? stepCommands(step, context).map(({ command }) => command.says),
  );

/**
 * Returns the steps of the later turns of a rolling change that a person may confirm along with the steps in `shown`: those that
 * do the same on their hosts. Empty until one peer has had its turn.
 */
export const laterTurns = (run: Run, { group }: Step, shown: Shown): readonly Step[] => {
  const { context, phases, at, sent } = run;
  const all = allSteps(run);
  const isOtherTurn = (one: Step) => one.group?.isTurn === true && one.group.id !== group?.id;
  const hasOneFinished = all.some((one, index) => {
    const phase = phases[index];
    return (
      isOtherTurn(one) && commandOf(one)?.weave === 'starts' && phase?.phase === 'done' && !phase.already
    );
  });
  if (!group?.isTurn || !hasOneFinished || context === null) return [];
  const seen = new Set(all.flatMap((one) => (shown.has(one.id) ? visibleEffect(one, context) : [])));
  const later = all.slice(at).filter((one) => isOtherTurn(one) && !sent.has(one.id));
  return withWork(later, context).filter(
    (one) => canBeConfirmedEarly(one, context) && (one.isRestore || seen.has(visibleEffect(one, context))),
  );
};

/** Returns `shown` with the `laterTurns` added. */
export const withLaterTurns = (run: Run, step: Step, shown: Shown, context: CheckContext): Shown =>
  new Map([
    ...shown,
    ...laterTurns(run, step, shown).map((one) => [one.id, fingerprint(one, context)] as const),
  ]);
