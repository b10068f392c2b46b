import type { JournalEntry } from '../../journal/entry.ts';
import { currentDowntimes } from '../applications/downtimes.ts';
import { isListOnHost } from '../applications/host-lists.ts';
import type { Run } from '../engine/run.ts';
import type { SavedState } from '../saved-state.ts';
import { hostAddresses } from '../steps/step.ts';
import { loggedDowntimes } from './log-reader.ts';

// An entry has only what has changed. Otherwise a log would grow with the square of the site.

const isSame = (a: unknown, b: unknown): boolean => a === b || JSON.stringify(a) === JSON.stringify(b);

/** Returns the saved state at the last step that a log has reached. */
export const loggedNotes = (log: readonly JournalEntry[]): SavedState =>
  Object.fromEntries(log.flatMap((entry) => (entry.kind === 'arrived' ? Object.entries(entry.notes) : [])));

export function changedNotes(saved: SavedState, log: readonly JournalEntry[]): SavedState {
  const logged = loggedNotes(log);
  return Object.fromEntries(Object.entries(saved).filter(([key, values]) => !isSame(values, logged[key])));
}

/** The last entry has all downtimes, so that a reader of `history show --json` need not add them up. */
export function downtimeFields(
  { saved, procedure }: Run,
  log: readonly JournalEntry[],
  isLast: boolean,
): Pick<JournalEntry, 'downtimes' | 'downtimesByHost'> {
  const logged = Map.groupBy(loggedDowntimes(log), ({ host }) => host);
  const current = hostAddresses(procedure.hosts).map(
    (id) => [id, isListOnHost(saved, id) ? (logged.get(id) ?? []) : currentDowntimes(saved, [id])] as const,
  );
  const changed = current.filter(([id, downtimes]) => !isSame(downtimes, logged.get(id) ?? []));
  if (isLast && changed.length + logged.size > 0)
    return { downtimes: current.flatMap(([, downtimes]) => downtimes) };
  return changed.length > 0 ? { downtimesByHost: Object.fromEntries(changed) } : {};
}
