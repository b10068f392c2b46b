import { StringDecoder } from 'node:string_decoder';
import type { ClientChannel } from 'ssh2';
import { MAX_COMMAND_BYTES } from '../base/limits.ts';
import { encodeLossless } from '../base/text/bytes.ts';
import type { ChangingShell, LiveChannel, RemoteShell, Sink } from '../ports.ts';
import { type Command, revealInput } from '../remote/command.ts';
import type { Exec } from './exec.ts';

/** Passes a command's output to a sink, no faster than the sink takes it, so that an image is never held in memory. */
const streamOutputTo = (channel: ClientChannel, into: Sink): void => {
  channel.on('data', (bytes: Buffer) => {
    channel.pause();
    void into(bytes).then((wantsMore) => {
      if (!wantsMore) channel.removeAllListeners('data').close();
      channel.resume();
    });
  });
};

/** Returns a function that writes to a command's standard input, and resolves with whether the command takes more. */
const inputSink = (channel: ClientChannel): Sink => {
  let acceptsInput = true;
  let settlePendingWrite = (_: boolean) => {};
  channel.once('close', () => {
    acceptsInput = false;
    settlePendingWrite(false);
  });
  return (bytes) =>
    new Promise((resolve) => {
      settlePendingWrite = resolve;
      if (acceptsInput) channel.write(bytes, (error) => resolve(!error));
      else resolve(false);
    });
};

/** Creates the shell for commands that only read. One that takes too long is killed. */
export const createShell = (exec: Exec): RemoteShell => ({
  read: (command, { maxBytes = MAX_COMMAND_BYTES, into } = {}) =>
    exec(command, {
      maxBytes,
      onTimeout: 'kill',
      takeOutput: into && ((channel) => streamOutputTo(channel, into)),
      onStart: (channel) => void channel.end(revealInput(command)),
    }),
});

/**
 * Creates the shell for commands that change a host. One that takes too long goes on: half a change may be worse than a
 * late one.
 */
export const createChangingShell = (exec: Exec): ChangingShell => ({
  change: (command, { maxBytes = MAX_COMMAND_BYTES, moreInput, onOutput } = {}) =>
    exec(command, {
      maxBytes,
      onTimeout: 'leave',
      onStart: (channel) => {
        if (onOutput) channel.on('data', (bytes: Buffer) => onOutput(String(bytes)));
        const input = encodeLossless(revealInput(command));
        if (moreInput === undefined) return void channel.end(input);
        channel.write(input);
        void moreInput(inputSink(channel)).then(() => channel.end());
      },
    }),
  open: (command, onLine) => openLiveChannel(exec, command, onLine),
});

/** The most characters of an output line that are kept. */
const maxLineLength = 64 * 1024;

/** Starts a command without a time limit, and passes each line of its output to `onLine`. */
const openLiveChannel = (
  exec: Exec,
  command: Command<'changes'>,
  onLine: (line: string) => void,
): LiveChannel => {
  const decoder = new StringDecoder('utf8');
  /** The output since the last newline. */
  let line = '';
  let channel: ClientChannel | null = null;
  /** What was written before the command started. */
  let bufferedInput = revealInput(command);
  let acceptsInput = true;

  const appendToLine = (text: string): void => {
    line = `${line}${text}`.slice(0, maxLineLength);
  };
  const ended = exec(command, {
    maxBytes: MAX_COMMAND_BYTES,
    onTimeout: 'none',
    onStart: (started) => {
      channel = started;
      if (bufferedInput !== '') started.write(bufferedInput);
      if (!acceptsInput) started.end();
    },
    takeOutput: (started) =>
      started.on('data', (bytes: Buffer) => {
        const [restOfLine = '', ...laterLines] = decoder.write(bytes).split('\n');
        appendToLine(restOfLine);
        for (const text of laterLines) {
          onLine(line);
          line = '';
          appendToLine(text);
        }
      }),
  }).then((outcome) => {
    acceptsInput = false;
    if (line !== '') onLine(line);
    return outcome;
  });

  return {
    write: (text) => {
      if (!acceptsInput) return;
      if (channel === null) bufferedInput += text;
      else channel.write(text);
    },
    end: () => {
      if (acceptsInput) channel?.end();
      acceptsInput = false;
    },
    ended,
  };
};
