import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { openTestScript } from '../../../source/demo/machine/test-endpoint.ts';
import { type Result, result } from '../../../source/demo/programs/command.ts';
import { weaveIsNotRunning } from '../../../source/demo/programs/docker-containers.ts';
import { runningWeaver, type Weaver } from '../../../source/demo/world/host.ts';
import { buildWeaveReport } from '../../../source/demo/world/report.ts';
import type { Slowness } from '../../../source/host/slowness.ts';
import { type Command, revealInput } from '../../../source/remote/command.ts';
import { PATCH_NAME } from '../../../source/remote/hooks.ts';
import { JOB_NAME } from '../../../source/remote/job.ts';
import { EXIT_FENCED, FENCE_WORD } from '../../../source/remote/lock/files.ts';
import { STAMPS_WORD } from '../../../source/remote/stamps.ts';
import { LockPeer } from '../../support/lock/lock-peer.ts';
import type { Lie } from '../schedule.ts';
import { keepList } from './application-scripts.ts';
import { Gate } from './gate.ts';
import { hookState } from './hook-scripts.ts';
import { hostScript } from './host-script.ts';
import { type Call, callsOfJob, runCall, runJob, type Watcher } from './job-script.ts';
import { linkLog } from './link-log.ts';
import type { Aliases, Style } from './naming.ts';
import { sha256 } from './programs.ts';
import { senderScripts } from './upgrade-scripts.ts';

/** A command without its fence. `claim`: what the fence compares, if it has one. */
export const unwrap = (command: Command) => {
  const { name, args } = command;
  if (!name.startsWith('fenced-')) return { name, args, input: revealInput(command), claim: null };
  const [token = '', prefix = '', ...input] = revealInput(command).split('\n');
  return { name: args[2] ?? '', args: args.slice(4), input: input.join('\n'), claim: { token, prefix } };
};

/** Returns the scripts that a command runs: itself, or those of its job. */
export const callsOf = (command: Command): readonly Call[] => {
  const call = unwrap(command);
  return call.name === JOB_NAME ? callsOfJob(call) : [call];
};

/** Whether it changes the cluster, and not just the lock or the link of a traffic test. */
export const isChange = ({ effect, name }: Command): boolean =>
  effect === 'changes' && !name.startsWith('lock-') && name !== 'traffic' && name !== 'trace';

/** What a change may alter on a host, at one moment. */
export type Settings = {
  readonly file: string | null;
  readonly weaver: Weaver | null;
  readonly mtu: number;
  readonly isRunning: boolean;
};

/** A host as SSH finds it: it runs the console's commands. */
export class Host {
  readonly machine: Machine;
  readonly id: string;
  /** Its address in weave's network. The judges know a host by this, whatever a config calls it. */
  readonly address: string;
  readonly aliases: Aliases;
  /** All names that its weave has had. */
  readonly peerNames = new Set<string>();
  readonly lock = new LockPeer();
  /** Commands that write wait here before they start, as behind a slow sudo. */
  readonly stall: Gate;
  /** The arguments of all that it was told to run. Every user of a host can read them. */
  readonly commandLines: Command['args'][] = [];
  /** Returns how long (ms) a reading takes before it looks at the host, and again after that. Without it, none passes. */
  readingDelay?: () => number;
  slowUntil = 0;
  isReinstalled = false;
  /** Whether it has lost its power for good. */
  isDead = false;
  /** The environment file that it had at first, which a config manager would write back. */
  readonly managedFile: string | null;
  #lie = { kind: '', until: 0, told: new Map<string, string>() };

  constructor(machine: Machine, aliases: Aliases = {}) {
    this.machine = machine;
    this.id = machine.host.id;
    this.address = machine.host.address;
    this.aliases = aliases;
    hookState(machine).lease = () => this.lock.lease?.token;
    hookState(machine).mayBoot = () => !this.isDead && !machine.host.up;
    hookState(machine).runAlone = (work) => {
      if (this.lock.running !== null) return false;
      this.lock.running = 'hook-after-start';
      void work().then(() => {
        this.lock.running = null;
      });
      return true;
    };
    this.managedFile = this.environmentFile;
    this.stall = new Gate(machine.world.timeline);
    machine.world.onChange(() => machine.host.up || this.lock.reboot());
    const notePeerName = () => machine.host.weaver && this.peerNames.add(machine.host.weaver.name);
    notePeerName();
    machine.world.onChange(notePeerName);
  }

  /** Returns what a config of this style calls it. */
  calledBy(style: Style): string {
    return (style !== 'address' && this.aliases[style]) || this.address;
  }

  /** Its address and its aliases. */
  get words(): readonly string[] {
    return [this.address, ...Object.values(this.aliases)];
  }

  /** Returns how slow SSH has seen the host to be. */
  slowness(): Slowness | undefined {
    return undefined;
  }

  get weaver() {
    return runningWeaver(this.machine.host);
  }

  get environmentFile(): string | null {
    return this.machine.files.read(hostPaths.environmentFile);
  }

  get settings(): Settings {
    return {
      file: this.environmentFile,
      weaver: this.machine.host.weaver,
      mtu: this.machine.host.path.mtu,
      isRunning: this.weaver !== null,
    };
  }

  get hidesLock(): boolean {
    return this.#lies('lie-unlocked') || this.#lies('lie-stale');
  }

  lie(kind: Lie, lasts: number): void {
    this.#lie = { kind, until: this.machine.world.now + lasts, told: new Map() };
    this.report();
  }

  #lies(kind: Lie): boolean {
    return this.#lie.kind === kind && this.machine.world.now < this.#lie.until;
  }

  #tell(question: string, truth: string): string {
    if (this.#lies('lie-garbage')) return truth.slice(0, truth.length >> 1);
    if (this.#lies('lie-peers')) {
      const alone = (text: string) => text.replaceAll(/PEERS="[^"]*"/g, `PEERS="${this.address}"`);
      const file = this.environmentFile ?? '';
      return alone(truth).replace(sha256(file), sha256(alone(file)));
    }
    if (!this.#lies('lie-stale')) return truth;
    const told = this.#lie.told.get(question) ?? truth;
    this.#lie.told.set(question, told);
    return told;
  }

  /** Null if weave doesn't run. */
  report(): string | null {
    return (
      this.weaver && this.#tell('report', JSON.stringify(buildWeaveReport(this.machine.world, this.weaver)))
    );
  }

  /** Runs this host's end of a traffic test. Its input goes to `write`, and `end` ends that. */
  runEndpoint({ name, args }: Command, say: (line: string) => void, exit: (ended: Result) => void) {
    const { machine } = this;
    const role = name === 'trace' ? name : Number(args[5]);
    let isAlive = true;
    let cancelTimeout = () => {};
    const stop = (ended = result(0)) => {
      if (isAlive) exit(ended);
      isAlive = false;
      cancelTimeout();
    };
    const awaitLine = () => {
      cancelTimeout();
      if (isAlive) cancelTimeout = machine.world.after(20_000, stop);
    };
    const opened = this.weaver && !this.#lies('lie-done') && openTestScript(machine, role, () => isAlive);
    if (opened) for (const line of typeof opened === 'string' ? [opened] : opened.start) say(line);
    if (!opened || typeof opened === 'string') {
      stop(opened === null ? weaveIsNotRunning(machine) : result(0));
      return null;
    }
    awaitLine();
    let queue = Promise.resolve();
    const read = async (line: string) => {
      cancelTimeout();
      const answer = await opened.answer(line);
      if (!opened.isThere()) return stop(result(137));
      for (const one of answer) say(one);
      awaitLine();
    };
    return {
      write: (text: string) => {
        for (const line of text.split('\n').slice(0, -1)) queue = queue.then(() => read(line));
      },
      end: () => void queue.then(() => stop()),
    };
  }

  /** `feed`: what follows its input. */
  async run(command: Command, watcher?: Watcher, feed?: Promise<string>): Promise<Result> {
    const { machine, lock } = this;
    const { name, args } = command;
    const { now } = machine.world;
    this.commandLines.push(args);
    if (isChange(command)) return this.#lies('lie-done') ? result(0) : this.#change(command, watcher, feed);
    switch (name) {
      case 'probe':
      case 'inspect': {
        if (this.readingDelay) await machine.sleep(this.readingDelay());
        const text = this.#tell(args.join(), await hostScript(machine, args, lock, this.aliases.login));
        if (this.readingDelay) await machine.sleep(this.readingDelay());
        return result(0, text);
      }
      case 'stamps':
        return result(0, now < this.#lie.until ? '' : this.#stamps(args.slice(1)));
      case 'lock-list':
        return keepList(machine, command, lock.record);
      case 'lock-notice':
        return result(0);
      case 'link-log':
        return result(0, this.#tell(name, linkLog(machine)));
      case 'report':
        return this.weaver
          ? result(0, `${this.report()}\n200 ${args[3]}\n`)
          : result(7, `\n000 ${args[4]}\n`);
      case 'lock-look':
        return result(
          0,
          this.#tell(name, (this.#lies('lie-unlocked') ? new LockPeer() : lock).answer(command, now)),
        );
      default:
        return senderScripts[name]?.(machine, args, '') ?? result(0, lock.answer(command, now));
    }
  }

  /** Models `stamps.sh`, with the content of a file for its date. No file looks old. */
  #stamps(paths: readonly string[]): string {
    const { files, host } = this.machine;
    const contentOf = (path: string) =>
      path.endsWith(hostPaths.stateDir) ? `${this.lock.record} ${this.lock.log.length}` : files.read(path);
    const lines = paths.map((path) => `stamp 9999999999 1 1 ${sha256(contentOf(path) ?? '')}`);
    return [`${STAMPS_WORD} ${host.bootId}`, ...lines].join('\n');
  }

  async #change(command: Command, watcher?: Watcher, feed?: Promise<string>): Promise<Result> {
    const { machine, lock } = this;
    const { name, args, input, claim } = unwrap(command);
    if (claim !== null) {
      for (let tries = 0; lock.running !== null && tries < 30; tries += 1) await machine.sleep(100);
      const refusal = lock.running === null ? lock.passes(claim.token, claim.prefix) : 'busy';
      if (refusal !== null) return result(EXIT_FENCED, `${FENCE_WORD} ${refusal}\n`);
      lock.running = name;
    }
    watcher?.started();
    await machine.sleep(30);
    // A drain only listens to its input, where other commands read to its end.
    const isDrain = name === 'hook-drain';
    if (isDrain) hookState(machine).laterInput = feed;
    const call = { name, args, input: feed && !isDrain ? input + (await feed) : input };
    const ended = await this.perform(command, call, watcher);
    const release = () => {
      if (claim !== null && lock.running === name) lock.running = null;
    };
    if (name === PATCH_NAME && ended.code === 0) void hookState(machine).patching?.then(release);
    else release();
    return ended;
  }

  /** Runs the script of a command that is past its fence. */
  protected perform(_: Command, call: Call, watcher?: Watcher): Promise<Result> | Result {
    const { machine } = this;
    return call.name === JOB_NAME ? runJob(machine, call, watcher) : runCall(machine, call, watcher?.begins);
  }
}

/** Returns the address of the host that a config or PEERS calls so. Any other word stays as it is. */
export const addressOf = (hosts: readonly Host[], word: string): string =>
  hosts.find(({ words }) => words.includes(word))?.address ?? word;
