import type { Service } from '../../../source/demo/machine/service.ts';
import type { Replica } from '../services/replica.ts';
import type { Workloads } from '../services/workloads.ts';
import type { Host } from '../world/host.ts';
import { activeStateOf } from '../world/units.ts';

/** A replica of a service, as the judge knows it. */
export type Member = {
  readonly service: string;
  readonly host: Host;
  readonly names: ReadonlySet<string>;
  /** Returns how many of so many replicas must serve. */
  readonly needed: (count: number) => number;
  readonly serves: () => boolean;
  readonly showsTrouble: () => boolean;
  /** Whether it has neither a unit nor a container that a reading must have seen. */
  readonly hasLeftNoTrace: () => boolean;
  /** Whether it doesn't run on its network, or does so only between two crashes. */
  readonly isLost: () => boolean;
  readonly state: () => string;
};

/** A container with `--rm` that lives no longer may come and go unseen. */
const BETWEEN_READINGS = 2_000;

const ofReplica = (replica: Replica): Member => ({
  service: replica.spec.name,
  host: replica.host,
  names: replica.names,
  needed: (count) => (replica.has('majority') ? (count >> 1) + 1 : 1),
  serves: () => replica.serves(),
  showsTrouble: () => replica.showsTrouble(),
  hasLeftNoTrace: () => {
    const { status, startedAt } = replica.container;
    return (
      replica.unit === null &&
      (status === 'deleted' || (status === 'running' && replica.now - startedAt < BETWEEN_READINGS))
    );
  },
  isLost: () => !replica.container.isConnected || replica.isCrashing,
  state: () => {
    const { status, health, isConnected, options } = replica.container;
    if (status !== 'running' || replica.unit?.transition)
      return replica.unit ? `unit ${activeStateOf(replica.unit)}` : status;
    if (!isConnected) return 'detached';
    return options.checkInterval ? health : status;
  },
});

/** The demo's application can spare one replica. `replica-back` judges its end. */
const ofDemo = (service: Service, host: Host): Member => ({
  service: service.unit,
  host,
  names: new Set([service.unit, service.containerName]),
  needed: (count) => count - 1,
  serves: () => service.serves(),
  showsTrouble: () => host.machine.host.up && !service.checks.at(-1)?.hasPassed,
  hasLeftNoTrace: () => false,
  isLost: () => false,
  state: () => `unit ${service.state}`,
});

/** Returns a function that lists the replicas of a run, each always as the same object. */
export function membersOf({
  hosts,
  workloads,
}: {
  readonly hosts: readonly Host[];
  readonly workloads: Workloads;
}) {
  const known = new Map<Replica | Service, Member>();
  return (): readonly Member[] => {
    for (const one of workloads.replicas)
      if (!known.has(one.unit ?? one)) known.set(one.unit ?? one, ofReplica(one));
    for (const host of hosts)
      for (const one of host.machine.services) if (!known.has(one)) known.set(one, ofDemo(one, host));
    return [...known.values()];
  };
}
