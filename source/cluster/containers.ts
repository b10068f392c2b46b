import { groupsBy } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import { endSentence, formatCount, listNames } from '../base/text/formatting.ts';
import { isIpv4 } from '../host/address.ts';
import {
  type AttachMethod,
  type Container,
  countContainers,
  type HostContainers,
} from '../host/containers.ts';
import { currentReading, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { type Known, unknownFact } from '../host/probe-fields.ts';
import { compareNumerically } from '../host/release.ts';
import type { ClusterView } from './cluster-view.ts';
import { displayName } from './describe/peer-status.ts';
import { describeAddressOwner } from './ipam/address-use.ts';

/** Returns the containers that a host has now, or why they are not known. */
export const currentContainers = (host: HostState): Known<HostContainers> => {
  const reading = currentReading(host);
  if (reading === null) return unknownFact('the host was not read yet');
  if (reading.kind === 'none') return unknownFact(reading.why.text);
  return reading.facts.containers ?? unknownFact('the host did not list them');
};

/** Returns how many containers a host has on the weave network; null if that is not known. */
export const currentContainerCount = (host: HostState): number | null => {
  const containers = currentContainers(host);
  return containers.known ? countContainers(containers.value) : null;
};

/** Formats a count for a table, with `?` if it is not known. */
export const formatKnownCount = (count: number | null): string => (count === null ? '?' : formatCount(count));

/** A container in a list for people. `method` is null if it has lost its link, while weave still has its address. */
export type ListedContainer = Pick<Container, 'id' | 'name' | 'addresses' | 'dnsNames'> & {
  readonly method: AttachMethod | null;
  readonly isCutOff: boolean;
};

/** Returns the containers of a host that are on the weave network or have dropped off it, ordered by name. */
export const listContainers = memoize(({ attached, detached }: HostContainers): readonly ListedContainer[] =>
  [
    ...attached.map((one) => ({ ...one, isCutOff: one.brokenLink !== null })),
    ...detached.map((one) => ({ ...one, method: null, dnsNames: null, isCutOff: true })),
  ].sort((a, b) => compareNumerically(a.name, b.name)),
);

/** Returns the texts of a container's row in a table. */
export const describeContainerRow = ({ name, addresses, dnsNames, method, isCutOff }: ListedContainer) => ({
  name,
  addresses: addresses.join(',') || '-',
  attached: method === null ? 'detached' : isCutOff ? `${method}, cut off` : method,
  dnsNames: dnsNames === null ? '?' : dnsNames.join(',') || '-',
});

const withoutPrefix = (address: string): string => address.replace(/\/\d{1,2}$/, '');

/** Normalises a query: Docker prints a name as `/db`, and DNS ends one with a dot. */
const normalizeQuery = (query: string): string => {
  const word = query.trim().toLowerCase();
  return isIpv4(withoutPrefix(word)) ? withoutPrefix(word) : word.replace(/^\/(?=.)|(?<=[a-z])\.$/g, '');
};

/** Returns the containers of a host that match a normalised query exactly, those that match it in part, and why there may be more. */
const matchOnHost = memoize((containers: HostContainers, word: string) => {
  const [exact, partial]: [ListedContainer[], ListedContainer[]] = [[], []];
  // 10.32.0.7 is no part of 10.32.0.70.
  const isAddress = isIpv4(word);
  const [withMask, withDomain, isId] = [`${word}/`, `${word}.`, /^[0-9a-f]{12,64}$/.test(word)];
  for (const container of listContainers(containers)) {
    const { id, addresses } = container;
    const name = container.name.toLowerCase();
    const dnsNames = container.dnsNames?.map((dns) => dns.toLowerCase()) ?? [];
    if (
      name === word ||
      (isId && word.startsWith(id)) ||
      addresses.some((address) => address.startsWith(withMask)) ||
      dnsNames.some((dns) => dns === word || dns.startsWith(withDomain))
    )
      exact.push(container);
    else if (
      !isAddress &&
      (id.startsWith(word) || [name, ...dnsNames, ...addresses].some((text) => text.includes(word)))
    )
      partial.push(container);
  }
  const lacksNames = !isAddress && containers.attached.some(({ dnsNames }) => dnsNames === null);
  const gap = containers.unlisted ? 'the host has too many to list them all' : null;
  return { exact, partial, because: gap ?? (lacksNames ? 'weave does not tell their DNS names' : null) };
});

/** Returns the addresses that a host itself has on the weave network, by `weave expose`. */
export const exposedAddresses = (host: HostState): readonly string[] => {
  const containers = currentContainers(host);
  return containers.known ? (containers.value.exposed ?? []).map(withoutPrefix) : [];
};

/** Returns the peer that has exposed itself at this address. */
export const findExposingHost = (
  { peers }: Pick<ClusterView, 'peers'>,
  address: string,
): HostAddress | undefined => peers.find(({ host }) => exposedAddresses(host).includes(address))?.id;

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
    const hosts = (word === '' ? [] : peers).map(({ id, host }) => {
      const containers = currentContainers(host);
      if (!containers.known) return { id, exact: [], partial: [], because: containers.because };
      return { id, ...matchOnHost(containers.value, word) };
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

/** Returns a sentence for each reason why peers could not be searched, and one for the owner of an address without a match. */
export const describeSearchGaps = (
  view: ClusterView,
  { address, matches, unknown }: ContainerSearch,
): readonly string[] => [
  ...(address !== null && matches.length === 0 ? describeAddressOwner(view, address) : []),
  ...groupsBy(unknown, ({ because }) => because).map((same) =>
    endSentence(
      `The containers on ${listNames(same.map(({ id }) => displayName(view, id)))} could not be searched: ${same[0].because}`,
    ),
  ),
];
