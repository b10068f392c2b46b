import { type HostEvent, type HostState, newHostState, updateHost } from '../../host/host-state.ts';
import { type HostAddress, type HostConfig, isNewlyResolved } from '../../host/inventory.ts';

/** Creates the store of what a session knows about each host. */
export const createHostStates = (configs: readonly HostConfig[]) => {
  let states = new Map(configs.map((config) => [config.address, newHostState(config)]));
  const beingPolled = new Set<HostAddress>();

  const stateFor = (config: HostConfig): HostState => {
    const existing = states.get(config.address);
    return existing && !isNewlyResolved(existing.peer, config) ? existing : newHostState(config);
  };

  return {
    get: (id: HostAddress) => states.get(id),
    all: () => [...states.values()],
    isAnyBeingPolled: () => beingPolled.size > 0,
    /** Replaces the list of hosts. Those that stay keep their state. */
    setHosts: (next: readonly HostConfig[]): void => {
      states = new Map(next.map((config) => [config.address, stateFor(config)]));
      for (const id of beingPolled) if (!states.has(id)) beingPolled.delete(id);
    },
    apply: (event: HostEvent): void => {
      const host = states.get(event.id);
      if (host === undefined) return;
      states.set(event.id, updateHost(host, event));
      if (event.kind === 'polling') beingPolled.add(event.id);
      if (event.kind === 'polled') beingPolled.delete(event.id);
    },
    addHistory: (id: HostAddress, history: HostState['history']): void => {
      const host = states.get(id);
      if (host) states.set(id, { ...host, history: { ...host.history, problem: undefined, ...history } });
    },
  };
};

/** The states of a session's hosts. */
export type HostStates = ReturnType<typeof createHostStates>;
