import type { ChangeAction } from '../../change/describe/panel.ts';
import type { ChangeKind } from '../../change/procedures/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Session } from '../../session/model.ts';
import type { Dialog } from '../dialogs.ts';
import type { Drawing } from '../drawing.ts';
import type { MaintenanceControls } from '../hooks/use-change.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { ShownFrame } from '../shown-frame.ts';
import { type Screen, type ScreenName, show, type UiState, type Update } from '../ui-state.ts';
import type { KeyName } from './key-names.ts';

/** What commands work with. */
export type Ui = {
  readonly session: Session;
  readonly maintenance: MaintenanceControls;
  readonly shownFrame: ShownFrame;
  /** What the newest key left, also before React draws it. */
  readonly state: () => UiState;
  readonly drawing: () => Drawing;
  readonly update: (update: Update) => void;
  /** Shows a message for some seconds. */
  readonly say: (text: string) => void;
  readonly ask: (dialog: Dialog) => void;
  /** Copies to the clipboard; returns what came of it. */
  readonly copy: (text: string) => string;
  /** Saves the cluster in the config; returns where. */
  readonly save: () => string;
  /** Opens an ssh shell on this peer. */
  readonly shell: (id: HostAddress) => void;
  readonly suspend: () => void;
  /** Draws the whole screen, whatever else wrote to the terminal. */
  readonly redraw: () => void;
  readonly quit: () => void;
};

/** Where a key is pressed. `target`: the peer that the screen or its cursor is on. */
export type KeyContext = {
  readonly scene: ScreenContext;
  readonly on: ScreenName;
  readonly target: HostAddress | null;
};

/**
 * What the key bar calls a command now. An empty text keeps it off the bar, null says that the key means nothing here, and
 * `no` why it can't be done.
 */
export type Label = string | null | { readonly no: string };

export type KeyBinding = {
  /** None for what is only in the list of actions. */
  readonly keys: readonly KeyName[];
  readonly on: readonly ScreenName[];
  /** One line for the help screen and the list of actions. */
  readonly help: string;
  /** Without it the key always works, and is not on the bar. */
  readonly label?: (context: KeyContext) => Label;
  /** What the box of its screen says of it, while it works. */
  readonly offer?: string;
  readonly run: (ui: Ui) => void;
  /** Several moves at once are followed one by one. */
  readonly moves?: true;
  /** A person decides something by it, so its key must come alone. */
  readonly decides?: true;
  /** The help screen lists the key only if the console has this ability. */
  readonly requires?: keyof ScreenContext['can'];
  /** The change that it starts. */
  readonly starts?: ChangeKind;
  /** What it does in a change, as the box of the change calls it. */
  readonly action?: ChangeAction;
};

/** Screens that only show the cluster. */
export const watching: readonly ScreenName[] = [
  'grid',
  'peer',
  'links',
  'addresses',
  'findings',
  'prime',
  'config',
  'events',
  'record',
  'help',
];
export const reading: readonly ScreenName[] = [...watching, 'change', 'command', 'lock'];
export const typing: readonly ScreenName[] = ['filter', 'dialog'];
export const menus: readonly ScreenName[] = ['actions', 'faults', 'add', 'sync'];

/** For keys that only change the screens. */
export const updates = (update: Update) => (ui: Ui) => ui.update(update);
export const go = (to: Screen) => updates(show(to));
export const always = (label: string) => (): Label => label;
