import { migrateKind } from '../host/migrate-kind.ts';
import type { JournalEntry } from './entry.ts';

// Converts the entries of old logs where they are read. It only adds fields and renames kinds of changes.

type Log = readonly JournalEntry[];

/**
 * Captures NAME and ADDRESS in the title of a change, which has one of these forms:
 * - `Replace h5 (10.0.0.15) with NAME (ADDRESS)`
 * - `VERB NAME (ADDRESS)`
 * - `VERB dead peer NAME (ADDRESS)`
 * - `VERB weave on NAME (ADDRESS)`
 */
const TITLE = /^(?:.*\) with|\S+(?: dead peer| weave on)?) (.+) \(([^)]+)\)$/;

/** Early logs of format 2 name a host only at the end of their title. */
function namesInTitle(title = ''): Pick<JournalEntry, 'names'> {
  const [, name, address] = TITLE.exec(title) ?? [];
  return name === undefined || address === undefined ? {} : { names: { [address]: name } };
}

/** Whether a new change had done nothing yet. Early logs don't say that a pause has released its lock. */
const isUnstarted = (log: Log): boolean =>
  log.find((entry) => entry.kind === 'opened')?.how === 'new' &&
  !log.some(({ kind }) => kind === 'intent' || kind === 'said');

export function migrateLog(log: Log): Log {
  const hasNames = log.some(({ names, parts }) => names || parts);
  return log.map((entry) => {
    if (entry.kind === 'opened') return { ...entry, procedure: migrateKind(entry.procedure) };
    if (entry.kind !== 'closed') return entry;
    const isReleased = entry.how === 'paused' && entry.resume === undefined && isUnstarted(log);
    return { ...(!hasNames && namesInTitle(entry.title)), ...(isReleased && { released: true }), ...entry };
  });
}
