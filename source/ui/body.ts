import type { PaneContent } from './pane-content.ts';
import type { Line } from './text/spans.ts';

/** The table of peers: its pane has the title and the notes under the rows. */
export type PeerTableContent = {
  readonly pane: PaneContent;
  readonly header: Line;
  /** The rows that fit. */
  readonly rows: readonly { readonly id: string; readonly line: Line }[];
};

/** The home screen. The panes of `top` and of `bottom` stand side by side, and those of `side` below each other. */
export type DashboardBody = {
  readonly kind: 'dashboard';
  /** A line above all panes, for a lock that somebody holds. */
  readonly banner: Line | null;
  readonly top: readonly PaneContent[];
  readonly peers: PeerTableContent;
  readonly bottom: readonly PaneContent[];
  readonly side: readonly PaneContent[];
};

/** A screen about one thing: a question, a change, the lock, or what `weave prime` waits for. */
export type FocusBody = {
  readonly kind: 'focus';
  readonly above: Line | null;
  /** Null if it is scrolled off the screen. */
  readonly pane: PaneContent | null;
  readonly below: readonly Line[];
  /** What stands beside the pane in a wide terminal. */
  readonly aside?: readonly PaneContent[];
  /** The panes that stand side by side at the end. */
  readonly bottom?: readonly PaneContent[];
};

/** A page of text in one pane, of which `lines` has the part that is scrolled to. */
export type PageBody = { readonly kind: 'page'; readonly pane: PaneContent };

/** A menu. Its pane has the lines above the items, and `room` is how many items fit. */
export type MenuBody = { readonly kind: 'menu'; readonly pane: PaneContent; readonly room: number };

/** What a screen shows between its header and its key bar. A component lays out each kind. */
export type Body = DashboardBody | FocusBody | PageBody | MenuBody;

/** A key on the key bar, and what it does. An essential one stays when others are dropped for lack of room. */
export type KeyHint = {
  readonly key: string;
  readonly label: string;
  readonly isEssential: boolean;
  /** The label without the name of its host. */
  readonly nameless?: string;
};
