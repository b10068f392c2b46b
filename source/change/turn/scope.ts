import type { HostAddress } from '../../host/inventory.ts';
import type { Site } from '../applications/watch.ts';
import type { ChangeScope, Turn } from '../steps/turn.ts';

/** What the traffic tests need to know about a change. */
export type TrafficScope = {
  /** The hosts to test before the change. */
  readonly before: readonly HostAddress[];
  /** The hosts to test during the change and at its end. */
  readonly after: readonly HostAddress[];
  /** The hosts that the change adds to a running cluster. */
  readonly joining: readonly HostAddress[];
};

/** All that the parts of a turn are built from. `beside` has all turns of its lockstep, if it is in one. */
export type Scope = ChangeScope & {
  readonly site: Site;
  readonly traffic: TrafficScope;
  readonly beside?: readonly Turn[];
};
