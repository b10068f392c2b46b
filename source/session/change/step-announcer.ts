import type { Clock, Millis } from '../../base/time.ts';
import type { Run } from '../../change/engine/run.ts';
import { stateToRecord } from '../../change/engine/run-steps.ts';
import { buildHandover } from '../../change/history/handover.ts';
import { ROLLBACK_CHECK_ID } from '../../change/steps/step.ts';
import { buildTasks, taskPosition } from '../../change/tasks/tasks.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { boundedNotes, type LockRecord, type LockStep } from '../../lock/record.ts';
import { ANNOUNCE_TIMEOUT } from '../lock/held-lock.ts';
import type { Session } from '../model.ts';
import { buildActivity } from './activity.ts';
import { createListWriter } from './host-lists.ts';
import type { HostAccess } from './send-commands.ts';

/**
 * How long writing a new step to the lock records is put off. Most steps send a command sooner, which writes it anyway.
 */
const announceDelay: Millis = 1_000;

/**
 * The writer of a change's current step to the lock records on the peers, so that another console can resume the
 * change. `sent` says whether commands may already have reached a host: none, those of earlier steps, or that of this
 * step.
 */
export type StepAnnouncer = {
  /** Writes the step at once. Resolves with true once a majority of the peers has stored it. */
  readonly announce: (step: string, sent: LockStep['sent']) => Promise<boolean>;
  /** Writes the step after a delay, unless another write comes first. The first step of a change or a rollback is not delayed. */
  readonly announceLater: (step: string, sent: LockStep['sent']) => void;
  /** Writes the latest step once more after a delay, for news that only those who watch need. */
  readonly refresh: () => void;
  /** Cancels a delayed write. */
  readonly cancel: () => void;
  /**
   * Writes the current step once more when the change pauses, so that whoever resumes it sees the latest progress. It
   * does nothing if the lock is not held and no write is waiting.
   */
  readonly flush: () => Promise<unknown>;
};

/** Is told of each record as it goes out to the peers, which is before the command of its step does. */
export type AnnounceListener = { readonly onAnnounced?: (record: LockRecord) => void };

/** Creates the announcer of a change. Without `access`, as in a plan, it writes nothing. */
export const createStepAnnouncer = (
  access: (HostAccess & AnnounceListener) | null,
  { clock, session }: { readonly clock: Clock; readonly session: Pick<Session, 'snapshot'> },
  current: () => { readonly run: Run; readonly entries: readonly JournalEntry[] },
): StepAnnouncer => {
  const writeLists = access && createListWriter(access);
  let cancelDelayed: (() => void) | null = null;
  let latestStep: Parameters<StepAnnouncer['announce']> | null = null;

  const announce: StepAnnouncer['announce'] = async (step, sent) => {
    cancelDelayed?.();
    cancelDelayed = null;
    latestStep = [step, sent];
    if (access === null || writeLists === null) return false;
    const { run, entries } = current();
    const notes = await writeLists(run, stateToRecord(run));
    const { record } = access.lock.report();
    const isWritten = access.lock.announce(
      {
        index: run.at + 1,
        of: run.phases.length,
        place: taskPosition(buildTasks(run), run.at),
        id: step,
        sent,
        notes: boundedNotes(notes),
        handover: buildHandover(run, entries),
        activity: buildActivity(run, sent, { record, view: session.snapshot().view, clock }),
      },
      ANNOUNCE_TIMEOUT * (run.context ? waitFactor(run.context.view) : 1),
    );
    access.onAnnounced?.(access.lock.report().record);
    return isWritten;
  };

  const announceLater: StepAnnouncer['announceLater'] = (step, sent) => {
    cancelDelayed?.();
    latestStep = [step, sent];
    cancelDelayed = clock.after(
      current().run.at === 0 || step === ROLLBACK_CHECK_ID ? 0 : announceDelay,
      () => void announce(step, sent),
    );
  };

  return {
    announce,
    announceLater,
    refresh: () => {
      if (latestStep !== null && cancelDelayed === null) announceLater(...latestStep);
    },
    cancel: () => cancelDelayed?.(),
    flush: async () => {
      if (latestStep === null) return null;
      const isWriteWaiting = cancelDelayed !== null;
      if (isWriteWaiting || current().run.lock.kind === 'held') return announce(...latestStep);
      return false;
    },
  };
};
