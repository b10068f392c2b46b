import type { Panel } from '../change/describe/panel.ts';
import { type ChangeEvidence, reconcileRecord } from '../change/history/reconcile.ts';
import { type ChangeRecord, withRecord } from '../change/history/record.ts';
import { auditLogs } from '../findings/timeline/changes.ts';
import type { ChangeState } from '../session/change/model.ts';
import type { Model } from '../session/model.ts';
import type { Dialog } from './dialogs.ts';
import type { LockInfo } from './hooks/use-change.ts';
import type { UiState } from './ui-state.ts';

/** All the data that a screen is drawn from. */
export type ScreenContext = {
  readonly model: Model;
  /** The time in milliseconds since 1970; for a snapshot, when it was taken. */
  readonly wall: number;
  /** The width of the terminal. */
  readonly columns: number;
  /** The lines to draw: one less than the terminal has, because a frame as tall as the screen flickers. */
  readonly height: number;
  /** What this console can do. */
  readonly can: {
    /** Change the cluster. */
    readonly change: boolean;
    readonly testTraffic: boolean;
    /** Break the demo's cluster. */
    readonly faults: boolean;
    /** Save the cluster. */
    readonly save: boolean;
    /** Switch to another cluster. */
    readonly clusters: boolean;
  };
  /** The change in progress, a plan, or the change that ended last. */
  readonly change: ChangeState | null;
  /** The description of that change for its box: a question, a result, or what it waits for. */
  readonly panel: Panel | null;
  /** The records of the changes before that one, oldest first. */
  readonly earlier: readonly ChangeRecord[];
  readonly lock: LockInfo;
  readonly state: UiState;
};

export const currentDialog = ({ state: { at } }: ScreenContext): Dialog | null =>
  at.screen === 'dialog' ? at.dialog : null;

/**
 * Whether this console's change has ended, but the peers still show the lock as held. Releasing it takes a
 * moment, during which the lock may have no record that names its owner.
 */
export const isReleasingOwnLock = ({ change, lock: { view } }: ScreenContext): boolean =>
  change !== null &&
  change.run.ended !== null &&
  view?.kind === 'held' &&
  (view.record === null || view.whose === 'this-console');

/** Returns what the peers say about the change that this console ran last. */
export const watchedEvidence = ({ lock, model }: Pick<ScreenContext, 'lock' | 'model'>): ChangeEvidence => ({
  lock: lock.view,
  audits: auditLogs(model.view),
  isWatched: true,
});

/** Returns the records of all changes that this console knows, oldest first. */
export const changeRecords = (context: ScreenContext): readonly ChangeRecord[] => {
  const { earlier, change } = context;
  const evidence = watchedEvidence(context);
  // `isWatched` means that this console ran the change and has missed nothing since. That holds only for its last one.
  return withRecord(earlier, change?.log ?? []).map((record) =>
    reconcileRecord(record, { ...evidence, isWatched: record.opened.run === change?.run.id }),
  );
};

/** Whether there is a plan or a change that has not ended. */
export const isChangeOpen = (change: ScreenContext['change']): boolean => change?.run.ended === null;
