import { joinMessages, type Message, type Part } from '../../base/text/message.ts';
import { render, renderLines } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { MessageField } from '../../journal/parts.ts';
import type { Undo } from '../steps/undo.ts';
import { type LoggedNames, nameInTitle, readLoggedText, readLoggedUndo } from './logged-text.ts';
import { isPlainName } from './plain-name.ts';

type EntryWithTexts = Pick<JournalEntry, 'kind' | 'parts'> &
  Partial<Record<MessageField, string | readonly string[]>>;

/** Makes a message of stored parts. A stored path is final, and as plain text it is equal on all hosts that have it. */
const toMessage = (parts: readonly Part[]): Message =>
  joinMessages(
    parts.map((part) => (typeof part !== 'string' && part.kind === 'path' ? part.path : { parts: [part] })),
    '',
  );

/** Returns the name of each host that a log names. Only a log without any names is searched for one in its title. */
export const loggedHostNames = (log: readonly JournalEntry[]): LoggedNames => {
  const stored = log.flatMap(({ names = {} }) => Object.entries(names));
  if (stored.length > 0) return new Map(stored);
  return new Map(log.flatMap((entry) => (entry.kind === 'closed' ? nameInTitle(entry.title) : [])));
};

/** Returns the functions that read the messages of a log, and that write them with the names of its hosts. */
export const createLogReader = (log: readonly JournalEntry[]) => {
  const names = loggedHostNames(log);
  const host = (id: HostAddress) => names.get(id) ?? id;
  const argument = (id: HostAddress) => (isPlainName(names, names.get(id)) ? host(id) : id);
  /**
   * Returns the messages in a field: as they are stored, or else as they are found in the text of an earlier
   * release.
   */
  const messages = (entry: EntryWithTexts, field: MessageField): readonly Message[] => {
    const stored = entry.parts?.[field];
    if (stored) return stored.map(toMessage);
    const value = entry[field] ?? [];
    const texts = typeof value === 'string' ? [value] : value;
    return texts.map((text) => readLoggedText(names, text));
  };
  const say = (message: Message) => render(message, { host, argument });
  return {
    names,
    host,
    messages,
    say,
    lines: (all: readonly Message[]) => all.flatMap((message) => renderLines(message, { host, argument })),
    /** Returns a field as one line for people. */
    text: (entry: EntryWithTexts, field: MessageField) => say(joinMessages(messages(entry, field))),
    undo: (intent: Extract<JournalEntry, { kind: 'intent' }>): Undo => ({
      kind: intent.undoKind ?? readLoggedUndo(names, intent.undo ?? '').kind,
      text: joinMessages(messages(intent, 'undo')),
    }),
  };
};

/** Reads the messages of one log. */
export type LogReader = ReturnType<typeof createLogReader>;
