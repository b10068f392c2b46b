import { memoize } from '../../base/memoize.ts';
import { formatCount } from '../../base/text/formatting.ts';
import {
  type AttachMethod,
  type Container,
  countContainers,
  type HostContainers,
  hasOwnLink,
} from '../../host/containers.ts';
import { type Known, unknownFact } from '../../host/facts/known.ts';
import { currentReading, type HostState } from '../../host/host-state.ts';
import { compareNumerically } from '../../host/release.ts';

// A host reports three groups of containers: `attached` ones are on the weave network, `detached` ones have lost their
// link while weave keeps their address, and `unattached` are the others.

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

export const describeContainerRow = (container: ListedContainer) => ({
  name: container.name,
  addresses: container.addresses.join(',') || '-',
  attached: describeAttachment(container),
  dnsNames: container.dnsNames === null ? '?' : foldNames(container.dnsNames) || '-',
});
