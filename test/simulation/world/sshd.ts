import { memoize } from '../../../source/base/memoize.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';

type Refusal = {
  readonly why: ConnectionProblem;
  readonly until: number;
  /** Whether it ends only because somebody mends it. */
  readonly needsPerson: boolean;
};

/** How the sshd of a machine turns new logins away. */
export const sshdState = memoize((_: Machine): { refusal?: Refusal } => ({}));

/** Returns why a machine that is up lets nobody log in now. */
export function currentRefusal(machine: Machine): Refusal | undefined {
  const { refusal } = sshdState(machine);
  return refusal && machine.host.up && machine.world.now < refusal.until ? refusal : undefined;
}
