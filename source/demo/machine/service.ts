import type { Millis } from '../../base/time.ts';
import { attachContainer, createContainer } from '../world/containers.ts';
import { type Container, type Host, runningWeaver } from '../world/host.ts';
import type { World } from '../world/world.ts';

export const CHECK_INTERVAL: Millis = 2_000;

/** How long a replica needs weave before it serves, as one that must catch up with the others. */
const WARM_UP: Millis = 25_000;

export const PROXY_SOCKET = '/var/run/weave/weave.sock';

/** Above the pids of all containers. */
const FIRST_CLIENT_PID = 4_000_000;

/** Returns the `docker run` of each running application, which is connected to weave's proxy. */
export const proxyClients = (services: readonly Service[]) =>
  services.flatMap(({ unit, state }, at) => (state === 'active' ? { unit, pid: FIRST_CLIENT_PID + at } : []));

/**
 * A simulated application: a unit, which makes a new container at each start and
 * deletes it at each stop. The container has a health check.
 */
export class Service {
  readonly #world: World;
  readonly #host: Host;
  readonly unit: string;
  readonly containerName: string;
  state: 'active' | 'inactive' | 'failed' = 'inactive';
  activeAt: Millis | null = null;
  inactiveAt: Millis | null = null;
  /** What it logs as it fails at each start. Null while it can start. */
  startError: string | null = null;
  /** Whether it has `Requires=weave.service`. Otherwise it fails when weave's proxy ends. */
  requiresWeave = true;
  isEnabled = true;

  constructor(world: World, host: Host, name: string) {
    this.#world = world;
    this.#host = host;
    this.unit = `${name}.service`;
    this.containerName = `${name}-${host.id.slice(1)}`;
  }

  get container(): Container | undefined {
    return this.#host.containers.find(({ name }) => name === this.containerName);
  }

  start(): void {
    if (this.state === 'active') return;
    if (this.startError !== null || runningWeaver(this.#host) === null) {
      this.state = 'failed';
      this.inactiveAt = this.#world.now;
      return;
    }
    this.state = 'active';
    this.activeAt = this.#world.now;
    this.#attach(
      createContainer(this.#world, this.#host, {
        name: this.containerName,
        method: 'proxy',
        restartPolicy: 'no',
      }),
    );
  }

  /** The proxy waits until weave has an address to give. */
  #attach(container: Container): void {
    if (container !== this.container) return;
    attachContainer(this.#world, this.#host, container);
    if (container.link === null) this.#world.after(CHECK_INTERVAL, () => this.#attach(container));
  }

  stop(): void {
    if (this.state !== 'active') return;
    const { container } = this;
    if (container) this.#host.containers.splice(this.#host.containers.indexOf(container), 1);
    this.state = 'inactive';
    this.inactiveAt = this.#world.now;
  }

  endWithWeave(): void {
    if (this.state !== 'active') return;
    this.stop();
    if (!this.requiresWeave) this.state = 'failed';
  }

  /** Whether it served its clients at this time, which must not be long ago. */
  serves(at = this.#world.now): boolean {
    const weaver = runningWeaver(this.#host);
    if (weaver === null || this.container?.link !== 'ok') return false;
    return at - Math.max(weaver.startedAt, this.activeAt ?? 0) >= WARM_UP;
  }

  /** The last five results of the health check, oldest first. */
  get checks(): readonly { readonly at: Millis; readonly hasPassed: boolean }[] {
    const last = this.#world.now - (this.#world.now % CHECK_INTERVAL);
    const times = [4, 3, 2, 1, 0].map((ago) => last - ago * CHECK_INTERVAL);
    return times.filter((at) => at > (this.activeAt ?? 0)).map((at) => ({ at, hasPassed: this.serves(at) }));
  }
}
