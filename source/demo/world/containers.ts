import { type Container, type Host, runningWeaver } from './host.ts';
import { allocate } from './ipam.ts';
import type { Network } from './network.ts';
import { parseRange } from './ring.ts';

// Simulates the containers on the weave network. `method` says how one joins it: by weave's Docker `proxy`, by its
// Docker `plugin`, or by hand with `weave attach`. Its `link` is its interface on weave's bridge.

/** What `docker run` is told about a container. */
export type ContainerSpec = Pick<Container, 'name' | 'method' | 'restartPolicy'>;

/** Returns an address without its prefix length, as a number. */
export const addressNumber = (address: string): number => parseRange(address.replace(/\/.*/, '/32')).start;

/** Gives a container a new process. The pids of a host only rise, as they do for a long time on Linux. */
const startProcess = (host: Host, container: Container): void => {
  host.lastPid += 7;
  container.pid = host.lastPid;
};

/** Adds a running container to a host. It has no link yet. */
export const createContainer = (
  world: Network,
  host: Host,
  { name, method, restartPolicy }: ContainerSpec,
  id = world.dice.hex(64),
): Container => {
  const container: Container = {
    id,
    name,
    method,
    restartPolicy,
    pid: null,
    link: null,
    addresses: [],
    dnsNames: [],
    removedDnsNames: [],
    lacksEntryPoint: false,
  };
  startProcess(host, container);
  host.containers.push(container);
  return container;
};

/**
 * Links a running container to the bridge, with an address and its name.
 * It does nothing if weave can't give it an address.
 */
export const attachContainer = (world: Network, host: Host, container: Container): void => {
  const weaver = runningWeaver(host);
  if (weaver === null || host.bridge === null || container.pid === null) return;
  const hasAllocatedAddress = container.addresses.some((cidr) =>
    weaver.allocated.includes(addressNumber(cidr)),
  );
  if (!hasAllocatedAddress) {
    const address = allocate(world, weaver);
    if (address === null) return;
    container.addresses = [`${address}/${weaver.options.range.split('/')[1]}`];
  }
  container.link = 'ok';
  if (container.dnsNames.length === 0) container.dnsNames = [`${container.name}.weave.local`];
  container.removedDnsNames = [];
};

/** Starts a new container on the weave network. */
export const runContainer = (world: Network, host: Host, spec: ContainerSpec): void =>
  attachContainer(world, host, createContainer(world, host, spec));

/** Removes the names of a container from weaveDNS, which remembers them. */
export const removeDnsNames = (container: Container): void => {
  container.removedDnsNames = [...container.removedDnsNames, ...container.dnsNames];
  container.dnsNames = [];
};

const stopContainer = (container: Container): void => {
  container.pid = null;
  container.link = null;
  removeDnsNames(container);
};

/** Simulates `docker restart`. Nothing attaches a container of `weave attach` again, but weave keeps its address. */
export const restartContainer = (world: Network, host: Host, container: Container): void => {
  stopContainer(container);
  if (container.lacksEntryPoint) return;
  startProcess(host, container);
  if (container.method !== 'attach') attachContainer(world, host, container);
};

/**
 * Does what a person does for lost containers: starts, links and names them, and creates anew those that can't start.
 */
export const restoreContainers = (world: Network, host: Host): void => {
  for (const old of host.containers.filter(
    (container) => container.lacksEntryPoint && container.link === null,
  )) {
    host.containers.splice(host.containers.indexOf(old), 1);
    createContainer(world, host, old);
  }
  for (const container of host.containers) {
    if (container.pid === null) startProcess(host, container);
    attachContainer(world, host, container);
  }
};

/**
 * Stops all containers and starts those again that Docker restarts, as a boot does. They have no link yet.
 * One of the plugin stays dead whatever its policy, because Docker gives it up before weave runs.
 */
export const rebootContainers = (host: Host): void => {
  for (const container of host.containers) {
    stopContainer(container);
    const restarts = container.restartPolicy === 'always' || container.restartPolicy === 'unless-stopped';
    if (restarts && container.method !== 'plugin' && !container.lacksEntryPoint)
      startProcess(host, container);
  }
};

/**
 * Takes links, addresses and names from the containers, as `weave reset` does.
 * Those of the plugin keep a useless link and address.
 */
export const resetContainers = ({ containers }: Host): void => {
  for (const container of containers) {
    container.dnsNames = [];
    container.removedDnsNames = [];
    if (container.method === 'plugin' && container.link !== null) container.link = 'off-bridge';
    else {
      container.link = null;
      container.addresses = [];
    }
    // The reset deletes the entry point that the proxy gave the container, so it can't start again.
    if (container.method === 'proxy') container.lacksEntryPoint = true;
  }
};

/**
 * Rebuilds the DNS names as weave does at its start. A container that weave finds, on its bridge or through its proxy,
 * gets back only its first name, which is its host name.
 */
export const registerNames = ({ containers }: Host): void => {
  for (const container of containers.filter(({ link }) => link !== null)) {
    const isFound = container.link !== 'off-bridge' || container.method === 'proxy';
    container.dnsNames = isFound ? [...container.dnsNames, ...container.removedDnsNames].slice(0, 1) : [];
    container.removedDnsNames = [];
  }
};

/** Returns the containers that weave's proxy attaches when it starts: its own, if they run without a link. */
export const awaitingProxy = ({ containers }: Host): readonly Container[] =>
  containers.filter(({ method, pid, link }) => method === 'proxy' && pid !== null && link === null);
