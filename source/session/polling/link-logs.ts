import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentReading, type FactsReading } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import type { HostConfig } from '../../host/inventory.ts';
import type { HostPoller } from './polling.ts';

/** How many peers are asked for their log. All have been linked with the same peers. */
const MAX_WITNESSES = 5;

export type Witness = { readonly peer: HostConfig; readonly reading: FactsReading };

/** Returns the peers whose logs reach back furthest. A restart of weave may begin a new log. */
export const chooseWitnesses = ({ peers }: ClusterView): readonly Witness[] =>
  peers
    .flatMap(({ host, reported }) => {
      const reading = currentReading(host);
      if (reported === null || reading?.kind !== 'facts') return [];
      const { container } = reading.facts;
      // Whoever can't ask Docker for the container can't ask for its log, either.
      return container.known ? { peer: host.peer, reading, startedAt: container.value.startedAt ?? '' } : [];
    })
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt))
    .slice(0, MAX_WITNESSES);

/** Reads what the witnesses have logged of their links. `isComplete` is false if any could not be read. */
export async function readLinkLogs(
  witnesses: readonly Witness[],
  pollerOf: (peer: HostConfig) => HostPoller | undefined,
): Promise<{ readonly records: readonly IdentityRecord[]; readonly isComplete: boolean }> {
  const logs = await Promise.all(witnesses.map(({ peer, reading }) => pollerOf(peer)?.links?.(reading)));
  return { records: logs.flatMap((log) => log ?? []), isComplete: !logs.includes(null) };
}
