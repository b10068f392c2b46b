import { type Result, result } from '../../../source/demo/programs/command.ts';
import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import type {
  ChangingShell,
  LiveChannel,
  RemoteShell,
  Sink,
  Tunnel,
  TunnelAnswer,
} from '../../../source/ports.ts';
import { type Command, type Outcome, revealInput } from '../../../source/remote/command.ts';
import { LEASE_WORD } from '../../../source/remote/lock/files.ts';
import { isWriteRequest, RECORD_WRITE } from '../../support/lock/lock-peer.ts';
import { Connection, type Route } from './connection.ts';
import type { Watcher } from './job-script.ts';
import type { Process } from './process.ts';
import { currentRefusal } from './sshd.ts';

/** Is told of each command that writes, when it is sent. The result is told what becomes of it. */
export type Tap = (command: Command) => Watcher & {
  ran(ended: Result): void;
  answered(outcome: Outcome): void;
};

const problem = (
  kind: ConnectionProblem['kind'],
  layer: ConnectionProblem['layer'] = 'ssh',
): ConnectionProblem => ({
  kind,
  layer,
  text: `${layer}: ${kind}.`,
});

const LOGIN_FAILS_AFTER = 1_000;

/** Resolves with what reaches the host of a feed, when that ends or the connection does. */
const carryFeed = (connection: Connection, produce: (write: Sink) => Promise<void>): Promise<string> =>
  new Promise((resolve) => {
    let text = '';
    const end = () => connection.hasHost && resolve(text);
    connection.onHostEnd.add(end);
    void produce(async (bytes) => {
      connection.toHost(() => {
        text += Buffer.from(bytes).toString();
      });
      return connection.isOpen;
    }).then(() => connection.toHost(end));
  });

/** Stands in for `source/ssh` between one console and one host. */
export class Ssh implements RemoteShell, ChangingShell, Tunnel {
  readonly #route: Route;
  readonly #process: Process;
  readonly #tap: Tap;
  readonly #leadsToHost: () => boolean;
  #silences = 0;

  /** `leadsToHost`: whether the host still has the address that is dialled. */
  constructor(route: Route, process: Process, tap: Tap, leadsToHost = () => true) {
    this.#leadsToHost = leadsToHost;
    this.#route = route;
    this.#process = process;
    this.#tap = tap;
  }

  /** Resolves with the answer, or with why none came. */
  #request(
    timeout: number | null,
    send: (connection: Connection, answer: (ended: Result) => void) => void,
  ): Promise<Outcome> {
    const [route, process] = [this.#route, this.#process];
    if (!process.isAlive) return new Promise(() => {});
    const isThere = this.#leadsToHost();
    const refusal = isThere ? currentRefusal(route.host.machine) : undefined;
    if (isThere && !route.connection?.isOpen)
      route.connection = route.works && !refusal ? new Connection(route, process) : null;
    const connection = isThere ? route.connection : null;
    const why = refusal?.why ?? problem('unreachable');
    if (connection === null) return process.sleep(LOGIN_FAILS_AFTER).then(() => ({ kind: 'unsent', why }));
    const began = process.now();
    return new Promise((resolve) => {
      const end = (outcome: Outcome) => {
        cancel?.();
        connection.onConsoleEnd.delete(lose);
        resolve(outcome);
      };
      const lose = (why = problem('closed')) => end({ kind: 'lost', why, stdout: '' });
      const cancel =
        timeout === null
          ? null
          : process.after(timeout, () => lose({ ...problem('timeout'), answered: true }));
      connection.onConsoleEnd.add(lose);
      send(connection, ({ code, stdout, stderr }) =>
        connection.toConsole(() =>
          end({ kind: 'exited', code, stdout, stderr, took: process.now() - began }),
        ),
      );
    });
  }

  async get(_: unknown, { timeout }: { readonly timeout: number }): Promise<TunnelAnswer> {
    const route = this.#route;
    const { host } = route;
    const outcome = await this.#request(timeout, (connection, answer) =>
      connection.toHost(() => host.weaver?.hung || answer(result(0, host.report() ?? ''))),
    );
    if (!('why' in outcome)) {
      this.#silences = 0;
      return outcome.stdout === ''
        ? { kind: 'closed-port', prohibited: false, why: problem('refused', 'weave') }
        : { kind: 'answered', status: 200, body: outcome.stdout };
    }
    if (outcome.why.kind !== 'timeout') return { kind: 'failed', why: outcome.why };
    if (!route.works && ++this.#silences >= 2) route.connection?.close();
    return { kind: 'failed', why: problem('timeout', route.works ? 'weave' : 'ssh') };
  }

  async read(command: Command, { into }: Parameters<RemoteShell['read']>[1] = {}): Promise<Outcome> {
    const outcome = await this.#request(command.timeout, (connection, answer) =>
      connection.toHost(() => this.#route.host.run(command).then(answer)),
    );
    if (into && outcome.kind === 'exited') await into(Buffer.from(outcome.stdout));
    return outcome;
  }

  async change(
    command: Command,
    { moreInput }: Parameters<ChangingShell['change']>[1] = {},
  ): Promise<Outcome> {
    const { host } = this.#route;
    let tap: ReturnType<Tap> | undefined;
    const outcome = await this.#request(command.timeout, (connection, answer) => {
      const feed = moreInput && carryFeed(connection, moreInput);
      const run = async () => {
        const ended = await host.run(command, tap, feed);
        answer(ended);
        tap?.ran(ended);
      };
      connection.toHost(() => host.stall.pass(() => connection.hasHost && run()));
      tap = this.#tap(command);
    });
    tap?.answered(outcome);
    return outcome;
  }

  /** Some commands keep running: the scripts of a traffic test, and the lease. */
  open(command: Command, onLine: (line: string) => void): LiveChannel {
    return command.name === 'traffic' || command.name === 'trace'
      ? this.#openEndpoint(command, onLine)
      : this.#openLease(command, onLine);
  }

  #openEndpoint(command: Command, onLine: (line: string) => void): LiveChannel {
    const { host } = this.#route;
    const channel = { write: (_: string) => {}, end: () => {} };
    const tap = this.#tap(command);
    const ended = this.#request(null, (connection, answer) => {
      let endpoint: ReturnType<typeof host.runEndpoint> = null;
      // The input waits behind a slow sudo, too.
      const onHost = (work: () => void) =>
        connection.toHost(() => host.stall.pass(() => connection.hasHost && work()));
      channel.write = (text) => onHost(() => endpoint?.write(text));
      channel.end = () => onHost(() => endpoint?.end());
      onHost(() => {
        endpoint = host.runEndpoint(command, (line) => connection.toConsole(() => onLine(line)), answer);
        connection.onHostEnd.add(() => endpoint?.end());
        tap.ran(result(0));
      });
    });
    return { ...channel, ended };
  }

  #openLease(command: Command, onLine: (line: string) => void): LiveChannel {
    const { lock, machine, stall } = this.#route.host;
    const token = revealInput(command).trimEnd();
    const { world } = machine;
    const channel = { write: (_: string) => {}, end: () => {} };
    const ended = this.#request(null, (connection, answer) => {
      let cancel = () => {};
      const say = (line: string) => connection.toConsole(() => onLine(line));
      const end = () => {
        cancel();
        if (lock.lease?.channel === channel) say(`${LEASE_WORD} over`);
        lock.free(channel);
        answer(result(0));
      };
      const reply = (line: string | null) => {
        if (line !== null) say(line);
        if (lock.lease?.channel !== channel) return end();
        cancel();
        cancel = world.after(Number(command.args[2]) * 1000, end);
      };
      const startWrite = (request: string) => {
        connection.toHost(() => {
          if (lock.lease?.channel !== channel) return;
          reply(null);
          // A stalled write holds up no heartbeat, and may outlive the lease.
          stall.pass(() => {
            if (!connection.hasHost) return;
            say(lock.write(token, request));
            writeTap.ran(result(0));
          });
        });
        const writeTap = this.#tap({ ...command, name: RECORD_WRITE });
      };
      channel.write = (text) =>
        isWriteRequest(text)
          ? startWrite(text)
          : connection.toHost(() => reply(lock.beat(channel, Number(text), world.now)));
      channel.end = () => connection.toHost(end);
      const tap = this.#tap(command);
      connection.toHost(() => {
        connection.onHostEnd.add(end);
        reply(lock.open(token, channel, world.now));
        tap.ran(result(0));
      });
    });
    return { ...channel, ended };
  }
}
