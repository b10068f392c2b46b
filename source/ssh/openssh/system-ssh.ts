import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { clean } from '../../base/text/clean.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { type LoginParts, type LoginResult, loginTimeouts } from '../connection-types.ts';
import { unknownKeyProblem } from '../login/host-keys.ts';
import { masterCommand, sshCommandLine } from '../ssh-command.ts';
import {
  bannerTimeoutPattern,
  cancelledProblem,
  createProblem,
  formatDestination,
  passwordExpiredProblem,
  problemFromSshStderr,
  questionCancelledProblem,
  timeoutProblem,
} from '../ssh-problems.ts';
import { connectThroughJump } from '../transport.ts';
import { createPromptAnswerer, isTouchPrompt, parseHostKeyPrompt, wantsNewPassword } from './answers.ts';
import { joinConnection } from './control-socket.ts';
import { listenForQuestions, makeLoginFolder, proxyThrough, removeLoginFolder } from './ssh-pipes.ts';

/**
 * A shell line that runs its arguments as a command. A background job waits on a copy of standard input (fd 3), and
 * kills the process group (`kill 0`) when that closes. So `ssh` doesn't outlive a killed console.
 */
const whileInputIsOpen = 'exec 3<&0; (read -r _ <&3; kill 0) 2>/dev/null & exec "$@" </dev/null';

/** Starts `ssh`, detached from the terminal, which the console needs. Closing its standard input ends it. */
const spawnSsh = (command: readonly string[], env: NodeJS.ProcessEnv) =>
  spawn('/bin/sh', ['-c', whileInputIsOpen, 'sh', ...command], {
    stdio: ['pipe', 'ignore', 'pipe'],
    detached: true,
    env: { ...process.env, ...env },
  });

/** The result of a prompt handler that sends nothing back to `ssh`. */
const NO_REPLY = null;

/** Returns the problem of a prompt of `ssh` when nobody may be asked. */
const unansweredProblem = (peer: HostConfig, question: string): ConnectionProblem => {
  const key = parseHostKeyPrompt(question);
  if (key !== null) return unknownKeyProblem(peer, key.name, key.print);
  const text = clean(question, 200).replace(/[.:\s]*$/, '');
  return createProblem(
    'auth',
    `The system's ssh has a question for ${formatDestination(peer)}: ${text}. To try it: ${sshCommandLine(peer)}`,
  );
};

/**
 * Logs in by starting this machine's `ssh` as a ControlMaster, and returns a client on its control socket.
 * `fallbackReason` says why the ssh2 library can't log in. `isUp` is set on the second try for a host that accepted the
 * connection but greeted too slowly, and gives it more time. Never rejects.
 */
export const logInBySystemSsh = async (
  peer: HostConfig,
  fallbackReason: string,
  parts: Pick<LoginParts, 'clock' | 'passwords' | 'ask' | 'jump'>,
  signal: AbortSignal,
  { isUp = false } = {},
): Promise<LoginResult> => {
  const { clock, passwords, ask, jump } = parts;
  const where = formatDestination(peer);
  const jumpChannel = jump && (await connectThroughJump(jump, peer, signal));
  if (jumpChannel && 'kind' in jumpChannel) return { kind: 'problem', why: jumpChannel };
  const timeouts = loginTimeouts(peer);
  // The ConnectTimeout of `ssh` covers both the TCP connection and the server's greeting. It keeps running while a
  // ProxyCommand prompts the user, so an interactive login gets the longest limit.
  let connectTimeout = timeouts.connect;
  if (ask) connectTimeout = timeouts.login;
  else if (isUp || jump || peer.ssh?.hasProxyCommand) connectTimeout = timeouts.handshake;

  // The first call of `end` or `fail` decides the result. Later calls do nothing.
  const { promise: ended, resolve: end } = Promise.withResolvers<LoginResult>();
  const fail = (why: ConnectionProblem, flags: { needsPerson?: boolean } = {}) =>
    end({ kind: 'problem', why, fallbackReason, ...flags });
  const failWithError = ({ message }: Error) => fail(problemFromSshStderr(peer, message));
  const startTimeout = () =>
    clock.after(timeouts.login, () => fail(timeoutProblem(where, 'login', timeouts.login / 1000)));
  // The folder holds the control socket and the pipes to `ssh`. If it can't be made, `ended` has the error.
  const folder = await makeLoginFolder().catch(failWithError);
  if (!folder) return ended.finally(() => jumpChannel?.destroy());

  let cancelTimeout = startTimeout();
  const restartTimeout = () => {
    cancelTimeout = startTimeout();
    // The timer must not outlive the login, which may have ended already.
    void ended.then(cancelTimeout);
  };

  // Answer the prompts of `ssh`. The time limit is off while a question is open.
  const getAnswer = createPromptAnswerer(peer, passwords, ask);
  const { env, stop: stopListening } = listenForQuestions(folder, async (question) => {
    cancelTimeout();
    const isPasswordExpired = wantsNewPassword(question);
    const answer = isPasswordExpired ? null : await getAnswer(question);
    restartTimeout();
    // A request to touch a hardware key needs no reply.
    if (answer !== null) return isTouchPrompt(question) ? NO_REPLY : answer;

    // Without an answer, the login fails.
    if (isPasswordExpired) fail(passwordExpiredProblem(peer));
    else if (ask) fail(questionCancelledProblem(where));
    else fail(unansweredProblem(peer, question), { needsPerson: true });
    return NO_REPLY;
  });

  // Start `ssh` as a ControlMaster, and keep the end of its error output.
  const socket = `${folder}/ssh`;
  const command = masterCommand(peer, {
    socket,
    seconds: connectTimeout / 1000,
    proxy: jumpChannel && proxyThrough(folder, jumpChannel),
  });
  const child = spawnSsh(command, env);
  let stderr = '';
  child.stderr.on('data', (piece: Buffer) => {
    stderr = `${stderr}${piece}`.slice(-4000);
  });
  child.once('error', failWithError).once('close', () => fail(problemFromSshStderr(peer, stderr)));
  // Close the prompt pipes only after `ssh` has exited. Otherwise it would send an empty password.
  child.once('exit', stopListening).once('exit', () => jumpChannel?.destroy());

  // `ssh` makes the socket when it has logged in.
  const socketPoll = setInterval(() => {
    if (!existsSync(socket)) return;
    clearInterval(socketPoll);
    joinConnection(socket, fallbackReason).then(end, failWithError);
  }, 20);
  const cancel = () => {
    removeLoginFolder(folder);
    fail(cancelledProblem(where));
  };
  signal.addEventListener('abort', cancel);
  if (signal.aborted) cancel();

  // Wait for the login, a failure or the time limit, and clean up.
  const result = await ended;
  clearInterval(socketPoll);
  cancelTimeout();
  removeLoginFolder(folder);
  if (result.kind === 'open') {
    stopListening();
    passwords.accepted(where);
    result.client.once('close', () => child.stdin.destroy());
    return result;
  }
  child.stdin.destroy();
  const triedPassword = passwords.of(where);
  // With NumberOfPasswordPrompts 1, `ssh` doesn't ask again, so only its message tells that the password was wrong.
  if (triedPassword && /Permission denied \(.*(?:password|interactive)/.test(stderr))
    passwords.refused(where, triedPassword);
  const needsMoreTime = connectTimeout < timeouts.handshake && bannerTimeoutPattern.test(stderr);
  if (needsMoreTime) return logInBySystemSsh(peer, fallbackReason, parts, signal, { isUp: true });
  return result;
};
