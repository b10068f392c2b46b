import type { ClientChannel } from 'ssh2';
import { MAX_COMMAND_BYTES } from '../base/limits.ts';
import { Secret } from '../base/text/secret.ts';
import type { Clock } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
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
import { cshProbe, explainAccountError, isPasswordExpired, wantsPassword } from '../remote/shell-errors.ts';
import type { Connection } from './connection-types.ts';
import { type ExecSessionOptions, startExecSession } from './exec-session.ts';
import type { Passwords } from './login/passwords.ts';
import type { Questions } from './login/questions.ts';
import { createProblem, markAnswered, passwordExpiredProblem } from './ssh-problems.ts';
import { createSudo } from './sudo.ts';
import type { TimeLimits } from './time-limits.ts';

/** How to feed, read and time out one command. */
type ExecOptions = Omit<ExecSessionOptions, 'onSend'> & {
  /** At the time limit of the command: `kill` it, or `leave` it running. `none`: there is no limit. */
  readonly onTimeout: 'kill' | 'leave' | 'none';
};

/** Runs a command on one host. Never rejects. */
export type Exec = (command: Command, options: ExecOptions) => Promise<Outcome>;

type ExecParts = {
  readonly clock: Clock;
  /** A second connection to the host, for when it opens no further session on the first one (MaxSessions). */
  readonly spare: Connection;
  readonly limits: TimeLimits;
  readonly passwords: Passwords;
  readonly questions?: Questions;
};

/** How often to ask for a session again, and how long, in ms. */
const sessionRetryEvery = 200;
const sessionRetryFor = 3_000;

type Limit = Pick<Command, 'name' | 'timeout' | 'measuresHost'>;

/**
 * Creates the function that runs every command on one host. It deals with sudo, csh and MaxSessions, and tells commands
 * that were never sent from those whose result is lost. `retry` forgets a failed sudo or an expired password.
 */
export const createExec = (
  connection: Connection,
  peer: HostConfig,
  { clock, spare, limits, passwords, questions }: ExecParts,
): Exec & { readonly retry: () => void } => {
  const { where } = connection;
  let usualSudo = sudoModeFor(peer);
  let sessions = 0;
  /** Whether the host has opened a session before. If it then refuses one, too many are open. */
  let hasShell = false;
  let isCsh: boolean | undefined;
  /** Drops a connection that began with an expired password, since sshd goes on to refuse commands on it. */
  let dropExpired = () => {};

  /**
   * Marks a broken connection through a jump host as `unasked`: only the next login tells which of the two hosts is down.
   */
  const behindJump = (why: ConnectionProblem): ConnectionProblem =>
    peer.jump.length > 0 && !why.answered && (why.kind === 'closed' || why.kind === 'timeout')
      ? { ...why, unasked: true }
      : why;

  const run = async (command: Limit, line: string, options: ExecOptions): Promise<Outcome> => {
    const login = await connection.open();
    if (login.kind === 'problem') return { kind: 'unsent', why: login.why };
    let { client } = login;
    let via = connection;
    const began = clock.now();
    const name = `\`${command.name}\``;
    const inTime = () => `within ${Math.round((command.timeout * limits.factor()) / 100) / 10} s`;
    const unsent = (kind: 'no-shell' | 'closed' | 'timeout', text: string): Outcome => ({
      kind: 'unsent',
      why: behindJump(createProblem(kind, text)),
    });
    let cancelTimeout = () => {};
    const timeout = new Promise<'timeout'>((resolve) => {
      if (options.onTimeout === 'none') return;
      cancelTimeout = limits.after(command.timeout, () => resolve('timeout'));
    });

    while (true) {
      let isSent = false;
      const onSend = () => {
        isSent = true;
        hasShell = true;
      };
      sessions += 1;
      const onStart = (channel: ClientChannel) => {
        options.onStart(channel);
        const measure = () => {
          if (limits.noteProbe(session.stdout(), clock.now() - began)) channel.off('data', measure);
        };
        if (command.measuresHost) channel.on('data', measure);
      };
      const session = startExecSession(client, line, { ...options, onSend, onStart });
      void session.ended.then(() => {
        sessions -= 1;
      });
      const end = await Promise.race([session.ended, timeout]);

      if (end === 'no-session' && hasShell) {
        if (clock.now() - began > Math.min(sessionRetryFor, command.timeout / 2)) {
          cancelTimeout();
          const text = `${where} opened no session for ${name}: ${sessions} are open (MaxSessions).`;
          return { kind: 'unsent', why: markAnswered(createProblem('refused', text)) };
        }
        // sshd still counts a session for a moment after it ended.
        await new Promise<void>((resolve) => clock.after(sessionRetryEvery, resolve));
        const other = via === connection ? spare : connection;
        const second = await Promise.race([other.open(), timeout]);
        if (second === 'timeout')
          return unsent('timeout', `${where} opened no session for ${name} ${inTime()}.`);
        if (second.kind === 'open') [via, client] = [other, second.client];
        continue;
      }

      cancelTimeout();
      if (end === 'timeout' && options.onTimeout === 'kill') session.kill();
      const exit = session.exit();
      const stdout = session.stdout();
      if (
        exit?.kind === 'exited' &&
        exit.code === 1 &&
        stdout === '' &&
        isPasswordExpired(session.stderr())
      ) {
        dropExpired = () => via.drop(client, passwordExpiredProblem(peer));
        return { kind: 'unsent', why: passwordExpiredProblem(peer) };
      }
      if (exit !== null) return { ...exit, stdout, stderr: session.stderr(), took: clock.now() - began };
      if (end === 'no-session' || end === 'forbidden')
        return unsent('no-shell', `${where} does not let this account run commands; ${name} was not run.`);
      if (end === 'timeout' && options.onTimeout === 'leave' && !isSent) {
        // ssh2 would send the command as soon as the server opens the session, however late that is.
        const text = `${where} opened no session for ${name} ${inTime()}. It was not run. The connection was closed, so that it won't be.`;
        via.drop(client, createProblem('timeout', text));
        return unsent('timeout', text);
      }
      if (end === 'closed' && !isSent)
        return unsent('closed', `The SSH connection to ${where} was closed before ${name} was sent.`);
      const why =
        end === 'timeout'
          ? createProblem('timeout', `${name} on ${where} did not end ${inTime()}; it may still run there.`)
          : (via.lostBecause(client) ??
            markAnswered(
              createProblem('closed', `${where} closed the channel of ${name} without saying how it ended.`),
            ));
      const isAnswer = end === 'timeout' && isSent;
      return { kind: 'lost', why: isAnswer ? markAnswered(why) : behindJump(why), stdout };
    }
  };

  const probe = (name: string, line: string, input = ''): Promise<Outcome> =>
    run({ name, timeout: 20_000 }, line, {
      maxBytes: MAX_COMMAND_BYTES,
      onTimeout: 'kill',
      onStart: (channel) => void channel.end(input),
    });
  const sudo = createSudo({ where, passwords, questions, run: (...args) => probe('sudo', ...args) });

  /** Finds out once whether the login shell is csh; undefined if the host didn't answer. */
  const detectCsh = async (): Promise<boolean | undefined> => {
    const outcome = isCsh === undefined ? await probe('echo', cshProbe.line) : null;
    if (outcome?.kind === 'exited') isCsh = cshProbe.answer.test(outcome.stdout);
    return isCsh;
  };

  const send = async (command: Command, options: ExecOptions, sudo: SudoMode): Promise<Outcome> => {
    let line: string;
    try {
      const slowness = Math.max(command.slowness ?? 1, command.effect === 'reads' ? limits.factor() : 1);
      line = commandLine({ ...command, slowness }, { sudo });
    } catch (error) {
      const text = `\`${command.name}\` can't be sent to ${where}: ${(error as Error).message}.`;
      return { kind: 'unsent', why: createProblem('protocol', text) };
    }
    if (isCsh) return run(command, escapeForCsh(line), options);
    const outcome = await run(command, line, options);
    // csh runs nothing of a line that it can't read. Only a command that reads is sent again.
    const mayBeCsh = options.onTimeout === 'kill' && outcome.kind === 'exited' && outcome.code === 1;
    return mayBeCsh && (await detectCsh()) ? send(command, options, sudo) : outcome;
  };

  /** Whether to ask for the password that `sudo -n` has missed. Only a command that reads is sent again. */
  const shouldAsk = ({ effect, privileged }: Command, outcome: Outcome): boolean =>
    usualSudo !== false &&
    questions?.isSudoAllowed() === true &&
    effect === 'reads' &&
    privileged === true &&
    outcome.kind === 'exited' &&
    outcome.code === 1 &&
    wantsPassword(outcome.stderr);

  const exec: Exec = async (command, options) => {
    if (usualSudo !== 'password' || !command.privileged) {
      const outcome = await send(command, options, usualSudo);
      if (!shouldAsk(command, outcome)) return outcome;
      usualSudo = 'password';
    }
    const access = await sudo.access();
    if (access === 'free') return send(command, options, true);
    if (!(access instanceof Secret))
      return command.privileged === 'if-possible'
        ? send(command, options, false)
        : { kind: 'unsent', why: access };
    await detectCsh();
    let stderr = '';
    const hasStarted = () => stderr.includes(sudoMarks.started);
    const onStart = (channel: ClientChannel) => {
      channel.write(`${access.reveal()}\n`);
      // Until then sudo would take each further line for another password.
      channel.stderr.on('data', (piece: Buffer) => {
        if (hasStarted()) return;
        stderr = `${stderr.slice(-4000)}${piece}`;
        if (hasStarted()) {
          channel.write(`${endOfPassword}\n`);
          options.onStart(channel);
        } else if (stderr.split(sudoMarks.asks).length > 2) channel.end();
      });
    };
    const outcome = await send(command, { ...options, onStart }, 'password');
    if (outcome.kind !== 'exited') return outcome;
    if (hasStarted()) return { ...outcome, stderr: outcome.stderr.split(sudoMarks.started).at(-1) ?? '' };
    // An account that may run only some commands has the right password.
    if (explainAccountError(outcome.stderr) !== null) return outcome;
    sudo.refused(access);
    const text = `sudo on ${where} does not take the password any more. Nothing was run.`;
    return { kind: 'unsent', why: createProblem('no-shell', text) };
  };
  const retry = () => {
    sudo.retry();
    dropExpired();
  };
  return Object.assign(exec, { retry });
};
