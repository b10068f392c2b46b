import { listNames } from '../../base/text/formatting.ts';
import { describeLeftDrain } from '../../change/describe/drain.ts';
import { runsOwnCommand } from '../../change/engine/run-update.ts';
import { needsNoResume } from '../../change/engine/stop-rules.ts';
import { beginsJob } from '../../change/steps/job.ts';
import { hostName, renderForRun } from '../../change/tasks/titles.ts';
import { displayName, stoppedPeers } from '../../cluster/describe/peer-status.ts';
import { validateAnswer } from '../dialogs.ts';
import { currentDialog, isChangeOpen, type ScreenContext } from '../screen-context.ts';
import { tooSoonNotice } from '../shown-frame.ts';
import {
  editField,
  goBack,
  initialUiState,
  moveBy,
  pageBy,
  scrollColumnsBy,
  toEnd,
  toTop,
  type Update,
  updateDialog,
} from '../ui-state.ts';
import { isShownChangeOver } from './change.ts';
import {
  browseScreens,
  DISABLED,
  filteredMenus,
  goTo,
  inputScreens,
  type KeyBinding,
  menuScreens,
  NOT_ON_BAR,
  runUpdate,
  type Ui,
  watchScreens,
} from './key-binding.ts';

// The keys that most screens share. A binding's `label` is its text on the key bar. In place of a text, `NOT_ON_BAR`
// hides a working key, `DISABLED` turns the key off, and `{ no }` refuses it with a message.

/**
 * Closes the filter field and keeps its text. `goBack` discards the text when it leaves the filter screen, so it is
 * called as if from the initial screen.
 */
const keepFilter: Update = (state, viewport) => goBack({ ...state, at: initialUiState.at }, viewport);

/** Submits the open filter field or dialog. A dialog takes an answer only if the user could read its question. */
const submitAnswer = ({ state, shownFrame, drawing, say, update }: Ui) => {
  const { at } = state();
  if (at.screen === 'filter') return update(keepFilter);
  if (at.screen !== 'dialog') return;
  const { dialog } = at;
  const isDialogOnScreen = shownFrame.shown.ask === dialog;
  if (!isDialogOnScreen) return;
  // With nothing typed, the key may have been held down or pressed before the question was read.
  if (at.text === '' && shownFrame.tooSoon) return say(tooSoonNotice);
  const isDecisionCutOff = dialog.decides && drawing().cut;
  if (isDecisionCutOff)
    return say('Make the terminal larger: not all of the question is shown. Nothing was done.');
  // A password may begin with a space.
  const mayBePassword = dialog.login !== undefined || dialog.hidden;
  const text = mayBePassword ? at.text : at.text.trim();
  const why = validateAnswer(dialog, text);
  // A refused answer stays to be corrected, unless it is masked, or the dialog asks for a confirmation word.
  const textToCorrect = dialog.hidden || dialog.word !== undefined ? '' : at.text;
  if (why !== null) return update(updateDialog(() => ({ text: textToCorrect, wrong: why })));
  update(goBack);
  dialog.onAnswer(text);
};

/** The changes in which q was pressed while the lock was being released. A second q then leaves without waiting. */
const quitRequested = new WeakSet<object>();

/**
 * Quits without asking. A half-done change is left at once, and keeps the cluster's lock for whoever resumes it.
 * For any other started change, this first waits until the change has ended and has released or kept its lock.
 */
const quitNow = ({ maintenance, say, quit }: Ui) => {
  const { change, planned } = maintenance.current();
  // While `planned` is set, `change` is only a plan, which holds no lock.
  const hasStartedChange = change !== null && planned === null;
  if (!hasStartedChange || quitRequested.has(change)) return quit();
  const { run } = change.snapshot();
  const isHalfDone = run.ended === null && !needsNoResume(run);
  if (isHalfDone) return quit();
  // With nothing half done, `pause` ends the change and releases its lock.
  if (run.ended === null) change.send({ kind: 'pause' });
  quitRequested.add(change);
  const releasesLock = run.ended?.how === 'finished' || needsNoResume(run);
  say(`${releasesLock ? 'Releasing the lock' : 'Ending the change'}; q again leaves at once.`);
  // The lock isn't polled during our own change, so only `ended` tells when the release is over.
  void change.ended.then(quit);
};

/** Returns the paragraphs of the dialog that asks whether to quit during a change. */
function quitQuestion(
  { run, steps }: NonNullable<ScreenContext['change']>,
  view: ScreenContext['model']['view'],
): readonly string[] {
  const running = runsOwnCommand(run.phases[run.at]) ? steps[run.at] : undefined;
  const runningOn = running?.on;
  const isJob = running !== undefined && beginsJob(running);
  const paragraphs = runningOn
    ? [
        `Leave while a command runs on ${hostName(run, runningOn)}?`,
        `${isJob ? 'The host finishes the restart by itself' : 'It goes on there'}. Whoever resumes checks first what came of it.`,
      ]
    : ['Leave with a change in progress?'];
  const leftDrain = running ? null : describeLeftDrain(run);
  if (leftDrain !== null) paragraphs.push(renderForRun(run, leftDrain));
  if (needsNoResume(run)) return [...paragraphs, 'Nothing is half done: the lock is released.'];

  // Weave is meant to stay stopped on a peer that is being removed.
  const leaving = view.change?.effect === 'removes' ? view.change.target : null;
  const stopped = stoppedPeers(view).filter((id) => id !== leaving);
  if (stopped.length > 0) {
    const names = listNames(stopped.map((id) => displayName(view, id)));
    paragraphs.push(`Weave is stopped on ${names}. Containers there have no network until it starts again.`);
  }
  return [...paragraphs, 'Anyone can resume it. Until then nobody can start another change.'];
}

/** Quits, but asks first while a change is in progress. */
const askToQuit = (ui: Ui) => {
  const { at } = ui.state();
  const { change, planned } = ui.maintenance.current();
  const changeState = change?.snapshot();
  const isChangeRunning = changeState?.run.ended === null && planned === null;
  const isAlreadyAsking = at.screen === 'dialog' && at.dialog.leaves;
  if (!isChangeRunning || isAlreadyAsking) return quitNow(ui);
  ui.ask({
    about: quitQuestion(changeState, ui.session.snapshot().view),
    prompt: 'leave',
    yes: true,
    leaves: true,
    onAnswer: () => quitNow(ui),
  });
};

/** The key bindings for text fields and dialogs. */
export const typingKeys: readonly KeyBinding[] = [
  {
    keys: ['y'],
    on: ['dialog'],
    help: 'yes',
    label: ({ context }) => {
      const dialog = currentDialog(context);
      return dialog?.yes ? dialog.prompt : DISABLED;
    },
    decides: true,
    run: submitAnswer,
  },
  {
    keys: ['enter'],
    on: inputScreens,
    help: 'take what was typed',
    label: ({ context, on }) => {
      if (currentDialog(context)?.yes) return DISABLED;
      return on === 'filter' ? 'keep' : 'done';
    },
    decides: true,
    run: submitAnswer,
  },
  {
    keys: ['tab'],
    on: ['dialog'],
    help: 'the next choice of applications; at a login: use the answer for all hosts that ask',
    label: ({ context }) => currentDialog(context)?.tab?.label ?? DISABLED,
    run: runUpdate(updateDialog(({ dialog }) => ({ dialog: dialog.tab?.dialog() ?? dialog }))),
  },
  {
    keys: ['backspace'],
    on: [...inputScreens, ...filteredMenus],
    help: 'delete a character',
    run: runUpdate(editField((text) => [...text].slice(0, -1).join(''))),
  },
  {
    keys: ['ctrl-u'],
    on: [...inputScreens, ...filteredMenus],
    help: 'clear the field',
    run: runUpdate(editField(() => '')),
  },
];

const moveKey = (keys: KeyBinding['keys'], on: KeyBinding['on'], help: string, update: Update) =>
  ({ keys, on, help, moves: true, run: runUpdate(update) }) as const;

const allScreens = [...browseScreens, ...inputScreens, ...menuScreens];

/** The key bindings for back, help, quit, suspend, redraw and scrolling. */
export const generalKeys: readonly KeyBinding[] = [
  {
    keys: ['esc'],
    on: allScreens,
    help: 'back',
    label: (where) => {
      const { on, context } = where;
      if (inputScreens.includes(on)) return 'cancel';
      if (on === 'dashboard' && context.state.filter !== '') return 'clear filter';
      if (on === 'dashboard' || isShownChangeOver(where)) return NOT_ON_BAR;
      return context.state.back.length > 1 ? 'back' : 'dashboard';
    },
    run: ({ state, update, say, showClusters }) => {
      const { at, filter } = state();
      update(goBack);
      if (at.screen === 'dashboard' && filter === '' && showClusters)
        say('C leads to the overview of all clusters.');
      if (at.screen === 'dialog') at.dialog.onCancel?.();
    },
  },
  {
    keys: ['C'],
    on: watchScreens,
    help: 'the overview of all clusters',
    requires: 'clusters',
    label: ({ context: { can, change }, on }) => {
      if (!can.clusters) return DISABLED;
      if (isChangeOpen(change)) return { no: 'A change is open here. Finish, pause or cancel it first: w.' };
      return on === 'dashboard' ? 'clusters' : NOT_ON_BAR;
    },
    run: ({ showClusters }) => showClusters?.(),
  },
  {
    keys: [':'],
    on: watchScreens,
    help: 'all actions, in a list that filters as you type',
    label: ({ on }) => (on === 'dashboard' ? 'actions' : NOT_ON_BAR),
    run: goTo({ screen: 'actions' }),
  },
  {
    keys: ['?'],
    on: browseScreens.filter((on) => on !== 'help'),
    help: 'help',
    label: 'help',
    run: goTo({ screen: 'help' }),
  },
  { keys: ['?'], on: ['help'], help: 'back', run: runUpdate(goBack) },
  {
    keys: ['q'],
    on: browseScreens,
    help: 'quit',
    label: ({ on }) => (on === 'dashboard' || on === 'change' ? 'quit' : NOT_ON_BAR),
    run: askToQuit,
  },
  { keys: ['ctrl-c'], on: allScreens, help: 'quit', run: askToQuit },
  { keys: ['ctrl-z'], on: allScreens, help: 'suspend; fg goes on', run: ({ suspend }) => suspend() },
  { keys: ['ctrl-l'], on: allScreens, help: 'redraw the screen', run: ({ redraw }) => redraw() },
  moveKey(['down', 'j'], browseScreens, 'down', moveBy(1)),
  moveKey(['up', 'k'], browseScreens, 'up', moveBy(-1)),
  moveKey(['page-down', ' '], browseScreens, 'one page down', pageBy(1)),
  moveKey(['page-up', 'b'], browseScreens, 'one page up', pageBy(-1)),
  moveKey(['home', 'g'], [...watchScreens, 'command'], 'to the top', toTop),
  moveKey(['end', 'G'], [...watchScreens, 'command'], 'to the end', toEnd),
  moveKey(['left'], ['links'], 'columns to the left', scrollColumnsBy(-1)),
  moveKey(['right'], ['links'], 'columns to the right', scrollColumnsBy(1)),
];
