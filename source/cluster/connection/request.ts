import { clean } from '../../base/text/clean.ts';
import { listNames } from '../../base/text/formatting.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { ipv4Range, isIpv4, rangesOverlap, withoutPrefix } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { holdersOf } from '../address-holders.ts';
import type { ClusterView } from '../cluster-view.ts';
import { currentContainers } from '../containers/listing.ts';
import {
  type ContainerMatch,
  type ContainerSearch,
  findContainers,
  withoutWeaveDomain,
} from '../containers/search.ts';
import { displayName } from '../describe/peer-status.ts';
import { describeSearchNotes } from '../describe/search-notes.ts';

// Turns the words of `traffic FROM TO[:PORT]`, such as `web db:5432`, into the request for a connection test: which
// container connects, and to which name or address.

/** What a connection test tries to reach: a container, a DNS name or an IPv4 address. Without a port it pings. */
export type Target = { readonly name: string; readonly port: number | null };

/** A connection test that is ready to run. */
export type ConnectionRequest = Target & {
  /** The client: the container from which the test connects. */
  readonly from: ContainerMatch;
  /** The containers that the target means, as far as the hosts tell. */
  readonly named: readonly ContainerMatch[];
  /** The address to test; null if the name must be looked up. */
  readonly address: string | null;
  /** The address of the container that has this name only in Docker. It is tested if the lookup finds nothing. */
  readonly fallbackAddress?: string;
};

/** Whether a word is an IPv4 address that all programs read alike. Some take a leading zero for octal. */
export const isPlainAddress = (word: string): boolean =>
  isIpv4(word) && ipv4Range(word) !== null && !/\b0\d/.test(word);

/** Parses `TO[:PORT]`. Throws UsageProblem if it is anything else. */
export const parseTarget = (word: string): Target => {
  const [, name = '', port] = /^(\w[\w.-]{0,252})(?::([^:]*))?$/.exec(word.trim().toLowerCase()) ?? [];
  const looksLikeAddress = /^[\d.]+$/.test(name) && name.includes('.');
  if (name === '' || name.includes('..') || (looksLikeAddress && !isPlainAddress(name)))
    throw new UsageProblem(
      `"${clean(word, 100)}" is no container, DNS name or IPv4 address. Write it as db or db:5432.`,
    );
  if (port === undefined) return { name, port: null };
  const isValidPort = /^\d+$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535;
  if (!isValidPort)
    throw new UsageProblem(`The port in "${clean(word, 100)}" must be a whole number from 1 to 65535.`);
  return { name, port: Number(port) };
};

/** Formats a target as it is typed. */
export const formatTarget = ({ name, port }: Target): string => (port === null ? name : `${name}:${port}`);

const ambiguousNameProblem = (view: ClusterView, word: string, matches: readonly ContainerMatch[]) => {
  const choices = matches
    .slice(0, 8)
    .map(({ host, container }) => `${container.id} (${container.name} on ${displayName(view, host)})`);
  const ending = matches.length > choices.length ? ', …' : '.';
  return new UsageProblem(
    `${matches.length} containers match "${word}". Name one by its address or id: ${choices.join(', ')}${ending}`,
  );
};

/** Returns the exact matches of a search. One that has not started counts only if none runs. */
const exactMatches = ({ isExact, matches }: ContainerSearch): readonly ContainerMatch[] => {
  if (!isExact) return [];
  const running = matches.filter(({ container }) => container.unstarted === undefined);
  return running.length > 0 ? running : matches;
};

/**
 * Finds the one container that `word` names exactly, by preference on `preferredHost`.
 * Throws UsageProblem if there is none, or several.
 */
export const findSource = (view: ClusterView, word: string, preferredHost?: HostAddress): ContainerMatch => {
  const search = findContainers(view, clean(word, 300));
  const exact = exactMatches(search);
  const onPreferredHost = exact.filter(({ host }) => host === preferredHost);
  const candidates = onPreferredHost.length > 0 ? onPreferredHost : exact;
  if (candidates.length > 1) throw ambiguousNameProblem(view, search.query, candidates);
  if (candidates[0] !== undefined) return candidates[0];

  const adjective = search.unknown.length > 0 ? 'known' : 'running';
  const sentences = [`No ${adjective} container on the weave network is called "${search.query}".`];
  const similar = search.matches.map(({ container }) => container.name);
  if (similar.length > 0) sentences.push(`Similar: ${listNames(similar)}.`);
  sentences.push(...describeSearchNotes(view, search));
  throw new UsageProblem(sentences.join(' '));
};

/** Returns the one of `dnsNames` that a lookup of `name` means, with or without its domain. */
export const findDnsName = (dnsNames: readonly string[] | null, name: string): string | undefined => {
  // With final dots only whole labels match: `db.` begins `db.weave.local.`, but not `db2.weave.local.`.
  const withFinalDot = name.replace(/\.?$/, '.');
  return dnsNames?.find((dns) => `${dns.toLowerCase()}.`.startsWith(withFinalDot));
};

/** Returns the running containers from which this DNS name was removed. */
export const findRemovedNames = ({ peers }: ClusterView, name: string) =>
  peers.flatMap(({ id, host }) => {
    const containers = currentContainers(host);
    if (!containers.known) return [];
    return containers.value.attached.flatMap((container) => {
      const dnsName = findDnsName(container.removedDnsNames, name);
      return dnsName === undefined ? [] : { host: id, container, dnsName };
    });
  });

const sharesSubnet = ({ container }: ContainerMatch, address: string): boolean =>
  container.addresses.some((cidr) => rangesOverlap(cidr, address));

/**
 * Decides how to reach a target.
 * A name is looked up, as an application would, and an id stands for the address of its container.
 * Throws UsageProblem if several containers have the name, and weaveDNS doesn't.
 */
export const planConnection = (
  view: ClusterView,
  from: ContainerMatch,
  { name, port }: Target,
): ConnectionRequest => {
  const search = findContainers(view, name);
  // If nothing is called `db.weave.local`, the container that Docker calls `db` is probably meant.
  const named = exactMatches(search.isExact ? search : findContainers(view, withoutWeaveDomain(view, name)));
  const request = { name, port, from, named, address: search.address };
  const isDnsName =
    named.some(({ container }) => findDnsName(container.dnsNames, name)) ||
    findRemovedNames(view, name).length > 0;
  const isAddress = search.address !== null;
  if (isAddress || isDnsName) return request;

  // WeaveDNS doesn't know the name. Take the address of its container, if possible one in a subnet of the client.
  const isAmbiguousAsTyped = named.length > 1 && search.isExact;
  if (isAmbiguousAsTyped) throw ambiguousNameProblem(view, name, named);
  const container = named[0]?.container;
  const cidr =
    container?.addresses.find((candidate) => sharesSubnet(from, candidate)) ?? container?.addresses[0];
  if (container === undefined || cidr === undefined) return request;
  const address = withoutPrefix(cidr);
  const isContainerId = name.startsWith(container.id);
  return isContainerId ? { ...request, address } : { ...request, fallbackAddress: address };
};

/**
 * Returns the addresses of a name that a client has no use for: those of containers in other subnets, if the name
 * also has one in a subnet of the client. Resolvers put that one first.
 */
export const findFarAddresses = (
  view: ClusterView,
  from: ContainerMatch,
  addresses: readonly string[],
): readonly string[] => {
  if (!addresses.some((address) => sharesSubnet(from, address))) return [];
  return addresses.filter((address) => !sharesSubnet(from, address) && holdersOf(view, address).length > 0);
};
