import type { ClientChannel } from 'ssh2';
import type { Clock, Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { Command, Outcome } from '../remote/command.ts';
import { accountOfCloudImage, isPasswordExpired } from '../remote/shell-errors.ts';
import type { Connection } from './connection-types.ts';
import { type ExecSession, type ExecSessionOptions, startExecSession } from './exec-session.ts';
import type { SshClient } from './ssh-client.ts';
import { createProblem, markAnswered, passwordExpiredProblem, wrongAccountProblem } from './ssh-problems.ts';
import type { TimeLimits } from './time-limits.ts';

/** How to feed, read and time out one command. */
export type ExecOptions = Omit<ExecSessionOptions, 'onSend'> & {
  /** At the time limit of the command: `kill` it, or `leave` it running. `none`: there is no limit. */
  readonly onTimeout: 'kill' | 'leave' | 'none';
};

/** The dependencies of a `LineRunner`. */
export type LineRunnerParts = {
  readonly clock: Clock;
  /** A second connection to the host, for when it opens no further session on the first one (MaxSessions). */
  readonly spare: Connection;
  readonly limits: TimeLimits;
};

/** The pause between requests for a session that sshd has refused, and the time after which they stop, in ms. */
const sessionRetryEvery = 200;
const sessionRetryFor = 3_000;

type CommandInfo = Pick<Command, 'timeout' | 'measuresHost'>;

/** A command line to run, and when the first attempt at it began. */
type Request = {
  readonly command: CommandInfo;
  readonly line: string;
  readonly options: ExecOptions;
  readonly began: Millis;
};

type OpenConnection = { readonly connection: Connection; readonly client: SshClient };

/** One attempt to run a request in an SSH session. Until `isSent`, the command has certainly not run. */
type Attempt = OpenConnection & { readonly session: ExecSession; readonly isSent: () => boolean };

/** How an attempt ended: the session was `closed`, or sshd refused it (`no-session`) or the command (`forbidden`). */
type AttemptEnd = Awaited<ExecSession['ended']> | 'timeout';

/**
 * Runs command lines on one host, each in an SSH session of its own. It waits for a free session (MaxSessions), and
 * tells commands that were never sent from those whose result is lost.
 */
export class LineRunner {
  readonly #connection: Connection;
  readonly #peer: HostConfig;
  readonly #parts: LineRunnerParts;
  #openSessions = 0;
  /** Whether the host has opened a session before. If it then refuses one, too many are open. */
  #hasOpenedSession = false;
  /** The connection on which sshd has reported an expired password. */
  #expiredPasswordOn: OpenConnection | null = null;

  constructor(connection: Connection, peer: HostConfig, parts: LineRunnerParts) {
    this.#connection = connection;
    this.#peer = peer;
    this.#parts = parts;
  }

  /** Runs a command line, and logs in first if necessary. Never rejects. */
  async run(command: CommandInfo, line: string, options: ExecOptions): Promise<Outcome> {
    const { clock, spare } = this.#parts;
    const login = await this.#connection.open();
    if (login.kind === 'problem') return { kind: 'unsent', why: login.why };

    const request: Request = { command, line, options, began: clock.now() };
    const timer = this.#startTimer(request);
    let via: OpenConnection = { connection: this.#connection, client: login.client };
    while (true) {
      const attempt = this.#startAttempt(request, via);
      const end = await Promise.race([attempt.session.ended, timer.expired]);
      const isAtSessionLimit = end === 'no-session' && this.#hasOpenedSession;
      if (!isAtSessionLimit) {
        timer.cancel();
        return this.#finish(request, attempt, end);
      }
      if (clock.now() - request.began > Math.min(sessionRetryFor, command.timeout / 2)) {
        timer.cancel();
        const text = `${this.#noSession()}: ${this.#openSessions} are open (MaxSessions).`;
        return { kind: 'unsent', why: markAnswered(createProblem('refused', text)) };
      }

      // sshd still counts a session for a moment after it ended. So wait, and then try the other connection.
      await new Promise<void>((resolve) => clock.after(sessionRetryEvery, resolve));
      const other: Connection = via.connection === spare ? this.#connection : spare;
      const otherLogin = await Promise.race([other.open(), timer.expired]);
      if (otherLogin === 'timeout')
        return this.#unsent('timeout', `${this.#noSession()} ${this.#withinLimit(command)}.`);
      if (otherLogin.kind === 'open') via = { connection: other, client: otherLogin.client };
    }
  }

  /** Drops a connection that began with an expired password, since sshd goes on to refuse commands on it. */
  dropExpiredConnection(): void {
    if (this.#expiredPasswordOn === null) return;
    const { connection, client } = this.#expiredPasswordOn;
    connection.drop(client, passwordExpiredProblem(this.#peer));
  }

  #startTimer({ command, options }: Request) {
    const { promise: expired, resolve } = Promise.withResolvers<'timeout'>();
    if (options.onTimeout === 'none') return { expired, cancel: () => {} };
    return { expired, cancel: this.#parts.limits.after(command.timeout, () => resolve('timeout')) };
  }

  #startAttempt({ command, line, options, began }: Request, via: OpenConnection): Attempt {
    const { clock, limits } = this.#parts;
    let isSent = false;
    const onSend = () => {
      isSent = true;
      this.#hasOpenedSession = true;
    };
    const onStart = (channel: ClientChannel) => {
      options.onStart(channel);
      // The first line of such a command, and its delay, tell how slow the host is. The time limits adapt to that.
      const measureHost = () => {
        const isMeasured = limits.noteProbe(session.stdout(), clock.now() - began);
        if (isMeasured) channel.off('data', measureHost);
      };
      if (command.measuresHost) channel.on('data', measureHost);
    };

    this.#openSessions += 1;
    const session = startExecSession(via.client, line, { ...options, onSend, onStart });
    void session.ended.then(() => {
      this.#openSessions -= 1;
    });
    return { ...via, session, isSent: () => isSent };
  }

  /** Returns the outcome of the last attempt. */
  #finish(request: Request, attempt: Attempt, end: AttemptEnd): Outcome {
    const { connection, client, session } = attempt;
    if (end === 'timeout' && request.options.onTimeout === 'kill') session.kill();
    const exit = session.exit();
    if (exit === null) return this.#finishWithoutExit(request, attempt, end);

    const stdout = session.stdout();
    const stderr = session.stderr();
    if (exit.kind === 'exited' && exit.code === 1 && stdout === '' && isPasswordExpired(stderr)) {
      this.#expiredPasswordOn = { connection, client };
      return { kind: 'unsent', why: passwordExpiredProblem(this.#peer) };
    }
    const account = accountOfCloudImage(stdout);
    if (account !== undefined) return { kind: 'unsent', why: wrongAccountProblem(this.#peer, account) };
    return { ...exit, stdout, stderr, took: this.#parts.clock.now() - request.began };
  }

  /** Returns the outcome of a command whose exit the server has not reported. */
  #finishWithoutExit(request: Request, attempt: Attempt, end: AttemptEnd): Outcome {
    if (end === 'timeout') return this.#finishAfterTimeout(request, attempt);

    const { where } = this.#connection;
    if (end === 'no-session' || end === 'forbidden')
      return this.#unsent('no-shell', `${where} does not let this account run commands, so nothing was run.`);
    if (!attempt.isSent())
      return this.#unsent('closed', `The SSH connection to ${where} was closed before the command was sent.`);

    const text = `${where} closed the channel without saying how the command ended.`;
    const why = attempt.connection.lostBecause(attempt.client) ?? markAnswered(createProblem('closed', text));
    return { kind: 'lost', why: this.#markIfBehindJump(why), stdout: attempt.session.stdout() };
  }

  #finishAfterTimeout({ command, options }: Request, attempt: Attempt): Outcome {
    const withinLimit = this.#withinLimit(command);
    if (options.onTimeout === 'leave' && !attempt.isSent()) {
      // ssh2 would send the command as soon as the server opens the session, however late that is.
      const text =
        `${this.#noSession()} ${withinLimit}, so the command was not run. ` +
        "The connection was closed, so that it won't be.";
      attempt.connection.drop(attempt.client, createProblem('timeout', text));
      return this.#unsent('timeout', text);
    }

    const { where } = this.#connection;
    const text = `The command on ${where} did not end ${withinLimit}; it may still run there.`;
    const problem = createProblem('timeout', text);
    const why = attempt.isSent() ? markAnswered(problem) : this.#markIfBehindJump(problem);
    return { kind: 'lost', why, stdout: attempt.session.stdout() };
  }

  #unsent(kind: 'no-shell' | 'closed' | 'timeout', text: string): Outcome {
    return { kind: 'unsent', why: this.#markIfBehindJump(createProblem(kind, text)) };
  }

  /**
   * Marks a broken connection through a jump host as `unasked`, so that it is no evidence against the host behind it.
   * Only the next login tells which of the two is down.
   */
  #markIfBehindJump(why: ConnectionProblem): ConnectionProblem {
    // `answered` (see `markAnswered`) says that the host itself has responded, so it is up.
    const isBroken = !why.answered && (why.kind === 'closed' || why.kind === 'timeout');
    return isBroken && this.#peer.jump.length > 0 ? { ...why, unasked: true } : why;
  }

  #noSession(): string {
    return `${this.#connection.where} opened no SSH session`;
  }

  #withinLimit({ timeout }: CommandInfo): string {
    const seconds = Math.round((timeout * this.#parts.limits.factor()) / 100) / 10;
    return `within ${seconds} s`;
  }
}
