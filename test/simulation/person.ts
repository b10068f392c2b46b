import type { ChangeKind } from '../../source/change/procedures/index.ts';
import type { Random } from '../../source/demo/world/random.ts';
import type { JournalEntry } from '../../source/journal/entry.ts';
import type { ActiveChange, StartResult } from '../../source/session/change/model.ts';
import { type Console, openConsole } from './console.ts';
import { drive } from './drive.ts';
import { reboot } from './faults.ts';
import type { Turn } from './invariants/commands.ts';
import type { Change, History } from './invariants/history.ts';
import type { Log } from './log.ts';
import type { Cluster } from './world/cluster.ts';
import { Route } from './world/connection.ts';
import type { Host } from './world/host.ts';
import type { Tap } from './world/ssh.ts';

export type Site = Cluster & {
  readonly history: History;
  readonly log: Log;
  readonly tap: (person: Person, host: Host) => Tap;
  /** Is told of each entry in the log of a change. */
  readonly onEntry: (change: Change, entry: JournalEntry) => void;
};

/** Resolves with what stood in the way, if anything. */
type Job = (console: Console) => Promise<string | null>;

/** Opens a console, does one job after the other, and closes it. */
export class Person {
  readonly name: string;
  readonly routes: readonly Route[];
  console: Console | null = null;
  turn: Turn | null = null;
  patience = 4_000;
  /** Of the last job. */
  obstacle: string | null = null;
  readonly #site: Site;
  readonly #random: Random;
  #jobs: Job[] = [];
  #change: ActiveChange | null = null;

  constructor(name: string, site: Site, random: Random) {
    this.name = name;
    this.routes = site.hosts.map((host) => new Route(host));
    this.#site = site;
    this.#random = random;
  }

  async #do(job: Job): Promise<void> {
    this.#jobs.push(job);
    if (this.console !== null) return;
    const { world, tap, log, onEntry } = this.#site;
    const console = openConsole(
      this.name,
      world,
      this.#random,
      this.routes,
      (host) => tap(this, host),
      (entry) => this.turn && onEntry(this.turn.change, entry),
    );
    this.console = console;
    for (let next = this.#jobs.shift(); next; next = this.#jobs.shift()) {
      this.obstacle = await next(console);
      if (this.obstacle !== null) log.say(`${this.name} gives up. ${this.obstacle}`);
    }
    this.quit();
  }

  async #drive(started: StartResult, { process, lockSession }: Console, how: string): Promise<string | null> {
    const { history, log, hosts } = this.#site;
    log.count('people', started.ok ? how : 'refused');
    if (!started.ok) return started.why;
    const { id, procedure } = started.maintenance.snapshot().run;
    const { kind, target } = procedure;
    log.say(`${this.name} ${how} ${kind} ${id}`);
    this.#change = started.maintenance;
    this.turn = {
      who: this.name,
      change: { id, kind, target },
      session: lockSession(),
      permits: [],
      objections: [],
    };
    return drive(started.maintenance, {
      turn: this.turn,
      process,
      history,
      log,
      patience: this.patience,
      reboot: (address) => reboot(hosts.find((host) => host.address === address) as Host, 11_000),
    });
  }

  begin(kind: ChangeKind, target: string | null): void {
    void this.#do(async (console) => {
      await console.service.prepare(target);
      return this.#drive(await console.service.begin({ kind, target, reason: '' }), console, 'began');
    });
  }

  resume(): void {
    void this.#do(async (console) => {
      const lock = await console.service.lock();
      if (lock.kind !== 'left-behind') return `The lock is ${lock.kind}.`;
      return this.#drive(await console.service.resume(lock.record), console, 'resumed');
    });
  }

  unlock(): void {
    void this.#do(async ({ service }) => {
      const lock = await service.lock();
      if (lock.kind !== 'left-behind') return `The lock is ${lock.kind}.`;
      const answer = await service.breakLock(lock, lock.record.id.slice(0, 6), 'in a hurry');
      this.#site.log.count('people', answer.ok ? 'unlocked by force' : 'refused');
      return answer.ok ? null : answer.why;
    });
  }

  /** Until the time is over or another job comes. */
  watch(lasts: number): void {
    void this.#do(async ({ process, service }) => {
      for (let time = 0; time < lasts && this.#jobs.length === 0; time += 500) {
        if (time % 5_000 === 0) void service.lock();
        await process.sleep(500);
      }
      return null;
    });
  }

  pause(): void {
    this.console?.process.run(() => this.#change?.send({ kind: 'pause' }));
  }

  quit(): void {
    this.console?.kill();
    this.console = null;
    this.#change = null;
    this.#jobs = [];
  }
}
