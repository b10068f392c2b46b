import http, { type Agent, type ClientRequestArgs, type IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { MAX_REPORT_BYTES } from '../base/limits.ts';
import type { Clock } from '../base/time.ts';
import type { ConnectionProblemKind } from '../host/connection-problem.ts';
import { weaveProblem } from '../host/connection-problem.ts';
import type { HostPort } from '../host/inventory.ts';
import { formatHostPort } from '../host/inventory.ts';
import type { Tunnel, TunnelAnswer } from '../ports.ts';
import { administrativelyProhibited, type ChannelError, openChannel } from './channel-socket.ts';
import type { Connection } from './connection-types.ts';
import type { SshClient } from './ssh-client.ts';
import { createProblem, type SshError, timeoutProblem } from './ssh-problems.ts';
import type { TimeLimits } from './time-limits.ts';

type Options = ClientRequestArgs & { readonly client: SshClient };

/** Creates an HTTP agent that connects through SSH channels, and keeps one open for each address. */
const channelAgent = (): Agent =>
  Object.assign(new http.Agent({ keepAlive: true, maxFreeSockets: 1 }), {
    createConnection: (
      { client, host, port }: Options,
      done: (error: Error | null, socket?: Duplex) => void,
    ) =>
      void openChannel(client, { host: String(host), port: Number(port) }).then(
        (socket) => done(null, socket),
        done,
      ),
  });

/** Returns the problem of an SSH server that forbids forwarding to this port. */
const forwardingProblem = (where: string, to: HostPort) =>
  createProblem(
    'refused',
    `${where} does not let this account reach ${to.host}:${to.port} by forwarding ` +
      '(AllowTcpForwarding, or permitopen of its key).',
  );

/**
 * Creates the tunnel that sends HTTP GET requests to a host's local ports, by port forwarding over its SSH connection.
 */
export const createTunnel = (connection: Connection, limits: TimeLimits, clock: Clock): Tunnel => {
  const { where } = connection;
  const agent = channelAgent();

  /** Sends one request. `stale`: the server had closed the channel that was kept open, so it must be sent again. */
  const sendRequest = (
    client: SshClient,
    to: HostPort,
    { path, headers = {}, timeout, maxBytes = MAX_REPORT_BYTES }: Parameters<Tunnel['get']>[1],
  ): Promise<TunnelAnswer | 'stale'> =>
    new Promise((resolve) => {
      const problem = (kind: ConnectionProblemKind, what: string) =>
        weaveProblem(kind, formatHostPort(to), where, what);
      const settle = (answer: TunnelAnswer | 'stale') => {
        cancelTimeout();
        resolve(answer);
      };
      const fail = (kind: ConnectionProblemKind, text: string) => {
        settle({ kind: 'failed', why: problem(kind, text) });
        request.destroy();
      };
      const failAsNotWeave = (why: string) => fail('protocol', `did not answer as weave does: ${why}.`);

      const onTimeout = (isServerAlive: boolean, waited: number) => {
        const seconds = Math.round(waited / 100) / 10;
        if (!isServerAlive) settle({ kind: 'failed', why: timeoutProblem(where, 'open', seconds) });
        // If the SSH server lives, weave is to blame. If not, the result above stands, and `fail` only cleans up.
        fail(
          'timeout',
          `takes connections but gave no answer within ${seconds} s: it hangs or is overloaded.`,
        );
      };
      const cancelTimeout = connection.expectAnswer(client, timeout, onTimeout, limits);

      const onResponse = (response: IncomingMessage) => {
        const pieces: Buffer[] = [];
        let bytesLeft = maxBytes;
        response.on('data', (piece: Buffer) => {
          bytesLeft -= piece.length;
          if (bytesLeft >= 0) pieces.push(piece);
          else failAsNotWeave(`its answer is longer than ${maxBytes} bytes`);
        });
        // The `close` handler reports a broken response. Without this listener the error could be thrown.
        response.on('error', () => {});
        response.once('close', () => {
          const sshProblem = connection.lostBecause(client);
          if (sshProblem) settle({ kind: 'failed', why: sshProblem });
          else if (!response.complete) failAsNotWeave('it hung up in the middle of the answer');
          else {
            const body = Buffer.concat(pieces).toString('utf8');
            settle({ kind: 'answered', status: response.statusCode ?? 0, body });
          }
        });
      };

      const onChannelRefused = (reason: number) => {
        const prohibited = reason === administrativelyProhibited;
        const why = prohibited
          ? forwardingProblem(where, to)
          : problem('refused', 'refused the connection: weave does not listen there.');
        settle({ kind: 'closed-port', prohibited, why });
      };

      const onHangUp = () => {
        if (request.reusedSocket) settle('stale');
        else fail('closed', 'hung up without an answer.');
      };

      const onError = (error: SshError & ChannelError) => {
        const sshProblem = connection.lostBecause(client);
        // Only an SSH server's refusal to open the channel has a reason code.
        if (typeof error.reason === 'number') onChannelRefused(error.reason);
        else if (sshProblem) settle({ kind: 'failed', why: sshProblem });
        else if (error.code !== 'ECONNRESET') failAsNotWeave('what answers there is not an HTTP server');
        else onHangUp();
      };

      const options: Options = { ...to, path, headers, agent, client };
      const request = http.get(options, onResponse);
      request.on('error', onError);
    });

  return {
    get: async (to, request) => {
      while (true) {
        const began = clock.now();
        const login = await connection.open();
        if (login.kind === 'problem') return { kind: 'failed', why: login.why };
        // A slow login is the first sign of a slow host, and raises its time limits.
        limits.noteLogin(clock.now() - began);
        const answer = await sendRequest(login.client, to, request);
        if (answer !== 'stale') return answer;
      }
    },
  };
};
