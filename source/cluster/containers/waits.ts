import type { Container, HostContainers } from '../../host/containers.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import { currentContainers, type ListedContainer } from './listing.ts';

/** A request for an address that weave has not answered. `container` is missing if it is not known who has asked. */
export type AddressRequest = {
  readonly container?: Pick<Container, 'id' | 'name'>;
  readonly subnet: string | null;
};

/**
 * Finds the container for which weave's plugin asks, if that is certain.
 * The plugin doesn't name it, but Docker keeps such a container in the state `created`.
 */
const findPluginRequester = (
  { unattached = [] }: HostContainers,
  pluginWaitCount: number,
): AddressRequest['container'] => {
  const created = unattached.filter(({ state, failure }) => state === 'created' && failure === undefined);
  return created.length === 1 && pluginWaitCount === 1 ? created[0] : undefined;
};

/** Returns a container's pending request for an address; null if it has only just started, or doesn't run. */
const lastingWait = (
  containers: HostContainers,
  id: string,
  subnet: AddressRequest['subnet'],
): AddressRequest | null => {
  const { attached, otherIds: runningOffNetworkIds, unattached = [] } = containers;
  const onNetwork = attached.find((container) => container.id === id);
  if (onNetwork) return onNetwork.isNew ? null : { container: onNetwork, subnet };
  // The list of unattached containers has a size limit, so a container may be known only by its id.
  const offNetwork = unattached.find((container) => container.id === id);
  const hasRunForSomeTime = offNetwork ? offNetwork.state === 'running' : runningOffNetworkIds.includes(id);
  return hasRunForSomeTime ? { container: offNetwork, subnet } : null;
};

/**
 * Returns who waits for an address on a host.
 * Every start waits a moment, so a container that has only just started is left out.
 */
export const currentWaits = (host: HostState): readonly AddressRequest[] => {
  const waits = currentReport(host)?.ipam?.waits ?? [];
  if (waits.length === 0) return [];
  const listed = currentContainers(host);
  if (!listed.known) return waits.map(({ subnet }) => ({ subnet }));
  const pluginWaitCount = waits.filter(({ id }) => id === null).length;
  const pluginRequester = findPluginRequester(listed.value, pluginWaitCount);

  const lasting: AddressRequest[] = [];
  for (const { id, subnet } of waits) {
    const isFromPlugin = id === null;
    const wait = isFromPlugin
      ? { container: pluginRequester, subnet }
      : lastingWait(listed.value, id, subnet);
    if (wait !== null) lasting.push(wait);
  }
  return lasting;
};

/** Whether all requests for an address on a host are those of containers that are just starting. */
export const isWaitPassing = (host: HostState): boolean =>
  currentReport(host)?.ipam?.waits !== undefined && currentWaits(host).length === 0;

/** Returns the containers of a host that wait for their first address, or have failed to start. */
export const listUnstarted = (host: HostState): readonly ListedContainer[] => {
  const listed = currentContainers(host);
  if (!listed.known) return [];
  const waits = currentWaits(host);
  return (listed.value.unattached ?? []).flatMap(({ id, name, failure }): ListedContainer | [] => {
    const row = { id, name, addresses: [], dnsNames: [], method: null, isCutOff: true };
    const wait = waits.find(({ container }) => container?.id === id);
    if (wait) return { ...row, unstarted: { state: 'waiting', subnet: wait.subnet } };
    return failure ? { ...row, unstarted: { state: 'failed', error: failure.error } } : [];
  });
};
