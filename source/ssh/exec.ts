import type { ClientChannel } from 'ssh2';
import { MAX_COMMAND_BYTES } from '../base/limits.ts';
import { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import {
  type Command,
  commandLine,
  endOfPassword,
  type Outcome,
  type SudoMode,
  sudoMarks,
  sudoModeFor,
} from '../remote/command.ts';
import { escapeForCsh } from '../remote/quote.ts';
import { cshProbe, explainAccountError, wantsPassword } from '../remote/shell-errors.ts';
import type { Connection } from './connection-types.ts';
import { type ExecOptions, LineRunner, type LineRunnerParts } from './line-runner.ts';
import type { Passwords } from './login/passwords.ts';
import type { Questions } from './login/questions.ts';
import { createProblem } from './ssh-problems.ts';
import { createSudo } from './sudo.ts';
import type { TimeLimits } from './time-limits.ts';

// Runs commands on one host, and handles two things that differ between accounts: a login shell of the csh family,
// which needs other quoting, and a sudo that wants a password. Start at `createExec`, at the end.

/** Runs a command on one host. Never rejects. */
export type Exec = (command: Command, options: ExecOptions) => Promise<Outcome>;

type ExecParts = LineRunnerParts & { readonly passwords: Passwords; readonly questions?: Questions };

/** Runs a short command line that finds out something about the account, such as its shell. */
const runProbe = (runner: LineRunner, name: string, line: string, input = ''): Promise<Outcome> =>
  runner.run({ name, timeout: 20_000 }, line, {
    maxBytes: MAX_COMMAND_BYTES,
    onTimeout: 'kill',
    onStart: (channel) => void channel.end(input),
  });

/** Creates the sender that turns commands into lines for the account's login shell, and runs them. */
const createSender = (runner: LineRunner, where: string, limits: TimeLimits) => {
  let isCsh: boolean | undefined;

  /** Finds out once whether the login shell is csh; undefined if the host didn't answer. */
  const detectCsh = async (): Promise<boolean | undefined> => {
    if (isCsh !== undefined) return isCsh;
    const outcome = await runProbe(runner, 'echo', cshProbe.line);
    if (outcome.kind === 'exited') isCsh = cshProbe.answer.test(outcome.stdout);
    return isCsh;
  };

  const send = async (
    command: Command,
    options: ExecOptions,
    mode: { readonly sudo: SudoMode },
  ): Promise<Outcome> => {
    let line: string;
    try {
      // `slowness` multiplies the time limits within the command's script. A read gets at least its host's factor.
      const slowness = Math.max(command.slowness ?? 1, command.effect === 'reads' ? limits.factor() : 1);
      line = commandLine({ ...command, slowness }, mode);
    } catch (error) {
      const text = `\`${command.name}\` can't be sent to ${where}: ${(error as Error).message}.`;
      return { kind: 'unsent', why: createProblem('protocol', text) };
    }
    if (isCsh) return runner.run(command, escapeForCsh(line), options);

    const outcome = await runner.run(command, line, options);
    // csh exits with 1 on a line that it can't parse, and runs none of it. Even so, only a read is sent again.
    // Reads are the commands that may be killed at their time limit.
    const isRead = options.onTimeout === 'kill';
    const mayBeCsh = isRead && outcome.kind === 'exited' && outcome.code === 1;
    if (mayBeCsh && (await detectCsh())) return send(command, options, mode);
    return outcome;
  };

  return { send, detectCsh };
};

/**
 * Creates the dialogue that gives sudo its password. It calls `writeInput` only once sudo has started the command,
 * because until then sudo would take each further line for another password.
 */
const createSudoDialogue = (password: Secret, writeInput: ExecOptions['onStart']) => {
  let stderr = '';
  // sudo runs with `sudoMarks.asks` as its prompt, and starts a wrapper that prints `sudoMarks.started`.
  const hasStarted = () => stderr.includes(sudoMarks.started);
  const promptCount = () => stderr.split(sudoMarks.asks).length - 1;

  const onStart = (channel: ClientChannel) => {
    channel.write(`${password.reveal()}\n`);
    channel.stderr.on('data', (piece: Buffer) => {
      if (hasStarted()) return;
      stderr = `${stderr.slice(-4000)}${piece}`;
      if (hasStarted()) {
        // The wrapper drops all input up to this line, in case sudo has left the password unread.
        channel.write(`${endOfPassword}\n`);
        writeInput(channel);
      } else if (promptCount() > 1) {
        // The password was wrong. The end of its input makes sudo give up.
        channel.end();
      }
    });
  };
  return { onStart, hasStarted };
};

/**
 * Creates the function that runs every command on one host, as root where the command needs that.
 * `retry` forgets a failed sudo or an expired password.
 */
export const createExec = (
  connection: Connection,
  peer: HostConfig,
  parts: ExecParts,
): Exec & { readonly retry: () => void } => {
  const { where } = connection;
  const { limits, passwords, questions } = parts;
  const runner = new LineRunner(connection, peer, parts);
  const { send, detectCsh } = createSender(runner, where, limits);
  const sudo = createSudo({
    where,
    passwords,
    questions,
    run: (line, input) => runProbe(runner, 'sudo', line, input),
  });
  // false: no sudo. true: `sudo -n`. 'password': sudo gets a password.
  let sudoMode = sudoModeFor(peer);

  /**
   * Whether to ask for the password after `sudo -n` has failed for lack of one. Only a command that reads is sent
   * again.
   */
  const shouldAskForPassword = ({ effect, privileged }: Command, outcome: Outcome): boolean => {
    if (sudoMode === false || !questions?.isSudoAllowed()) return false;
    if (effect !== 'reads' || privileged !== true) return false;
    return outcome.kind === 'exited' && outcome.code === 1 && wantsPassword(outcome.stderr);
  };

  const sendWithPassword = async (
    command: Command,
    options: ExecOptions,
    password: Secret,
  ): Promise<Outcome> => {
    // `send` then knows how to quote the line, and needn't repeat it with the password.
    await detectCsh();
    const { onStart, hasStarted } = createSudoDialogue(password, options.onStart);
    const outcome = await send(command, { ...options, onStart }, { sudo: 'password' });
    if (outcome.kind !== 'exited') return outcome;
    if (hasStarted()) return { ...outcome, stderr: outcome.stderr.split(sudoMarks.started).at(-1) ?? '' };
    // If sudo refused for another reason, such as a rule in sudoers, the password is not to blame.
    if (explainAccountError(outcome.stderr) !== null) return outcome;

    sudo.refused(password);
    const text = `sudo on ${where} does not take the password any more. Nothing was run.`;
    return { kind: 'unsent', why: createProblem('no-shell', text) };
  };

  const exec: Exec = async (command, options) => {
    if (sudoMode !== 'password' || !command.privileged) {
      const outcome = await send(command, options, { sudo: sudoMode });
      if (!shouldAskForPassword(command, outcome)) return outcome;
      sudoMode = 'password';
    }
    const access = await sudo.access();
    // `free`: sudo needs no password.
    if (access === 'free') return send(command, options, { sudo: true });
    if (access instanceof Secret) return sendWithPassword(command, options, access);
    // Otherwise `access` is the problem that keeps us from using sudo.
    if (command.privileged === 'if-possible') return send(command, options, { sudo: false });
    return { kind: 'unsent', why: access };
  };

  const retry = () => {
    sudo.retry();
    runner.dropExpiredConnection();
  };
  return Object.assign(exec, { retry });
};
