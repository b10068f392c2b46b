import { joinMessages, type Message, type Part } from '../../base/text/message.ts';
import { render, renderLines } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { LoggedDowntime, LoggedJointOutage, LoggedOutage } from '../../journal/outage.ts';
import type { MessageField } from '../../journal/parts.ts';
import type { Undo } from '../steps/undo.ts';
import { type LoggedNames, readLoggedText, readLoggedUndo } from './logged-text.ts';
import { isPlainName } from './plain-name.ts';

// Turns the entries in the log of a change into text for people. A `Message` is a list of parts: plain text, and
// references to hosts, files and commands. A log stores hosts by address, and they are shown by name.

type EntryWithTexts = Pick<JournalEntry, 'kind' | 'parts'> &
  Partial<Record<MessageField, string | readonly string[]>>;

/**
 * Makes a message of stored parts. A reference to a file on a host becomes just its path, so that messages about
 * the same path on different hosts are equal.
 */
const toMessage = (parts: readonly Part[]): Message =>
  joinMessages(
    parts.map((part) => (typeof part !== 'string' && part.kind === 'path' ? part.path : { parts: [part] })),
    '',
  );

/** Returns the name of each host that a log names. */
export const loggedHostNames = (log: readonly JournalEntry[]): LoggedNames =>
  new Map(log.flatMap(({ names = {} }) => Object.entries(names)));

/** Returns the downtimes of applications as the log last knew them. */
export function loggedDowntimes(log: readonly JournalEntry[]): readonly LoggedDowntime[] {
  const lastWhole = log.findLastIndex(({ downtimes }) => downtimes !== undefined);
  const byHost = new Map<HostAddress, readonly LoggedDowntime[]>([
    ...Map.groupBy(log[lastWhole]?.downtimes ?? [], ({ host }) => host),
    ...log.slice(lastWhole + 1).flatMap(({ downtimesByHost = {} }) => Object.entries(downtimesByHost)),
  ]);
  return [...byHost.values()].flat();
}

/** Returns the outages of a change as its log last knew them. */
export const loggedOutages = (log: readonly JournalEntry[]): readonly LoggedOutage[] =>
  log.findLast(({ outages }) => outages !== undefined)?.outages ?? [];

export const loggedJointOutages = (log: readonly JournalEntry[]): readonly LoggedJointOutage[] =>
  log.flatMap((entry) => (entry.kind === 'closed' && entry.jointOutages) || []);

/** Returns the functions that read the messages of a log, and that write them with the names of its hosts. */
export const createLogReader = (log: readonly JournalEntry[]) => {
  const names = loggedHostNames(log);
  const hostName = (id: HostAddress) => names.get(id) ?? id;
  // In a command, a name is used only if it is safe to paste, and means only one host.
  const hostInCommand = (id: HostAddress) => (isPlainName(names, names.get(id)) ? hostName(id) : id);
  const naming = { host: hostName, argument: hostInCommand, isShown: true };

  /** Returns the messages in a field of an entry. Without stored parts, its plain text is parsed. */
  const messages = (entry: EntryWithTexts, field: MessageField): readonly Message[] => {
    const stored = entry.parts?.[field];
    if (stored) return stored.map(toMessage);
    const value = entry[field] ?? [];
    const texts = typeof value === 'string' ? [value] : value;
    return texts.map((text) => readLoggedText(names, text));
  };
  const say = (message: Message) => render(message, naming);
  return {
    names,
    host: hostName,
    messages,
    /** Renders a message as text. */
    say,
    lines: (all: readonly Message[]) => all.flatMap((message) => renderLines(message, naming)),
    /** Returns a field as one line for people. */
    text: (entry: EntryWithTexts, field: MessageField) => say(joinMessages(messages(entry, field))),
    /** Returns how to undo the command that an `intent` entry announces. */
    undo: (intent: Extract<JournalEntry, { kind: 'intent' }>): Undo => ({
      kind: intent.undoKind ?? readLoggedUndo(names, intent.undo ?? '').kind,
      text: joinMessages(messages(intent, 'undo')),
    }),
  };
};

export type LogReader = ReturnType<typeof createLogReader>;
