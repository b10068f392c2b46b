import { type Message, type Part, partsOf } from './message.ts';

/** How the parts of a message are written for a reader. What is missing stays as it is in the part. */
export type Names = {
  readonly host?: (address: string) => string;
  /** Writes a list of several hosts. By default each is named. */
  readonly hosts?: (addresses: readonly string[]) => string;
  /** Returns the word by which a command finds this host and no other. */
  readonly argument?: (address: string) => string;
  readonly path?: (on: string, path: string) => string;
  /** The options that select the cluster, such as `--cluster prod`. */
  readonly clusterOptions?: string;
  /**
   * Whether the text is shown to a person, who may paste its commands. The punctuation after them is then left out.
   * Stored texts keep it, since programs read them as sentences.
   */
  readonly isShown?: boolean;
};

/** The place of a command in a text. It `endsLine` if a line break has to do the work of its punctuation. */
type CommandRange = { readonly start: number; readonly end: number; readonly endsLine: boolean };

/** Rendered sentences, with the places of the commands that wrapping must keep whole. */
export type Prose = { readonly text: string; readonly commands?: readonly CommandRange[] };

/** A line of a rendered message. A command must not be wrapped between words, so that it can be pasted. */
export type TextLine = Prose & { readonly isCommand?: boolean };

const renderPart = (part: Part, { host, argument, path, clusterOptions }: Names): string => {
  if (typeof part === 'string') return part;
  switch (part.kind) {
    case 'host':
      return host?.(part.address) ?? part.address;
    case 'path':
      return path?.(part.on, part.path) ?? part.path;
    case 'shell':
      return part.line;
    case 'change':
      return part.text;
    case 'command': {
      const words = part.words.map((word) => renderPart(word, { host: argument }));
      // A command may name its own way into the cluster.
      if (clusterOptions && !part.words.includes('--peers')) words.push(clusterOptions);
      return ['weave-console', ...words].join(' ');
    }
  }
};

const addressOf = (part: Part | undefined) =>
  typeof part === 'object' && part.kind === 'host' ? part.address : undefined;

/** Returns the parts with each list of hosts as text. A list is hosts with only a space between them. */
const withListsWritten = (parts: readonly Part[], { hosts }: Names): readonly Part[] => {
  if (hosts === undefined) return parts;
  const listContinues = (at: number) => parts[at + 1] === ' ' && addressOf(parts[at + 2]) !== undefined;
  const written: Part[] = [];
  let list: string[] = [];
  for (const [at, part] of parts.entries()) {
    const address = addressOf(part);
    if (address === undefined) {
      // Inside a list, this part is the space between two hosts, and is dropped.
      if (list.length === 0) written.push(part);
      continue;
    }
    list.push(address);
    if (listContinues(at)) continue;
    written.push(list.length > 1 ? hosts(list) : part);
    list = [];
  }
  return written;
};

/** Returns prose without its first `count` characters, which hold no command. */
export const dropStart = (prose: Prose, count: number): Prose => ({
  text: prose.text.slice(count),
  commands: movedCommands(prose, -count),
});

const movedCommands = ({ commands = [] }: Prose, by: number): readonly CommandRange[] =>
  commands.map(({ start, end, endsLine }) => ({ start: start + by, end: end + by, endsLine }));

export const appendProse = (first: Prose, second: Prose): Prose => {
  const text = first.text + second.text;
  if (!second.commands) return { ...first, text };
  return {
    ...first,
    text,
    commands: [...(first.commands ?? []), ...movedCommands(second, first.text.length)],
  };
};

const asCommand = (text: string, endsLine: boolean): Prose => ({
  text,
  commands: [{ start: 0, end: text.length, endsLine }],
});

const isCommandPart = (part: Part | undefined) =>
  typeof part === 'object' && (part.kind === 'command' || part.kind === 'shell');

const hasOwnLine = (part: Part): boolean =>
  typeof part === 'object' && (part.kind === 'shell' ? !part.isInSentence : 'hasOwnLine' in part);

const startsWithPunctuation = (part: Part | undefined): boolean =>
  typeof part === 'string' && /^[.,;:](?:\s|$)/.test(part);

/** Marks the text of the part `at` if it is a command, and drops its punctuation if it follows one. */
const showPart = (text: string, parts: readonly Part[], at: number): Prose => {
  if (isCommandPart(parts[at])) return asCommand(text, startsWithPunctuation(parts[at + 1]));
  if (!isCommandPart(parts[at - 1]) || !startsWithPunctuation(parts[at])) return { text };
  // Where the text stays on one line, a second space shows the end of the command.
  return { text: text.length > 1 ? ` ${text.slice(1)}` : '' };
};

/** Renders a message as its sentences and the commands that have a line of their own. */
export const renderLines = (message: Message, names: Names = {}): readonly TextLine[] => {
  const lines: TextLine[] = [];
  const parts = withListsWritten(partsOf(message), names);
  for (const [at, part] of parts.entries()) {
    const text = renderPart(part, names);
    const isCommand = hasOwnLine(part);
    const prose = names.isShown && !isCommand ? showPart(text, parts, at) : { text };
    const last = lines.at(-1);
    if (isCommand || last === undefined || last.isCommand) lines.push({ ...prose, isCommand });
    else lines[lines.length - 1] = appendProse(last, prose);
  }
  return lines;
};

/** Renders a message as one line that can be wrapped. */
export const renderProse = (message: Message, names: Names): Prose =>
  renderLines(message, names).reduce<Prose>(
    (before, line, at, lines) => {
      const separator = line.isCommand && lines[at - 1]?.isCommand ? '; ' : ' ';
      const start = at === 0 ? before : appendProse(before, { text: separator });
      return appendProse(start, line.isCommand ? asCommand(line.text, true) : line);
    },
    { text: '' },
  );

/** Renders a message as one line. Without `names`, hosts keep their addresses, as in logs. */
export const render = (message: Message, names: Names = {}): string =>
  typeof message === 'string' ? message : renderProse(message, names).text;

/** Formats a line for plain output, in which a command is indented. */
export const formatLine = ({ text, isCommand }: TextLine): string => (isCommand ? `  ${text}` : text);
