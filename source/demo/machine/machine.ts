import type { Millis } from '../../base/time.ts';
import { findWeaveCalls } from '../../host/files/unit-directives.ts';
import {
  apiTooOldError,
  isFork,
  type Release,
  releaseImages,
  type System,
  systemByRelease,
} from '../releases.ts';
import { appendToJournal, type Host, restartsAtBoot, runningWeaver } from '../world/host.ts';
import type { World } from '../world/world.ts';
import { type HostFiles, hostPaths, wantsLink } from './files.ts';
import { Kernel } from './kernel.ts';
import { readUnit, type Unit, unitLaunchOptions, unitValue, weaveUnitName } from './launch.ts';
import { ProcFiles } from './proc.ts';
import type { Service } from './service.ts';

const IP_WITH_OPTIONAL_PORT = /^[\d.]+(:\d+)?$/;

/** The state of weave.service, in the words of systemctl. */
type UnitState = {
  readonly active: 'active' | 'activating' | 'deactivating' | 'inactive' | 'failed';
  readonly sub: string;
  readonly result: 'success' | 'exit-code';
  readonly mainStatus: number;
};

/** The state of a unit that is stopped and has not failed. */
export const INACTIVE: UnitState = { active: 'inactive', sub: 'dead', result: 'success', mainStatus: 0 };

/**
 * A simulated host with its files, its Docker, and its systemd, which runs the unit of weave.
 * `host` is its part in the simulated network (`world`), and `host.weaver` its weave router, running or exited.
 */
export class Machine {
  readonly world: World;
  readonly host: Host;
  readonly files: HostFiles;
  readonly proc: ProcFiles;
  readonly kernel: Kernel;
  readonly #release: Release;
  #system: System;
  /** Whether systemd has yet to start the unit after a boot. */
  isStartQueued = false;
  dockerRuns = true;
  /** How many daemons of Docker it has had. */
  dockerGeneration = 1;
  reachesRegistry = true;
  readonly images: Set<string>;
  /** Whether it came without weave, and so has only the images that it has pulled or loaded since. */
  wasBare = false;
  /** The Docker that its package lists offer, if that is another one. */
  dockerUpdate: string | null = null;
  unit = INACTIVE;
  readonly services: Service[] = [];
  /** The state at the last `#hostChanged`, by which it tells what has changed. */
  #wasUp = true;
  #wasWeaveRunning = false;

  constructor(world: World, host: Host, files: HostFiles, release: Release) {
    this.#release = release;
    this.#system = systemByRelease[release];
    this.images = new Set(releaseImages(release));
    this.world = world;
    this.host = host;
    this.files = files;
    this.proc = new ProcFiles(files, this.services);
    this.kernel = new Kernel(files);
    world.onChange((changed) => {
      if (changed === host) this.#hostChanged();
    });
  }

  get system(): System {
    return this.#system;
  }

  set system(next: System) {
    this.#system = next;
    this.dockerGeneration += 1;
  }

  /** Waits for simulated time to pass. */
  sleep(delay: Millis): Promise<void> {
    return new Promise((resolve) => {
      this.world.after(delay, resolve);
    });
  }

  get unitName(): string {
    return weaveUnitName(this.files);
  }

  readUnit(): Unit | null {
    return readUnit(this.files, this.unitName, this.host.name);
  }

  get enabled(): boolean {
    return this.files.has(wantsLink(this.unitName));
  }

  /** The version of the weave script. It is read from the file, so that replacing it is an upgrade. */
  get scriptVersion(): string {
    return /^SCRIPT_VERSION="?([\w.]+)/m.exec(this.files.read('bin/weave') ?? '')?.[1] ?? this.#release;
  }

  /**
   * Whether Docker is too new for the installed weave: from 25 on it refuses the API version of all but weave's fork.
   */
  get dockerRefusesWeave(): boolean {
    return !isFork(this.scriptVersion) && Number.parseInt(this.system.docker, 10) >= 25;
  }

  /** Removes weave's script and images, as on a new machine that has only Docker. */
  makeBare(): void {
    this.files.remove('bin/weave');
    this.images.clear();
    this.wasBare = true;
  }

  /** Writes the machine id, the boot id and the release of the kernel to their files. */
  writeIds(): void {
    this.files.write(hostPaths.machineId, `${this.host.machineId}\n`, 0o444);
    this.files.write(hostPaths.bootId, `${this.host.bootId}\n`);
    this.files.write(hostPaths.kernel, this.files.read(hostPaths.nextKernel) ?? '6.1.0-40-amd64\n');
  }

  /** Whether the unit stays active without a process, and so doesn't notice when weave ends. */
  get #remainsAfterExit(): boolean {
    return /^(?:yes|true)$/.test(unitValue(this.readUnit(), 'RemainAfterExit') ?? '');
  }

  #log(text: string, from = 'systemd'): void {
    appendToJournal(this.host, this.world.now, text, from);
  }

  /**
   * Runs the `weave launch` line of the unit. Returns null on success, else an error message. That is empty if the host
   * has gone down, or if weave runs already.
   */
  async #launch(): Promise<string | null> {
    const { world, host } = this;
    const unit = this.readUnit();
    const callsWeave = (verb: string) => findWeaveCalls(unit?.directives ?? [], verb).length > 0;
    // A unit without a launch line only attaches to the running weave.
    if (!callsWeave('launch') && runningWeaver(host) !== null) return null;
    const options = unit && unitLaunchOptions(this.files, unit, host.name);
    if (options === null) return 'Failed to load environment files';
    await this.sleep(700);
    if (host.up && callsWeave('reset')) {
      world.exit(host.id, 0);
      world.wipe(host.id);
    }
    if (!host.up || runningWeaver(host) !== null) return '';
    if (this.dockerRefusesWeave) return `unable to create container: ${apiTooOldError('1.18')}`;
    // The original weave and its fork don't recognize each other's stopped container.
    if (host.weaver !== null && isFork(host.weaver.version) !== isFork(this.scriptVersion))
      return "Found another container named 'weave'. Aborting.";
    const weaver = world.launch(host.id, options, this.scriptVersion);
    const unresolvablePeer = options.peers.find(
      (peer) => world.resolve(peer) === null && !IP_WITH_OPTIONAL_PORT.test(peer),
    );
    if (unresolvablePeer !== undefined) {
      world.log(weaver, `lookup ${unresolvablePeer} on 10.255.255.53:53: no such host`, 'FATA');
      world.exit(host.id, 1);
      await this.sleep(2000);
      return 'The weave container has died. Consult the container logs for further details.';
    }
    await this.sleep(900);
    return null;
  }

  /** Starts the unit, as `systemctl start` does. False if it fails. */
  async start(): Promise<boolean> {
    if (this.unit.active === 'active' || this.unit.active === 'activating') return true;
    // The unit requires Docker, so systemd starts that first.
    this.dockerRuns = true;
    this.#log('Starting weave.service - Weave Network...');
    this.unit = { ...INACTIVE, active: 'activating', sub: 'start-pre' };
    const failure = await this.#launch();
    // The unit may have been stopped during the launch.
    if (this.unit.active !== 'activating') return false;
    if (failure !== null) {
      this.#log(failure, 'weave');
      this.#fail('Control', 1);
      this.#log('Failed to start weave.service - Weave Network.');
      return false;
    }
    // `docker attach`, `logs` or `wait` gives the unit a main process that lives as long as weave does.
    const isAttached = /\b(?:attach|logs|wait)\b/.test(unitValue(this.readUnit(), 'ExecStart') ?? '');
    if (isAttached) this.unit = { ...INACTIVE, active: 'active', sub: 'running' };
    else if (this.#remainsAfterExit) this.unit = { ...INACTIVE, active: 'active', sub: 'exited' };
    else this.unit = INACTIVE;
    this.#log('Started weave.service - Weave Network.');
    return true;
  }

  /** Stops the unit, as `systemctl stop` does. A failed unit stays failed. */
  async stop(): Promise<void> {
    for (const service of this.services) service.endWithWeave();
    if (this.unit.active !== 'active' && this.unit.active !== 'activating') return;
    this.#log('Stopping weave.service - Weave Network...');
    this.unit = { ...this.unit, active: 'deactivating', sub: 'stop' };
    await this.sleep(400);
    if (unitValue(this.readUnit(), 'ExecStop') !== null) this.world.exit(this.host.id, 0);
    await this.sleep(600);
    this.#succeed();
    this.#log('Stopped weave.service - Weave Network.');
  }

  /** Restarts the unit and those that stop with it, as `systemctl restart` does. False if weave's start fails. */
  async restart(): Promise<boolean> {
    const running = this.services.filter(({ state, requiresWeave }) => requiresWeave && state === 'active');
    await this.stop();
    return this.#startWith(running);
  }

  async #startWith(services: readonly Service[]): Promise<boolean> {
    const hasStarted = await this.start();
    if (hasStarted) for (const service of services) service.start();
    return hasStarted;
  }

  resetFailed(): void {
    if (this.unit.active === 'failed') this.unit = INACTIVE;
  }

  async stopDocker(): Promise<void> {
    await this.stop();
    this.dockerRuns = false;
  }

  /** Powers the host off, and boots it again after 20 s. */
  reboot(): void {
    this.world.after(500, () => {
      if (this.unit.active === 'active') this.#log('Stopped weave.service - Weave Network.');
      this.world.powerOff(this.host.id);
      this.world.after(20_000, () => this.world.boot(this.host.id));
    });
  }

  #succeed(): void {
    this.unit = INACTIVE;
    this.#log('weave.service: Deactivated successfully.');
  }

  /** Marks the unit as failed. systemd calls the process of ExecStart `Main`, and that of ExecStartPre `Control`. */
  #fail(process: 'Control' | 'Main', code: number): void {
    this.unit = {
      active: 'failed',
      sub: 'failed',
      result: 'exit-code',
      mainStatus: process === 'Main' ? code : 0,
    };
    this.#log(`weave.service: ${process} process exited, code=exited, status=${code}/n/a`);
    this.#log("weave.service: Failed with result 'exit-code'.");
  }

  /** Reacts as systemd does when the host boots or goes down, or when weave ends. */
  #hostChanged(): void {
    const { host } = this;
    // The probe reads the ports before it calls a program that could write them.
    this.proc.writeListeners(host);
    if (this.#wasUp !== host.up) {
      this.#wasUp = host.up;
      this.#wasWeaveRunning = false;
      this.unit = INACTIVE;
      for (const service of this.services) service.stop();
      if (host.up) this.#boot();
      return;
    }
    const running = runningWeaver(host) !== null;
    const ended = this.#wasWeaveRunning && !running;
    this.#wasWeaveRunning = running;
    if (!ended || this.unit.active !== 'active' || this.#remainsAfterExit) return;
    const code = host.weaver?.exitCode ?? 0;
    if (code === 0) this.#succeed();
    else this.#fail('Main', code);
    const restart = unitValue(this.readUnit(), 'Restart');
    if (restart === 'always' || (restart === 'on-failure' && code !== 0))
      this.world.after(1000, () => void this.start());
  }

  #boot(): void {
    this.dockerRuns = true;
    this.kernel.boot();
    this.files.remove('run');
    this.files.folder('run');
    this.writeIds();
    const { weaver } = this.host;
    if (weaver && restartsAtBoot(weaver))
      this.world.after(500, () => this.world.launch(this.host.id, weaver.options, weaver.version));
    // An enabled unit that requires weave starts it, even if weave's own is disabled.
    this.isStartQueued = this.enabled || this.services.some((one) => one.isEnabled && one.requiresWeave);
    if (!this.isStartQueued) return;
    this.world.after(1500, () => {
      this.isStartQueued = false;
      void this.#startWith(this.services.filter(({ isEnabled }) => isEnabled));
    });
  }
}
