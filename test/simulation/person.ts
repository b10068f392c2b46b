import { UsageProblem } from '../../source/base/text/usage-problem.ts';
import { chooseKind } from '../../source/change/procedures/index.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { Random } from '../../source/demo/world/random.ts';
import { hookPath } from '../../source/host/hooks.ts';
import type { JournalEntry } from '../../source/journal/entry.ts';
import type { ActiveChange, StartResult } from '../../source/session/change/model.ts';
import { type InOwnWords, LiteralOperator } from './bad-day/operator.ts';
import type { Wish } from './changes.ts';
import type { Console } from './console.ts';
import { drive } from './drive.ts';
import { reboot } from './faults.ts';
import type { ConsoleSession } from './invariants/commands.ts';
import { listIn } from './invariants/files.ts';
import type { History } from './invariants/history.ts';
import { isDrained } from './invariants/hooks.ts';
import type { Log } from './log.ts';
import { watchQuestions } from './moments/questions.ts';
import { driveUnderServices } from './services/operator.ts';
import { formerAddress } from './world/addresses.ts';
import type { Cluster } from './world/cluster.ts';
import type { Route } from './world/connection.ts';
import { rewrite } from './world/files.ts';
import { addressOf, type Host } from './world/host.ts';
import type { Style } from './world/naming.ts';
import type { Tap } from './world/ssh.ts';

export type Site = Cluster & {
  readonly history: History;
  readonly log: Log;
  readonly tap: (person: Person, host: Host) => Tap;
  /** In a strict run people are patient, skip nothing that is stuck, and have only the peers in their config. */
  readonly isStrict: boolean;
  /** In a literal run people only follow the screens. */
  readonly isLiteral: boolean;
  /** Whether hosts also come and go by hand. The operators then know which of them are meant to be peers. */
  readonly hasColleague: boolean;
  /** Whether the run has the trait `services`. */
  readonly hasServices: boolean;
  /** Whether the run has the trait `returns`. */
  readonly hasReturns: boolean;
  /** Whether the run has the trait `stale`. */
  readonly hasStaleConfigs: boolean;
  readonly isHasty: boolean;
  readonly isPatient: boolean;
  /** Returns when the last fault so far is over. */
  readonly calmAt: () => number;
  /** Whether the run began with two clusters. */
  readonly wasSplit: boolean;
  /** Whether a host has a new address. */
  readonly hasMoved: boolean;
  /** Is told of each entry in the log of a change. */
  readonly onEntry: (person: Person, entry: JournalEntry) => void;
  /** Is told of each question that stops or resets weave, when it is first shown. */
  readonly onQuestion: (person: Person, host: Host) => void;
};

/** Resolves with what stood in the way, if anything. */
type Job = (console: Console) => Promise<string | null>;

/** Opens a console, does one job after the other, and closes it. */
export class Person {
  readonly name: string;
  readonly routes: readonly Route[];
  console: Console | null = null;
  turn: ConsoleSession | null = null;
  operator: LiteralOperator | null = null;
  patience = 4_000;
  /** Of the last job. */
  obstacle: string | null = null;
  readonly #site: Site;
  readonly #style: Style;
  readonly #random: Random;
  /** Whether the config has each host as in PEERS, beside its login. */
  #hasEditedConfig = false;
  #hasDroppedDeadHosts = false;
  #jobs: Job[] = [];
  #change: ActiveChange | null = null;

  constructor(name: string, site: Site, random: Random) {
    this.name = name;
    this.routes = site.newRoutes();
    this.#site = site;
    this.#style = site.naming.configStyles.get(name) ?? 'address';
    this.#random = random;
  }

  get change(): ActiveChange | null {
    return this.#change;
  }

  /** Returns what this person's config calls the host that has or had this address. */
  #wordFor(word: string, style = this.#hasEditedConfig ? this.#site.naming.listStyle : this.#style): string {
    const address = addressOf(this.#site.hosts, word);
    if (style === 'address') return address;
    const host = this.#site.hosts.find((one) => formerAddress(one.address) === formerAddress(address));
    return host?.calledBy(style) ?? address;
  }

  /** After a resume, an open console calls the hosts as the console did that began the change. */
  #wordInUse(word: string): string {
    const own = this.#wordFor(word);
    const inUse = this.console?.session.snapshot().inventory.hosts.map(({ address }) => address) ?? [];
    return this.#site.isLiteral && !inUse.includes(own) && inUse.includes(word) ? word : own;
  }

  #inOwnWords: InOwnWords = ({ target, newHosts, args, ...rest }) => ({
    ...rest,
    target: target && this.#wordInUse(target),
    newHosts: newHosts?.map((address) => this.#wordInUse(address)),
    args: typeof args?.host === 'string' ? { ...args, host: this.#wordInUse(args.host) } : args,
  });

  /** Returns the hosts of this person's config. Whoever takes over on a bad day has none, and names one running peer, unless PEERS has no address to log in at. */
  #knownAddresses(): readonly string[] {
    const { hosts, history, isStrict, isLiteral } = this.#site;
    if (isStrict) return [...history.members];
    if (this.#hasDroppedDeadHosts) return hosts.flatMap(({ isDead, address }) => (isDead ? [] : address));
    const named = hosts.find(({ weaver, address }) => weaver && history.members.has(address));
    if (
      !isLiteral ||
      this.name !== 'dora' ||
      this.#style === 'login' ||
      this.#hasEditedConfig ||
      named === undefined
    )
      return hosts.map(({ address }) => address);
    const linked = hosts.filter(
      ({ weaver }) => weaver && [...weaver.ends].some(({ link }) => link.established),
    );
    const listed = listIn(named.environmentFile, hosts) ?? [];
    // A console adds the linked peers only if PEERS is too short.
    const more = linked.length > listed.length ? [named, ...linked] : [named];
    return [...new Set([...listed, ...more.map(({ address }) => address)])];
  }

  /** Returns the hosts that a stale config still has: every second or third, and one peer that can be reached. */
  #asOutdated(addresses: readonly string[]): readonly string[] {
    const { hosts, history, hasStaleConfigs } = this.#site;
    const wayIn = hosts.findLast(({ weaver, address }) => weaver && history.members.has(address));
    if (!hasStaleConfigs || this.#hasEditedConfig || wayIn === undefined) return addresses;
    const step = 2 + (this.name.charCodeAt(0) % 2);
    return addresses.filter(
      (address, at) => address === wayIn.address || (at + this.name.length) % step === 0,
    );
  }

  /** Makes a change, if one is given, and then does what the screens say. */
  followScreens(wish?: Wish): void {
    void this.#do(async (console) => {
      this.operator = new LiteralOperator(console, this.#site, this.#inOwnWords, (turn) => {
        this.turn = turn;
      });
      await this.operator.work(wish);
      return null;
    });
  }

  /** Writes all hosts into the config, with their true addresses and logins. Returns false if that was done before. */
  editConfig(why: string): boolean {
    if (this.#hasEditedConfig) return false;
    this.#site.log.say(`${this.name} edits the config ${why}`);
    this.#site.log.count('bad days', `needed an edit of the config ${why}`);
    this.#hasEditedConfig = true;
    return true;
  }

  /** Takes the dead hosts out of the config and of PEERS. Returns false if that was done before. */
  dropDeadHosts(): boolean {
    if (this.#hasDroppedDeadHosts) return false;
    const { hosts, history, log } = this.#site;
    log.say(`${this.name} takes the dead hosts out of the config and of PEERS`);
    const dead = hosts.filter(({ isDead }) => isDead);
    for (const host of dead) history.leftByHand(host);
    const isAlive = (entry: string) => !dead.some(({ words }) => words.includes(entry));
    for (const { machine, environmentFile, isDead } of hosts) {
      const text = environmentFile?.replace(/(?<=^PEERS=").*(?="$)/m, (list) =>
        list.split(' ').filter(isAlive).join(' '),
      );
      if (text && !isDead) rewrite(machine.files, hostPaths.environmentFile, text);
    }
    this.#hasDroppedDeadHosts = true;
    return true;
  }

  async #do(job: Job): Promise<void> {
    this.#jobs.push(job);
    if (this.console !== null) return;
    const { connect, history, isLiteral, tap, log, onEntry } = this.#site;
    const addresses = this.#asOutdated(this.#knownAddresses());
    const knowsMove =
      this.name === 'cleo' ||
      (isLiteral && this.name === 'dora') ||
      [...history.granted].some(({ kind }) => kind === 'move-peer');
    const console = connect(this.name, {
      random: this.#random,
      routes: this.routes,
      configured: (knowsMove ? addresses : addresses.map(formerAddress)).map((one) => this.#wordFor(one)),
      ...(this.#hasEditedConfig && { loginOf: (word: string) => this.#wordFor(word, this.#style) }),
      usesLogins: this.#style === 'login',
      readsAuditLogs: isLiteral || this.#site.hasServices,
      tapOf: (host) => tap(this, host),
      onEntry: (entry) => onEntry(this, entry),
    });
    this.console = console;
    for (let next = this.#jobs.shift(); next; next = this.#jobs.shift()) {
      this.obstacle = await next(console);
      if (this.obstacle !== null) log.say(`${this.name} gives up. ${this.obstacle}`);
    }
    this.quit();
  }

  async #drive(started: StartResult, { process, lockSession }: Console, how: string): Promise<string | null> {
    const { history, log, hosts, isStrict } = this.#site;
    log.count('people', started.ok ? how : 'refused');
    if (!started.ok) return started.why;
    const { run, reason } = started.maintenance.snapshot();
    const { id } = run;
    const { kind } = run.procedure;
    log.say(`${this.name} ${how} ${kind} ${id}`);
    this.#change = started.maintenance;
    this.turn = {
      who: this.name,
      change: { id, kind, wish: history.wishes.get(reason) as Wish },
      session: lockSession(),
      permits: [],
      objections: [],
    };
    const hostAt = (address: string) => hosts.find((host) => host.address === address) as Host;
    history.opened(this.turn.change.wish, hosts);
    watchQuestions(started.maintenance, (word) =>
      this.#site.onQuestion(this, hostAt(addressOf(hosts, word))),
    );
    return (this.#site.hasServices ? driveUnderServices : drive)(started.maintenance, {
      turn: this.turn,
      process,
      history,
      log,
      patience: isStrict || this.#site.isPatient ? 90_000 : this.patience,
      skips: !isStrict,
      isHasty: this.#site.isHasty,
      alwaysReboots: this.#site.hasReturns,
      addressOf: (word) => addressOf(hosts, word),
      isDrained: (address) => isDrained(hostAt(address)),
      afterStartOf: (address) => hostAt(address).machine.files.read(hookPath('after-start')),
      reboot: (address) => reboot(hostAt(address), 11_000),
      disableUnits: (address) => {
        for (const service of hostAt(address).machine.services) service.isEnabled = false;
      },
    });
  }

  begin(wish: Wish): void {
    if (this.#site.hasColleague) for (const host of wish.joining ?? []) this.#site.history.gone.delete(host);
    if (this.#site.isLiteral && this.name === 'anna') {
      this.followScreens(wish);
      return;
    }
    const { target, newHosts, args } = this.#inOwnWords(wish);
    const reason = this.#site.history.asked(wish);
    void this.#do(async (console) => {
      const { service } = console;
      for (const host of [target, ...(newHosts ?? [])]) await service.prepare(host);
      const kind = chooseKind(wish.kind, { ...wish, target, newHosts }, console.session.snapshot().view);
      const params = await service.resolveParams(kind, args).catch((error: unknown) => {
        if (error instanceof UsageProblem) return error;
        throw error;
      });
      if (params instanceof UsageProblem) return params.message;
      return this.#drive(
        await service.begin({ kind, target, newHosts, args, params, reason }),
        console,
        'began',
      );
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

  #leave(): void {
    if (this.turn) this.turn.leftAt ??= this.#site.history.now();
  }

  pause(): void {
    this.#leave();
    this.console?.process.run(() => this.#change?.send({ kind: 'pause' }));
  }

  /** Ends an upgrade where it is, if the console offers that. */
  giveUp(): void {
    this.console?.process.run(() => {
      if (this.turn) this.turn.givesUp = true;
      this.#change?.send({ kind: 'give-up' });
    });
  }

  /** Switches `set` or `password` to its rollback, if the console offers that. */
  restore(): void {
    this.console?.process.run(() => this.#change?.send({ kind: 'roll-back' }));
  }

  quit(): void {
    this.#leave();
    this.console?.kill();
    this.console = null;
    this.#change = null;
    this.#jobs = [];
  }
}
