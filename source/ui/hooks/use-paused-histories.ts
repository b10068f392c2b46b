import { useEffect } from 'react';
import type { Run } from '../../change/engine/run.ts';
import { type HistoryPart, historyParts } from '../../host/history.ts';
import type { Session } from '../../session/model.ts';

const JOURNALS: readonly HistoryPart[] = ['past', 'unit'];

/**
 * Spares the hosts their histories while a plan or a change is on the screen, which has no timeline. The header's verdict
 * needs the audit logs, so they wait only while a person waits for the first checks.
 */
export function usePausedHistories(session: Session, isOnChangeScreen: boolean, run: Run | undefined): void {
  const isOpening = run === undefined || (run.ended === null && run.phases[0]?.phase === 'checking');
  const paused = isOpening ? historyParts : JOURNALS;
  useEffect(
    () => (isOnChangeScreen ? session.pauseHistories(paused) : undefined),
    [session, isOnChangeScreen, paused],
  );
}
