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
};

/** A line of a rendered message. A command must not be wrapped between words, so that it can be pasted. */
export type TextLine = { readonly text: string; readonly isCommand?: boolean };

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

/** Renders a message as its sentences and the commands that have a line of their own. */
export const renderLines = (message: Message, names: Names = {}): readonly TextLine[] => {
  const lines: TextLine[] = [];
  for (const part of withListsWritten(partsOf(message), names)) {
    const text = renderPart(part, names);
    const isCommand = typeof part !== 'string' && (part.kind === 'shell' || 'hasOwnLine' in part);
    const last = lines.at(-1);
    if (isCommand || last === undefined || last.isCommand) lines.push({ text, isCommand });
    else lines[lines.length - 1] = { ...last, text: last.text + text };
  }
  return lines;
};

/** Renders a message as one line. Without `names`, hosts keep their addresses, as in logs. */
export const render = (message: Message, names: Names = {}): string =>
  renderLines(message, names)
    .map(({ text, isCommand }, at, lines) => {
      if (at === 0) return text;
      const followsCommand = lines[at - 1]?.isCommand;
      return isCommand && followsCommand ? `; ${text}` : ` ${text}`;
    })
    .join('');

/** Formats a line for plain output, in which a command is indented. */
export const formatLine = ({ text, isCommand }: TextLine): string => (isCommand ? `  ${text}` : text);
