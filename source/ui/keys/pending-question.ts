import type { Panel } from '../../change/describe/panel.ts';
import { openWarningsKey } from '../../change/describe/warnings.ts';
import { askedRun, currentStep } from '../../change/engine/run-update.ts';
import type { Step } from '../../change/steps/step.ts';
import type { ActiveChange, ChangeState, HumanEvent } from '../../session/change/model.ts';
import { tooSoonNotice } from '../shown-frame.ts';
import type { Ui } from './key-binding.ts';

// A change goes on while a person reads or types, so a decision first checks that its question is still the same.

export const screenChangedNotice = 'The screen changed. Read it again: nothing was done.';

/** Returns the id of the confirmation that the change waits for, or null if it waits for none. */
export const pendingConfirmationId = ({ run }: ChangeState): number | null => {
  const { phases, at } = askedRun(run);
  const phase = phases[at];
  return phase?.phase === 'ready' ? phase.confirmationId : null;
};

/**
 * Returns a string that identifies what a key would confirm or accept now, or null if nothing is asked. It includes the
 * run's id, because a plan and the change that starts from it use the same confirmation ids.
 */
export const pendingQuestionKey = (snapshot: ChangeState, panel: Panel | null): string | null => {
  const { run } = snapshot;
  const warningsToAccept = panel?.accepts;
  if (warningsToAccept) return `${run.id} ${warningsToAccept.length} ${openWarningsKey(run)}`;
  const confirmationId = pendingConfirmationId(snapshot);
  return confirmationId === null ? null : `${run.id} ${confirmationId}`;
};

/** What the handler of a key on the change screen gets: the change, its state and its current step. */
export type StepKeyContext = {
  readonly ui: Ui;
  readonly change: ActiveChange;
  readonly snapshot: ChangeState;
  readonly step: Step;
};

/** Wraps a handler so that it runs only if the current question was on the screen, in full and for long enough. */
export const onlyIfQuestionWasRead =
  (decide: (current: StepKeyContext) => void) => (current: StepKeyContext) => {
    const { ui, snapshot } = current;
    const questionKey = pendingQuestionKey(snapshot, ui.context().panel);
    const shownQuestionKey = ui.shownFrame.shown.questionKey;
    if (ui.shownFrame.tooSoon) return ui.say(tooSoonNotice);
    const isPartlyOffScreen = ui.drawing().cut;
    if (isPartlyOffScreen) return ui.say('Read to the end first: Space. Nothing was done.');
    if (questionKey === null || questionKey !== shownQuestionKey) return ui.say(screenChangedNotice);
    decide(current);
  };

/** Sends a decision about a step, unless that step is over or `isStillValid` is false for the newest state. */
export const sendIfStillCurrent = (
  { ui, change, step }: StepKeyContext,
  event: HumanEvent,
  isStillValid = (_: ChangeState) => true,
) => {
  const snapshot = change.snapshot();
  const { run } = snapshot;
  const isStepOver =
    run.ended !== null || currentStep(event.kind === 'confirmed' ? askedRun(run) : run)?.id !== step.id;
  if (isStepOver || !isStillValid(snapshot)) return ui.say(screenChangedNotice);
  change.send(event);
  // A confirmation that is still pending was not accepted: the readings were too old, and are being renewed.
  if (event.kind === 'confirmed' && pendingConfirmationId(change.snapshot()) === event.confirmationId)
    ui.say('The hosts are checked once more. Press the key again in a moment.');
};
