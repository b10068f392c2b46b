import { isIP, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { clean } from '../base/text/clean.ts';
import type { Clock, Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { formatHostPort, type HostConfig, type HostPort } from '../host/inventory.ts';
import { administrativelyProhibited, type ChannelError, openChannel } from './channel-socket.ts';
import { type Connection, loginTimeouts } from './connection-types.ts';
import {
  cancelledProblem,
  closedProblem,
  createProblem,
  formatDestination,
  jumpProblem,
  problemFromError,
  timeoutProblem,
} from './ssh-problems.ts';

/** Opens a TCP connection to the host's sshd. Never rejects. */
export const connectByTcp = (
  peer: HostConfig,
  clock: Clock,
  signal: AbortSignal,
): Promise<Duplex | ConnectionProblem> =>
  new Promise((resolve) => {
    const { host, port } = peer;
    const where = formatDestination(peer);
    const timeouts = loginTimeouts(peer);
    const socket = new Socket();
    let cancelTimer = () => {};
    const settle = (result: Duplex | ConnectionProblem) => {
      cancelTimer();
      signal.removeEventListener('abort', cancel);
      socket.removeAllListeners('lookup');
      if (result !== socket) socket.destroy();
      resolve(result);
    };
    const cancel = () => settle(cancelledProblem(where));
    const restartTimer = (time: Millis) => {
      cancelTimer();
      cancelTimer = clock.after(time, () => settle(timeoutProblem(where, 'connect', time / 1000)));
    };
    signal.addEventListener('abort', cancel);
    // A name gets the longer limit for its DNS lookup. The limit for connecting starts after that.
    const needsLookup = isIP(host) === 0;
    restartTimer(needsLookup ? timeouts.handshake : timeouts.connect);
    socket.once('lookup', () => restartTimer(timeouts.connect));
    socket.once('error', (error) => settle(problemFromError(error, where, 'connect')));
    socket.once('connect', () => settle(socket.setNoDelay(true)));
    // If the host has several addresses, the default of 250 ms for each is too short for slow links.
    socket.connect({ host, port, autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 1_500 });
  });

/** Opens a channel to the host's sshd through a jump host. Never rejects. */
export const connectThroughJump = async (
  jump: Connection,
  peer: HostConfig,
  signal: AbortSignal,
): Promise<Duplex | ConnectionProblem> => {
  const where = formatDestination(peer);
  const login = await jump.open();
  if (login.kind === 'problem') return jumpProblem(login.why, where);
  const { client } = login;
  const channel = openChannel(client, peer);
  // An error with a reason code is a refusal by the jump host. Any other means that the connection to it broke.
  const opened = channel.catch(({ reason, message }: ChannelError) =>
    typeof reason === 'number'
      ? refusedProblem(jump.where, peer, reason, message)
      : jumpProblem(jump.lostBecause(client) ?? closedProblem(jump.where, 'open'), where),
  );
  const timeout = loginTimeouts(peer).connect;
  const seconds = timeout / 1000;
  let cancelTimer = () => {};
  const timedOutOrCancelled = new Promise<ConnectionProblem>((resolve) => {
    // On a timeout, blame the target host if the jump host still responds, and otherwise the jump host.
    cancelTimer = jump.expectAnswer(client, timeout, (isJumpAlive) =>
      resolve(
        isJumpAlive
          ? timeoutProblem(where, 'connect', seconds)
          : jumpProblem(timeoutProblem(jump.where, 'open', seconds), where),
      ),
    );
    signal.addEventListener('abort', () => resolve(cancelledProblem(where)));
  });
  const streamOrProblem = await Promise.race([opened, timedOutOrCancelled]);
  cancelTimer();
  if ('kind' in streamOrProblem) {
    // The channel may still open, when nobody needs it any more.
    channel.then(
      (stream) => stream.destroy(),
      () => {},
    );
  }
  return streamOrProblem;
};

/**
 * Matches the errors by which a jump host shows that it tried to connect (strerror of glibc, musl and the BSDs). The
 * reason code alone doesn't tell: sshd gives the same one for a name that it can't look up.
 */
const triedToConnect =
  /: (?:connection refused|(?:connection|operation) timed out|no route to host|host is (?:unreachable|down))$/i;

/**
 * Returns the problem of a jump host that opens no channel to the host. It is marked `unasked` if the jump host never
 * tried to connect, because it then says nothing about whether the host is up.
 */
const refusedProblem = (jump: string, peer: HostPort, reason: number, message: string): ConnectionProblem => {
  const to = formatHostPort(peer);
  if (reason === administrativelyProhibited) {
    const text = `${jump} does not let this account connect to ${to} (AllowTcpForwarding, or permitopen of its key).`;
    return { ...createProblem('unreachable', text), unasked: true };
  }
  const text = `${jump} has no route to ${to} (${clean(message, 120)}). Is the host up, and does sshd run there?`;
  const wasAsked = isIP(peer.host) !== 0 || triedToConnect.test(message);
  const problem = createProblem('unreachable', text);
  return wasAsked ? problem : { ...problem, unasked: true };
};
