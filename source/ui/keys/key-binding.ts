import type { ChangeAction } from '../../change/describe/panel.ts';
import type { ChangeKind } from '../../change/procedures/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Session } from '../../session/model.ts';
import type { ConnectionTester } from '../../session/traffic/test-connection.ts';
import type { Dialog } from '../dialogs.ts';
import type { Drawing } from '../drawing.ts';
import type { ChangeControls } from '../hooks/use-change.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { ShownFrame } from '../shown-frame.ts';
import { type Screen, type ScreenName, showScreen, type UiState, type Update } from '../ui-state.ts';
import type { KeyName } from './key-names.ts';

/** The handle through which key bindings read and control the console. */
export type Ui = {
  readonly session: Session;
  /** The controls of the planned or running change to the cluster, and of the cluster's lock. */
  readonly maintenance: ChangeControls;
  /** Tracks which question is really on the terminal, and whether there was time to read it. */
  readonly shownFrame: ShownFrame;
  /** Returns the newest UI state, also before React has rendered it. */
  readonly state: () => UiState;
  /** Returns the data that the screen would be drawn from now. */
  readonly context: () => ScreenContext;
  /** Starts a traffic test; null in a read-only console. The result comes through the session. */
  readonly testTraffic: (() => unknown) | null;
  /** Tests one connection; missing in a read-only console. */
  readonly testConnection?: ConnectionTester;
  /** Returns the screen as it would be drawn now. */
  readonly drawing: () => Drawing;
  /** Changes the UI state, and clears the notice. */
  readonly update: (update: Update) => void;
  /** Shows a notice above the key bar for some seconds; with `stays`, until a key is pressed. */
  readonly say: (text: string, options?: { readonly stays?: boolean }) => void;
  readonly ask: (dialog: Dialog) => void;
  /** Copies a text to the clipboard and returns a message about the result. */
  readonly copy: (text: string) => string;
  /** Saves the cluster in the config and returns a message about the result. */
  readonly save: () => string;
  /** Opens an ssh shell on this peer. */
  readonly shell: (id: HostAddress) => void;
  readonly suspend: () => void;
  /** Draws the whole screen, whatever else wrote to the terminal. */
  readonly redraw: () => void;
  /** Leaves this cluster for the overview of all; null if there is none. */
  readonly showClusters: (() => void) | null;
  readonly quit: () => void;
};

/**
 * The situation in which a key is pressed. `on` is the screen; `target` is the peer that it shows or its
 * cursor is on.
 */
export type KeyContext = {
  readonly context: ScreenContext;
  readonly on: ScreenName;
  readonly target: HostAddress | null;
  /** Asks for the label without the name of its host, for a bar that has no room for that. */
  readonly isNameless?: true;
};

/** The label of a key that works, but is not shown on the key bar. */
export const NOT_ON_BAR = '';
/** The label of a key that means nothing in this situation. */
export const DISABLED = null;

/** The text of a key on the key bar, `NOT_ON_BAR`, `DISABLED`, or `{ no }` to refuse the key with that message. */
export type Label = string | null | { readonly no: string };

/** A key, the screens on which it works, and what it does. */
export type KeyBinding = {
  /** The keys that run it. Empty for an entry that is only in the list of actions. */
  readonly keys: readonly KeyName[];
  /** The screens on which it works. */
  readonly on: readonly ScreenName[];
  /** One line for the help screen and the list of actions. */
  readonly help: string;
  /**
   * Its label, or a function that returns the current one. Without a label the key always works, and is not
   * on the bar.
   */
  readonly label?: string | ((where: KeyContext) => Label);
  /** The text beside the key in the box of its screen, while it works. */
  readonly offer?: string;
  readonly run: (ui: Ui) => void;
  /** Marks a movement: several such keys that come at once all run, one by one. */
  readonly moves?: true;
  /** Marks a decision: the key counts only if it comes alone, not in a burst or a paste. */
  readonly decides?: true;
  /** The help screen lists the key only if the console has this ability. */
  readonly requires?: keyof ScreenContext['can'];
  /** The kind of change that it starts. */
  readonly starts?: ChangeKind;
  /** The action of a change's panel that it performs. */
  readonly action?: ChangeAction;
};

/**
 * The screens that only display information, such as the dashboard or the help: no dialog, menu, change or
 * lock screen.
 */
export const watchScreens: readonly ScreenName[] = [
  'dashboard',
  'peer',
  'links',
  'addresses',
  'findings',
  'traffic',
  'connection',
  'prime',
  'config',
  'events',
  'record',
  'help',
];
/** The screens without a text field or a menu, where letters are commands. */
export const browseScreens: readonly ScreenName[] = [...watchScreens, 'change', 'command', 'lock'];
/** The screens that wait for typed text or an answer. */
export const inputScreens: readonly ScreenName[] = ['filter', 'dialog'];
export const menuScreens: readonly ScreenName[] = ['actions', 'faults', 'add', 'sync'];

/** The menus in which typed text is a filter. */
export const filteredMenus: readonly ScreenName[] = ['actions', 'faults'];

/** Returns the `run` of a binding that only changes the UI state. */
export const runUpdate = (update: Update) => (ui: Ui) => ui.update(update);
/** Returns the `run` of a binding that opens a screen. */
export const goTo = (to: Screen) => runUpdate(showScreen(to));
