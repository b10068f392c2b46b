import type { World } from '../../../source/demo/world/world.ts';
import type { Event } from '../schedule.ts';
import { hookState } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';
import { Jobs } from './jobs.ts';
import { Replica } from './replica.ts';
import type { ServiceSpec } from './traits.ts';

/** All containers share one timer, because the judges run after each. */
const TICK = 1_000;

const methods = {
  'hang-replica': 'hang',
  'hang-start': 'hangInStart',
  'hang-stop': 'hangInStop',
  'crash-replica': 'crash',
  'stop-replica': 'stop',
  'delete-replica': 'delete',
  redeploy: 'redeploy',
  'roll-out': 'rollOut',
} as const;

/** The services and jobs of a run. */
export class Workloads {
  readonly replicas: Replica[] = [];
  readonly #jobs: Jobs[] = [];
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  #tick(): void {
    for (const one of [...this.replicas, ...this.#jobs]) if (one.host.machine.host.up) one.tick();
    this.#world.after(TICK, () => this.#tick());
  }

  #add<T extends Replica | Jobs>(list: T[], one: T): void {
    if (this.replicas.length + this.#jobs.length === 0) this.#world.after(TICK, () => this.#tick());
    list.push(one);
    hookState(one.host.machine).serves = () =>
      this.replicas.every((replica) => replica.host !== one.host || replica.serves());
    const { host } = one.host.machine;
    let { bootId } = host;
    this.#world.onChange(() => {
      if (bootId !== host.bootId) one.boot();
      bootId = host.bootId;
    });
  }

  happen({ verb, lasts }: Event, spec: ServiceSpec, host: Host): void {
    if (!host.machine.host.up) return;
    if (verb === 'service') this.#add(this.replicas, new Replica(host, spec));
    else if (verb === 'jobs') this.#add(this.#jobs, new Jobs(host, spec));
    else {
      const replica = this.replicas.find((one) => one.host === host && one.spec.name === spec.name);
      replica?.[methods[verb as keyof typeof methods]](lasts);
    }
  }
}
