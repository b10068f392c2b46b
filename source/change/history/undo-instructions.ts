import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { mergeUndos, type Undo } from '../steps/undo.ts';
import type { LogReader } from './log-reader.ts';
import { readLoggedUndo } from './logged-text.ts';
import { finalClosedEntry, foreignHandovers, type Log } from './sessions.ts';

// Reads from the log of a change how a person could undo it.

/**
 * Returns how to undo the commands in a log. Each command is logged with its undo, in an `intent` entry, before it is
 * sent. The undo is left out if a later entry of the same step shows that the command changed nothing.
 */
export function loggedUndos(log: Log, reader: LogReader): readonly Message[] {
  type SentUndo = Undo & { readonly on: HostAddress };
  const sent = new Set<SentUndo>();
  const latestUndoByStep = new Map<string, SentUndo>();
  for (const entry of log) {
    const startsStep = entry.kind === 'arrived';
    if (startsStep) latestUndoByStep.clear();

    if (entry.kind === 'intent' && entry.undo !== undefined) {
      const undo = { on: entry.on, ...reader.undo(entry) };
      latestUndoByStep.set(entry.step, undo);
      sent.add(undo);
    }

    const failedWithoutEffect = entry.kind === 'not-verified' && entry.changed === 'no';
    const wasNeverSent = entry.kind === 'outcome' && entry.how === 'unsent';
    if (failedWithoutEffect || wasNeverSent) {
      const needlessUndo = latestUndoByStep.get(entry.step);
      if (needlessUndo) sent.delete(needlessUndo);
    }
  }
  return mergeUndos([...sent]);
}

const PARTIAL_UNDO = 'Not offered: the first steps are in another log. Undoing only these may do harm.';

/**
 * Chooses the undo instructions to show. The `closed` entry may have instructions for the whole change. Otherwise the
 * undos of the single commands are shown, unless some commands are in another machine's log.
 */
export function chooseUndo(log: Log, reader: LogReader, commandUndos: readonly Message[]) {
  const closed = finalClosedEntry(log);
  const isLogPartial = foreignHandovers(log).some(
    ({ done, mayHaveRun }) => done.length + mayHaveRun.length > 0,
  );
  if (isLogPartial && closed?.undo === undefined) return { texts: [PARTIAL_UNDO], canBeUndone: false };
  const texts = closed?.undo === undefined ? commandUndos : reader.messages(closed, 'undo');
  const canBeUndone = texts.some((text) => readLoggedUndo(reader.names, render(text)).kind === 'manual');
  return { texts, canBeUndone };
}
