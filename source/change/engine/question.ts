import { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { commandKey } from '../../remote/command.ts';
import { listApplications } from '../applications/list.ts';
import { workloadOn } from '../applications/workload.ts';
import type { CheckContext } from '../checks/check.ts';
import type { CheckRecord } from '../checks/result.ts';
import { containersOn } from '../checks/running.ts';
import { restOfJob } from '../steps/job.ts';
import {
  commandOf,
  completesStart,
  isAlreadyDone,
  isHostWork,
  type Step,
  stepCommands,
  stepDiff,
  stepHosts,
  stopsWeave,
} from '../steps/step.ts';
import { isLeftOut } from './absence.ts';
import { overriddenChecks, stepCommand } from './preconditions.ts';
import { type Risks, risksOf } from './risks.ts';
import type { PhaseOf, Question, Risk, Run } from './run.ts';
import { allSteps, restOfGroup } from './run-update.ts';

// Builds the question of a step: which steps it is about, what they send, and what is at risk.

/** Returns what must stay the same for a step's confirmation to hold: the diff of its file, or else its commands. */
const fingerprint = (step: Step, context: CheckContext): Secret => {
  const computeDiff = commandOf(step)?.file?.diff;
  if (computeDiff) {
    const diff = computeDiff(context);
    return new Secret(JSON.stringify([diff?.lines, diff?.whole.reveal()]));
  }
  const commands = stepCommands(step, context).map(({ on, command }) => [
    on,
    commandKey(commandOf(step)?.varies ? { ...command, input: undefined } : command),
  ]);
  return new Secret(JSON.stringify([commands, commandOf(step)?.alsoConfirmed?.(context)]));
};

/**
 * Whether a step can be confirmed before its turn: its command is known, changes something, and it needs no
 * confirmation word other than the one that is `typed` for the current step.
 */
const canBeConfirmedEarly = (step: Step, context: CheckContext, typed?: string): boolean => {
  const needsAnotherWord = step.confirmWord !== undefined && step.confirmWord !== typed;
  if (needsAnotherWord || stepCommands(step, context).length === 0) return false;
  const writesFile = commandOf(step)?.file?.diff !== undefined;
  if (!writesFile) return true;
  const changedLines = stepDiff(step, context)?.lines ?? [];
  return changedLines.length > 0;
};

/**
 * Returns the steps that have work to do, now or after the steps before them. While weave still runs, a step looks done
 * if it starts weave, or restores the DNS names and addresses that a restart loses. It has work once weave is stopped.
 */
const stepsWithWork = (steps: readonly Step[], context: CheckContext): readonly Step[] => {
  const pending = new Set(steps.filter((step) => !isAlreadyDone(step, context) && !isLeftOut(step, context)));
  const affectingWeave = [...pending].filter((step) => commandOf(step)?.weave);
  const stops = affectingWeave.filter((step) => commandOf(step)?.weave === 'stops');
  const hostsToStop = new Set(stops.map(({ on }) => on));
  const affectedHosts = new Set(affectingWeave.flatMap(stepHosts));
  return steps.filter((step) => {
    if (pending.has(step)) return true;
    if (completesStart(step)) return stepHosts(step).some((id) => affectedHosts.has(id));
    return commandOf(step)?.weave === 'starts' && hostsToStop.has(step.on);
  });
};

/** Lists the risks one by one, so that a new one can be told from those that were seen. */
function listRisks(
  context: CheckContext,
  { drain, losses, stopped, unfinished, silent }: Risks,
): readonly Risk[] {
  const containersOf = (what: string, host: HostAddress): readonly Risk[] => {
    const listing = containersOn(context, host);
    if (!listing || listing.unlisted) return [{ what }];
    const jobs = listApplications(workloadOn(context, host)).filter(({ role }) => role === 'job');
    return listing.attached.map(({ name }) => ({ what, name, isJob: jobs.some((job) => job.name === name) }));
  };
  return [
    ...losses.flatMap(({ hosts, lasts }) =>
      hosts.flatMap((host) => containersOf(`${lasts === 'for-good' ? 'detached' : 'cut-off'} ${host}`, host)),
    ),
    ...stopped.map(({ host, name }) => ({ what: `stopped ${host}`, name })),
    ...Object.entries({ drained: drain?.hosts ?? [], unfinished, silent }).flatMap(([kind, hosts]) =>
      hosts.map((host) => ({ what: `${kind} ${host}` })),
    ),
  ];
}

export const questionAbout = (run: Run, context: CheckContext, steps: readonly Step[]): Question => ({
  steps: new Map(steps.map((step) => [step.id, fingerprint(step, context)])),
  risks: listRisks(context, risksOf(run, context, steps)),
});

/** Returns the question about this step, and about the rest of its group that can be confirmed with it. */
function questionOf(run: Run, step: Step, context: CheckContext, checks: readonly CheckRecord[]): Question {
  const rest = stepsWithWork([step, ...restOfGroup(run, step)], context).filter(
    (member) => member !== step && canBeConfirmedEarly(member, context, step.confirmWord),
  );
  // The rest of a job goes out with the step in any case, so it is always shown.
  const { steps, risks } = questionAbout(run, context, [
    ...new Set([step, ...restOfJob(allSteps(run), step), ...rest]),
  ]);
  const overrides = overriddenChecks(run, step, checks).map(({ check }) => ({
    what: `overridden ${check} ${step.id}`,
  }));
  return { steps, risks: [...risks, ...overrides] };
}

/** Builds the `ready` phase, which holds what the operator is asked to confirm, with a new confirmation id. */
export function readyPhase(
  run: Run,
  step: Step,
  context: CheckContext,
  since: Millis,
  checks: readonly CheckRecord[],
): PhaseOf<'ready'> {
  const command = stepCommand(step, context);
  // A parallel step has no single host. `command` is that of its first host.
  const others = step.on === null && command !== null && { alongside: stepCommands(step, context).slice(1) };
  const question = questionOf(run, step, context, checks);
  return { phase: 'ready', since, checks, confirmationId: run.lastNumber + 1, command, ...others, question };
}

/** Returns what a person reads of a step: the changed lines of its file, or its command without the address of its host. */
const visibleEffect = (step: Step, context: CheckContext): string =>
  JSON.stringify(
    stepDiff(step, context)?.lines ??
      stepCommands(step, context).map(({ on, command }) => [command.says?.replaceAll(on, ''), command.does]),
  );

/**
 * Returns the steps of the later turns of a rolling change that a person may confirm along with those of this
 * question: the ones that do the same on their hosts. Empty until one peer has had its turn.
 */
export const laterTurns = (run: Run, { group }: Step, { steps: shown }: Question): readonly Step[] => {
  const { context, phases, at, sent } = run;
  const all = allSteps(run);
  const isOtherTurn = (step: Step) => step.group?.isTurn === true && step.group.id !== group?.id;
  const hasFinishedTurn = all.some((step, index) => {
    const phase = phases[index];
    const wasCarriedOut = phase?.phase === 'done' && !phase.already;
    // After a reboot, weave may have started by itself.
    return isOtherTurn(step) && (commandOf(step)?.weave === 'starts' || isHostWork(step)) && wasCarriedOut;
  });
  const shownSteps = all.filter(({ id }) => shown.has(id));
  // The rest of a turn says nothing of how the others would begin.
  const isRest = shownSteps.some(({ hasOwnTitle }) => hasOwnTitle) && !shownSteps.some(stopsWeave);
  if (!group?.isTurn || !hasFinishedTurn || isRest || context === null) return [];

  const shownEffects = new Set(shownSteps.map((step) => visibleEffect(step, context)));
  const later = all.slice(at).filter((step) => isOtherTurn(step) && !sent.has(step.id));
  // The commands of a restore are not known in advance, so the confirmation of its restart covers it.
  const doesSameAsShown = (step: Step) =>
    commandOf(step)?.varies || shownEffects.has(visibleEffect(step, context));
  return stepsWithWork(later, context).filter(
    (step) => canBeConfirmedEarly(step, context) && doesSameAsShown(step),
  );
};
