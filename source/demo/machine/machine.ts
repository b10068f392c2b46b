import type { Millis } from '../../cluster/connection-problem.ts';
import { parseEnvironmentFile } from '../../cluster/environment-file.ts';
import { optionValue, peersIn } from '../../cluster/launch-arguments.ts';
import { type Host, type LaunchOptions, log, runningOn } from '../world/host.ts';
import type { World } from '../world/world.ts';
import { type HostFiles, places } from './files.ts';
import { unitValues, unitWords } from './unit-file.ts';

/** The state of weave.service, in the words of systemctl. */
type UnitState = {
  readonly active: 'active' | 'activating' | 'deactivating' | 'inactive' | 'failed';
  readonly sub: string;
  readonly result: 'success' | 'exit-code';
  readonly mainStatus: number;
};

const INACTIVE: UnitState = { active: 'inactive', sub: 'dead', result: 'success', mainStatus: 0 };

/** A host with its files and its systemd, which runs weave.service. */
export class Machine {
  readonly world: World;
  readonly host: Host;
  readonly files: HostFiles;
  unit = INACTIVE;
  #wasUp = true;
  #wasRunning = false;

  constructor(world: World, host: Host, files: HostFiles) {
    this.world = world;
    this.host = host;
    this.files = files;
    world.onChange((changed) => {
      if (changed === host) this.#hostChanged();
    });
  }

  sleep(delay: Millis): Promise<void> {
    return new Promise((resolve) => {
      this.world.after(delay, resolve);
    });
  }

  get enabled(): boolean {
    return this.files.has(places.wants);
  }

  writeIds(): void {
    this.files.write(places.machineId, `${this.host.machineId}\n`, 0o444);
    this.files.write(places.bootId, `${this.host.bootId}\n`);
  }

  /** A value of the unit file. The last one wins. */
  unitValue(key: string): string | null {
    return unitValues(this.files.read(places.unit) ?? '', key).at(-1) ?? null;
  }

  #log(text: string, from = 'systemd'): void {
    log(this.host, this.world.now, text, from);
  }

  /** The variables of EnvironmentFile; null if a required file is missing. */
  #environment(): ReadonlyMap<string, string> | null {
    const place = this.unitValue('EnvironmentFile') ?? '-';
    const text = this.files.read(place.replace(/^-/, ''));
    if (text === null) return place.startsWith('-') ? new Map() : null;
    return new Map(parseEnvironmentFile(text).entries.map(({ name, value }) => [name, value]));
  }

  /** Runs the `weave launch` line of the unit. Returns an error message if it fails. */
  async #launch(): Promise<string | null> {
    const { world, host } = this;
    const variables = this.#environment();
    const unit = this.files.read(places.unit) ?? '';
    const words = [...unitValues(unit, 'ExecStartPre'), ...unitValues(unit, 'ExecStart')]
      .map((line) => unitWords(line, variables ?? new Map()))
      .find((line) => line.includes('launch'));
    if (variables === null || words === undefined) return 'Failed to load environment files';
    const options = launchOptions(words.slice(words.indexOf('launch') + 1), variables);
    await this.sleep(700);
    if (!host.up || runningOn(host) !== null) return '';
    const weaver = world.launch(host.id, options);
    const unknown = options.peers.find(
      (peer) => world.resolve(peer) === null && !/^[\d.]+(:\d+)?$/.test(peer),
    );
    if (unknown !== undefined) {
      world.log(weaver, `lookup ${unknown} on 10.255.255.53:53: no such host`);
      world.exit(host.id, 1);
      await this.sleep(2000);
      return 'The weave container has died. Consult the container logs for further details.';
    }
    await this.sleep(900);
    return null;
  }

  /** `systemctl start`. False if it fails. */
  async start(): Promise<boolean> {
    if (this.unit.active === 'active' || this.unit.active === 'activating') return true;
    this.#log('Starting weave.service - Weave Network...');
    this.unit = { ...INACTIVE, active: 'activating', sub: 'start-pre' };
    const failure = await this.#launch();
    if (this.unit.active !== 'activating') return false;
    if (failure !== null) {
      this.#log(failure, 'weave');
      this.#fail(1);
      return false;
    }
    this.unit = { ...INACTIVE, active: 'active', sub: 'running' };
    this.#log('Started weave.service - Weave Network.');
    return true;
  }

  /** `systemctl stop` */
  async stop(): Promise<void> {
    if (this.unit.active === 'failed') this.unit = INACTIVE;
    if (this.unit.active !== 'active' && this.unit.active !== 'activating') return;
    this.#log('Stopping weave.service - Weave Network...');
    this.unit = { ...this.unit, active: 'deactivating', sub: 'stop' };
    await this.sleep(400);
    this.world.exit(this.host.id, 0);
    await this.sleep(600);
    this.#succeed();
  }

  /** Goes down, and is up again after 20 s. */
  reboot(): void {
    this.world.after(500, () => {
      this.world.powerOff(this.host.id);
      this.world.after(20_000, () => this.world.boot(this.host.id));
    });
  }

  #succeed(): void {
    this.unit = INACTIVE;
    this.#log('weave.service: Deactivated successfully.');
  }

  #fail(code: number): void {
    this.unit = { active: 'failed', sub: 'failed', result: 'exit-code', mainStatus: code };
    this.#log(`weave.service: Main process exited, code=exited, status=${code}/n/a`);
    this.#log("weave.service: Failed with result 'exit-code'.");
  }

  #hostChanged(): void {
    const { host } = this;
    if (this.#wasUp !== host.up) {
      this.#wasUp = host.up;
      this.#wasRunning = false;
      this.unit = INACTIVE;
      if (host.up) this.#boot();
      return;
    }
    const running = runningOn(host) !== null;
    const ended = this.#wasRunning && !running;
    this.#wasRunning = running;
    if (!ended || this.unit.active !== 'active') return;
    const code = host.weaver?.exitCode ?? 0;
    if (code === 0) this.#succeed();
    else this.#fail(code);
    const restart = this.unitValue('Restart');
    if (restart === 'always' || (restart === 'on-failure' && code !== 0))
      this.world.after(1000, () => void this.start());
  }

  #boot(): void {
    this.files.remove('run');
    this.files.folder('run');
    this.writeIds();
    if (this.enabled) this.world.after(1500, () => void this.start());
  }
}

/** Parses the arguments of `weave launch`. */
export const launchOptions = (
  args: readonly string[],
  environment: ReadonlyMap<string, string> = new Map(),
): LaunchOptions => {
  const list = args.map((word) => `"${word}"`).join(' ');
  return {
    peers: peersIn(list),
    name: optionValue(list, 'name'),
    nickname: optionValue(list, 'nickname'),
    password: optionValue(list, 'password') || environment.get('WEAVE_PASSWORD') || null,
    range: optionValue(list, 'ipalloc-range') ?? '10.32.0.0/12',
  };
};
