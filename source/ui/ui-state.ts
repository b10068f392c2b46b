import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ChangeRequest } from '../session/change/model.ts';
import type { Dialog } from './dialogs.ts';

/** What fills the terminal now. */
export type Screen = { readonly scroll?: number } & (
  | { readonly screen: 'grid' | 'addresses' | 'findings' | 'config' | 'events' | 'help' | 'lock' | 'record' }
  /** Menus: all actions, faults for the demo, hosts to add, hosts whose config can be copied. */
  | { readonly screen: 'actions' | 'faults' | 'add' | 'sync' }
  /** The grid while its filter is typed; Esc brings `former` back. */
  | { readonly screen: 'filter'; readonly former: string }
  | { readonly screen: 'peer'; readonly id: HostAddress }
  /** `left`: the first column that is shown. */
  | { readonly screen: 'links'; readonly left?: number }
  /** What `weave prime` waits for on this peer; without `id`, on the peer that waits. */
  | { readonly screen: 'prime'; readonly id?: HostAddress | null }
  /** `open`: what is shown below the box. */
  | { readonly screen: 'change'; readonly open?: 'checks' | undefined }
  /** `match`: which of the lines with `search` is the current one. */
  | { readonly screen: 'command'; readonly search?: string; readonly match?: number }
  /** A question on top of the screen before it; `wrong` says why the last answer was not taken. */
  | { readonly screen: 'dialog'; readonly dialog: Dialog; readonly text: string; readonly wrong?: string }
);

export type ScreenName = Screen['screen'];
export type ScreenOf<Name extends ScreenName> = Extract<Screen, { screen: Name }>;

/** A message above the key bar. */
type Notice = {
  readonly text: string;
  /** When it was shown, and the state of the change then: see `noticeNow`. */
  readonly at: Millis;
  readonly during: string;
};

export type UiState = {
  readonly at: Screen;
  /** The way back, newest last. */
  readonly back: readonly Screen[];
  /** The grid's cursor: a peer, so that it stays there when rows come and go. Null until the first key. */
  readonly cursor: HostAddress | null;
  /** The first grid row that is drawn. */
  readonly top: number;
  readonly filter: string;
  readonly notice: Notice | null;
};

export const start: UiState = {
  at: { screen: 'grid' },
  back: [],
  cursor: null,
  top: 0,
  filter: '',
  notice: null,
};

/** What the screen of the moment allows: its rows and how far it scrolls. */
export type Viewport = {
  /** The peers in the grid, in order. */
  readonly ids: readonly HostAddress[];
  /** Peers or lines on one page. */
  readonly page: number;
  readonly maxScroll: number;
  readonly maxLeft: number;
  /** The lines that a search found. */
  readonly matches?: readonly number[];
  /** The peer under the cursor. */
  readonly cursor: HostAddress | null;
};

/** A step from one state of the screens to the next. Pure: whatever else a key does happens in its command. */
export type Update = (state: UiState, reach: Viewport) => UiState;

/** A scroll position that means the last page, whatever that is. */
export const lastPage = Number.MAX_SAFE_INTEGER;

export const clamp = (value: number, low: number, high: number): number =>
  Math.max(low, Math.min(value, high));

/** The row of the cursor: that of its peer, or the first when that peer isn't shown. */
export const cursorIndex = (cursor: HostAddress | null, ids: readonly HostAddress[]): number =>
  Math.max(0, cursor === null ? 0 : ids.indexOf(cursor));

/** The first row to draw so that the cursor is on the screen and no room is wasted. */
export function windowTop(top: number, cursor: number, page: number, total: number): number {
  const visible = clamp(top, cursor - page + 1, cursor);
  return clamp(visible, 0, Math.max(0, total - page));
}

/** Moves the cursor of the grid, or scrolls. */
const move =
  (to: (position: number, reach: Viewport) => number): Update =>
  (state, reach) => {
    const { at } = state;
    if (at.screen === 'grid') {
      const position = to(cursorIndex(state.cursor ?? reach.cursor, reach.ids), reach);
      const index = clamp(position, 0, Math.max(0, reach.ids.length - 1));
      const top = windowTop(state.top, index, reach.page, reach.ids.length);
      return { ...state, cursor: reach.ids[index] ?? null, top };
    }
    const scroll = to(clamp(at.scroll ?? 0, 0, reach.maxScroll), reach);
    // The end stays the end while lines are added, as when a log is read.
    return {
      ...state,
      at: { ...at, scroll: scroll === lastPage ? lastPage : clamp(scroll, 0, reach.maxScroll) },
    };
  };

export const moveBy = (by: number): Update => move((position) => position + by);
export const pageBy = (by: number): Update =>
  move((position, { page }) => position + by * Math.max(1, page - 1));
export const toTop: Update = move(() => 0);
export const toEnd: Update = move(() => lastPage);
export const columnsBy =
  (by: number): Update =>
  (state, { maxLeft }) =>
    state.at.screen === 'links'
      ? { ...state, at: { ...state.at, left: clamp(Math.min(state.at.left ?? 0, maxLeft) + by, 0, maxLeft) } }
      : state;

export const show =
  (at: Screen): Update =>
  (state) =>
    state.at.screen === at.screen ? state : { ...state, at, back: [...state.back, state.at] };

/** Back by one screen; on the grid, back to all peers. What is open below the question of a change is closed first. */
export const back: Update = (before) => {
  if (before.at.screen === 'change' && before.at.open !== undefined)
    return { ...before, at: { screen: 'change' } };
  const state = before.at.screen === 'filter' ? { ...before, filter: before.at.former } : before;
  const at = state.back.at(-1);
  if (at === undefined) return { ...state, filter: '' };
  return { ...state, at, back: state.back.slice(0, -1), ...(before.at.screen === 'change' && nextProblem) };
};

/** After a change the cursor goes to what is wrong now. */
const nextProblem = { cursor: null };

export const home: Update = (state) => ({ ...state, at: start.at, back: [] });

export const afterChange: Update = (state, reach) => ({ ...home(state, reach), ...nextProblem });

/** The change or the plan that is there now, in place of whatever was on the screen. Nobody loses the help they read. */
export const showChange: Update = (state, reach) =>
  state.at.screen === 'help' && state.back.at(-1)?.screen === 'change'
    ? state
    : show({ screen: 'change' })(home(state, reach), reach);

/** Asks on top of the screen. The menu of hosts leads to a question, and is over then. */
export const ask =
  (dialog: Dialog): Update =>
  (state, reach) => {
    const below = ['dialog', 'add'].includes(state.at.screen) ? back(state, reach) : state;
    return show({ screen: 'dialog', dialog, text: '' })(below, reach);
  };

/** Changes the question that is asked, if one is. */
export const updateDialog =
  (change: (at: ScreenOf<'dialog'>) => Partial<ScreenOf<'dialog'>>): Update =>
  (state) =>
    state.at.screen === 'dialog' ? { ...state, at: { ...state.at, ...change(state.at) } } : state;

/** How many characters a field takes. */
export const fieldLength = { filter: 80, dialog: 400 } as const;

/** Changes the text that is typed: the filter, or an answer. */
export const edit =
  (change: (text: string) => string): Update =>
  (state, reach) =>
    state.at.screen === 'filter'
      ? { ...state, filter: change(state.filter).slice(0, fieldLength.filter), top: 0 }
      : updateDialog(({ text }) => ({ text: change(text).slice(0, fieldLength.dialog), wrong: undefined }))(
          state,
          reach,
        );

/** Where the console opens: on a screen, or on the plan of a change. */
export type Opening = Screen & { readonly request?: ChangeRequest };

export const startWith = (at?: Screen): UiState => (at ? { ...start, at, back: [start.at] } : start);
