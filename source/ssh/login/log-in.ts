import type { Duplex } from 'node:stream';
import ssh2, { type AuthHandlerMiddleware, type CipherAlgorithm } from 'ssh2';
import { clean } from '../../base/text/clean.ts';
import type { Millis } from '../../base/time.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { type LoginParts, type LoginResult, loginTimeouts, type ProvenClient } from '../connection-types.ts';
import { joinConnection } from '../openssh/control-socket.ts';
import { logInBySystemSsh } from '../openssh/system-ssh.ts';
import { extendClient } from '../ssh-client.ts';
import {
  cancelledProblem,
  closedAfterBannerProblem,
  closedProblem,
  createProblem,
  formatDestination,
  isTurnedAway,
  type Phase,
  passwordExpiredProblem,
  problemFromError,
  type SshError,
  timeoutProblem,
} from '../ssh-problems.ts';
import { preferRsaSha512, signWithoutAsking } from '../ssh2-internals.ts';
import { connectByTcp, connectThroughJump } from '../transport.ts';
import { createAuth, wantsKerberos } from './auth.ts';
import type { HostKeyProblem } from './host-keys.ts';
import type { Ask } from './questions.ts';

// Logs in to a host with the ssh2 library, and falls back to the system's `ssh` for what ssh2 lacks, such as Kerberos.
// A `fallbackReason` says why `ssh` is needed. It comes from ssh_config, a certificate, an earlier login, or ssh2's
// failed attempt.

/** The ciphers to offer. AES comes first, since most processors have it built in. */
const ciphers: CipherAlgorithm[] = [
  'aes128-gcm@openssh.com',
  'aes256-gcm@openssh.com',
  'aes128-ctr',
  'aes192-ctr',
  'aes256-ctr',
  'chacha20-poly1305@openssh.com',
];

type LogIn = (peer: HostConfig, parts: LoginParts, signal: AbortSignal) => Promise<LoginResult>;

/**
 * Makes one attempt to log in: by ssh2, by the system's `ssh` where ssh2 can't, and last through the user's open
 * ControlMaster, which has few sessions and outlives the console. Never rejects.
 */
export const logIn: LogIn = async (peer, parts, signal) => {
  const attempt = (proven?: ProvenClient) => logInAnew(peer, parts, signal, proven);
  const login = await parts.memory(peer, attempt, parts.ask !== undefined);
  const path = peer.ssh?.controlPath;
  if (login.kind === 'open' || path === undefined || login.why.kind === 'timeout') return login;
  const fallbackReason = 'it shares your open connection';
  return joinConnection(path, fallbackReason).catch(() => login);
};

/** Logs in on a new connection: by the client that is likely to get in, and then by the other one if that may help. */
const logInAnew = async (
  peer: HostConfig,
  parts: LoginParts,
  signal: AbortSignal,
  proven: ProvenClient | undefined,
): Promise<LoginResult> => {
  const knownReason = parts.fallbackReason ?? peer.ssh?.fallbackReason;
  if (knownReason !== undefined) return logInBySystemSsh(peer, knownReason, parts, signal);
  // An interactive login follows an unattended one, which has already chosen between ssh2 and `ssh`.
  if (parts.ask !== undefined) return logInBySsh2(peer, parts, signal);

  const likelyReason = proven ? proven.fallbackReason : await parts.keyring.findCertificate(peer);
  const early = likelyReason === undefined ? null : await logInBySystemSsh(peer, likelyReason, parts, signal);
  if (early !== null && (early.kind === 'open' || !maySsh2Help(early.why))) return early;
  if (signal.aborted) return { kind: 'problem', why: cancelledProblem(formatDestination(peer)) };
  const first = await logInBySsh2(peer, parts, signal);
  if (first.kind === 'open' || first.fallbackReason === undefined) return first;
  const { fallbackReason, ...bySsh2 } = first;
  const bySystemSsh = early ?? (await logInBySystemSsh(peer, fallbackReason, parts, signal));
  if (bySystemSsh.kind === 'open') return bySystemSsh;
  return chooseFailure(bySsh2, bySystemSsh, fallbackReason);
};

/** Whether ssh2 may get in after this failure of `ssh`, which may be missing, or offer too many keys of the agent. */
const maySsh2Help = ({ kind }: ConnectionProblem): boolean => ['auth', 'closed', 'host-key'].includes(kind);

type FailedLogin = Extract<LoginResult, { kind: 'problem' }>;

/** Chooses the failure to report after both ssh2 and the system's `ssh` have failed. */
const chooseFailure = (
  bySsh2: FailedLogin,
  bySystemSsh: FailedLogin,
  fallbackReason: string,
): FailedLogin => {
  const { kind, text } = bySystemSsh.why;
  // A closed connection explains little, so ssh2's problem is reported, with the text from `ssh` appended.
  // The variants of the text are dropped, because they would hide the appended part.
  if (kind === 'closed')
    return {
      ...bySsh2,
      why: { ...bySsh2.why, text: `${bySsh2.why.text} ${text}`, sharedText: undefined, message: undefined },
    };
  // `ssh` may prompt for a key that ssh2 can't use, or for a one-time code after such a key.
  const sshHasPrompt = kind === 'auth' && bySystemSsh.needsPerson;
  // Many distributions enable Kerberos by default. If only that led to `ssh`, and ssh2 can ask for a password too,
  // ssh2 is preferred: it needs no process per host.
  const prefersSsh2Prompt = fallbackReason === wantsKerberos && bySsh2.needsPerson;
  if (sshHasPrompt && !prefersSsh2Prompt) return bySystemSsh;
  // If both fail in the same way, ssh2's problem has the better text.
  return kind === bySsh2.why.kind ? bySsh2 : bySystemSsh;
};

const logInBySsh2: LogIn = async (peer, parts, signal) => {
  const streamOrProblem = await (parts.jump
    ? connectThroughJump(parts.jump, peer, signal)
    : connectByTcp(peer, parts.clock, signal));
  return 'kind' in streamOrProblem
    ? { kind: 'problem', why: streamOrProblem }
    : logInOver(streamOrProblem, peer, parts, signal);
};

/**
 * Makes a stream send all that is written in one turn of the event loop at once. ssh2 writes each packet in three
 * pieces.
 */
const joinWrites = (stream: Duplex): Duplex => {
  const write = stream.write.bind(stream) as (...args: unknown[]) => boolean;
  stream.write = (...args: unknown[]) => {
    if (stream.writableCorked === 0) {
      stream.cork();
      setImmediate(() => stream.uncork());
    }
    return write(...args);
  };
  return stream;
};

/** Returns the algorithms to offer to a host: those of ssh2 that ssh_config allows. */
const offeredAlgorithms = (peer: HostConfig, hostKeys: LoginParts['hostKeys']): ssh2.Algorithms => {
  const allowedNames = peer.ssh?.algorithms?.join('|') ?? '.*';
  const forbidden = new RegExp(`^(?!(?:${allowedNames})$)`);
  // ssh2 removes the algorithms that match a RegExp from its defaults, but its type declarations don't allow that.
  const withoutForbidden = { remove: [forbidden] } as never;
  return {
    kex: withoutForbidden,
    hmac: withoutForbidden,
    cipher: ciphers.filter((name) => !forbidden.test(name)),
    serverHostKey: hostKeys.algorithms(peer),
    compress: ['none'],
  };
};

/**
 * Runs the handshake, the host key check and the authentication of ssh2 on an open stream. Success, errors, the timeout
 * and cancellation all end in `settle`, where the first result wins.
 */
const logInOver = (
  stream: Duplex,
  peer: HostConfig,
  parts: LoginParts,
  signal: AbortSignal,
): Promise<LoginResult> =>
  new Promise((resolve) => {
    const { clock, hostKeys, passwords, ask: askPerson } = parts;
    const where = formatDestination(peer);
    const client = new ssh2.Client();
    const timeouts = loginTimeouts(peer);
    let phase: Phase = 'handshake';
    let isSettled = false;
    /** The beginning of what the server has sent. */
    let greeting = '';
    /** The last banner. A reason for a refusal comes after the site's usual notice. */
    let banner = '';
    let cancelTimer = () => {};
    let hostKeyProblem: HostKeyProblem | null = null;
    let firstHostKey: Buffer | null = null;
    /** What was tried, such as `KEY was offered`, for the message of a refused login. */
    const notes: string[] = [];
    const isUnattended = askPerson === undefined;

    const settle = (result: LoginResult) => {
      if (isSettled) return;
      isSettled = true;
      cancelTimer();
      if (result.kind === 'problem') stream.destroy();
      resolve(result);
    };

    /** Ends the login with a problem. A rejected host key wins over the error that ssh2 reports for it. */
    const fail = (why: ConnectionProblem, fallbackReason?: string) => {
      const keys = `Keys: ${notes.join('; ')}.`;
      if (hostKeyProblem !== null) {
        const { question, ...problem } = hostKeyProblem;
        settle({ kind: 'problem', ...problem, needsPerson: isUnattended && question !== null });
      } else if (why.kind === 'auth')
        settle({
          kind: 'problem',
          why: { ...why, text: `${why.text} ${keys}`, sharedText: `login as ${peer.user} refused. ${keys}` },
          needsPerson: isUnattended && auth.needsPerson(),
          fallbackReason: auth.fallbackReason(),
        });
      else if (why.kind === 'closed' && why.answered && banner !== '')
        settle({ kind: 'problem', why: closedAfterBannerProblem(where, banner) });
      else settle({ kind: 'problem', why, fallbackReason });
    };

    const restartTimer = (time: Millis) => {
      cancelTimer();
      cancelTimer = clock.after(time, () => fail(timeoutProblem(where, phase, time / 1000)));
    };
    /** Suspends the time limit of the login during `work`, since the user may take any time to answer. */
    const withoutTimeout = async <T>(work: Promise<T>): Promise<T> => {
      cancelTimer();
      try {
        return await work;
      } finally {
        if (!isSettled) restartTimer(timeouts.login);
      }
    };

    const ask: Ask | undefined = askPerson && ((question) => withoutTimeout(askPerson(question)));
    const note = (text: string) => void notes.push(text);
    const auth = createAuth(peer, {
      where,
      keys: parts.keyring.keysFor(peer, { where, ask, note }),
      passwords,
      ask,
      note,
      end: (why, needsPerson) => settle({ kind: 'problem', why, needsPerson }),
    });
    const authHandler: AuthHandlerMiddleware = (allowed, partial, next) => {
      void auth.next(allowed, partial).then((method) => {
        if (method === false) fail(createProblem('auth', `${where} did not let us log in.`));
        else if (!isSettled) next(method);
      });
    };

    /** Whether the host's key is known, or the user accepts it now. */
    const verifyHostKey = async (key: Buffer): Promise<boolean> => {
      hostKeyProblem = hostKeys.check(peer, key);
      const question = hostKeyProblem?.question;
      if (question && (await ask?.({ kind: 'host-key', where, ...question }))) {
        hostKeys.accept(peer, key);
        hostKeyProblem = null;
      }
      return hostKeyProblem === null;
    };

    signal.addEventListener('abort', () => fail(cancelledProblem(where)));
    restartTimer(timeouts.handshake);
    client.once('handshake', () => {
      phase = 'login';
      restartTimer(timeouts.login);
    });
    client.on('banner', (text) => {
      banner = clean(text.replace(/\s+/g, ' ').trim(), 200) || banner;
    });
    client.once('change password', () => settle({ kind: 'problem', why: passwordExpiredProblem(peer) }));
    client.once('ready', () => {
      passwords.accepted(where);
      settle({ kind: 'open', client: extendClient(client, stream) });
    });
    client.on('close', () => fail(closedProblem(where, phase)));
    client.on('error', (error: SshError) => {
      // After a key that can't sign, ssh2 goes on with the next method.
      if (error.level === 'agent' || error.level === 'client-authentication') note(error.message);
      // ssh2 calls it a protocol error, or a reset, if the server hangs up at once.
      else if (phase === 'handshake' && isTurnedAway(greeting)) fail(closedProblem(where, phase));
      else if (error.level === 'handshake')
        fail(problemFromError(error, where, phase), 'it wants algorithms that the console lacks');
      else fail(problemFromError(error, where, phase));
    });
    client.connect({
      sock: joinWrites(stream),
      username: peer.user,
      // This turns off ssh2's own time limit, which can't pause for a question.
      readyTimeout: 0,
      keepaliveInterval: 15_000,
      keepaliveCountMax: 3,
      algorithms: offeredAlgorithms(peer, hostKeys),
      hostVerifier: (key: Buffer, permit: (permitted: boolean) => void) => {
        // When sshd renews the session keys, ssh2 breaks the connection unless it has the answer at once.
        if (firstHostKey !== null) return permit(firstHostKey.equals(key));
        firstHostKey = Buffer.from(key);
        void verifyHostKey(firstHostKey).then(permit);
      },
      authHandler,
    });
    signWithoutAsking(client);
    preferRsaSha512(client);
    // This listener must be added after `connect`, which pauses the stream.
    stream.prependOnceListener('data', (piece: Buffer) => {
      greeting = piece.toString('latin1', 0, 100);
    });
  });
