import { endSentence, upperFirst } from '../../base/text/formatting.ts';
import { hasNoNewCause } from '../../change/checks/result.ts';
import { describeInterruption } from '../../change/describe/drain.ts';
import type { ChangeAction } from '../../change/describe/panel.ts';
import { skipReason } from '../../change/describe/skip-reason.ts';
import { describeWaiving, waiverChoices } from '../../change/describe/waiting.ts';
import { describeGivingUp, describeGoingOn, describeMoving } from '../../change/describe/ways-out.ts';
import { hostsInTheWay } from '../../change/engine/absence.ts';
import { wordToType } from '../../change/engine/consent.ts';
import { currentUnresolvedChecks } from '../../change/engine/preconditions.ts';
import { slowHosts } from '../../change/engine/preparation.ts';
import type { Run } from '../../change/engine/run.ts';
import { stepsSkippedTogether } from '../../change/engine/run-steps.ts';
import { askedRun, currentStep } from '../../change/engine/run-update.ts';
import { canGiveUp, hasChangedNothing } from '../../change/engine/stop-rules.ts';
import { type NextChange, removalOfDead } from '../../change/history/next-change.ts';
import { hostsToRemove, movesDuring, wayBackOf } from '../../change/history/next-steps.ts';
import type { Arguments } from '../../change/params.ts';
import { procedures } from '../../change/procedures/index.ts';
import { movePeer } from '../../change/procedures/move.ts';
import { setPassword } from '../../change/procedures/password.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import { rollBackUpgrade } from '../../change/procedures/upgrade.ts';
import { trafficOf } from '../../change/steps/step.ts';
import { stepsTitle } from '../../change/tasks/tasks.ts';
import { renderForRun, withFullNames } from '../../change/tasks/titles.ts';
import { overrideWord } from '../../host/inventory.ts';
import type { ChangeState } from '../../session/change/model.ts';
import { confirmWordField, type Dialog, reasonField, yesField } from '../dialogs.ts';
import { goBack, goHome, goHomeAfterChange, lastPage, showScreen, type Update } from '../ui-state.ts';
import { askArguments } from './ask-arguments.ts';
import {
  DISABLED,
  goTo,
  type KeyBinding,
  type KeyContext,
  type Label,
  runUpdate,
  type Ui,
} from './key-binding.ts';
import { type KeyName, keyLabel } from './key-names.ts';
import { runLockOperation } from './lock.ts';
import { openChangePlan } from './open-plan.ts';
import { copyShown } from './pages.ts';
import {
  onlyIfQuestionWasRead,
  pendingConfirmationId,
  type StepKeyContext,
  screenChangedNotice,
  sendIfStillCurrent,
} from './pending-question.ts';

// The keys of the change screen. Its panel (the box) asks about the current step, `run.at`, and offers actions.

/** The fields that a `confirmed` event needs to cover one step, all steps of its question, or the other peers too. */
const scopeFields = { step: {}, group: { group: true }, rest: { rest: true } } as const;

/** Confirms the current question. If its step demands a typed word, asks for that first. */
const confirm = (given: StepKeyContext, scope: keyof typeof scopeFields) => {
  const current = { ...given, step: currentStep(askedRun(given.snapshot.run)) ?? given.step };
  const { ui, snapshot, step } = current;
  const confirmationId = pendingConfirmationId(snapshot);
  if (confirmationId === null) return;
  const event = { kind: 'confirmed', confirmationId, ...scopeFields[scope] } as const;
  const word = wordToType(snapshot.run, step);
  if (word === undefined) return sendIfStillCurrent(current, event);
  const isStillAsked = (newest: ChangeState) => pendingConfirmationId(newest) === confirmationId;
  const onAnswer = (typed: string) => sendIfStillCurrent(current, { ...event, typed }, isStillAsked);
  ui.ask({ about: [], ...confirmWordField(word, 'confirm'), onAnswer });
};

/** Asks for a reason and the cluster's name, then overrides the first blocking check that may be overridden. */
const override = (current: StepKeyContext) => {
  const { ui, snapshot } = current;
  const overridable = currentUnresolvedChecks(snapshot.run).find(
    ({ level, mandatory }) => level !== 'warn' && !mandatory,
  );
  if (overridable === undefined) return;
  const { check, because } = overridable;
  const word = overrideWord(snapshot.run.context?.view.cluster ?? '');
  const checkText = renderForRun(snapshot.run, because);
  const question = `Override this check? ${checkText}`;
  const isStillOpen = (newest: ChangeState) =>
    currentUnresolvedChecks(newest.run).some(
      (result) => result.check === check && hasNoNewCause(result, overridable),
    );
  const askClusterName = (reason: string) =>
    ui.ask({
      about: [question],
      quotes: checkText,
      ...confirmWordField(word, 'override it'),
      onAnswer: (typed) =>
        sendIfStillCurrent(current, { kind: 'overridden', check, reason, typed }, isStillOpen),
    });
  ui.ask({
    about: [question, 'The log keeps your reason.'],
    quotes: checkText,
    ...reasonField,
    onAnswer: askClusterName,
  });
};

/** Asks whether to skip the current step, and the steps that are skipped together with it. */
const skip = (current: StepKeyContext) => {
  const { run } = current.snapshot;
  const skipped = stepsSkippedTogether(run, current.step);
  const reason = skipReason(run, current.step) ?? '';
  const loggedReason = renderForRun(withFullNames(run), reason);
  current.ui.ask({
    about: [
      `Skip this step: ${renderForRun(run, stepsTitle(run, skipped))}?`,
      renderForRun(run, endSentence(upperFirst(reason))),
    ],
    ...yesField('skip it'),
    onAnswer: () => sendIfStillCurrent(current, { kind: 'skip', reason: loggedReason }),
  });
};

/** Asks whether to go on without the hosts that the current step waits for. */
const goOnWithout = (current: StepKeyContext) => {
  const { run } = current.snapshot;
  const hosts = hostsInTheWay(run);
  const areStillInTheWay = (newest: ChangeState) =>
    hosts.every((id) => hostsInTheWay(newest.run).includes(id));
  current.ui.ask({
    about: describeGoingOn(run, hosts).map((text) => renderForRun(run, text)),
    ...yesField('go on'),
    onAnswer: () => sendIfStillCurrent(current, { kind: 'go-on-without', hosts }, areStillInTheWay),
  });
};

/** Asks whether to go on without an application that the current step waits for. Tab leads to the other choices. */
const waive = (current: StepKeyContext) => {
  const { run } = current.snapshot;
  const choices = waiverChoices(run);
  if (choices.length === 0) return current.ui.say(screenChangedNotice);
  const dialog = (at: number): Dialog => {
    const applications = choices[at % choices.length] ?? [];
    const next = choices[(at + 1) % choices.length] ?? [];
    return {
      about: describeWaiving(run, applications).map((text) => renderForRun(run, text)),
      ...yesField(applications[0]?.holdsHost ? 'put back' : 'go on'),
      ...(choices.length > 1 && {
        tab: {
          label: next.length > 1 ? `choose all ${next.length}` : 'choose another',
          dialog: () => dialog(at + 1),
        },
      }),
      onAnswer: () => sendIfStillCurrent(current, { kind: 'waive', applications }),
    };
  };
  current.ui.ask(dialog(0));
};

const stopWaiting = (current: StepKeyContext) => {
  const { run } = current.snapshot;
  current.ui.ask({
    about: describeInterruption(run).map((text) => renderForRun(run, text)),
    ...yesField('restart now'),
    onAnswer: () =>
      sendIfStillCurrent(current, { kind: 'stop-waiting' }, (newest) => slowHosts(newest.run).length > 0),
  });
};

const giveUp = (current: StepKeyContext) => {
  const { run } = current.snapshot;
  current.ui.ask({
    about: describeGivingUp(run).map((text) => renderForRun(run, text)),
    ...yesField('give it up'),
    onAnswer: () => sendIfStillCurrent(current, { kind: 'give-up' }, (newest) => canGiveUp(newest.run)),
  });
};

/** Opens the plan of the change to which the ended one leads on, once its lock is free. */
const openNextPlan = (ui: Ui, nextOf: (run: Run) => NextChange | null) => {
  const { change } = ui.maintenance.current();
  if (change === null) return;
  const { run, reason } = change.snapshot();
  const next = nextOf(run);
  if (next !== null) void change.ended.then(() => openChangePlan(ui, { ...next, reason }));
};

const removeDeadHost = (ui: Ui) =>
  openNextPlan(ui, (run) => hostsToRemove(run).map(removalOfDead)[0] ?? null);

/** Opens the plan that records the new address of a host. A change that waits for that host must end first. */
const moveHost = (ui: Ui) => {
  const { change } = ui.maintenance.current();
  if (change === null) return;
  const { run, reason } = change.snapshot();
  const [move] = movesDuring(run);
  if (move === undefined) return ui.say(screenChangedNotice);
  const args = { host: move.from, address: move.to };
  const openPlan = () =>
    void change.ended.then(() => openChangePlan(ui, { kind: movePeer.kind, args, reason }));
  if (run.ended !== null) return openPlan();
  ui.ask({
    about: describeMoving(run, move).map((text) => renderForRun(run, text)),
    ...yesField('end it'),
    onAnswer: () => {
      change.send({ kind: 'give-up' });
      if (change.snapshot().run.isGivenUp) openPlan();
      else ui.say(screenChangedNotice);
    },
  });
};

const toggleChecks: Update = (state) => {
  if (state.at.screen !== 'change') return state;
  return { ...state, at: { screen: 'change', open: state.at.open ? undefined : 'checks' } };
};

/** Closes the open details or, if there are none, discards the plan. */
const cancelPlan = ({ state, maintenance, update }: Ui) => {
  const { at } = state();
  if (at.screen === 'change' && at.open !== undefined) return update(goBack);
  maintenance.cancelPlan();
  update(goHome);
};

/** Returns the panel's label for an action, without a host's name if `isNameless`; null if it isn't offered. */
const panelLabel = (action: ChangeAction, { context, isNameless }: KeyContext): Label => {
  const offered = context.panel?.actions.find((offer) => offer.action === action);
  return (isNameless ? offered?.nameless : offered?.label) ?? null;
};

/** Builds a key binding that works while the change's panel offers `action`. */
const panelActionKey = (
  action: ChangeAction,
  key: KeyName,
  help: string,
  run: (ui: Ui) => void,
): KeyBinding => ({
  keys: [key],
  on: ['change'],
  help,
  action,
  label: (where) => panelLabel(action, where),
  run,
  decides: true,
});

/** Builds a `panelActionKey` whose handler gets the current change and step. It doesn't run if there are none. */
const stepKey = (action: ChangeAction, key: KeyName, help: string, run: (current: StepKeyContext) => void) =>
  panelActionKey(action, key, help, (ui) => {
    const { change } = ui.maintenance.current();
    const snapshot = change?.snapshot();
    const step = snapshot?.steps[snapshot.run.at];
    if (change !== null && snapshot !== undefined && step !== undefined) run({ ui, change, snapshot, step });
  });

/** Whether the change screen shows a change that has ended: then nothing more is checked or run. */
export const isShownChangeOver = ({ on, context }: KeyContext): boolean =>
  on === 'change' && context.change !== null && context.change.run.ended !== null;

const labelUntilEnded =
  (label: string) =>
  (where: KeyContext): Label =>
    isShownChangeOver(where) ? DISABLED : label;

/** Starts the plan that is shown, or confirms the question of a started change. */
const confirmOrStart = (current: StepKeyContext) => {
  const { planned } = current.ui.maintenance.current();
  if (planned === null) return confirm(current, 'group');
  runLockOperation(current.ui, 'Taking the lock on the peers', (service, consent) =>
    service.begin(planned, consent, current.change.snapshot().run),
  );
};

const acceptWarnings = ({ ui, change }: StepKeyContext) => {
  for (const { check } of ui.context().panel?.accepts ?? []) change.send({ kind: 'acknowledged', check });
};

const showLog = ({ ui, step: { on: host } }: StepKeyContext) => {
  if (host === null) return;
  ui.session.readLog(host);
  ui.update(showScreen({ screen: 'peer', id: host, scroll: lastPage }));
};

/** Opens the plan to start the stopped peer that the current step waits for. */
const startStoppedPeer = ({ ui, step, snapshot: { run, reason } }: StepKeyContext) => {
  if (!run.context) return;
  const progress = step.wait.progress?.(run.context);
  const stoppedPeer = progress?.help?.start;
  if (stoppedPeer) void openChangePlan(ui, { kind: restartPeer.kind, target: stoppedPeer, reason });
};

/** Opens the plan again, with the alternative arguments that its procedure offers as `choice`. */
const modifyPlan = ({ ui, snapshot: { run } }: StepKeyContext) => {
  const { planned, typedRequest } = ui.maintenance.current();
  const choice = run.context && run.procedure.choice?.(run.context);
  if (!planned || !choice) return;
  if (planned.reviewed) return ui.say('A reviewed plan runs as it is. To modify it, make a new plan.');
  // The request as typed still has the users of its new hosts.
  const request = { ...(typedRequest ?? planned), reason: planned.reason };
  const reopen = (args: Arguments) =>
    void openChangePlan(ui, { ...request, args: { ...planned.args, ...args } });
  if ('prompt' in choice) askArguments(ui, procedures[planned.kind], choice.prompt, reopen);
  else reopen(choice.args);
};

/**
 * Switches a change to its rollback. An upgrade has none: it ends, and the plan to roll back the current peer
 * opens.
 */
const rollBack = ({ ui, change, step, snapshot: { reason, run } }: StepKeyContext) => {
  if (run.ended !== null) return openNextPlan(ui, wayBackOf);
  const host = step.on ?? trafficOf(step)?.only ?? null;
  if (run.procedure.rollback) return change.send({ kind: 'roll-back' });
  change.send({ kind: 'give-up' });
  if (host === null || !change.snapshot().run.isGivenUp) return ui.say(screenChangedNotice);
  void change.ended.then(() =>
    openChangePlan(ui, { kind: rollBackUpgrade.kind, reason, args: { peer: host } }),
  );
};

/**
 * The key that rolls a change back. The first question already mentions it, so until a host has been changed, it is
 * refused with a message (`no`).
 */
const rollBackKey: KeyBinding = {
  ...stepKey('back', 'b', 'roll back, or go back after giving up', rollBack),
  label: (where) => {
    const run = where.context.change?.run;
    const isRunning = run?.lock.kind === 'held' && !run.ended;
    const isTooEarly = isRunning && run.procedure.rollback && hasChangedNothing(run);
    return isTooEarly ? { no: 'Nothing has changed yet. p ends the change.' } : panelLabel('back', where);
  },
};

const enterTicket = ({ ask, maintenance }: Ui) =>
  ask({ about: [], prompt: 'Ticket or reason', purpose: 'ticket', onAnswer: maintenance.setTicket });

export const changeKeys: readonly KeyBinding[] = [
  stepKey('yes', 'y', 'do what the box asks', onlyIfQuestionWasRead(confirmOrStart)),
  stepKey(
    'first',
    '1',
    'only the first host, then ask again',
    onlyIfQuestionWasRead((current) => confirm(current, 'step')),
  ),
  stepKey(
    'rest',
    'A',
    'this peer and the rest without asking',
    onlyIfQuestionWasRead((current) => confirm(current, 'rest')),
  ),
  stepKey('work-done', 'd', 'my work on the host is done', (current) =>
    sendIfStillCurrent(current, { kind: 'work-done' }),
  ),
  stepKey('choice', 'm', 'modify the plan, as the box offers', modifyPlan),
  stepKey('accept', 'a', 'accept the warning in the box', onlyIfQuestionWasRead(acceptWarnings)),
  stepKey('override', 'o', 'override the failed check', override),
  stepKey('log', 'o', 'after a failed start: the log', showLog),
  stepKey('start', 'R', 'start a peer that prime waits for', startStoppedPeer),
  rollBackKey,
  stepKey('check', 'r', 'check again', ({ change }) => change.send({ kind: 'retry' })),
  panelActionKey('ticket', 'e', 'enter a ticket or reason', enterTicket),
  stepKey('without', 's', 'go on without a host that is down', goOnWithout),
  stepKey('waive', 's', 'go on without an application or a hook', waive),
  stepKey('stop-waiting', 's', 'stop waiting for a slow drain', stopWaiting),
  stepKey('skip', 's', 'skip an optional step', skip),
  stepKey('pause', 'p', 'pause and hand over; if nothing is half done, end the change', ({ change }) =>
    change.send({ kind: 'pause' }),
  ),
  stepKey('give-up', 'g', 'give the change up, and free the lock', giveUp),
  {
    keys: ['v'],
    on: ['change'],
    help: 'all checks, and the details of a plan',
    label: (where) => labelUntilEnded(where.context.panel?.kind === 'plan' ? 'details' : 'checks')(where),
    run: runUpdate(toggleChecks),
  },
  {
    keys: ['x'],
    on: ['change'],
    help: 'what will happen, and the exact command',
    label: labelUntilEnded('command'),
    run: goTo({ screen: 'command' }),
  },
  panelActionKey('cancel', 'esc', 'cancel a plan', cancelPlan),
  panelActionKey('close', 'enter', 'back to the dashboard, after the end', runUpdate(goHomeAfterChange)),
  panelActionKey('remove-dead', 'D', 'after the end: remove a host that has died', removeDeadHost),
  panelActionKey('password', 'E', 'after a removal: change the password', (ui) =>
    openNextPlan(ui, () => ({ kind: setPassword.kind, target: null })),
  ),
  panelActionKey('move', 'M', 'move a host that has come back with a new address', moveHost),
  panelActionKey('copy', 'c', 'copy the record of the change, for a ticket', copyShown),
];

export const keyLabelForAction = (wanted: ChangeAction): string =>
  keyLabel(changeKeys.find(({ action }) => action === wanted)?.keys[0] ?? '');
