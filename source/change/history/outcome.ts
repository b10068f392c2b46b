import type { JournalEntry } from '../../journal/entry.ts';
import type { ChangeEnding } from '../../lock/note.ts';
import { isRollingBack } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import { buildChangeRecord, type ChangeRecord } from './record.ts';

/** Returns how a change ended by its log, as a key of `outcomeTexts`. */
export const recordedOutcome = ({ problems, end }: ChangeRecord): string => problems?.kind ?? end;

/** Returns what the audit log of the peers is told about a change that is over. `log` has its last entry. */
export const changeEnding = (run: Run, log: readonly JournalEntry[]): ChangeEnding => {
  const record = buildChangeRecord(log);
  if (record === null) return {};
  const { title, end } = record;
  if (run.isGivenUp) return { title, outcome: 'given-up' };
  if (end === 'finished' && isRollingBack(run)) return { outcome: 'rolled-back' };
  return { title, outcome: recordedOutcome(record) };
};
