import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { hooksOn } from './state.ts';

/**
 * Returns when a stop of the hosts `stopped` began after their drain, in seconds by the clock of the host `id`; null if
 * none was drained. A drain is no outage.
 */
export function endOfDrain(
  context: CheckContext,
  id: HostAddress,
  stopped: readonly HostAddress[],
  change: string,
): number | null {
  const skewOf = (host: HostAddress) => (lookUpHost(context, host).skew ?? 0) / 1000;
  const times = stopped.flatMap((host) => {
    const drain = hooksOn(context, host)?.drain;
    return drain?.change === change && drain.stoppedAt ? drain.stoppedAt - skewOf(host) + skewOf(id) : [];
  });
  return times.length === 0 ? null : Math.round(Math.min(...times));
}
