import { groupsBy } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import { endSentence, formatCount, listNames } from '../base/text/formatting.ts';
import { isIpv4, withoutPrefix } from '../host/address.ts';
import {
  type AttachMethod,
  type Container,
  countContainers,
  type HostContainers,
  hasOwnLink,
} from '../host/containers.ts';
import { type Known, unknownFact } from '../host/facts/known.ts';
import { currentReading, currentReport, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { compareNumerically } from '../host/release.ts';
import type { ClusterView } from './cluster-view.ts';
import { displayName } from './describe/peer-status.ts';
import { describeAddressOwner } from './ipam/address-use.ts';

// Lists and searches the containers of a cluster. A host reports three groups: `attached` ones are on the weave
// network, `detached` ones have lost their link while weave keeps their address, and `unattached` are the others.

/** Returns the containers that a host has now, or why they are not known. */
export const currentContainers = (host: HostState): Known<HostContainers> => {
  const reading = currentReading(host);
  if (reading === null) return unknownFact('the host was not read yet');
  if (reading.kind === 'none') return unknownFact(reading.why.text);
  return reading.facts.containers;
};

/** Returns how many containers a host has on the weave network; null if that is not known. */
export const currentContainerCount = (host: HostState): number | null => {
  const containers = currentContainers(host);
  return containers.known ? countContainers(containers.value) : null;
};

/** Formats a count for a table, with `?` if it is not known. */
export const formatKnownCount = (count: number | null): string => (count === null ? '?' : formatCount(count));

/** A request for an address that weave has not answered. `container` is missing if it is not known who has asked. */
export type Wait = { readonly container?: Pick<Container, 'id' | 'name'>; readonly subnet: string | null };

/**
 * Finds the container for which weave's plugin asks, if that is certain.
 * The plugin doesn't name it, but Docker keeps such a container in the state `created`.
 */
const findPluginRequester = (
  { unattached = [] }: HostContainers,
  pluginWaitCount: number,
): Wait['container'] => {
  const created = unattached.filter(({ state, failure }) => state === 'created' && failure === undefined);
  return created.length === 1 && pluginWaitCount === 1 ? created[0] : undefined;
};

/** Returns a container's pending request for an address; null if it has only just started, or doesn't run. */
const lastingWait = (containers: HostContainers, id: string, subnet: Wait['subnet']): Wait | null => {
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
export const currentWaits = (host: HostState): readonly Wait[] => {
  const waits = currentReport(host)?.ipam?.waits ?? [];
  if (waits.length === 0) return [];
  const listed = currentContainers(host);
  if (!listed.known) return waits.map(({ subnet }) => ({ subnet }));
  const pluginWaitCount = waits.filter(({ id }) => id === null).length;
  const pluginRequester = findPluginRequester(listed.value, pluginWaitCount);

  const lasting: Wait[] = [];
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

/** Why a container that is meant for the weave network has not got there. */
export type Unstarted =
  | { readonly state: 'waiting'; readonly subnet: string | null }
  | { readonly state: 'failed'; readonly error: string | null };

/** Says in a sentence why a container has not got onto the network. */
export const describeUnstarted = (name: string, unstarted: Unstarted): string => {
  if (unstarted.state === 'waiting')
    return `${name} waits for an address in ${unstarted.subnet ?? 'its subnet'}.`;
  return unstarted.error === null
    ? `Docker could not start ${name}.`
    : `Docker could not start ${name}: “${unstarted.error}”.`;
};

/** A container in a list for people. `method` is null if it has no link: it has lost it, or is `unstarted`. */
export type ListedContainer = Pick<Container, 'id' | 'name' | 'addresses' | 'dnsNames' | 'nameServers'> & {
  readonly method: AttachMethod | null;
  readonly isCutOff: boolean;
  readonly unstarted?: Unstarted;
  /** The container whose link a sidecar uses. */
  readonly partner?: Container;
};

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

function listAttached(container: Container, all: readonly Container[]): ListedContainer {
  const partner = hasOwnLink(container)
    ? undefined
    : all.find(
        (other) => hasOwnLink(other) && other.addresses.some((cidr) => container.addresses.includes(cidr)),
      );
  return { ...container, isCutOff: (partner ?? container).brokenLink !== null, ...(partner && { partner }) };
}

/** Returns the containers of a host that are on the weave network or have dropped off it, ordered by name. */
export const listContainers = memoize(({ attached, detached }: HostContainers): readonly ListedContainer[] =>
  [
    ...attached.map((container) => listAttached(container, attached)),
    ...detached.map((container) => ({ ...container, method: null, dnsNames: null, isCutOff: true })),
  ].sort((a, b) => compareNumerically(a.name, b.name)),
);

const describeAttachment = ({ method, isCutOff, unstarted }: ListedContainer): string => {
  if (method === null) return unstarted?.state ?? 'detached';
  return isCutOff ? `${method}, cut off` : method;
};

const MAX_NAMES_IN_ROW = 20;

/** Joins the DNS names of a container, and only counts those that would flood a table. */
export const foldNames = (names: readonly string[], separator = ','): string => {
  const rest = names.length - MAX_NAMES_IN_ROW;
  return names.slice(0, MAX_NAMES_IN_ROW).join(separator) + (rest > 0 ? ` and ${rest} more` : '');
};

/** Returns the texts of a container's row in a table. */
export const describeContainerRow = (container: ListedContainer) => ({
  name: container.name,
  addresses: container.addresses.join(',') || '-',
  attached: describeAttachment(container),
  dnsNames: container.dnsNames === null ? '?' : foldNames(container.dnsNames) || '-',
});

/** Normalises a query: Docker prints a name as `/db`, and DNS ends one with a dot. */
const normalizeQuery = (query: string): string => {
  const word = query.trim().toLowerCase();
  const address = withoutPrefix(word);
  if (isIpv4(address)) return address;
  const leadingSlashOrFinalDot = /^\/(?=.)|(?<=[a-z])\.$/g;
  return word.replace(leadingSlashOrFinalDot, '');
};

/** Returns the containers that match a normalised query exactly, and those that match it in part. */
const matchAmong = (containers: readonly ListedContainer[], word: string) => {
  const exact: ListedContainer[] = [];
  const partial: ListedContainer[] = [];
  // A full address must match exactly, so that 10.32.0.7 does not find 10.32.0.70.
  const isAddress = isIpv4(word);
  const withMask = `${word}/`;
  const withDomain = `${word}.`;
  // The query may be Docker's full id, of which a container's `id` is only the start.
  const isId = /^[0-9a-f]{12,64}$/.test(word);
  for (const container of containers) {
    const { id, partner } = container;
    // What a sidecar shares stands for its partner, or else it could never name one container.
    const addresses = partner ? [] : container.addresses;
    const ownNames = partner
      ? container.dnsNames?.filter((dns) => !partner.dnsNames?.includes(dns))
      : container.dnsNames;
    const name = container.name.toLowerCase();
    const dnsNames = ownNames?.map((dns) => dns.toLowerCase()) ?? [];
    const isExact =
      name === word ||
      (isId && word.startsWith(id)) ||
      addresses.some((address) => address.startsWith(withMask)) ||
      dnsNames.some((dns) => dns === word || dns.startsWith(withDomain));
    if (isExact) {
      exact.push(container);
      continue;
    }
    if (isAddress) continue;
    if (id.startsWith(word) || [name, ...dnsNames, ...addresses].some((text) => text.includes(word)))
      partial.push(container);
  }
  return { exact, partial };
};

/** Returns the running containers of a host that match a normalised query. `because`: why some may be missed. */
const matchOnHost = memoize((containers: HostContainers, word: string) => {
  const { exact, partial } = matchAmong(listContainers(containers), word);
  if (containers.unlisted) return { exact, partial, because: 'the host has too many to list them all' };
  if (!isIpv4(word) && containers.hasUnlistedNames)
    return { exact, partial, because: 'not all of their DNS names could be listed' };
  const lacksNames = !isIpv4(word) && containers.attached.some(({ dnsNames }) => dnsNames === null);
  return { exact, partial, because: lacksNames ? 'weave does not tell their DNS names' : null };
});

/** Returns the addresses that a host itself has on the weave network, by `weave expose`. */
export const exposedAddresses = (host: HostState): readonly string[] => {
  const containers = currentContainers(host);
  if (!containers.known) return [];
  // The bridge shows what the host really has. If that is not known, weave's own record is used.
  return (containers.value.bridgeAddresses ?? containers.value.exposed ?? []).map(withoutPrefix);
};

/** Returns the peer that has exposed itself at this address. */
export const findExposingHost = (
  { peers }: Pick<ClusterView, 'peers'>,
  address: string,
): HostAddress | undefined => peers.find(({ host }) => exposedAddresses(host).includes(address))?.id;

/** An address of `weave expose`. It is lost if weave keeps it for the host, while the bridge doesn't have it. */
export type ExposedAddress = {
  readonly host: HostAddress;
  readonly cidr: string;
  readonly ip: string;
  readonly dnsNames: readonly string[];
  readonly isLost: boolean;
};

/** Returns the addresses of `weave expose` on all peers that could be read. */
export const listExposed = ({ peers }: Pick<ClusterView, 'peers'>): readonly ExposedAddress[] =>
  peers.flatMap(({ id, host }) => {
    const listed = currentContainers(host);
    if (!listed.known) return [];
    const { exposed = [], bridgeAddresses = [], exposedNames: dnsNames = [] } = listed.value;
    const byIp = new Map([...exposed, ...bridgeAddresses].map((cidr) => [withoutPrefix(cidr), cidr]));
    return [...byIp].map(([ip, cidr]) => ({
      host: id,
      cidr,
      ip,
      dnsNames,
      isLost: !exposedAddresses(host).includes(ip),
    }));
  });

/** Finds the addresses of `weave expose` by an address, a DNS name or its first labels: `db` for `db.weave.local`. */
export const findExposed = (view: Pick<ClusterView, 'peers'>, query: string): readonly ExposedAddress[] => {
  const word = normalizeQuery(query);
  return listExposed(view).filter(
    ({ ip, dnsNames }) =>
      ip === word || dnsNames.some((name) => `${name.toLowerCase()}.`.startsWith(`${word}.`)),
  );
};

/**
 * Returns a DNS name without the domain of weaveDNS, which leaves the name that its container probably has in Docker.
 */
export const withoutWeaveDomain = ({ peers }: Pick<ClusterView, 'peers'>, name: string): string => {
  const reportedDomains = peers.map(({ host }) => {
    const listed = currentContainers(host);
    return listed.known ? listed.value.dns?.domain : undefined;
  });
  const domain = reportedDomains.find(Boolean) ?? 'weave.local';
  const word = normalizeQuery(name);
  const suffix = `.${domain}`;
  return word.endsWith(suffix) ? word.slice(0, -suffix.length) : word;
};

/** Finds the containers with this name that are stopped, or run without weave. The running ones come first. */
export const findOffNetwork = (view: Pick<ClusterView, 'peers'>, query: string) => {
  const word = withoutWeaveDomain(view, query);
  const found = view.peers.flatMap(({ id, host }) => {
    const listed = currentContainers(host);
    if (!listed.known) return [];
    const named = listed.value.unattached?.filter(({ name }) => name.toLowerCase() === word) ?? [];
    return named.map(({ name, state }) => ({
      host: id,
      name,
      isRunning: state === 'running' || state === 'starting',
    }));
  });
  return found.sort((a, b) => Number(b.isRunning) - Number(a.isRunning));
};

/** A container, and the peer on which it runs. */
export type ContainerMatch = { readonly host: HostAddress; readonly container: ListedContainer };

/** The result of a search for containers. */
export type ContainerSearch = {
  readonly query: string;
  /** The query without its prefix length, if it is an IPv4 address. */
  readonly address: string | null;
  readonly matches: readonly ContainerMatch[];
  /** False if the matches only contain the query, or if there are none. */
  readonly isExact: boolean;
  /** The peers that may have further matches, each with a clause that says why they could not be searched. */
  readonly unknown: readonly { readonly id: HostAddress; readonly because: string }[];
};

/**
 * Finds containers by address, name, DNS name or id, whatever the case. If any match exactly, only those are returned.
 * Results are cached for each reading of a host, so a search that stays on the screen costs little.
 */
export const findContainers = memoize(
  ({ peers }: Pick<ClusterView, 'peers'>, query: string): ContainerSearch => {
    const word = normalizeQuery(query);
    const peersToSearch = word === '' ? [] : peers;
    const hosts = peersToSearch.map(({ id, host }) => {
      const containers = currentContainers(host);
      if (!containers.known) return { id, exact: [], partial: [], because: containers.because };
      const { exact, partial, because } = matchOnHost(containers.value, word);
      const unstarted = matchAmong(listUnstarted(host), word);
      return {
        id,
        exact: [...exact, ...unstarted.exact],
        partial: [...partial, ...unstarted.partial],
        because,
      };
    });
    const isExact = hosts.some(({ exact }) => exact.length > 0);
    return {
      query: query.trim(),
      address: isIpv4(word) ? word : null,
      matches: hosts.flatMap(({ id, exact, partial }) =>
        (isExact ? exact : partial).map((container) => ({ host: id, container })),
      ),
      isExact,
      unknown: hosts.flatMap(({ id, because }) => (because === null ? [] : { id, because })),
    };
  },
);

/**
 * Returns a sentence for each reason why peers could not be searched, and one for the owner of an address without a
 * match.
 */
export const describeSearchGaps = (
  view: ClusterView,
  { address, matches, unknown }: ContainerSearch,
): readonly string[] => {
  const owner = address !== null && matches.length === 0 ? describeAddressOwner(view, address) : [];
  const gaps = groupsBy(unknown, ({ because }) => because).map((group) => {
    const hosts = listNames(group.map(({ id }) => displayName(view, id)));
    return endSentence(`The containers on ${hosts} could not be searched: ${group[0].because}`);
  });
  return [...owner, ...gaps];
};
