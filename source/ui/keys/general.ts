import { names } from '../../base/text/words.ts';
import { hostName } from '../../change/describe/titles.ts';
import { needsNoResume } from '../../change/engine/run-steps.ts';
import { displayName, stoppedPeers } from '../../cluster/describe/describe.ts';
import { whyWrong } from '../dialogs.ts';
import { dialogOf } from '../screen-context.ts';
import { tooSoon } from '../shown-frame.ts';
import {
  back,
  columnsBy,
  edit,
  moveBy,
  pageBy,
  type ScreenName,
  start,
  toEnd,
  toTop,
  type Update,
  updateDialog,
} from '../ui-state.ts';
import { isOver } from './change.ts';
import {
  always,
  go,
  type KeyBinding,
  menus,
  reading,
  typing,
  type Ui,
  updates,
  watching,
} from './key-binding.ts';
import type { KeyName } from './key-names.ts';

/** Keeps the typed filter, or answers the open dialog if it is the one that was on the terminal when the key came. */
const submitAnswer = ({ state, shownFrame, drawing, say, update }: Ui) => {
  const { at } = state();
  if (at.screen === 'filter') return update((before, reach) => back({ ...before, at: start.at }, reach));
  if (at.screen !== 'dialog') return;
  const { dialog } = at;
  if (shownFrame.shown.ask !== dialog) return;
  if (at.text === '' && shownFrame.tooSoon) return say(tooSoon);
  if (dialog.decides && drawing().cut)
    return say('Make the terminal larger: not all of the question is shown. Nothing was done.');
  // A password may begin with a space.
  const text = dialog.login === undefined ? at.text.trim() : at.text;
  const why = whyWrong(dialog, text);
  if (why !== null) return update(updateDialog(() => ({ text: '', wrong: why })));
  update(back);
  dialog.onAnswer(text);
};

/** Quits without asking. A change of which nothing is half done releases its lock first. */
const quitNow = ({ maintenance, say, quit }: Ui) => {
  const { change, planned } = maintenance.current();
  const run = change?.snapshot().run;
  if (run?.ended !== null || planned !== null || !needsNoResume(run)) return quit();
  change?.send({ kind: 'pause' });
  say('Releasing the lock; q again leaves at once.');
  void change?.ended.then(quit);
};

/** Quits, but asks first while a change is in progress. */
const askToQuit = (ui: Ui) => {
  const { at } = ui.state();
  const { change, planned } = ui.maintenance.current();
  const model = change?.snapshot();
  const isOpen = model?.run.ended === null && planned === null;
  if (!isOpen || (at.screen === 'dialog' && at.dialog.leaves)) return quitNow(ui);
  const { run, steps } = model;
  const running = run.phases[run.at]?.phase === 'running' ? (steps[run.at]?.on ?? null) : null;
  const { view } = ui.session.snapshot();
  const stopped = needsNoResume(run) ? [] : stoppedPeers(view).map((id) => displayName(view, id));
  ui.ask({
    about: [
      ...(running === null
        ? ['Leave with a change in progress?']
        : [
            `Leave while a command runs on ${hostName(run, running)}?`,
            'It goes on there. Whoever resumes checks first what came of it.',
          ]),
      ...(stopped.length === 0
        ? []
        : [`Weave is stopped on ${names(stopped)}. Containers there have no network until it starts again.`]),
      needsNoResume(run)
        ? 'Nothing is half done: the lock is released.'
        : 'Anyone can resume it. Until then nobody can start another change.',
    ],
    wants: 'leave',
    yes: true,
    leaves: true,
    onAnswer: () => quitNow(ui),
  });
};

/** The key bindings for text fields and dialogs. */
export const typingCommands: readonly KeyBinding[] = [
  {
    keys: ['y'],
    on: ['dialog'],
    help: 'yes',
    label: ({ scene }) => (dialogOf(scene)?.yes ? (dialogOf(scene)?.wants ?? '') : null),
    decides: true,
    run: submitAnswer,
  },
  {
    keys: ['enter'],
    on: typing,
    help: 'take what was typed',
    label: ({ scene, on }) => (dialogOf(scene)?.yes ? null : on === 'filter' ? 'keep' : 'done'),
    decides: true,
    run: submitAnswer,
  },
  {
    keys: ['tab'],
    on: ['dialog'],
    help: 'at a login: use the answer for all hosts that ask',
    label: ({ scene }) => dialogOf(scene)?.tab?.label ?? null,
    run: updates(updateDialog(({ dialog }) => ({ dialog: dialog.tab?.dialog() ?? dialog }))),
  },
  {
    keys: ['backspace'],
    on: typing,
    help: 'delete a character',
    run: updates(edit((text) => [...text].slice(0, -1).join(''))),
  },
  { keys: ['ctrl-u'], on: typing, help: 'clear the field', run: updates(edit(() => '')) },
];

const moveKey = (
  keys: readonly KeyName[],
  on: readonly ScreenName[],
  help: string,
  update: Update,
): KeyBinding => ({
  keys,
  on,
  help,
  moves: true,
  run: updates(update),
});

/** The key bindings that most screens share: back, help, quit, suspend, redraw and scrolling. */
export const generalCommands: readonly KeyBinding[] = [
  {
    keys: ['esc'],
    on: [...reading, ...typing, ...menus],
    help: 'back',
    label: (context) => {
      const { on, scene } = context;
      if (typing.includes(on)) return on === 'filter' ? 'undo' : 'cancel';
      return on === 'grid' || isOver(context) ? '' : scene.state.back.length > 1 ? 'back' : 'grid';
    },
    run: ({ state, update }) => {
      const { at } = state();
      update(back);
      if (at.screen === 'dialog') at.dialog.onCancel?.();
    },
  },
  {
    keys: [':'],
    on: watching,
    help: 'actions for the whole cluster',
    label: ({ on }) => (on === 'grid' ? 'actions' : ''),
    run: go({ screen: 'actions' }),
  },
  {
    keys: ['?'],
    on: reading.filter((on) => on !== 'help'),
    help: 'help',
    label: always('help'),
    run: go({ screen: 'help' }),
  },
  { keys: ['?'], on: ['help'], help: 'back', run: updates(back) },
  {
    keys: ['q'],
    on: reading,
    help: 'quit',
    label: (context) =>
      context.on === 'grid' || (context.on === 'change' && !isOver(context)) ? 'quit' : '',
    run: askToQuit,
  },
  { keys: ['ctrl-c'], on: [...reading, ...typing, ...menus], help: 'quit', run: askToQuit },
  {
    keys: ['ctrl-z'],
    on: [...reading, ...typing, ...menus],
    help: 'suspend; fg goes on',
    run: ({ suspend }) => suspend(),
  },
  {
    keys: ['ctrl-l'],
    on: [...reading, ...typing, ...menus],
    help: 'redraw the screen',
    run: ({ redraw }) => redraw(),
  },
  moveKey(['down', 'j'], reading, 'down', moveBy(1)),
  moveKey(['up', 'k'], reading, 'up', moveBy(-1)),
  moveKey(['page-down', ' '], reading, 'one page down', pageBy(1)),
  moveKey(['page-up', 'b'], reading, 'one page up', pageBy(-1)),
  moveKey(['home', 'g'], [...watching, 'command'], 'to the top', toTop),
  moveKey(['end', 'G'], [...watching, 'command'], 'to the end', toEnd),
  moveKey(['left'], ['links'], 'columns to the left', columnsBy(-1)),
  moveKey(['right'], ['links'], 'columns to the right', columnsBy(1)),
];
