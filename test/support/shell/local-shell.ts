import { type ChildProcess, spawn } from 'node:child_process';
import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import type { LiveChannel } from '../../../source/ports.ts';
import { type Command, commandLine, type Outcome, revealInput } from '../../../source/remote/command.ts';
import type { LockPeerPorts } from '../../../source/session/lock/lock-effects.ts';
import { isWriteRequest } from '../lock/lock-peer.ts';

/** A link to one "peer": a folder of this machine. Commands run by a real `sh`, each in a process group of its own. */
export class LocalLink {
  up = true;
  /** Called when a command was started, or a write of the lock record, to break the link in the middle of it. */
  onStart: (child: ChildProcess) => void = () => {};
  readonly ports: LockPeerPorts;
  private readonly running = new Set<ChildProcess>();

  private readonly env: NodeJS.ProcessEnv;

  /** `programs`: a folder that is searched first, for another `sh`. */
  constructor(folder: string, programs?: string) {
    this.env =
      programs === undefined ? process.env : { ...process.env, PATH: `${programs}:${process.env.PATH}` };
    this.ports = {
      read: { read: (command) => this.run(command) },
      change: {
        change: (command) => this.run(command),
        open: (command, onLine) => this.open(command, onLine),
      },
      folders: { runtimeDir: `${folder}/run`, stateDir: `${folder}/state` },
    };
  }

  /** Kills all that this link runs, as a peer that dies would; a cut link refuses what comes after. */
  cut(): void {
    this.up = false;
    for (const child of this.running) this.kill(child);
  }

  fix(): void {
    this.up = true;
  }

  /** Sends a signal to all that runs through this link. */
  signal(name: NodeJS.Signals): void {
    for (const child of this.running) this.kill(child, name);
  }

  kill(child: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): void {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal);
    } catch {
      // It ended by itself.
    }
  }

  private start(command: Command): ChildProcess | null {
    if (!this.up) return null;
    const line = `exec ${commandLine(command, { sudo: false })}`;
    const child = spawn('sh', ['-c', line], { detached: true, stdio: 'pipe', env: this.env });
    child.stdin?.on('error', () => {});
    this.running.add(child);
    this.onStart(child);
    return child;
  }

  private finished(child: ChildProcess, said: { out: string; err: string }): Promise<Outcome> {
    return new Promise((resolve) => {
      child.on('close', (code, signal) => {
        this.running.delete(child);
        const { out: stdout, err: stderr } = said;
        if (!this.up) resolve({ kind: 'lost', why: CLOSED, stdout });
        else if (signal !== null) resolve({ kind: 'killed', signal, stdout, stderr, took: 0 });
        else resolve({ kind: 'exited', code: code ?? 0, stdout, stderr, took: 0 });
      });
    });
  }

  private run(command: Command): Promise<Outcome> {
    const child = this.start(command);
    if (child === null) return Promise.resolve({ kind: 'unsent', why: CLOSED });
    const said = { out: '', err: '' };
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      said.out += text;
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      said.err += text;
    });
    child.stdin?.end(revealInput(command));
    return this.finished(child, said);
  }

  private open(command: Command, onLine: (line: string) => void): LiveChannel {
    const child = this.start(command);
    if (child === null)
      return { write: () => false, end: () => {}, ended: Promise.resolve({ kind: 'unsent', why: CLOSED }) };
    const said = { out: '', err: '' };
    let rest = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) onLine(line);
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      said.err += text;
    });
    child.stdin?.write(revealInput(command));
    return {
      write: (text) => {
        child.stdin?.write(text);
        if (isWriteRequest(text)) this.onStart(child);
      },
      end: () => void child.stdin?.end(),
      ended: this.finished(child, said),
    };
  }
}

const CLOSED: ConnectionProblem = { kind: 'closed', text: 'the link was cut', layer: 'ssh' };
