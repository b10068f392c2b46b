import { DockerContainer } from '../world/docker.ts';
import type { Host } from '../world/host.ts';
import { runOptions, type ServiceSpec } from './traits.ts';

const LONGEST_JOB = 20_000;
const LONGEST_GAP = 12_000;
/** Somebody prunes the older ones. */
const KEPT_JOBS = 6;

export const isJob = ({ name }: { readonly name: string }): boolean => name.startsWith('job-');

/** Short jobs that start on a host all the time, and end with 0. */
export class Jobs {
  readonly host: Host;
  readonly #spec: ServiceSpec;
  readonly #jobs: { readonly container: DockerContainer; readonly endsAt: number }[] = [];
  #count = 0;
  #dueAt = 0;

  constructor(host: Host, spec: ServiceSpec) {
    this.host = host;
    this.#spec = spec;
  }

  boot(): void {
    for (const { container } of this.#jobs) container.boot();
  }

  tick(): void {
    const { machine, weaver, id } = this.host;
    const { now, dice } = machine.world;
    for (const { container, endsAt } of this.#jobs) {
      if (now >= endsAt) container.exit(0);
      container.tick(true);
    }
    if (this.#jobs.length > KEPT_JOBS && this.#jobs[0]?.container.status !== 'running')
      this.#jobs.shift()?.container.delete();
    if (now < this.#dueAt || weaver === null) return;
    this.#dueAt = now + dice.below(LONGEST_GAP);
    const options = runOptions(this.#spec, `job-${id.slice(1)}-${++this.#count}`);
    this.#jobs.push({
      container: new DockerContainer(machine, { ...options, dnsName: undefined }),
      endsAt: now + dice.below(LONGEST_JOB),
    });
  }
}
