import { useIsScreenReaderEnabled, useWindowSize } from 'ink';
import { useCallback, useEffect, useMemo, useState } from 'react';
import { memoize } from '../base/memoize.ts';
import { errorMessage } from '../base/text/formatting.ts';
import { describeChange } from '../change/describe/describe.ts';
import { findingsForPanel } from '../findings/change-panel.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { Faults } from '../ports.ts';
import type { Model } from '../session/model.ts';
import { type Attention, neededAttention } from './attention.ts';
import { Menu } from './components/menu.tsx';
import { Screen } from './components/screen.tsx';
import { type PaintOptions, ThemeProvider } from './components/theme.tsx';
import { draw, screenContent } from './draw.ts';
import { changeStateKey } from './drawing.ts';
import { type ChangeSources, type ChangeUiState, useChange } from './hooks/use-change.ts';
import { useFollowChange } from './hooks/use-follow-change.ts';
import { type Frame, useFrame } from './hooks/use-frame.ts';
import { useKeys } from './hooks/use-keys.ts';
import { useLatest } from './hooks/use-latest.ts';
import { useLoginQuestions } from './hooks/use-login-questions.ts';
import { type OpeningSources, useOpening } from './hooks/use-opening.ts';
import { usePausedHistories } from './hooks/use-paused-histories.ts';
import { useSuspend } from './hooks/use-suspend.ts';
import type { Ui } from './keys/key-binding.ts';
import { pendingQuestionKey } from './keys/pending-question.ts';
import { textWidth } from './pane-content.ts';
import { type ScreenContext, watchedEvidence } from './screen-context.ts';
import { filterItems, menuItems, refreshLabels } from './screens/menu.ts';
import { fieldText, initialStateAt, showDialog, type UiState, type Update } from './ui-state.ts';

/** The props of the console: its sources of data, and what it may ask of the terminal and the operating system. */
export type AppProps = ChangeSources &
  OpeningSources &
  Pick<Ui, 'shownFrame' | 'copy' | 'testTraffic' | 'testConnection'> & {
    readonly options: PaintOptions;
    /** The faults that can be injected into the demo cluster; null for a real cluster. */
    readonly faults: Faults | null;
    /** Called when the console starts or stops needing a person's attention. */
    readonly onNeed: (need: Attention, interruptsWait?: boolean) => void;
    /** Saves the cluster in the config and returns a message; null if the cluster is in the config already. */
    readonly save: (() => string) | null;
    /** Opens a shell on this peer in the terminal. Resolves when it has ended, with an error message or null. */
    readonly shell: (peer: HostConfig) => Promise<string | null>;
    /** Returns the time in milliseconds since 1970. */
    readonly wall: () => number;
    /** Leaves this cluster for the overview of all clusters; null or missing if there is none. */
    readonly onClusters?: (() => void) | null;
    readonly onQuit: () => void;
    /** Sets up the terminal again, and draws the whole screen. */
    readonly repair: () => void;
    /** Suspends the program as Ctrl-Z does elsewhere. Resolves when it is continued. */
    readonly suspend: () => Promise<void>;
  };

/** The widest lines that a screen reader gets. */
const screenReaderColumns = 100;

/** A memoized `draw`, because handling one key asks several times what is on the screen. */
const memoizedDraw = memoize(draw);

const changeSnapshot = ({ change }: ChangeUiState) => change?.snapshot() ?? null;

/** Returns the panel that the change screen shows; null if there is no change. */
function changePanel(
  context: Omit<ScreenContext, 'panel'>,
  planned: ChangeUiState['planned'],
): ScreenContext['panel'] {
  const { change, state, lock, model } = context;
  if (change === null) return null;
  const isTypingTicket = state.at.screen === 'dialog' && state.at.dialog.purpose === 'ticket';
  return describeChange(change.run, change.steps, change.now, {
    ticket: isTypingTicket ? null : (planned?.reason ?? ''),
    log: change.log,
    lockExit: change.lockExit,
    configAdvice: change.configAdvice,
    evidence: () => watchedEvidence({ lock, model }),
    keepsLog: !model.inventory.copy,
    starting: planned === null ? null : lock.busy,
    ...findingsForPanel(model, change.run),
  });
}

/** Returns a memoized function that builds the `ScreenContext` for the terminal's current size. */
function useContextBuilder({ service, faults, testTraffic, wall, onClusters }: AppProps, canSave: boolean) {
  const size = useWindowSize();
  const columns = useIsScreenReaderEnabled() ? Math.min(size.columns, screenReaderColumns) : size.columns;
  const height = Math.max(1, size.rows - 1);
  const hasClusters = Boolean(onClusters);

  return useMemo(() => {
    const can = {
      change: service !== null,
      testTraffic: testTraffic !== null,
      faults: faults !== null,
      save: canSave,
      clusters: hasClusters,
    };
    return memoize(
      (model: Model, changes: ChangeUiState, change: ScreenContext['change'], state: UiState) => {
        const { planned, lock, earlier } = changes;
        const context = { model, wall: wall(), columns, height, can, change, lock, earlier, state };
        return { ...context, panel: changePanel(context, planned) };
      },
    );
  }, [columns, height, service, faults, canSave, hasClusters, testTraffic, wall]);
}

/** Returns whether the cluster can still be saved, and the function that saves it and returns a message. */
function useSaveCluster(props: AppProps) {
  const [canSave, setCanSave] = useState(props.save !== null);
  const save = (): string => {
    try {
      const saved = props.save?.() ?? '';
      setCanSave(false);
      return saved;
    } catch (error) {
      return errorMessage(error);
    }
  };
  return { canSave, save };
}

/** The root component of the console. It reads the models, draws the current screen and handles the keys. */
export function App(props: AppProps) {
  const { session, options, faults, shownFrame, questions, testTraffic } = props;
  const { state, current: currentState, set: setState } = useLatest(initialStateAt(props.opening));
  // `at` is the screen that the user is on, and `state.back` is the stack of screens that led there.
  const { at } = state;
  // A dialog lies on top of the screen that opened it.
  const baseScreen = at.screen === 'dialog' ? state.back.at(-1)?.screen : at.screen;
  const isLockScreenOpen = baseScreen === 'lock';
  // `maintenance` controls the planned or running change to the cluster, and the cluster's lock.
  const maintenance = useChange(props, isLockScreenOpen);
  const suspend = useSuspend();
  const { canSave, save } = useSaveCluster(props);
  const buildContext = useContextBuilder(props, canSave);

  /** Returns the context that would be drawn now. Keys act on this, not on the last rendered frame. */
  const currentContext = () =>
    buildContext(
      session.snapshot(),
      maintenance.current(),
      changeSnapshot(maintenance.current()),
      currentState(),
    );
  const drawing = () => memoizedDraw(currentContext());
  /** Applies an update to the UI state. It first clears the notice, the message that `say` shows. */
  const update = (next: Update) => setState(next({ ...currentState(), notice: null }, drawing()));
  /** The handle through which key bindings and hooks read and control the console. */
  const ui: Ui = {
    session,
    maintenance,
    shownFrame,
    state: currentState,
    context: currentContext,
    drawing,
    update,
    testTraffic,
    testConnection: props.testConnection,
    say: (text, { stays } = {}) => {
      const { model, change } = currentContext();
      update((state) => ({
        ...state,
        notice: { text, at: stays ? Infinity : model.now, during: changeStateKey(change) },
      }));
    },
    ask: (dialog) => update(showDialog(dialog)),
    copy: props.copy,
    save,
    shell: (id) => {
      const peer = session.snapshot().view.peers.find((peer) => peer.id === id)?.host.peer;
      if (peer === undefined) return;
      suspend(async () => {
        const problem = await props.shell(peer);
        if (problem !== null) ui.say(problem);
      });
    },
    suspend: () => suspend(props.suspend),
    redraw: props.repair,
    showClusters: props.onClusters ?? null,
    quit: props.onQuit,
  };

  // biome-ignore lint/correctness/useExhaustiveDependencies: no item may come, go or move while the menu is open.
  const allItems = useMemo(() => menuItems(at.screen, currentContext(), faults), [at.screen]);
  const menuFilter = fieldText(state);
  const items = useMemo(() => allItems && filterItems(allItems, menuFilter), [allItems, menuFilter]);

  /** Draws the screen for a model, and notes which question a key may answer on it. */
  const buildFrame = useCallback(
    (model: Model): Frame => {
      const context = buildContext(model, maintenance.state, changeSnapshot(maintenance.state), state);
      const { change } = context;
      const drawn = memoizedDraw(context);
      // A key may confirm a question only if none of it is cut off.
      const isWholeQuestionShown = baseScreen === 'change' && change !== null && !drawn.cut;
      return {
        content: screenContent(context, drawn),
        questionKey: isWholeQuestionShown ? pendingQuestionKey(change, context.panel) : null,
        ask: at.screen === 'dialog' ? at.dialog : null,
        need: neededAttention(context),
        interruptsWait: context.panel?.interruptsWait === true,
        menu: items === null ? [] : refreshLabels(items, menuItems(at.screen, context, faults) ?? []),
      };
    },
    [buildContext, state, at, baseScreen, maintenance.state, items, faults],
  );
  const frame = useFrame(session, maintenance.state.change, buildFrame);
  shownFrame.drawn(frame);
  const { need, interruptsWait } = frame;
  useEffect(() => props.onNeed(need, interruptsWait), [props.onNeed, need, interruptsWait]);

  useLoginQuestions(ui, at, questions);
  // The prime screen shows live progress, so the hosts are polled faster while it is open.
  useEffect(() => (baseScreen === 'prime' ? session.pollFast() : undefined), [session, baseScreen]);
  usePausedHistories(session, baseScreen === 'change', changeSnapshot(maintenance.state)?.run);
  useOpening(ui, props);
  useFollowChange(ui, at, changeSnapshot(maintenance.state));
  const { singleKey, refuseSeveral } = useKeys(ui);

  const { body } = frame.content;
  const menu = body.kind === 'menu' && (
    <Menu
      key={`${at.screen} ${menuFilter}`}
      labels={frame.menu}
      room={body.room}
      width={textWidth(body.pane.width)}
      singleKey={singleKey}
      onSelect={(index) => items?.[index]?.run(ui)}
      onRefused={refuseSeveral}
    />
  );
  return (
    <ThemeProvider {...options}>
      <Screen {...frame.content} menu={menu} />
    </ThemeProvider>
  );
}
