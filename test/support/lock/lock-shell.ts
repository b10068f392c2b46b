import type { Clock } from '../../../source/base/time.ts';
import type { LiveChannel } from '../../../source/ports.ts';
import { type Command, type Outcome, revealInput } from '../../../source/remote/command.ts';
import type { LockPeerPorts } from '../../../source/session/lock/lock-effects.ts';
import { isWriteRequest, LockPeer, RECORD_WRITE } from './lock-peer.ts';

const CUT = { kind: 'closed', text: 'the link was cut', layer: 'ssh' } as const;

/** Connects a `LockPeer` to the lock client. Throws on any command that isn't about the lock. */
export class LockShell {
  readonly peer: LockPeer;
  up = true;
  readonly ran: string[] = [];
  onRun: (name: string) => void = () => {};
  /** While it is set, writes of the record wait in it, as on a slow disk. */
  stalled: (() => void)[] | null = null;
  readonly ports: LockPeerPorts;
  private readonly clock: Clock;
  private readonly open = new Set<(outcome: Outcome) => void>();

  constructor(clock: Clock, peer = new LockPeer()) {
    this.peer = peer;
    this.clock = clock;
    const run = (command: Command) => Promise.resolve(this.run(command));
    this.ports = {
      read: { read: run },
      change: { change: run, open: (command, onLine) => this.lease(command, onLine) },
      folders: { runtimeDir: '/run/weave-console', stateDir: '/var/lib/weave-console' },
    };
  }

  /** Drops the connection; both ends notice. */
  cut(): void {
    this.up = false;
    for (const end of this.open) end({ kind: 'lost', why: CUT, stdout: '' });
  }

  reboot(): void {
    this.peer.reboot();
    for (const end of this.open) end({ kind: 'lost', why: CUT, stdout: '' });
  }

  private run(command: Command): Outcome {
    if (!this.up) return { kind: 'unsent', why: CUT };
    this.ran.push(command.name);
    this.onRun(command.name);
    return {
      kind: 'exited',
      code: 0,
      stdout: this.peer.answer(command, this.clock.now()),
      stderr: '',
      took: 1,
    };
  }

  private lease(command: Command, onLine: (line: string) => void): LiveChannel {
    const { name } = command;
    if (name !== 'lock-lease') throw new Error(`nobody expected to open ${name}`);
    const channel = {};
    const token = revealInput(command).trimEnd();
    let finish = (_: Outcome): void => {};
    const ended = new Promise<Outcome>((resolve) => {
      finish = (outcome) => {
        this.peer.free(channel);
        this.open.delete(finish);
        resolve(outcome);
      };
    });
    if (!this.up) finish({ kind: 'unsent', why: CUT });
    else {
      this.ran.push(name);
      this.onRun(name);
      this.open.add(finish);
      const said = this.peer.open(token, channel, this.clock.now());
      onLine('Welcome to this host');
      onLine(said);
      if (!said.endsWith(' held')) finish({ kind: 'exited', code: 75, stdout: '', stderr: '', took: 1 });
    }
    return {
      write: (text) => {
        if (isWriteRequest(text)) {
          if (!this.up || this.peer.lease?.channel !== channel) return;
          this.ran.push(RECORD_WRITE);
          this.onRun(RECORD_WRITE);
          const write = () => onLine(this.peer.write(token, text));
          return this.stalled ? void this.stalled.push(write) : write();
        }
        const said = this.up ? this.peer.beat(channel, Number(text), this.clock.now()) : null;
        if (said !== null) onLine(said);
      },
      end: () => finish({ kind: 'exited', code: 0, stdout: '', stderr: '', took: 1 }),
      ended,
    };
  }
}
