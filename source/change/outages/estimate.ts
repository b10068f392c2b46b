import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { factsOfHosts } from '../checks/host-lookup.ts';

/** How long containers are cut off on quick hosts, while one peer restarts and while all do. It was measured on five peers. */
const QUICK_SECONDS = { alone: 10, together: 6 };

/** A restart is a stop and a start, and the stop takes up to half as long as the start. */
const RESTART_PER_START = 1.5;

/** Returns about how many seconds a restart cuts off the containers of these hosts, by the slowest of their last starts. */
export function estimateRestart(
  context: CheckContext | null,
  hosts: readonly HostAddress[],
  how: keyof typeof QUICK_SECONDS,
): number {
  const starts = context
    ? factsOfHosts(context, hosts).map(({ unit }) => knownValue(unit)?.startTook ?? 0)
    : [];
  const seconds = (Math.max(0, ...starts) / 1000) * RESTART_PER_START;
  return seconds <= QUICK_SECONDS[how] ? QUICK_SECONDS[how] : Math.ceil(seconds / 5) * 5;
}
