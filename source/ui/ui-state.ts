import type { Millis } from '../base/time.ts';
import type { ConnectionRequest } from '../cluster/connection/request.ts';
import type { ConnectionReport } from '../findings/connection/report.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ChangeRequest } from '../session/change/model.ts';
import type { Dialog } from './dialogs.ts';

/** The menus: all actions, faults for the demo, hosts to add, and hosts whose config can be copied. */
export type MenuName = 'actions' | 'faults' | 'add' | 'sync';

/** A plan that gave way to somebody else's lock. It belongs to the lock screen, so leaving that screen drops it. */
export type ClosedPlan = {
  /** The change in words: `add h6`. */
  readonly title: string;
  /** What is planned again once the lock is free; null if it was refused, and so is not tried again. */
  readonly request: ChangeRequest | null;
  /** Why it could not be planned again. */
  readonly refusal?: string;
};

/** A screen of the console, with its own state such as the scroll position. */
export type Screen = { readonly scroll?: number } & (
  | { readonly screen: 'dashboard' | 'help' | 'record' }
  | { readonly screen: 'lock'; readonly closedPlan?: ClosedPlan }
  | { readonly screen: 'addresses' | 'findings' | 'config' | 'events' | 'traffic' }
  /** `filter`: what was typed to narrow the items down. */
  | { readonly screen: MenuName; readonly filter?: string }
  /** The dashboard while its filter is typed; Esc brings `former` back. */
  | { readonly screen: 'filter'; readonly former: string }
  | { readonly screen: 'peer'; readonly id: HostAddress }
  /** The test of one connection. `report` is missing while it runs. */
  | { readonly screen: 'connection'; readonly request: ConnectionRequest; readonly report?: ConnectionReport }
  /** `left`: the first column that is shown. */
  | { readonly screen: 'links'; readonly left?: number }
  /** What `weave prime` waits for on this peer; without `id`, on the peer that waits. */
  | { readonly screen: 'prime'; readonly id?: HostAddress | null }
  /** A planned or running change to the cluster. `open` is set while the list of all checks is shown. */
  | { readonly screen: 'change'; readonly open?: 'checks' | undefined }
  /** The exact commands of a change. `match` says which of the lines that contain `search` is the current one. */
  | { readonly screen: 'command'; readonly search?: string; readonly match?: number }
  /** A question on top of the screen before it; `wrong` says why the last answer was not taken. */
  | { readonly screen: 'dialog'; readonly dialog: Dialog; readonly text: string; readonly wrong?: string }
);

/** The name of a screen of the console, such as `dashboard` or `lock`. */
export type ScreenName = Screen['screen'];
/** The member of `Screen` with this name. */
export type ScreenOf<Name extends ScreenName> = Extract<Screen, { screen: Name }>;

/** A message above the key bar. */
type Notice = {
  readonly text: string;
  /** When it was shown; infinite for one that stays until a key is pressed. */
  readonly at: Millis;
  /** The state of the change at that time, as its `changeStateKey`. The notice disappears when that state ends. */
  readonly during: string;
};

/** The state of navigation: which screen is open, the way back, the cursor, the filter and the notice. */
export type UiState = {
  /** The current screen. */
  readonly at: Screen;
  /** The screens that Esc returns to, newest last. */
  readonly back: readonly Screen[];
  /** The dashboard's cursor: a peer, so that it stays there when rows come and go. Null until the first key. */
  readonly cursor: HostAddress | null;
  /** The first dashboard row that is drawn. */
  readonly top: number;
  /** The text by which the dashboard filters its peers, and finds containers. */
  readonly filter: string;
  readonly notice: Notice | null;
};

/** The state in which the console starts: the dashboard, without a filter. */
export const initialUiState: UiState = {
  at: { screen: 'dashboard' },
  back: [],
  cursor: null,
  top: 0,
  filter: '',
  notice: null,
};

/** The extent of the drawn screen, which limits the cursor and scrolling. */
export type Viewport = {
  /** The peers in the dashboard, in order. */
  readonly ids: readonly HostAddress[];
  /** How many peers or lines fit on one page. */
  readonly page: number;
  /** The highest scroll position, in lines. */
  readonly maxScroll: number;
  /** The highest horizontal position, in columns of the table of links. */
  readonly maxLeft: number;
  /** The numbers of the lines that a search found. */
  readonly matches?: readonly number[];
  /** The peer under the cursor. */
  readonly cursor: HostAddress | null;
};

/** A pure function from one UI state to the next. Side effects of a key belong into its binding. */
export type Update = (state: UiState, viewport: Viewport) => UiState;

/** A scroll position that means the last page, whatever that is. */
export const lastPage = Number.MAX_SAFE_INTEGER;

/** Limits a value to the range from `low` to `high`. */
export const clamp = (value: number, low: number, high: number): number =>
  Math.max(low, Math.min(value, high));

/** Returns the row of the cursor: that of its peer, or the first if that peer isn't shown. */
export const cursorIndex = (cursor: HostAddress | null, ids: readonly HostAddress[]): number =>
  Math.max(0, cursor === null ? 0 : ids.indexOf(cursor));

/** Returns the first row to draw, so that the cursor is on the screen and no room is wasted. */
export function windowTop(top: number, cursorRow: number, pageSize: number, rowCount: number): number {
  const topWithCursorShown = clamp(top, cursorRow - pageSize + 1, cursorRow);
  return clamp(topWithCursorShown, 0, Math.max(0, rowCount - pageSize));
}

/** Moves the cursor of the dashboard, or scrolls. */
const move =
  (to: (position: number, viewport: Viewport) => number): Update =>
  (state, viewport) => {
    const { at } = state;
    if (at.screen === 'dashboard') {
      const position = to(cursorIndex(state.cursor ?? viewport.cursor, viewport.ids), viewport);
      const index = clamp(position, 0, Math.max(0, viewport.ids.length - 1));
      const top = windowTop(state.top, index, viewport.page, viewport.ids.length);
      return { ...state, cursor: viewport.ids[index] ?? null, top };
    }
    const scroll = to(clamp(at.scroll ?? 0, 0, viewport.maxScroll), viewport);
    // The end stays the end while lines are added, as when a log is read.
    const limited = scroll === lastPage ? lastPage : clamp(scroll, 0, viewport.maxScroll);
    return { ...state, at: { ...at, scroll: limited } };
  };

/** Moves the cursor of the dashboard, or scrolls, by this many lines. */
export const moveBy = (by: number): Update => move((position) => position + by);
/** Moves the cursor of the dashboard, or scrolls, by this many pages. Pages overlap by one line. */
export const pageBy = (by: number): Update =>
  move((position, { page }) => position + by * Math.max(1, page - 1));
export const toTop: Update = move(() => 0);
export const toEnd: Update = move(() => lastPage);
/** Scrolls the table of links sideways by this many columns. */
export const scrollColumnsBy =
  (by: number): Update =>
  (state, { maxLeft }) => {
    if (state.at.screen !== 'links') return state;
    const left = Math.min(state.at.left ?? 0, maxLeft);
    return { ...state, at: { ...state.at, left: clamp(left + by, 0, maxLeft) } };
  };

/** Opens a screen, and remembers the current one for the way back. Does nothing if that screen is open already. */
export const showScreen =
  (at: Screen): Update =>
  (state) =>
    state.at.screen === at.screen ? state : { ...state, at, back: [...state.back, state.at] };

/**
 * Goes back by one screen; on the dashboard it clears the filter. On the change screen it first closes the
 * list of checks.
 */
export const goBack: Update = (before) => {
  if (before.at.screen === 'change' && before.at.open !== undefined)
    return { ...before, at: { screen: 'change' } };
  const state = before.at.screen === 'filter' ? { ...before, filter: before.at.former } : before;
  const previousScreen = state.back.at(-1);
  if (previousScreen === undefined) return { ...state, filter: '' };
  const next = { ...state, at: previousScreen, back: state.back.slice(0, -1) };
  return before.at.screen === 'change' ? { ...next, ...resetCursor } : next;
};

/** Forgets the cursor after a change, so that the dashboard puts it on the peer with the worst problem. */
const resetCursor = { cursor: null };

/** Goes to the dashboard, and forgets the way back. */
export const goHome: Update = (state) => ({ ...state, at: initialUiState.at, back: [] });

/** Goes to the dashboard, with the cursor on the peer that has the worst problem now. */
export const goHomeAfterChange: Update = (state, viewport) => ({
  ...goHome(state, viewport),
  ...resetCursor,
});

/**
 * Opens the screen of the current change or plan, with the dashboard as the only way back. Does nothing while
 * help that was opened from the change screen is shown.
 */
export const showChange: Update = (state, viewport) => {
  if (state.at.screen === 'help' && state.back.at(-1)?.screen === 'change') return state;
  return showScreen({ screen: 'change' })(goHome(state, viewport), viewport);
};

/** Opens a dialog on top of the screen. It replaces another dialog, or the menu of hosts to add. */
export const showDialog =
  (dialog: Dialog): Update =>
  (state, viewport) => {
    const below = ['dialog', 'add'].includes(state.at.screen) ? goBack(state, viewport) : state;
    return showScreen({ screen: 'dialog', dialog, text: '' })(below, viewport);
  };

/** Changes the state of the open dialog, if there is one. */
export const updateDialog =
  (change: (at: ScreenOf<'dialog'>) => Partial<ScreenOf<'dialog'>>): Update =>
  (state) =>
    state.at.screen === 'dialog' ? { ...state, at: { ...state.at, ...change(state.at) } } : state;

/** The most characters that each kind of text field takes. */
export const fieldLength = { filter: 80, dialog: 400 } as const;

/** Returns the text in the open field: a filter, or the answer of a dialog. */
export function fieldText({ at, filter }: UiState): string {
  if (at.screen === 'dialog') return at.text;
  if (at.screen === 'filter') return filter;
  return 'filter' in at ? (at.filter ?? '') : '';
}

/** Whether a text has all words of a typed filter, in any case. */
export const hasAllWords = (text: string, filter: string): boolean =>
  filter.split(' ').every((word) => text.toLowerCase().includes(word.toLowerCase()));

/** Changes the text in the open field. */
export const editField =
  (change: (text: string) => string): Update =>
  (state, viewport) => {
    const { at } = state;
    const maxLength = at.screen === 'dialog' ? fieldLength.dialog : fieldLength.filter;
    const text = change(fieldText(state)).slice(0, maxLength);
    if (at.screen === 'filter') return { ...state, filter: text, top: 0 };
    if (at.screen === 'actions' || at.screen === 'faults') return { ...state, at: { ...at, filter: text } };
    return updateDialog(() => ({ text, wrong: undefined }))(state, viewport);
  };

/**
 * The screen on which the console opens. With `request`, it opens the plan of that change; with `resumes`,
 * the unfinished one. With `chooses`, a person picks the host of that change on the screen.
 */
export type Opening = Screen & {
  readonly request?: ChangeRequest;
  readonly resumes?: boolean;
  readonly chooses?: ChangeRequest;
};

/** Returns the initial state with this screen open on top of the dashboard; without one, the dashboard itself. */
export const initialStateAt = (at?: Screen): UiState =>
  at ? { ...initialUiState, at, back: [initialUiState.at] } : initialUiState;
