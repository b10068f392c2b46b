import { type Message, partsOf } from '../base/text/message.ts';
import type { JournalEntry } from './entry.ts';

/** The fields of log entries that hold messages. */
export type MessageField =
  | 'title'
  | 'because'
  | 'why'
  | 'reason'
  | 'problem'
  | 'remaining'
  | 'next'
  | 'remember'
  | 'ended'
  | 'undo';

/** Returns the `parts` of a log entry whose fields have these messages. */
export const entryParts = (
  fields: Partial<Record<MessageField, Message | readonly Message[] | null>>,
): JournalEntry['parts'] => {
  const parts: JournalEntry['parts'] = {};
  for (const [field, given] of Object.entries(fields)) {
    if (given == null) continue;
    const messages = [given].flat();
    parts[field] = messages.map(partsOf);
  }
  return parts;
};
