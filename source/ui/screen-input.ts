import type { ChangeRecord } from '../maintenance/record/record.ts';
import { recordNow, withRecord } from '../maintenance/record/record.ts';
import type { Panel } from '../maintenance/words/panel.ts';
import type { MaintenanceModel } from '../session/maintenance/model.ts';
import type { Model } from '../session/model.ts';
import type { Dialog } from './dialogs.ts';
import type { UiState } from './screens.ts';
import type { LockInfo } from './use-maintenance.ts';

/** All that a screen is drawn from. */
export type ScreenInput = {
  readonly model: Model;
  readonly columns: number;
  /** One line less than the terminal has: a frame as tall as the screen flickers. */
  readonly height: number;
  /** Whether this console may change the cluster, has a demo to break, and has a cluster to save. */
  readonly can: { readonly change: boolean; readonly faults: boolean; readonly save: boolean };
  /** The change in progress, a plan, or the change that ended last. */
  readonly change: MaintenanceModel | null;
  /** What matters about it now. */
  readonly panel: Panel | null;
  /** Changes before that one, oldest first. */
  readonly earlier: readonly ChangeRecord[];
  readonly lock: LockInfo;
  readonly state: UiState;
};

/** The question that is asked; null where none is. */
export const dialogOf = ({ state: { at } }: ScreenInput): Dialog | null =>
  at.screen === 'dialog' ? at.dialog : null;

/** All changes that this console knows, oldest first. */
export const recordsOf = ({ earlier, change, lock }: ScreenInput): readonly ChangeRecord[] =>
  withRecord(earlier, change?.log ?? []).map((record) => recordNow(record, lock.view));
