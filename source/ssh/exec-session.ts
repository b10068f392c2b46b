import type { ClientChannel } from 'ssh2';
import type { ChannelError } from './channel-socket.ts';
import type { SshClient } from './ssh-client.ts';
import { execOptionsWithSendHook } from './ssh2-internals.ts';

/** How to feed and read the command of an SSH session. */
export type ExecSessionOptions = {
  /** How many bytes of standard output and standard error are kept, together. */
  readonly maxBytes: number;
  /** Called once when the command has started. Writes its standard input. */
  readonly onStart: (channel: ClientChannel) => void;
  /** Takes standard output. Then none of it is kept. */
  readonly takeOutput?: (channel: ClientChannel) => void;
  /** Called, maybe repeatedly, right before the command is sent. Until then nothing was run. */
  readonly onSend: () => void;
};

/** The way a session ended. With `no-session` and `forbidden` the server refused, and nothing was run. */
type SessionEnd = 'no-session' | 'forbidden' | 'closed';

/** A command that was started in an SSH session. */
export type ExecSession = {
  /** Returns how the command ended; null until the server has said so. What it started may still write output. */
  readonly exit: () => { kind: 'exited'; code: number } | { kind: 'killed'; signal: string } | null;
  /** Resolves when the session is over. */
  readonly ended: Promise<SessionEnd>;
  readonly stdout: () => string;
  readonly stderr: () => string;
  readonly kill: () => void;
};

const classifyExecError = (client: SshClient, error: Error): SessionEnd => {
  const isChannelRefused = typeof (error as ChannelError).reason === 'number';
  if (isChannelRefused) return 'no-session';
  return client.wasRefused() ? 'forbidden' : 'closed';
};

/** Runs a command line in a session of its own, without a terminal. */
export const startExecSession = (
  client: SshClient,
  line: string,
  { maxBytes, onStart, takeOutput, onSend }: ExecSessionOptions,
): ExecSession => {
  let exit: ReturnType<ExecSession['exit']> = null;
  let channel: ClientChannel | null = null;
  let isKilled = false;
  let bytesLeft = maxBytes;
  const output = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const keep = (stream: keyof typeof output) => (bytes: Buffer) => {
    if (bytesLeft > 0) output[stream].push(bytes.subarray(0, bytesLeft));
    bytesLeft -= bytes.length;
  };
  const kill = () => {
    isKilled = true;
    try {
      channel?.signal('TERM');
      channel?.close();
    } catch {
      // The channel closes already.
    }
  };
  const ended = new Promise<SessionEnd>((resolve) => {
    client.exec(line, execOptionsWithSendHook(onSend), (error, opened) => {
      if (error) return resolve(classifyExecError(client, error));
      channel = opened;
      opened.once('close', () => resolve('closed'));
      opened.on('error', () => {});
      opened.on('exit', (code: number | null, signal = 'unknown') => {
        exit = code === null ? { kind: 'killed', signal } : { kind: 'exited', code };
      });
      if (takeOutput) takeOutput(opened);
      else opened.on('data', keep('stdout'));
      opened.stderr.on('data', keep('stderr'));
      if (isKilled) kill();
      else onStart(opened);
    });
    // ssh2 throws if the connection was closed.
  }).catch(() => 'closed' as const);
  const text = (stream: keyof typeof output) => () => Buffer.concat(output[stream]).toString('utf8');
  // A NUL on standard error is only the sign of life of lock/fence.sh.
  const stderr = () => text('stderr')().replaceAll('\0', '');
  return { exit: () => exit, ended, stdout: text('stdout'), stderr, kill };
};
