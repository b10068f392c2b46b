import { createServer, type Server as TcpServer } from 'node:net';
import type { Duplex } from 'node:stream';
import ssh2, { type AuthContext, type Connection, type ServerChannel, type Session } from 'ssh2';
import type { Millis } from '../base/time.ts';
import { DelayedSocket } from './delayed-socket.ts';

/** An ed25519 key pair in OpenSSH format. */
export type KeyPair = { readonly private: string; readonly public: string };

/** Generates a key pair that ssh2 can read. */
export const newKey = (comment: string): KeyPair => {
  for (;;) {
    const pair = ssh2.utils.generateKeyPairSync('ed25519', { comment });
    // ssh2 1.17 cuts off leading zeros, so one in some hundreds of its keys is invalid.
    const valid = [pair.private, pair.public].every((key) => !(ssh2.utils.parseKey(key) instanceof Error));
    if (valid) return pair;
  }
};

type SshServerOptions = {
  readonly user: string;
  /** Returns the loopback address to listen on. */
  readonly listen: () => string;
  readonly hostKey: KeyPair;
  readonly clientKey: KeyPair;
  /** One-way network delay. */
  readonly delay: () => Millis;
  readonly exec: (command: string, channel: ServerChannel) => RunningCommand;
  /** Connects a forwarded port; false if nothing listens there. */
  readonly forward: (host: string, port: number, open: () => Duplex) => boolean;
};

/** A command that runs on a simulated host. `abandon` is called when the client closes the channel. */
export type RunningCommand = { readonly signal: (name: string) => void; readonly abandon: () => void };

/** The sshd of one host. */
export type SshServer = ReturnType<typeof createSshServer>;

const mayLogIn = (context: AuthContext, { user, clientKey }: SshServerOptions): boolean => {
  if (context.method !== 'publickey' || context.username !== user) return false;
  const key = ssh2.utils.parseKey(clientKey.public);
  if (key instanceof Error || !context.key.data.equals(key.getPublicSSH())) return false;
  // Without a signature the client only asks whether it may use this key.
  return (
    context.signature === undefined ||
    context.blob === undefined ||
    key.verify(context.blob, context.signature, context.hashAlgo) === true
  );
};

/** Runs the command or shell that an SSH session asks for, and passes signals on to it. */
const serveSession = (session: Session, options: SshServerOptions): void => {
  let running: RunningCommand | null = null;
  const start = (command: string, channel: ServerChannel) => {
    channel.on('error', () => {});
    running = options.exec(command, channel);
    channel.once('close', () => running?.abandon());
  };
  session.on('signal', (accept, _reject, { name }) => {
    accept?.();
    running?.signal(name);
  });
  session.on('exec', (accept, _reject, { command }) => start(command, accept()));
  session.on('shell', (accept) => start('exec /bin/sh -s', accept()));
};

/** Serves one SSH connection: its login, sessions and port forwardings. */
const serve = (client: Connection, options: SshServerOptions): void => {
  client.on('error', () => {});
  client.on('authentication', (context) =>
    mayLogIn(context, options) ? context.accept() : context.reject(['publickey']),
  );
  client.on('session', (accept) => serveSession(accept(), options));
  client.on('tcpip', (accept, reject, { destIP, destPort }) => {
    if (!options.forward(destIP, destPort, accept)) reject();
  });
};

/** Creates the SSH server of one simulated host. It takes one user with one key, and doesn't listen yet. */
export const createSshServer = (options: SshServerOptions) => {
  const server = new ssh2.Server({ hostKeys: [options.hostKey.private], ident: 'demo' }, (client) =>
    serve(client, options),
  );
  const sockets = new Set<DelayedSocket>();
  // With 0 the system picks a free port, which is then kept.
  let port = 0;
  let frozen = false;
  // ssh2 doesn't listen itself: this server hands it each socket in a wrapper that can delay or hold back data.
  let tcp: TcpServer | null = null;

  const dropConnections = () => {
    for (const delayed of sockets) delayed.destroy();
    sockets.clear();
  };
  return {
    /** Starts to listen, and returns the port. It is the same each time. */
    listen: () =>
      new Promise<number>((resolve, reject) => {
        const listener = createServer((socket) => {
          const delayed = new DelayedSocket(socket, options.delay);
          sockets.add(delayed);
          delayed.on('error', () => {});
          delayed.once('close', () => sockets.delete(delayed));
          delayed.freeze(frozen);
          server.injectSocket(delayed as never);
        });
        tcp = listener;
        listener.once('error', reject);
        listener.listen(port, options.listen(), () => {
          ({ port } = listener.address() as { port: number });
          resolve(port);
        });
      }),
    /** Closes all connections and the port, like a power failure. */
    down: () =>
      new Promise<void>((resolve) => {
        dropConnections();
        if (tcp === null) return resolve();
        tcp.close(() => resolve());
        tcp = null;
      }),
    /** Closes all connections; new ones work. */
    dropConnections,
    /** Silently holds back all traffic until called with false. */
    freeze: (silent: boolean) => {
      frozen = silent;
      for (const delayed of sockets) delayed.freeze(silent);
    },
    frozen: () => frozen,
  };
};
