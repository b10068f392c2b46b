import type { Panel } from '../change/describe/panel.ts';
import type { ChangeRecord } from '../change/history/record.ts';
import { recordNow, withRecord } from '../change/history/record.ts';
import type { ChangeState } from '../session/change/model.ts';
import type { Model } from '../session/model.ts';
import type { Dialog } from './dialogs.ts';
import type { LockInfo } from './hooks/use-change.ts';
import type { UiState } from './ui-state.ts';

/** All that a screen is drawn from. */
export type ScreenContext = {
  readonly model: Model;
  readonly columns: number;
  /** One line less than the terminal has: a frame as tall as the screen flickers. */
  readonly height: number;
  /** Whether this console may change the cluster, has a demo to break, and has a cluster to save. */
  readonly can: { readonly change: boolean; readonly faults: boolean; readonly save: boolean };
  /** The change in progress, a plan, or the change that ended last. */
  readonly change: ChangeState | null;
  /** What matters about it now. */
  readonly panel: Panel | null;
  /** Changes before that one, oldest first. */
  readonly earlier: readonly ChangeRecord[];
  readonly lock: LockInfo;
  readonly state: UiState;
};

/** The question that is asked; null where none is. */
export const dialogOf = ({ state: { at } }: ScreenContext): Dialog | null =>
  at.screen === 'dialog' ? at.dialog : null;

/** All changes that this console knows, oldest first. */
export const recordsOf = ({ earlier, change, lock }: ScreenContext): readonly ChangeRecord[] =>
  withRecord(earlier, change?.log ?? []).map((record) => recordNow(record, lock.view));
