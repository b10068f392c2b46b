import type { ClientChannel } from 'ssh2';
import { MAX_COMMAND_BYTES } from '../base/limits.ts';
import { clean, cleanLines } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { RetryOptions } from '../ports.ts';
import { type Command, commandLine, type Outcome, sudoModeFor } from '../remote/command.ts';
import { fitsPacket, lineOnInput, readerLine } from '../remote/line-on-input.ts';
import { escapeForCsh } from '../remote/quote.ts';
import { cshProbe, explainAccountError, wantsPassword } from '../remote/shell-errors.ts';
import { sudoInput, sudoLine, sudoMarks } from '../remote/sudo.ts';
import type { Connection } from './connection-types.ts';
import { type ExecOptions, LineRunner, type LineRunnerParts } from './line-runner.ts';
import type { Passwords } from './login/passwords.ts';
import type { Questions } from './login/questions.ts';
import { createProblem } from './ssh-problems.ts';
import { createSudo } from './sudo.ts';
import { createPasswordCheck } from './sudo-check.ts';
import { createSudoRights, type SudoRights } from './sudo-rights.ts';
import type { TimeLimits } from './time-limits.ts';

// Runs commands on one host, and handles two things that differ between accounts: a login shell of the csh family,
// which needs other quoting, and a sudo that wants a password. Start at `createExec`, at the end.

/** Runs a command on one host. Never rejects. */
export type Exec = (command: Command, options: ExecOptions) => Promise<Outcome>;

type ExecParts = LineRunnerParts & { readonly passwords: Passwords; readonly questions?: Questions };

/** How a command ended and, if it ran by sudo, whether sudo has let it start. */
type Sent = { readonly outcome: Outcome; readonly hasStarted?: boolean };

/** Runs a short command line that finds out something about the account, such as its shell. */
const runProbe = (runner: LineRunner, line: string): Promise<Outcome> =>
  runner.run({ timeout: 20_000 }, line, {
    maxBytes: MAX_COMMAND_BYTES,
    onTimeout: 'kill',
    onStart: (channel) => void channel.end(),
  });

/** Creates the sender that turns commands into lines for the account's login shell, and runs them. */
const createSender = (runner: LineRunner, where: string, limits: TimeLimits) => {
  let isCsh: boolean | undefined;

  /** Finds out once whether the login shell is csh; undefined if the host didn't answer. */
  const detectCsh = async (): Promise<boolean | undefined> => {
    if (isCsh !== undefined) return isCsh;
    const outcome = await runProbe(runner, cshProbe.line);
    if (outcome.kind === 'exited') isCsh = cshProbe.answer.test(outcome.stdout);
    return isCsh;
  };

  const sendToLoginShell = async (command: Command, line: string, options: ExecOptions): Promise<Outcome> => {
    if (isCsh) return runner.run(command, escapeForCsh(line), options);
    const outcome = await runner.run(command, line, options);
    // csh exits with 1 on a line that it can't parse, and runs none of it. Even so, only a read is sent again.
    // Reads are the commands that may be killed at their time limit.
    const isRead = options.onTimeout === 'kill';
    const mayBeCsh = isRead && outcome.kind === 'exited' && outcome.code === 1;
    return mayBeCsh && (await detectCsh()) ? sendToLoginShell(command, line, options) : outcome;
  };

  /** sudo's line needs no other quoting for csh. `input` has the command. */
  const sendBySudo = async (
    command: Command,
    input: string,
    options: ExecOptions,
    password: Secret | null,
  ): Promise<Sent> => {
    const { onStart, hasStarted } = createSudoDialogue(password, (channel) => {
      channel.write(input);
      options.onStart(channel);
    });
    const outcome = await runner.run(command, sudoLine(command, password !== null), { ...options, onStart });
    if ('why' in outcome) return { outcome };
    const stderr = outcome.stderr.split(sudoMarks.started).at(-1) ?? '';
    return { outcome: { ...outcome, stderr }, hasStarted: hasStarted() };
  };

  /** `bySudo` is true for `sudo -n`, or sudo's password. */
  const send = async (given: Command, options: ExecOptions, bySudo: boolean | Secret): Promise<Sent> => {
    // `slowness` multiplies the time limits within the command's script. A read gets at least its host's factor.
    const command = {
      ...given,
      slowness: Math.max(given.slowness ?? 1, given.effect === 'reads' ? limits.factor() : 1),
    };
    const password = bySudo instanceof Secret ? bySudo : null;
    let line: string;
    try {
      line = bySudo ? sudoInput(command, password !== null) : commandLine(command, { sudo: false });
    } catch (error) {
      const text = `The command can't be sent to ${where}: ${(error as Error).message}.`;
      return { outcome: { kind: 'unsent', why: createProblem('protocol', text) } };
    }
    if (bySudo) return sendBySudo(command, line, options, password);
    if (fitsPacket(line)) return { outcome: await sendToLoginShell(command, line, options) };
    const onStart = (channel: ClientChannel) => {
      channel.write(lineOnInput(command));
      options.onStart(channel);
    };
    return { outcome: await runner.run(command, readerLine(command), { ...options, onStart }) };
  };

  return send;
};

/**
 * Creates the dialogue with sudo. With a password, it calls `writeInput` only once sudo has started the command,
 * because until then sudo would take each further line for another password.
 */
const createSudoDialogue = (password: Secret | null, writeInput: ExecOptions['onStart']) => {
  let stderr = '';
  const hasStarted = () => stderr.includes(sudoMarks.started);
  const promptCount = () => stderr.split(sudoMarks.asks).length - 1;

  const onStart = (channel: ClientChannel) => {
    if (password === null) writeInput(channel);
    else channel.write(`${password.reveal()}\n`);
    channel.stderr.on('data', (piece: Buffer) => {
      if (hasStarted()) return;
      stderr = `${stderr.slice(-4000)}${piece}`;
      if (password === null) return;
      if (hasStarted()) writeInput(channel);
      // The password was wrong. The end of its input makes sudo give up.
      else if (promptCount() > 1) channel.end();
    });
  };
  return { onStart, hasStarted };
};

/**
 * Creates the function that runs every command on one host, as root where the command needs that.
 * `retry` forgets a failed question for sudo's password, and an expired password. Only a person's retry forgets a refusal.
 */
export const createExec = (
  connection: Connection,
  peer: HostConfig,
  parts: ExecParts,
): Exec & { readonly retry: (options?: RetryOptions) => void } => {
  const { where } = connection;
  const { clock, limits, passwords, questions } = parts;
  const runner = new LineRunner(connection, peer, parts);
  const send = createSender(runner, where, limits);
  const run = (line: string) => runProbe(runner, line);
  const configuredMode = sudoModeFor(peer);
  const rights = createSudoRights({ run, clock, expectsPassword: configuredMode === 'password' });
  const check = createPasswordCheck(runner, limits);
  const sudo = createSudo({ where, passwords, questions, check, rights: rights.get });
  // false: no sudo. true: `sudo -n`. 'password': sudo gets a password.
  let sudoMode = configuredMode;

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
    const { outcome, hasStarted } = await send(command, options, password);
    if (outcome.kind !== 'exited' || hasStarted) return outcome;
    // If sudo refused for another reason, such as a rule in sudoers, the password is not to blame.
    if (explainAccountError(outcome.stderr) !== null) return outcome;

    sudo.refused(password);
    const text = `sudo on ${where} does not take the password any more. Nothing was run.`;
    return { kind: 'unsent', why: createProblem('no-shell', text) };
  };

  /** Runs a command as the account itself. A script that would try sudo is told if that is `known` to be refused. */
  const sendAsAccount = async (
    command: Command,
    options: ExecOptions,
    known?: SudoRights,
  ): Promise<Outcome> => {
    if (known?.kind !== 'refused' || !command.usesSudo) return (await send(command, options, false)).outcome;
    // The list tells whether a password would help. It may cost a failed login, so a person is rather asked for one.
    const needsList =
      command.usesSudo === 'explains' && wantsPassword(known.outcome.stderr) && !questions?.isSudoAllowed();
    const allowed = needsList ? await rights.list() : '';
    const variables = {
      ...command.variables,
      sudo_said: clean(known.outcome.stderr.trim(), 300) || 'sudo failed',
      sudo_allows: cleanLines(allowed.trim(), 40, 400).join('\n'),
    };
    return (await send({ ...command, variables }, options, false)).outcome;
  };

  /** Runs a command by `sudo -n`, unless that is known to be refused. It then ends as that refusal did. */
  const sendWithoutPassword = async (command: Command, options: ExecOptions): Promise<Outcome> => {
    let known = await rights.get();
    // Only the question was sent.
    if (known.kind === 'unknown' && 'why' in known.outcome) return { kind: 'unsent', why: known.outcome.why };
    if (known.kind === 'free' || known.kind === 'unknown') {
      const { outcome, hasStarted } = await send(command, options, true);
      if (hasStarted) rights.noteStart();
      if (hasStarted || outcome.kind !== 'exited' || outcome.code === 0) return outcome;
      known = rights.noteFailure(outcome);
    }
    return command.privileged === 'if-possible' ? sendAsAccount(command, options, known) : known.outcome;
  };

  const exec: Exec = async (command, options) => {
    const withoutRoot = async () => {
      const triesSudo = command.usesSudo && configuredMode === true;
      return sendAsAccount(command, options, triesSudo ? await rights.get() : undefined);
    };
    if (sudoMode === false || !command.privileged) return withoutRoot();
    if (sudoMode === true) {
      const outcome = await sendWithoutPassword(command, options);
      if (!shouldAskForPassword(command, outcome)) return outcome;
      sudoMode = 'password';
    }
    const access = await sudo.access();
    if (access === 'free') {
      sudoMode = configuredMode;
      return sendWithoutPassword(command, options);
    }
    if (access instanceof Secret) return sendWithPassword(command, options, access);
    // Otherwise `access` is the problem that keeps us from using sudo.
    return command.privileged === 'if-possible' ? withoutRoot() : { kind: 'unsent', why: access };
  };

  const retry = ({ isManual }: RetryOptions = {}) => {
    // Where a password works, a try without one would only be another failed login.
    if (isManual && !sudo.hasPassword()) {
      rights.retry();
      sudo.retry();
    }
    runner.dropExpiredConnection();
  };
  return Object.assign(exec, { retry });
};
