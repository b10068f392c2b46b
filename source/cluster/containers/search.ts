import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { endSentence, listNames } from '../../base/text/formatting.ts';
import { isIpv4, withoutPrefix } from '../../host/address.ts';
import type { HostContainers } from '../../host/containers.ts';
import { knownValue } from '../../host/facts/known.ts';
import { currentReading, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { displayName } from '../describe/peer-status.ts';
import { describeAddressOwner } from '../ipam/address-use.ts';
import { type ExposedAddress, listExposed } from './exposed.ts';
import { currentContainers, type ListedContainer, listContainers } from './listing.ts';
import { listUnstarted } from './waits.ts';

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
  const reportedDomains = peers.map(({ host }) => knownValue(currentContainers(host))?.dns?.domain);
  const domain = reportedDomains.find(Boolean) ?? 'weave.local';
  const word = normalizeQuery(name);
  const suffix = `.${domain}`;
  return word.endsWith(suffix) ? word.slice(0, -suffix.length) : word;
};

/** Returns the containers of a host that have this name, and no link of their own. */
function matchUnattached(host: HostState, word: string) {
  const reading = currentReading(host);
  if (reading?.kind !== 'facts') return [];
  const { containers, containerDetails } = reading.facts;
  const named = knownValue(containers)?.unattached?.filter(({ name }) => name.toLowerCase() === word) ?? [];
  return named.map(({ name, state, mayBeSidecar }) => {
    const isRunning = state === 'running' || state === 'starting';
    const why = containerDetails.known ? '' : `, since ${containerDetails.because}`;
    return { name, isRunning, doubt: mayBeSidecar ? `${name} may be a sidecar${why}` : null };
  });
}

/** Finds the containers with this name that are stopped, or run without weave. The running ones come first. */
export const findOffNetwork = (view: Pick<ClusterView, 'peers'>, query: string) => {
  const word = withoutWeaveDomain(view, query);
  const found = view.peers.flatMap(({ id, host }) =>
    matchUnattached(host, word).flatMap(({ doubt, ...one }) => (doubt === null ? { host: id, ...one } : [])),
  );
  return found.sort((a, b) => Number(b.isRunning) - Number(a.isRunning));
};

/** A container, and the peer on which it runs. */
export type ContainerMatch = { readonly host: HostAddress; readonly container: ListedContainer };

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
        because: because ?? matchUnattached(host, word)[0]?.doubt ?? null,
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
