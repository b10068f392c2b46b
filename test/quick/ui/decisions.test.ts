import { describe, expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import type { LockView } from '../../../source/session/change/lock-view.ts';
import type { Dialog } from '../../../source/ui/dialogs.ts';
import { createDrawing } from '../../../source/ui/drawing.ts';
import { unknownLock } from '../../../source/ui/hooks/use-change.ts';
import { keyBindings } from '../../../source/ui/keys/index.ts';
import type { Ui } from '../../../source/ui/keys/key-binding.ts';
import { pendingQuestionKey } from '../../../source/ui/keys/pending-question.ts';
import { ShownFrame } from '../../../source/ui/shown-frame.ts';
import { initialUiState, showDialog, type UiState, type Update } from '../../../source/ui/ui-state.ts';
import { host } from '../../support/cluster/world.ts';
import { type PlayedChange, playChange, procedureFor } from '../../support/plans/played-change.ts';
import { sampleSession } from '../../support/screens/models.ts';
import { changes, models } from '../../support/screens/samples.ts';

const drawing = createDrawing({ kind: 'focus', above: null, pane: null, below: [] }, []);

const panelOf = (change: PlayedChange) => {
  const { run, steps, now } = change.snapshot();
  return describeChange(run, steps, now);
};

/** The keys of a change without a terminal: a test says what is painted. `quiet`: how long a question must be shown, in ms. */
const withKeys = (change: PlayedChange, quiet = 0, lock = unknownLock) => {
  let now = 0;
  let state: UiState = { ...initialUiState, at: { screen: 'change' } };
  let message = '';
  let left = 0;
  const shownFrame = new ShownFrame(() => now, quiet);
  const info = { change, planned: null, lock };
  const ui = {
    session: sampleSession(models.healthy()),
    maintenance: { state: info, current: () => info },
    shownFrame,
    state: () => state,
    context: () => ({ panel: panelOf(change), change: change.snapshot(), lock }),
    drawing: () => drawing,
    update: (next: Update) => {
      state = next(state, drawing);
    },
    say: (text: string) => {
      message = text;
    },
    ask: (dialog: Dialog) => ui.update(showDialog(dialog)),
    quit: () => {
      left += 1;
    },
  } as unknown as Ui;
  return {
    press: (key: string) => {
      shownFrame.keyed();
      keyBindings.find(({ keys, on }) => keys.includes(key) && on.includes(state.at.screen))?.run(ui);
    },
    paint: (shown: PlayedChange = change) => {
      const ask = state.at.screen === 'dialog' ? state.at.dialog : null;
      shownFrame.drawn({ questionKey: pendingQuestionKey(shown.snapshot(), panelOf(shown)), ask });
      shownFrame.written();
    },
    wait: (ms: number) => {
      now += ms;
    },
    message: () => message,
    left: () => left,
  };
};

describe.each([
  ['y', changes.group],
  ['1', changes.group],
  ['a', changes.warning],
] as const)('%s', (key, sample) => {
  it('decides nothing that is not painted yet', () => {
    const change = sample();
    const keys = withKeys(change);
    keys.press(key);
    expect(keys.message()).toBe('The screen changed. Read it again: nothing was done.');
    expect(change.sent).toEqual([]);
    keys.paint();
    keys.press(key);
    expect(change.sent.length).toBeGreaterThan(0);
  });

  it('decides nothing before the question could be read', () => {
    const change = sample();
    const keys = withKeys(change, 500);
    keys.paint();
    keys.press(key);
    expect(keys.message()).toContain('Key ignored');
    expect(change.sent).toEqual([]);
    keys.wait(1_000);
    keys.press(key);
    expect(change.sent.length).toBeGreaterThan(0);
  });
});

it('y confirms no step of a change while its plan is still painted', () => {
  const change = playChange(procedureFor('add-peer', host('h6')));
  change.toQuestion();
  const keys = withKeys(change);
  keys.paint(changes.plan());
  keys.press('y');
  expect(change.sent).toEqual([]);
  keys.paint();
  keys.press('y');
  expect(change.sent).toMatchObject([{ kind: 'confirmed' }]);
});

describe('q', () => {
  it('asks while a command runs, and leaves only after the question was painted and read', () => {
    const keys = withKeys(changes.running(), 500);
    keys.press('q');
    keys.wait(1_000);
    keys.press('y');
    keys.paint();
    keys.press('y');
    expect([keys.message(), keys.left()]).toEqual([expect.stringContaining('Key ignored'), 0]);
    keys.wait(1_000);
    keys.press('y');
    expect(keys.left()).toBe(1);
  });

  it('leaves without a question when the change has ended', async () => {
    const change = changes.done();
    const keys = withKeys(change);
    keys.press('q');
    await change.ended;
    expect(keys.left()).toBe(1);
  });

  it.each([
    ['is shown as held', { kind: 'held', record: null } as LockView],
    ['was not read since the start', null],
  ])('waits for the release of a lock that %s, unless it is pressed again', (_, view) => {
    const change = Object.assign(changes.done(), { ended: new Promise<void>(() => {}) });
    const keys = withKeys(change, 0, { ...unknownLock, view });
    keys.press('q');
    expect([keys.message(), keys.left()]).toEqual(['Releasing the lock; q again leaves at once.', 0]);
    keys.press('q');
    expect(keys.left()).toBe(1);
  });

  it('releases the lock first where nothing is half done', async () => {
    const change = changes.priming();
    const keys = withKeys(change);
    keys.press('q');
    keys.paint();
    keys.press('y');
    expect([change.sent.at(-1), keys.left()]).toEqual([{ kind: 'pause' }, 0]);
    await change.ended;
    expect(keys.left()).toBe(1);
  });
});
