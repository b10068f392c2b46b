import { renderToString } from 'ink';
import { createElement } from 'react';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { findingsForPanel } from '../../../source/findings/change-panel.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import type { Model } from '../../../source/session/model.ts';
import { Screen as ScreenComponent } from '../../../source/ui/components/screen.tsx';
import { ThemeProvider } from '../../../source/ui/components/theme.tsx';
import { draw, screenContent } from '../../../source/ui/draw.ts';
import { changeStateKey as changeState } from '../../../source/ui/drawing.ts';
import { type LockInfo, unknownLock } from '../../../source/ui/hooks/use-change.ts';
import type { ScreenContext } from '../../../source/ui/screen-context.ts';
import { initialUiState, type Screen, type UiState } from '../../../source/ui/ui-state.ts';
import { WALL } from './models.ts';

/** What is to be drawn, and on which screen. */
export type Shown = {
  readonly model: Model;
  readonly at?: Screen;
  /** The change or plan that is there. */
  readonly change?: ActiveChange;
  readonly earlier?: ScreenContext['earlier'];
  readonly ticket?: string;
  readonly lock?: Partial<LockInfo>;
  readonly readOnly?: boolean;
  readonly back?: UiState['back'];
  readonly filter?: string;
  readonly notice?: string;
};

const stateOf = ({ at = initialUiState.at, back, filter = '', model, change, notice }: Shown): UiState => ({
  ...initialUiState,
  at,
  back: back ?? (at.screen === 'dashboard' ? [] : [initialUiState.at]),
  filter,
  notice:
    notice === undefined
      ? null
      : { text: notice, at: model.now, during: changeState(change?.snapshot() ?? null) },
});

export const screenContextFor = (shown: Shown, columns: number, rows: number): ScreenContext => {
  const change = shown.change?.snapshot() ?? null;
  return {
    model: shown.model,
    wall: WALL,
    columns,
    height: rows - 1,
    can: {
      change: !shown.readOnly,
      testTraffic: !shown.readOnly,
      faults: false,
      save: false,
      clusters: false,
    },
    change,
    earlier: shown.earlier ?? [],
    panel:
      change === null
        ? null
        : describeChange(change.run, change.steps, change.now, {
            ticket: shown.ticket ?? '',
            log: change.log,
            lockExit: change.lockExit,
            ...findingsForPanel(shown.model, change.run),
          }),
    lock: { ...unknownLock, view: { kind: 'free' }, ...shown.lock },
    state: stateOf(shown),
  };
};

/** The lines that Ink makes of a context. */
export const render = (context: ScreenContext, { color = false, ascii = false } = {}): readonly string[] =>
  renderToString(
    createElement(
      ThemeProvider,
      { color, ascii },
      createElement(ScreenComponent, screenContent(context, draw(context))),
    ),
    { columns: context.columns },
  ).split('\n');

/** The lines of a screen as they are written to a terminal of that size. */
export const frame = (
  shown: Shown,
  columns: number,
  rows: number,
  options: { readonly color?: boolean; readonly ascii?: boolean } = {},
): readonly string[] => render(screenContextFor(shown, columns, rows), options);

/** Without bold and the like. */
export const plain = (text: string): string => text.replaceAll(/\u001B\[[\d;]*m/g, '');
