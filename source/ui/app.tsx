import { Box, Text, useApp, useIsScreenReaderEnabled, useWindowSize } from 'ink';
import { memo, useCallback, useEffect, useMemo, useState } from 'react';
import { memoize } from '../base/memoize.ts';
import { messageOf } from '../base/text/words.ts';
import { describeChange } from '../change/describe/describe.ts';
import type { ChangeKind } from '../change/procedures/index.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { Faults } from '../ports.ts';
import type { Model } from '../session/model.ts';
import { type Need, needOf } from './attention.ts';
import { painter } from './canvas/spans.ts';
import { draw, screenReaderText } from './draw.ts';
import { stateOf } from './drawing.ts';
import { type MaintenanceState, type Sources, useMaintenance } from './hooks/use-change.ts';
import { useFollowChange } from './hooks/use-follow-change.ts';
import { type Frame, useFrame } from './hooks/use-frame.ts';
import { useKeys } from './hooks/use-keys.ts';
import { useLatest } from './hooks/use-latest.ts';
import { useLoginQuestions } from './hooks/use-login-questions.ts';
import { answerableOf, confirmationOf } from './keys/change.ts';
import type { Ui } from './keys/key-binding.ts';
import { startChange } from './keys/start.ts';
import { Menu } from './menu.tsx';
import type { ScreenContext } from './screen-context.ts';
import { labelsNow, linesAbove, menuItems } from './screens/menu.ts';
import type { ShownFrame } from './shown-frame.ts';
import { ask, back, home, type Opening, startWith, type UiState, type Update } from './ui-state.ts';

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
  /** The host that a name on the command line means. Throws if there is none. */
  readonly findTarget?: (kind: ChangeKind, word: string) => string;
  /** Opens a shell on this peer in the terminal. Resolves when it has ended, with what went wrong. */
  readonly shell: (peer: HostConfig) => Promise<string | null>;
  readonly onQuit: () => void;
  /** Sets up the terminal again, and draws the whole screen. */
  readonly repair: () => void;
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

/** The console: reads the models, and draws one screen of them. */
export function App(props: AppProps) {
  const { session, options, faults, service, shownFrame, questions } = props;
  const { columns, rows } = useWindowSize();
  const { state, current, set } = useLatest(startWith(props.opening));
  const { at } = state;
  const under = at.screen === 'dialog' ? state.back.at(-1)?.screen : at.screen;
  const maintenance = useMaintenance(props, under === 'lock');
  const { suspendTerminal } = useApp();
  const spoken = useIsScreenReaderEnabled();
  const paint = useMemo(() => painter(options), [options]);
  const height = Math.max(1, rows - 1);
  const [canSave, setCanSave] = useState(props.save !== null);

  const sceneOf = useMemo(
    () =>
      memoize(
        (
          model: Model,
          { planned, lock, earlier }: MaintenanceState,
          change: ScreenContext['change'],
          ui: UiState,
        ): ScreenContext => {
          const isTyped = ui.at.screen === 'dialog' && ui.at.dialog.purpose === 'ticket';
          const about = {
            ticket: isTyped ? null : (planned?.reason ?? ''),
            log: change?.log,
            lock: lock.view,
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
    redraw: props.repair,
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
    const { kind, target, reason, args } = props.opening.request;
    const open = async () => {
      ui.say('Checking the hosts.');
      const host = await maintenance.afterLogins(async () => {
        await service?.prepare(null);
        return target && (props.findTarget?.(kind, target) ?? target);
      });
      await startChange(ui, kind, host, reason, args);
    };
    void open()
      .catch((error: unknown) => ui.say(messageOf(error)))
      .then(() => {
        // Unlike `update`, this keeps the notice that says why.
        if (maintenance.current().change === null) set(home(current(), drawing()));
      });
  }, []);
  useFollowChange(ui, at, change);
  const { singleKey, refuseSeveral } = useKeys(ui, sceneNow, items);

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
