import { Box, Text, useApp, useInput, useIsScreenReaderEnabled, usePaste, useWindowSize } from 'ink';
import { memo, useCallback, useEffect, useMemo, useState } from 'react';
import type { InventoryPeer } from '../cluster/inventory.ts';
import { memoize } from '../cluster/memoize.ts';
import { describeChange } from '../maintenance/words/describe.ts';
import type { Faults } from '../ports.ts';
import type { Model } from '../session/model.ts';
import type { Questions } from '../ssh/questions.ts';
import { messageOf } from '../text/words.ts';
import { type Need, needOf } from './attention.ts';
import { answerableOf, confirmationOf, ticketField } from './commands/change.ts';
import { type Command, typing, type Ui } from './commands/command.ts';
import { commandsFor, labelOf } from './commands/index.ts';
import { giveWay, locksOut } from './commands/lock.ts';
import { startChange } from './commands/start.ts';
import { draw, screenReaderText } from './draw.ts';
import { stateOf } from './drawing.ts';
import { keyLabel, keyNames, printable, SingleKey, typedAtOnce } from './keys.ts';
import { Menu } from './menu.tsx';
import type { ScreenInput } from './screen-input.ts';
import { labelsNow, linesAbove, menuItems } from './screens/menu.ts';
import {
  ask,
  back,
  edit,
  home,
  type Opening,
  startWith,
  toTop,
  type UiState,
  type Update,
  updateDialog,
} from './screens.ts';
import type { ShownFrame } from './shown-frame.ts';
import { painter } from './spans.ts';
import { type Frame, useFrame } from './use-frame.ts';
import { useLatest } from './use-latest.ts';
import { useLoginQuestions } from './use-login-questions.ts';
import { type MaintenanceState, type Sources, useMaintenance } from './use-maintenance.ts';

export type AppProps = Sources & {
  /** Without colour, bold and inverse stay. ASCII: only 7-bit characters. */
  readonly options: { readonly color: boolean; readonly ascii: boolean };
  /** Null where there is no demo to break. */
  readonly faults: Faults | null;
  readonly onNeed: (need: Need) => void;
  /** The grid by default. */
  readonly opening?: Opening;
  /** What of the frames made here is on the terminal. */
  readonly shownFrame: ShownFrame;
  /** Saves the cluster in the config, and says where; null where it is there already. */
  readonly save: (() => string) | null;
  /** Copies to the clipboard, and says what came of it. */
  readonly copy: (text: string) => string;
  /** What logins ask for; null where nobody is asked. */
  readonly questions: Questions | null;
  /** Opens a shell on this peer in the terminal. Resolves when it has ended, with what went wrong. */
  readonly shell: (peer: InventoryPeer) => Promise<string | null>;
  readonly onQuit: () => void;
  /** Stops the program as Ctrl-Z does elsewhere. Resolves when it goes on. */
  readonly suspend: () => Promise<void>;
};

/** One painted line. A line that did not change is not rendered again. */
const PaintedLine = memo(function PaintedLine({ text }: { readonly text: string }) {
  return <Text wrap="truncate">{text === '' ? ' ' : text}</Text>;
});

// biome-ignore lint/suspicious/noArrayIndexKey: a line is its place on the screen.
const linesOf = (lines: readonly string[]) => lines.map((text, at) => <PaintedLine key={at} text={text} />);

/** A key asks several times what is on the screen. */
const drawOnce = memoize(draw);

const changeOf = ({ change }: MaintenanceState) => change?.snapshot() ?? null;

/** The console: reads the models, draws one screen of them, and turns keys into commands. */
export function App(props: AppProps) {
  const { session, options, faults, service, shownFrame, questions } = props;
  const { columns, rows } = useWindowSize();
  const { state, current, set } = useLatest(startWith(props.opening));
  const { at } = state;
  const under = at.screen === 'dialog' ? state.back.at(-1)?.screen : at.screen;
  const maintenance = useMaintenance(props, under === 'lock');
  const { suspendTerminal, waitUntilRenderFlush } = useApp();
  const spoken = useIsScreenReaderEnabled();
  const singleKey = useMemo(() => new SingleKey(), []);
  const paint = useMemo(() => painter(options), [options]);
  const height = Math.max(1, rows - 1);
  const [canSave, setCanSave] = useState(props.save !== null);

  const sceneOf = useMemo(
    () =>
      memoize(
        (
          model: Model,
          { planned, lock, earlier }: MaintenanceState,
          change: ScreenInput['change'],
          ui: UiState,
        ): ScreenInput => {
          const isTyped = ui.at.screen === 'dialog' && ui.at.dialog.wants === ticketField;
          const about = {
            ticket: isTyped ? null : (planned?.reason ?? ''),
            log: change?.log,
            keepsLog: !model.inventory.copy,
            starting: planned === null ? null : lock.busy,
          };
          return {
            model,
            columns,
            height,
            can: { change: service !== null, faults: faults !== null, save: canSave },
            change,
            panel: change && describeChange(change.run, change.steps, change.now, about),
            lock,
            earlier,
            state: ui,
          };
        },
      ),
    [columns, height, service, faults, canSave],
  );
  /** What would be drawn now: keys are about this. */
  const sceneNow = () =>
    sceneOf(session.snapshot(), maintenance.current(), changeOf(maintenance.current()), current());
  const drawing = () => drawOnce(sceneNow());
  const update = (next: Update) => set(next({ ...current(), notice: null }, drawing()));
  const ui: Ui = {
    session,
    maintenance,
    shownFrame,
    state: current,
    drawing,
    update,
    say: (text) => {
      const { model, change } = sceneNow();
      update((state) => ({ ...state, notice: { text, at: model.now, during: stateOf(change) } }));
    },
    ask: (dialog) => update(ask(dialog)),
    copy: props.copy,
    save: () => {
      try {
        const saved = props.save?.() ?? '';
        setCanSave(false);
        return saved;
      } catch (error) {
        return messageOf(error);
      }
    },
    shell: (id) => {
      const peer = session.snapshot().view.peers.find((one) => one.id === id)?.host.peer;
      if (peer === undefined) return;
      void suspendTerminal(async () => {
        const problem = await props.shell(peer);
        if (problem !== null) ui.say(problem);
      });
    },
    suspend: () => void suspendTerminal(props.suspend),
    quit: props.onQuit,
  };

  // biome-ignore lint/correctness/useExhaustiveDependencies: no item may come, go or move while the menu is open.
  const items = useMemo(() => menuItems(at.screen, sceneNow(), faults), [at.screen]);
  const frame = useFrame(
    session,
    maintenance.state.change,
    useCallback(
      (model: Model): Frame => {
        const scene = sceneOf(model, maintenance.state, changeOf(maintenance.state), state);
        const { change } = scene;
        const drawn = drawOnce(scene);
        return {
          lines: spoken ? screenReaderText(scene) : drawn.lines.map(paint),
          confirmationId: under === 'change' && change !== null && !drawn.cut ? answerableOf(change) : null,
          ask: at.screen === 'dialog' ? at.dialog : null,
          need: needOf(scene),
          menu: items === null ? [] : labelsNow(items, menuItems(at.screen, scene, faults) ?? []),
        };
      },
      [sceneOf, state, at, under, maintenance.state, spoken, paint, items, faults],
    ),
  );
  shownFrame.drawn(frame);
  useEffect(() => props.onNeed(frame.need), [props.onNeed, frame.need]);

  const change = changeOf(maintenance.state);
  useLoginQuestions(questions, at, change !== null && confirmationOf(change) !== null, {
    ...ui,
    close: () => update(back),
  });
  useEffect(() => (under === 'prime' ? session.pollFast() : undefined), [session, under]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: what the command line asked for is done once.
  useEffect(() => {
    if (props.opening?.request === undefined) return;
    const { kind, target, reason, wish } = props.opening.request;
    void startChange(ui, kind, target, reason, wish).then(() => {
      // Unlike `update`, this keeps the notice that says why.
      if (maintenance.current().change === null) set(home(current(), drawing()));
    });
  }, []);
  const { planned, lock } = maintenance.state;
  const isLockedOut = planned !== null && at.screen === 'change' && lock.busy === null && locksOut(lock.view);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (isLockedOut) giveWay(ui);
  }, [isLockedOut]);
  const question = stateOf(change);
  // biome-ignore lint/correctness/useExhaustiveDependencies: another question begins at its top.
  useEffect(() => {
    const { at: now } = current();
    if (now.screen === 'change' && now.scroll) update(toTop);
  }, [question]);

  const asksInVain =
    at.screen === 'dialog' && at.dialog.leaves === true && change?.run.ended?.how === 'finished';
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (asksInVain) update(back);
  }, [asksInVain]);

  const refuseSeveral = () => ui.say('Several keys came at once: none was taken.');
  const run = (command: Command): void => {
    const label = labelOf(command, { scene: sceneNow(), on: current().at.screen, target: drawing().cursor });
    if (typeof label === 'object' && label !== null) ui.say(label.no);
    else command.run(ui);
  };
  const type = (text: string, pasted: boolean): void => {
    const { at: now } = current();
    if (
      now.screen === 'dialog' &&
      now.dialog.word !== undefined &&
      (pasted || [...text].length > typedAtOnce)
    )
      update(updateDialog(() => ({ text: '', wrong: 'Pasted text is not taken here: type it.' })));
    else if (typing.includes(now.screen)) update(edit((before) => before + printable(text)));
  };

  useInput((input, key) => {
    singleKey.count();
    shownFrame.keyed();
    const { at: now, cursor } = current();
    // From the first key on, only keys move the cursor.
    if (now.screen === 'grid' && cursor === null) set({ ...current(), cursor: drawing().cursor });
    const names = keyNames(input, key);
    const isTyping = typing.includes(now.screen);
    const wantsYes = now.screen === 'dialog' && now.dialog.yes === true;
    if (isTyping && !wantsYes && !key.ctrl && names.every((name) => name.length === 1)) {
      type(input.split('\r')[0] ?? '', false);
    } else {
      const found = commandsFor(names, { scene: sceneNow(), on: now.screen, target: drawing().cursor });
      for (const command of found) {
        if (command.decides) singleKey.whenAlone(() => run(command), refuseSeveral);
        else run(command);
      }
      const [name = ''] = names;
      if (found.length === 0 && names.length === 1) {
        // The list of actions shows the key of each.
        const item = items?.find(({ keys }) => keys?.includes(name));
        if (item !== undefined) item.run(ui);
        else if (wantsYes) ui.say('Only y and Esc answer this.');
        else if (items === null && !isTyping) {
          const isAway = now.screen !== 'change' && sceneNow().change?.run.ended === null;
          ui.say(
            `${keyLabel(name)} does nothing here. ${isAway ? 'w goes back to the change' : '? shows all keys'}.`,
          );
        }
      }
    }
    // A key is answered at once, not at the next turn of the frame clock.
    void waitUntilRenderFlush();
  });
  usePaste((text) => {
    singleKey.count();
    shownFrame.keyed();
    type(text, true);
  });

  const { lines } = frame;
  return (
    <Box flexDirection="column">
      {linesOf(items === null ? lines : lines.slice(0, linesAbove))}
      {items !== null && (
        <>
          <Menu
            key={at.screen}
            items={items.map((item, index) => ({ ...item, label: frame.menu[index] ?? item.label }))}
            room={Math.max(1, height - lines.length)}
            columns={columns}
            paint={paint}
            singleKey={singleKey}
            onSelect={(item) => item.run(ui)}
            onRefused={refuseSeveral}
          />
          {linesOf(lines.slice(linesAbove))}
        </>
      )}
    </Box>
  );
}
