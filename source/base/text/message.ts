// Sentences that keep their hosts, paths and commands as data.
// `render.ts` turns them into text, once, where they are shown or stored.

type HostPart = { readonly kind: 'host'; readonly address: string };

/** A piece of a message: literal text, which is never searched or rewritten, or a typed part. */
export type Part =
  | string
  | HostPart
  /** A file on the host whose address is `on`. */
  | { readonly kind: 'path'; readonly on: string; readonly path: string }
  /** A command of this program, without its name and the options that select the cluster. */
  | { readonly kind: 'command'; readonly words: readonly (string | HostPart)[]; readonly hasOwnLine?: true }
  /** A command to paste into a shell on a host. It has a line of its own, unless it `isInSentence`. */
  | { readonly kind: 'shell'; readonly line: string; readonly isInSentence?: true }
  /** Advice in words to run a change, such as `Sync the config`. */
  | { readonly kind: 'change'; readonly text: string };

/** A text for people: a plain string, or an object if it has typed parts. Compare two by `messageKey`, not `===`. */
export type Message = string | { readonly parts: readonly Part[] };

const isHost = (part: Part): part is HostPart => typeof part !== 'string' && part.kind === 'host';

export const partsOf = (message: Message): readonly Part[] =>
  typeof message === 'string' ? [message] : message.parts;

/** Neighbouring strings become one, so that equal messages have equal parts. */
function append(parts: Part[], message: Message): void {
  for (const part of partsOf(message)) {
    const last = parts.at(-1);
    if (typeof part === 'string' && typeof last === 'string') parts[parts.length - 1] = last + part;
    else if (part !== '') parts.push(part);
  }
}

function toMessage(parts: readonly Part[]): Message {
  const [first = ''] = parts;
  return parts.length <= 1 && typeof first === 'string' ? first : { parts };
}

export const joinMessages = (messages: readonly Message[], separator = ' '): Message => {
  const parts: Part[] = [];
  messages.forEach((message, at) => {
    if (at > 0) append(parts, separator);
    append(parts, message);
  });
  return toMessage(parts);
};

/** Builds a message from a template, as in msg`Weave on ${hostRef(id)} is stopped.` A missing value adds nothing. */
export const msg = (
  texts: TemplateStringsArray,
  ...values: readonly (Message | number | null | undefined)[]
): Message => {
  const parts: Part[] = [];
  for (let at = 0; at < texts.length; at++) {
    const value = values[at] ?? '';
    append(parts, texts[at] ?? '');
    append(parts, typeof value === 'number' ? String(value) : value);
  }
  return toMessage(parts);
};

/**
 * Refers to the host with this address, which the user sees by its name. To show the address itself, put it into the
 * message as a plain string.
 */
export const hostRef = (address: string | null | undefined) =>
  ({ parts: [{ kind: 'host', address: address ?? '' }] }) as const;

/** Refers to each of these hosts. A long list is not abbreviated. */
export const allHostRefs = (addresses: Iterable<string>, separator = ' '): Message =>
  joinMessages([...addresses].map(hostRef), separator);

/** Refers to a file on the host `on`. */
export const pathRef = (on: string, path: string): Message => ({ parts: [{ kind: 'path', on, path }] });

/** Advises a change in words, without its command. */
export const changeRef = (text: string): Message => ({ parts: [{ kind: 'change', text }] });

/** Refers to a command of this program, as in `consoleCommand('restart', hostRef(id))`. */
export const consoleCommand = (...given: readonly (string | ReturnType<typeof hostRef>)[]) => {
  const words = given.map((word) => (typeof word === 'string' ? word : word.parts[0]));
  return { parts: [{ kind: 'command', words }] } as const;
};

/** Refers to a complete shell command within a sentence. */
export const shellRef = (line: string): Message => ({ parts: [{ kind: 'shell', line, isInSentence: true }] });

/** A command that a person can paste: one of this program, or a string for a shell on a host. */
export type PastedCommand = string | ReturnType<typeof consoleCommand>;

/** Gives each command a line of its own. */
export const commandLines = (commands: readonly PastedCommand[]): Message => ({
  parts: commands.map((command) =>
    typeof command === 'string'
      ? { kind: 'shell', line: command }
      : { ...command.parts[0], hasOwnLine: true },
  ),
});

export const hasPart = (message: Message, ...kinds: readonly Exclude<Part, string>['kind'][]): boolean =>
  partsOf(message).some((part) => typeof part !== 'string' && kinds.includes(part.kind));

/**
 * Returns a string that is equal for messages with equal parts. The address `except` is left out, so that the same
 * message about two hosts can get the same key.
 */
export const messageKey = (
  message: Message | readonly Message[] | null | undefined,
  except?: string,
): string =>
  JSON.stringify(message ?? null, (field, value) => {
    const holdsHostAddress = field === 'address' || field === 'on';
    return holdsHostAddress && value === except ? '' : value;
  });

export const uniqueMessages = (messages: readonly Message[]): readonly Message[] => [
  ...new Map(messages.map((message) => [messageKey(message), message])).values(),
];

/** Returns the addresses of the hosts that a message names outside of commands. */
export const hostsIn = (message: Message): readonly string[] =>
  partsOf(message).flatMap((part) => (isHost(part) ? part.address : []));

/** Returns the message with `other` in the place of a host, except in commands. */
export const replaceHost = (message: Message, address: string, other: Message): Message => ({
  parts: partsOf(message).flatMap((part) =>
    isHost(part) && part.address === address ? partsOf(other) : part,
  ),
});
