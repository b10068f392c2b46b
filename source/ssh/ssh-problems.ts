import { clean } from '../base/text/clean.ts';
import { msg } from '../base/text/message.ts';
import {
  type ConnectionProblem,
  type ConnectionProblemKind,
  PRINT_HOST_KEYS,
  WHY_KEY_CHANGES,
} from '../host/connection-problem.ts';
import { formatHostPort, type HostConfig, type Jump } from '../host/inventory.ts';
import { quote } from '../remote/quote.ts';
import { sshCommandLine } from './ssh-command.ts';

// Builds the user's messages for failed SSH connections. `where` names the destination. Two flags of a problem say
// what it proves: `answered`, that the host is up, and `unasked`, that it tells nothing about the host.

const formatAccount = (to: Jump): string => `${to.user}@${formatHostPort(to)}`;

/**
 * Returns `user@host:port`, followed by the last jump host if any.
 * Messages name a host like this, and passwords are kept under it.
 */
export const formatDestination = (peer: Jump & Pick<HostConfig, 'jump'>): string => {
  const last = peer.jump.at(-1);
  return last === undefined ? formatAccount(peer) : `${formatAccount(peer)} through ${formatAccount(last)}`;
};

/** An error of Node or ssh2. `code` is a word from Node, or a number from an SSH disconnect message. */
export type SshError = Error & {
  readonly code?: string | number;
  readonly level?: string;
  readonly errors?: readonly SshError[];
};

/** How far a connection had come when it failed. */
export type Phase = 'connect' | 'handshake' | 'login' | 'open';

/** Creates a ConnectionProblem, by default of the SSH layer. */
export const createProblem = (
  kind: ConnectionProblemKind,
  text: string,
  layer: ConnectionProblem['layer'] = 'ssh',
): ConnectionProblem => ({ kind, text, layer });

/** Marks a problem as one in which the host itself answered, so it is up. */
export const markAnswered = (why: ConnectionProblem): ConnectionProblem => ({ ...why, answered: true });

/** Turns a problem with a jump host into a problem of the host behind it, which was never contacted. */
export const jumpProblem = (
  { answered: _, nextTryIn, sharedText, ...why }: ConnectionProblem,
  where: string,
): ConnectionProblem => ({
  ...why,
  text: `${where} was not asked: ${why.text}`,
  ...(why.message && { message: msg`${where} was not asked: ${why.message}` }),
  unasked: true,
});

/** Marks a problem of the handshake or login as answered: the host has accepted the connection by then. */
const markAnsweredIn = (phase: Phase, why: ConnectionProblem): ConnectionProblem =>
  phase === 'handshake' || phase === 'login' ? markAnswered(why) : why;

/** Matches the messages by which `ssh` or sshd reports a refused login. */
const loginRefusal = /permission denied \(|too many authentication failures/i;

/** Marks a problem of another kind than `auth` if the `output` of `ssh` or sshd tells of a refused login. */
const markRefusal = (why: ConnectionProblem, output: string): ConnectionProblem =>
  why.kind !== 'auth' && loginRefusal.test(output) ? { ...why, loginRefused: true } : why;

type ErrorKind = Exclude<ConnectionProblemKind, 'host-key' | 'no-shell'>;

/** Classifies an error code of Node. */
const classifySocketError = (code: string): ErrorKind => {
  if (code === 'ECONNREFUSED') return 'refused';
  if (code === 'ETIMEDOUT') return 'timeout';
  if (/^(ENOTFOUND|EAI_)/.test(code)) return 'dns';
  if (/^(ECONN|EPIPE|ERR_)/.test(code)) return 'closed';
  return code.startsWith('E') ? 'unreachable' : 'closed';
};

/** Reason codes of SSH_MSG_DISCONNECT (RFC 4253, 11.1). */
const disconnectKinds: Readonly<Record<number, ErrorKind>> = {
  1: 'refused', // Host not allowed to connect
  3: 'protocol', // Key exchange failed
  5: 'protocol', // MAC error
  8: 'protocol', // Protocol version not supported
  12: 'refused', // Too many connections
  13: 'auth', // Cancelled by the user
  14: 'auth', // No more authentication methods
  15: 'auth', // Illegal user name
};

const hints: Readonly<Partial<Record<ErrorKind, string>>> = {
  refused: 'Check that sshd runs there, and that host and port are right.',
  timeout: 'Is the host up, and does a firewall drop the packets?',
  unreachable: 'Check routes and VPN.',
  dns: 'Check the host in the config, and DNS.',
};

const errorTexts: Readonly<Record<ErrorKind, (where: string, detail: string) => string>> = {
  refused: (where, detail) => `${where} refused the connection (${detail}).`,
  timeout: (where, detail) => `${where} did not answer (${detail}).`,
  unreachable: (where, detail) => `There is no route to ${where} from here (${detail}).`,
  dns: (where, detail) => `The name of ${where} could not be looked up (${detail}).`,
  closed: (where, detail) => `${where} closed the connection (${detail}).`,
  auth: (where, detail) => `${where} did not let us log in (${detail}).`,
  protocol: (where, detail) =>
    `${where} has no SSH version or algorithm in common with this console (${detail}).`,
};

const describeError = (kind: ErrorKind, where: string, detail: string): ConnectionProblem => {
  const message = errorTexts[kind](where, detail);
  const hint = hints[kind];
  return hint ? { ...createProblem(kind, `${message} ${hint}`), message } : createProblem(kind, message);
};

const classifyError = ({ code, level }: SshError, phase: Phase): ErrorKind => {
  if (typeof code === 'string') return classifySocketError(code);
  // OpenSSH gives too many failed logins the code of a protocol error.
  if (typeof code === 'number') return disconnectKinds[code] ?? (phase === 'login' ? 'auth' : 'closed');
  if (level === 'client-timeout') return 'timeout';
  return level === 'client-socket' ? 'closed' : 'protocol';
};

/** Turns an error of Node or ssh2 into a problem with advice for the user. */
export const problemFromError = (error: SshError, where: string, phase: Phase): ConnectionProblem => {
  // For a host with several addresses, Node collects one error for each.
  const cause = error.errors?.at(-1) ?? error;
  const { code, message } = cause;
  const kind = classifyError(cause, phase);
  const isSocketError = typeof code === 'string';
  const detail = isSocketError ? code : clean(message, 160) || 'no reason given';
  const why = markRefusal(describeError(kind, where, detail), detail);
  // Of the socket errors, only a closed connection shows that the host is up.
  if (isSocketError && kind !== 'closed') return why;
  return markAnsweredIn(phase, why);
};

/** Returns the problem of a login that was under way when the console ended. */
export const cancelledProblem = (where: string): ConnectionProblem =>
  createProblem('closed', `The login to ${where} was cancelled.`);

/** Returns the problem of a login whose question the user cancelled. `r` is the console's key for a retry. */
export const questionCancelledProblem = (where: string): ConnectionProblem => ({
  ...createProblem('auth', `Not logged in to ${where}: the question was cancelled. r asks again.`),
  help: 'Press r, and answer the question.',
});

/** Returns the problem of a login that waits for the user's answer. */
export const awaitingAnswerProblem = (where: string): ConnectionProblem => ({
  ...createProblem('auth', `Not logged in to ${where} yet: it waits for your answer.`),
  waitsFor: 'person',
  help: 'Answer the question.',
});

/** Returns the problem of a slow login that is still under way. */
export const slowLoginProblem = (where: string): ConnectionProblem => ({
  ...createProblem('timeout', `Still logging in to ${where}.`),
  unasked: true,
  waitsFor: 'host',
  help: 'Wait. A slow LDAP or DNS there may be the cause.',
});

/** Returns the problem of an account whose password must be changed first. */
export const passwordExpiredProblem = (peer: HostConfig): ConnectionProblem => ({
  ...createProblem(
    'auth',
    `The password of ${formatDestination(peer)} has expired. Nothing was run. Change it: ${sshCommandLine(peer)}`,
  ),
  help: 'Change the password, then press r.',
});

/**
 * Returns the problem of a host key that has changed. `name` is the host's entry in these known_hosts files, and
 * `listed` says which keys they have.
 */
export const changedKeyProblem = (
  name: string,
  shown: string,
  files: readonly string[],
  listed = '',
): ConnectionProblem => {
  const commands = [...new Set(files)].map((file) => `ssh-keygen -R ${quote(name)} -f ${quote(file)}`);
  const evidence = `${shown}${listed && `, but ${listed}`}.`;
  const text =
    `The host key of ${name} has changed: it showed ${evidence} ${WHY_KEY_CHANGES} ` +
    `Compare the fingerprint with what ${PRINT_HOST_KEYS} prints on the host. If it is the same: ${commands.join(' && ')}`;
  return { ...createProblem('host-key', text), hostKey: { is: 'changed', name, evidence, commands } };
};

/**
 * Whether sshd turned a connection away before the handshake, as for MaxStartups or PerSourcePenalties. `greeting` is
 * what the server sent before it hung up: in that case nothing, or a refusal in place of its version.
 */
export const isTurnedAway = (greeting: string): boolean =>
  /^(?:$|Exceeded MaxStartups|Not allowed at this time)/.test(greeting);

const whyTurnedAway =
  'sshd turns connections away for a while if it is busy (MaxStartups), ' +
  'or after refused logins from this address (PerSourcePenalties).';

/** Returns the problem of a host that closed the connection and didn't say why. */
export const closedProblem = (where: string, phase: Phase): ConnectionProblem => {
  const texts = {
    connect: `${where} closed the connection at once.`,
    handshake:
      `${where} closed the connection before its SSH greeting. ` +
      `${whyTurnedAway} If it lasts, read the log of sshd there.`,
    login: `${where} closed the connection during the login. The log of its sshd says why.`,
    open: `The SSH connection to ${where} was closed.`,
  };
  return markAnsweredIn(phase, createProblem('closed', texts[phase]));
};

/** Returns the problem of a host that closed the connection after this banner, by which PAM tells why it lets nobody in. */
export const closedAfterBannerProblem = (where: string, banner: string): ConnectionProblem => ({
  ...markAnswered(
    createProblem('closed', `${where} closed the connection during the login, and said: ${banner}`),
  ),
  help: 'Wait until that is over, or have root mend it. If it names no cause, the log of sshd there does.',
});

/** Returns the problem of a host that stayed silent for `seconds` in this phase. */
export const timeoutProblem = (where: string, phase: Phase, seconds: number): ConnectionProblem => {
  const texts = {
    connect: `${where} did not answer within ${seconds} s. Is the host up, and does a firewall drop the packets?`,
    handshake:
      `${where} accepted the connection, then said nothing for ${seconds} s. ` +
      'Its sshd hangs or is overloaded, or the port is not sshd. ConnectTimeout in ssh_config allows more time.',
    login: `${where} did not finish the login within ${seconds} s: its sshd hangs or is overloaded.`,
    open: `The SSH connection to ${where} gave no sign of life for ${seconds} s.`,
  };
  return markAnsweredIn(phase, createProblem('timeout', texts[phase]));
};

/** Matches what `ssh` prints if a host accepts the connection, but doesn't send its version in time. */
export const bannerTimeoutPattern = /timed out during banner exchange|^Connection to \S+ port \d+ timed out/m;

const refusedKeyPattern = /host key verification failed|revoked (?:by|keys) file/i;

/**
 * The kind of problem for each message of `ssh`, and whether the host answered.
 * `ssh` has one exit code for all problems, and never translates its messages. `$(?!\n)` requires the last line.
 */
const sshMessages: readonly { pattern: RegExp; kind: ConnectionProblemKind; hostAnswered: boolean }[] = [
  { pattern: refusedKeyPattern, kind: 'host-key', hostAnswered: true },
  { pattern: loginRefusal, kind: 'auth', hostAnswered: true },
  { pattern: /unable to negotiate/i, kind: 'protocol', hostAnswered: true },
  { pattern: bannerTimeoutPattern, kind: 'timeout', hostAnswered: true },
  { pattern: /^ssh: connect to .*refused$(?!\n)/m, kind: 'refused', hostAnswered: false },
  { pattern: /^ssh: connect to .*timed out$(?!\n)/m, kind: 'timeout', hostAnswered: false },
  {
    pattern: /^ssh: connect to .*(?:No route to host|unreachable|is down)$(?!\n)/m,
    kind: 'unreachable',
    hostAnswered: false,
  },
  { pattern: /^ssh: Could not resolve/m, kind: 'dns', hostAnswered: false },
];

/** Matches the warning of `ssh` about a changed host key. It captures the fingerprint, the file and the host. */
const changedKeyWarning =
  /(SHA256:[\w+/]+)[\s\S]*^Offending \S+ key in (.+):\d+[\s\S]*ost key for (\S+) has changed.*\s+Host key verification failed.\s*$(?!\s)/m;

/** Returns the problem of a changed host key, if `ssh` has warned of one. */
const readChangedKeyWarning = (stderr: string): ConnectionProblem | null => {
  const [, fingerprint, file, name] = changedKeyWarning.exec(stderr) ?? [];
  if (fingerprint === undefined || file === undefined || name === undefined) return null;
  return changedKeyProblem(clean(name, 253), clean(fingerprint, 100), [clean(file, 400)]);
};

/** Matches lines of `ssh` that explain no failure: `@` frames, `**` post-quantum notices, warnings and empty lines. */
const noiseLine = /^(?:@|\*\* |Warning: (?:Identity file|Permanently added)|$)/;

/** Turns the standard error of a failed `ssh` into a problem. An unknown message never makes a host count as dead. */
export const problemFromSshStderr = (peer: HostConfig, stderr: string): ConnectionProblem => {
  const where = formatDestination(peer);
  const changedKey = readChangedKeyWarning(stderr);
  if (changedKey !== null) return changedKey;

  const lines = stderr.split(/\r?\n/).filter((line) => !noiseLine.test(line));
  const output = clean(lines.slice(-6).join(' ').slice(-600), 600);
  const problem = (kind: ConnectionProblemKind, text: string) =>
    markRefusal(createProblem(kind, text), output);
  const detail = `${output.replace(/[.:]$/, '') || 'it gave no reason'}. To try it: ${sshCommandLine(peer)}`;
  // Only the last lines count, since the host's banner may come before them.
  const lastLines = lines.slice(-2).join('\n');
  const message = sshMessages.find(({ pattern }) => pattern.test(lastLines));

  // What a ProxyCommand says may be about another host. `ssh` prints `closed by UNKNOWN` when that command ends, and
  // `banner exchange` when it stays silent, so neither proves that this host answered.
  const isFromHost = message?.hostAnswered && !/closed by UNKNOWN|banner exchange/.test(lastLines);
  if (peer.ssh?.hasProxyCommand && !isFromHost) {
    const verb = bannerTimeoutPattern.test(stderr) ? 'hangs' : 'failed';
    const why = problem('unreachable', `${where} was not asked: its ProxyCommand ${verb}: ${detail}`);
    // A banner can imitate this output, so the advice takes no name or file from it.
    const help = refusedKeyPattern.test(output)
      ? `The ProxyCommand has refused the key of a host on the way. Try that ssh command, and before you accept or remove a key, compare its fingerprint with what ${PRINT_HOST_KEYS} prints on that host.`
      : 'Fix the ProxyCommand of your ssh_config.';
    return { ...why, unasked: true, help };
  }

  const wasTurnedAway = /^kex_exchange_identification: /m.test(stderr) && !loginRefusal.test(stderr);
  const failure = `The system's ssh did not log in to ${where}`;
  const text = wasTurnedAway ? `${failure}. ${whyTurnedAway} It said: ${detail}` : `${failure}: ${detail}`;
  const why = problem(message?.kind ?? 'closed', text);
  if (message === undefined) return { ...why, unasked: true, help: 'Try that ssh command with -v.' };
  return message.hostAnswered ? markAnswered(why) : why;
};

/** Returns the problem of a host that runs no command for this account, and names the `account` to use instead. */
export const wrongAccountProblem = (peer: HostConfig, account: string): ConnectionProblem => ({
  ...createProblem(
    'no-shell',
    `${formatDestination(peer)} runs no commands for ${peer.user}, and asks for a login as ${account}.`,
  ),
  help: `Set "user" to "${account}" in the config, or name the host as ${account}@HOST.`,
});
