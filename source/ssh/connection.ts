import type { Queue } from '../base/queue.ts';
import type { Millis } from '../base/time.ts';
import {
  type ConnectionProblem,
  type ConnectionProblemKind,
  isRefusedLogin,
} from '../host/connection-problem.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { Connection, LoginParts, LoginResult } from './connection-types.ts';
import { logIn } from './login/log-in.ts';
import type { Ask, Questions, Reply } from './login/questions.ts';
import type { SshClient } from './ssh-client.ts';
import {
  awaitingAnswerProblem,
  cancelledProblem,
  closedProblem,
  formatDestination,
  questionCancelledProblem,
  slowLoginProblem,
  timeoutProblem,
} from './ssh-problems.ts';

/** The first and the longest wait after failed logins, and the factor by which the wait grows. */
type Backoff = { readonly first: Millis; readonly longest: Millis; readonly factor: number };

const defaultBackoff: Backoff = { first: 500, longest: 10_000, factor: 2 };
const backoffByKind: Partial<Record<ConnectionProblemKind, Backoff>> = {
  // fail2ban bans an address, with all colleagues behind it, after 5 refused logins in 10 minutes.
  // The first retry is soon, because a host that boots refuses, too.
  auth: { first: 60_000, longest: 3_600_000, factor: 20 },
  'host-key': { first: 15_000, longest: 60_000, factor: 2 },
};

/**
 * Returns how long to wait before the next login after `failures` failed ones in a row, in ms. `random`, from 0 to 1,
 * takes off up to half, so that the hosts aren't all retried at the same moment.
 */
export const backoff = (failures: number, kind: ConnectionProblemKind, random: number): Millis => {
  const { first, longest, factor } = backoffByKind[kind] ?? defaultBackoff;
  return Math.round(Math.min(longest, first * factor ** (failures - 1)) * (1 - random / 2));
};

/** How long `close` waits for the server's goodbye. */
const closeTimeout: Millis = 500;

/** The silence to report when ssh2 gives a connection up: three keep-alives, each unanswered for 15 s. */
const keepaliveSeconds = 45;

/** After this time a console goes on without a host that is still logging in. */
const slowLoginTime: Millis = 10_000;

type State =
  | { readonly kind: 'idle' }
  /** The backoff after a failed login. With `until: Infinity`, only `retryNow` ends it. */
  | { readonly kind: 'waiting'; readonly until: Millis; readonly why: ConnectionProblem }
  | { readonly kind: 'opening'; readonly login: Promise<LoginResult> }
  /** The login needs an answer from the user, such as a password. */
  | { readonly kind: 'asking' }
  | { readonly kind: 'open'; readonly client: SshClient }
  | { readonly kind: 'closed' };

/** The dependencies of a connection. */
export type ConnectionParts = Omit<LoginParts, 'ask' | 'fallbackReason'> & {
  /** Returns the queue that limits concurrent logins to one sshd, or through ProxyCommands. */
  readonly logins: (queueKey: string) => Queue;
  /** The queue of questions for the user. Without it nobody is asked. */
  readonly questions?: Questions;
  /** Called when a login is still under way after 10 s. */
  readonly onSlow?: (why: ConnectionProblem) => void;
  /** Replaces the real login in tests. */
  readonly logIn?: typeof logIn;
};

/** Returns the problem of the last login while its backoff lasts; otherwise null. */
const backoffProblem = (state: State, clock: LoginParts['clock']): ConnectionProblem | null => {
  if (state.kind !== 'waiting') return null;
  const left = state.until - clock.now();
  if (left === Infinity) return state.why;
  if (left > 0) return { ...state.why, nextTryIn: left };
  return null;
};

/** Ends a connection in order, and hangs up if the server doesn't confirm that in time. */
const disconnect = (client: SshClient, clock: LoginParts['clock']): Promise<void> =>
  new Promise((done) => {
    const cancel = clock.after(closeTimeout, () => {
      client.hangUp();
      done();
    });
    client.once('close', () => {
      cancel();
      done();
    });
    client.end();
  });

/** Asks the server for a sign of life. Every server answers this request, if only with "no": nothing was forwarded. */
const ping = (client: SshClient): void => {
  try {
    client.unforwardIn('', 0, () => {});
  } catch {
    // The client is disconnected.
  }
};

/**
 * Creates `Connection.expectAnswer`, the timer of a request. It pings the SSH server meanwhile, so that `onLate` can
 * tell a slow request from a dead connection. It calls `onDead` for a server that ignores two pings in a row.
 */
const createWatchdog = (
  clock: LoginParts['clock'],
  onDead: (client: SshClient, silence: Millis) => void,
): Connection['expectAnswer'] => {
  /** How many bytes each client had received when its server last ignored a ping. */
  const bytesAtLastSilence = new WeakMap<SshClient, number>();

  return (client, timeout, onLate, limits) => {
    let cancel = () => {};
    // The wait is split into rounds. The server is pinged in the middle of each, and must send something by its end.
    // Usually there is one round. A slow host gets more: with a `timeout` of 10 s, a `factor` of 9 and a
    // `silenceFactor` of 3, the request may take 90 s, in three rounds of 30 s.
    const startRound = (waited: Millis): void => {
      const roundTime = timeout * (limits?.silenceFactor() ?? 1);
      cancel = clock.after(roundTime / 2, () => {
        const bytesAtPing = client.bytesRead();
        ping(client);
        cancel = clock.after(roundTime / 2, () => endRound(waited + roundTime, roundTime, bytesAtPing));
      });
    };
    const endRound = (waited: Millis, roundTime: Millis, bytesAtPing: number): void => {
      const isAlive = client.bytesRead() !== bytesAtPing;
      if (!isAlive) {
        const isSecondSilence = bytesAtLastSilence.get(client) === bytesAtPing;
        if (isSecondSilence) onDead(client, roundTime);
        bytesAtLastSilence.set(client, bytesAtPing);
        onLate(isAlive, roundTime);
        return;
      }
      const totalTimeout = timeout * (limits?.factor() ?? 1);
      if (waited < totalTimeout) startRound(waited);
      else onLate(isAlive, waited);
    };
    startRound(0);
    return () => cancel();
  };
};

/**
 * Creates the connection to one host. It logs in on demand, backs off after failures, and asks the user if necessary.
 */
export const createConnection = (peer: HostConfig, parts: ConnectionParts): Connection => {
  const { clock, questions } = parts;
  const where = formatDestination(peer);
  const disconnectReasons = new WeakMap<SshClient, ConnectionProblem>();
  let state: State = { kind: 'idle' };
  /** Failed logins of any kind since the last good one. */
  let failures = 0;
  /** Refused logins since the last good one. Other failures in between don't count. */
  let refusals = 0;
  /**
   * Whether the last login timed out.
   * The host then counts as down or hung during the next try, not as "still logging in".
   */
  let hasLastLoginTimedOut = false;
  let cancelLogin = () => {};
  /**
   * The state of the question to the user. `cancelled`: the user dismissed it, and the login is about to fail.
   * `retry-requested`: `retryNow` was called after that, so the failure must not start a backoff.
   */
  let questionState: 'open' | 'cancelled' | 'retry-requested' = 'open';

  const problem = (why: ConnectionProblem): LoginResult => ({ kind: 'problem', why });
  const cancelled = problem(cancelledProblem(where));
  const isClosed = (): boolean => state.kind === 'closed';

  const drop = (client: SshClient, why: ConnectionProblem): void => {
    if (!disconnectReasons.has(client)) disconnectReasons.set(client, why);
    if (state.kind === 'open' && state.client === client) state = { kind: 'idle' };
    client.hangUp();
  };

  /** Makes one login attempt. With a `fallbackReason`, the system's `ssh` logs in instead of the ssh2 library. */
  const tryToLogIn = (given: Pick<LoginParts, 'ask' | 'fallbackReason'> = {}): Promise<LoginResult> => {
    const controller = new AbortController();
    cancelLogin = () => controller.abort();
    return (parts.logIn ?? logIn)(peer, { ...parts, ...given }, controller.signal).then((login) => {
      const isRefused = login.kind === 'problem' && login.why.kind === 'refused';
      // Only a simulated host has `refusedAs`: the failure to report while it is switched off.
      return isRefused && peer.refusedAs ? problem(peer.refusedAs) : login;
    });
  };

  const adoptClient = (client: SshClient): void => {
    failures = 0;
    refusals = 0;
    state = { kind: 'open', client };
    client.on('error', (error: Error & { readonly level?: string }) => {
      const isSilent = error.level === 'client-timeout';
      drop(client, isSilent ? timeoutProblem(where, 'open', keepaliveSeconds) : closedProblem(where, 'open'));
    });
    client.once('close', () => drop(client, closedProblem(where, 'open')));
  };

  /** Counts a failed login, and returns how long to wait before the next one. */
  const countFailure = (why: ConnectionProblem): Millis => {
    // The backoff doesn't grow while nothing has failed, and the login only waits for ssh_config, host or user.
    failures = why.waitsFor ? 1 : failures + 1;
    // `unasked`: the host itself was never reached. A jump host that refuses the login has its own backoff.
    const isRefusedByJump = why.unasked && why.kind === 'auth';
    if (isRefusedLogin(why) && !isRefusedByJump) {
      refusals += 1;
      return backoff(refusals, 'auth', clock.random());
    }
    const kindForBackoff = why.unasked ? 'unreachable' : why.kind;
    return backoff(failures, kindForBackoff, clock.random());
  };

  /** Moves to the state that follows a login. */
  const settle = (login: LoginResult, { wasInteractive }: { readonly wasInteractive: boolean }): void => {
    hasLastLoginTimedOut = login.kind === 'problem' && login.why.kind === 'timeout' && !login.why.waitsFor;
    if (login.kind === 'open') {
      if (isClosed()) login.client.hangUp();
      else adoptClient(login.client);
      return;
    }
    if (isClosed()) return;
    const { why } = login;
    const wait = countFailure(why);
    // The user gets the same question again only after asking for a retry.
    const needsManualRetry = wasInteractive && (why.kind === 'auth' || why.kind === 'host-key');
    state = { kind: 'waiting', until: needsManualRetry ? Infinity : clock.now() + wait, why };
  };

  /** Logs in and asks the user what the host wants to know. Starts over if the host hangs up during a question. */
  const logInWithPrompts = async (askPerson: Ask, fallbackReason?: string): Promise<LoginResult> => {
    while (!isClosed()) {
      let pendingReply: Promise<Reply | null> | null = null;
      const ask: Ask = (question) => {
        pendingReply = askPerson(question)
          .then((given) => {
            if (given === null) questionState = 'cancelled';
            return given;
          })
          .finally(() => {
            pendingReply = null;
          });
        return pendingReply;
      };
      const login = await tryToLogIn({ ask, fallbackReason });
      if (login.kind === 'open' || pendingReply === null) return login;
      // The login failed while a question was open. Its answer holds for the next try.
      const wasCancelled = (await pendingReply) === null;
      if (wasCancelled) return problem(questionCancelledProblem(where));
    }
    return cancelled;
  };

  /** Waits for this host's turn to ask the user, and then logs in. */
  const logInInteractively = async ({ turn }: Questions, fallbackReason?: string): Promise<void> => {
    const login = await turn((askPerson) => logInWithPrompts(askPerson, fallbackReason));
    settle(login, { wasInteractive: true });
    if (questionState === 'retry-requested' && state.kind === 'waiting') state = { kind: 'idle' };
  };

  /** Logs in without the user. If that needs an answer, it reports so and goes on in the background. */
  const startLogin = async (): Promise<LoginResult> => {
    // There is one queue for each sshd, by address and jump host. ProxyCommands share one: they may all use one host.
    const queueKey = peer.ssh?.hasProxyCommand ? 'ProxyCommand' : formatDestination({ ...peer, user: '' });
    const login = await parts.logins(queueKey)(() => (isClosed() ? cancelled : tryToLogIn()));
    if (login.kind === 'problem' && login.needsPerson && questions !== undefined && !isClosed()) {
      state = { kind: 'asking' };
      questionState = 'open';
      void logInInteractively(questions, login.fallbackReason);
      return problem(awaitingAnswerProblem(where));
    }
    settle(login, { wasInteractive: false });
    return isClosed() ? cancelled : login;
  };

  /** Starts a login. An interactive console gets "still logging in" after `slowLoginTime`, while the login goes on. */
  const logInOrReportSlow = () =>
    new Promise<LoginResult>((resolve) => {
      const cancelTimer = clock.after(slowLoginTime, () => {
        parts.onSlow?.(slowLoginProblem(where));
        const isInteractive = questions !== undefined;
        if (isInteractive && !hasLastLoginTimedOut) resolve(problem(slowLoginProblem(where)));
      });
      void startLogin().then(resolve).finally(cancelTimer);
    });

  return {
    where,
    open: async () => {
      if (peer.unresolved) return problem(peer.unresolved);
      if (state.kind === 'open') return state;
      if (state.kind === 'opening') return state.login;
      if (state.kind === 'asking') return problem(awaitingAnswerProblem(where));
      if (state.kind === 'closed') return cancelled;
      const whyWaiting = backoffProblem(state, clock);
      if (whyWaiting !== null) return problem(whyWaiting);
      const login = logInOrReportSlow();
      state = { kind: 'opening', login };
      return login;
    },
    bySystemSsh: () => (state.kind === 'open' ? state.client.bySystemSsh : undefined),
    expectAnswer: createWatchdog(clock, (client, silence) =>
      drop(client, timeoutProblem(where, 'open', silence / 1000)),
    ),
    drop,
    lostBecause: (client) => disconnectReasons.get(client) ?? null,
    retryNow: () => {
      failures = 0;
      refusals = 0;
      if (state.kind === 'waiting') state = { kind: 'idle' };
      if (questionState === 'cancelled') questionState = 'retry-requested';
    },
    close: async () => {
      const before = state;
      state = { kind: 'closed' };
      cancelLogin();
      if (before.kind !== 'open') return;
      const { client } = before;
      disconnectReasons.set(client, closedProblem(where, 'open'));
      await disconnect(client, clock);
    },
  };
};
