import { memoize } from '../../../base/memoize.ts';
import { holdersOnHost } from '../../../cluster/address-holders.ts';
import { isSameRange, rangesOverlap, withoutPrefix } from '../../../host/address.ts';
import { findSuccessor } from '../../../host/applications/container-states.ts';
import type { Container, DnsEntry, HostContainers } from '../../../host/containers.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { isContainerId } from '../../../host/unattached-containers.ts';
import type { CheckContext } from '../../checks/check.ts';
import { containerStatesOn, containersOn } from '../../checks/running.ts';
import { keptUnitsOn } from '../stopped-units.ts';
import { findRemovedNames } from './removed-names.ts';

// "Additions" are what people add to a running weave: DNS names by `weave dns-add`, and addresses of the host itself by
// `weave expose`. What they have turned off counts, too, since a start turns it on: a name by `weave dns-remove`, and
// masquerading. This file finds them before weave stops, and works out afterwards which can be restored.

/** Stands in for a container's id where a DNS name or an address comes from `weave expose`. */
const EXPOSE = 'weave:expose';

/**
 * A name in weaveDNS that weave doesn't register again by itself. `weave dns-add` can register a name for container A
 * that points to the address of container B. A is then the name's `owner`, and B its `holder`.
 */
export type AddedName = DnsEntry & {
  /** Who had the address when the name was found: a container's id or `EXPOSE`. Null if nobody on weave did. */
  readonly holder: string | null;
  /** Set if it led nowhere else when it was saved. Whoever has it later has then got it since. */
  readonly wasSole?: true;
  /** Set for a host name that somebody has removed. To restore it is to remove it again. */
  readonly isRemoved?: true;
};

/** What was added to a peer while it ran. A stop of weave loses the names, and a reboot the exposed addresses, too. */
export type Additions = {
  readonly names: readonly AddedName[];
  readonly exposed: readonly string[];
  /** The addresses that were exposed `--without-masquerade`. */
  readonly unmasqueraded?: readonly string[];
};

/** The additions of a peer that has none. */
export const NO_ADDITIONS: Additions = { names: [], exposed: [] };

export const ofNames = (names: readonly AddedName[] = []): Additions => ({ names, exposed: [] });

/** Whether a DNS name points to the container that it is registered for, and so follows it to a new address. */
export const followsItsContainer = ({ owner, holder }: AddedName): boolean => owner === holder;

export const countAdditions = ({ names, exposed, unmasqueraded = [] }: Additions): number =>
  names.length + exposed.length + unmasqueraded.length;

/** Returns all of these additions, each once. */
export const mergeAdditions = (...all: readonly Additions[]): Additions => {
  const names = all.flatMap((some) => some.names);
  const byKey = new Map(names.map((entry) => [`${entry.owner} ${entry.address} ${entry.name}`, entry]));
  const unmasqueraded = [...new Set(all.flatMap((some) => some.unmasqueraded ?? []))];
  return {
    names: [...byKey.values()],
    exposed: [...new Set(all.flatMap(({ exposed }) => exposed))],
    ...(unmasqueraded.length > 0 && { unmasqueraded }),
  };
};

/** Returns the containers of each peer. Of a host that both the change and polling have read, the later reading counts. */
const latestContainers = ({ view, readings }: CheckContext) =>
  view.peers.flatMap(({ id, host: { lastReading: polled } }) => {
    const readForChange = readings.get(id);
    const isNewerThanPoll = readForChange?.kind === 'facts' && readForChange.at >= (polled?.at ?? 0);
    const containers = (isNewerThanPoll ? readForChange : polled)?.facts.containers;
    return containers?.known ? { id, containers: containers.value } : [];
  });

/** Returns who has each address on the weave network. */
const holdersByAddress = memoize((context: CheckContext) =>
  Map.groupBy(
    latestContainers(context).flatMap(({ id, containers }) => holdersOnHost(containers, id)),
    ({ ip }) => ip,
  ),
);

/** Returns a host's names in weaveDNS: all if they were read for a change, and otherwise those that polling lists. */
function entriesOn(containers: HostContainers) {
  const { dnsEntries, attached, foreignNames = [], exposed = [], exposedNames = [] } = containers;
  const entriesOf = (owner: string, [cidr = '']: readonly string[], names: readonly string[] | null) =>
    (names ?? []).map((name): DnsEntry => ({ owner, address: withoutPrefix(cidr), name }));
  return (
    dnsEntries ?? [
      ...attached.flatMap(({ id, addresses, dnsNames }) => entriesOf(id, addresses, dnsNames)),
      ...entriesOf(EXPOSE, exposed, exposedNames),
      ...foreignNames,
    ]
  );
}

const entriesByName = memoize((context: CheckContext) =>
  Map.groupBy(
    latestContainers(context).flatMap(({ containers }) => entriesOn(containers)),
    ({ name }) => name.toLowerCase(),
  ),
);

/** Whether weaveDNS has this name for another container or address now. */
export const leadsElsewhere = (
  context: CheckContext,
  { name, owner, address, isRemoved }: AddedName,
): boolean =>
  !isRemoved &&
  (entriesByName(context).get(name.toLowerCase()) ?? []).some(
    (other) => other.address !== address && !(isContainerId(owner) && other.owner === owner),
  );

/** Returns who has this address now: each host, with a container's id or `EXPOSE` as the `holder`. */
const holdersOf = (context: CheckContext, address: string) =>
  (holdersByAddress(context).get(withoutPrefix(address)) ?? []).map(({ host, container }) => ({
    host,
    holder: container?.id ?? EXPOSE,
  }));

const hasAddress = ({ addresses }: Container, address: string): boolean =>
  addresses.some((cidr) => withoutPrefix(cidr) === address);

const isSameName = (a: string, b: string | undefined): boolean => a.toLowerCase() === b?.toLowerCase();

/** Whether a host is known to expose this address without masquerading. */
const isUnmasqueraded = (
  { bridgeAddresses = [], masqueraded }: Partial<HostContainers>,
  cidr: string,
): boolean =>
  bridgeAddresses.includes(cidr) && masqueraded?.every((subnet) => !isSameRange(subnet, cidr)) === true;

/** Returns the additions that a host has now. At its start, weave registers only the host name of each container. */
export const findAdditions = (context: CheckContext, id: HostAddress): Additions => {
  const containers: Partial<HostContainers> = containersOn(context, id) ?? {};
  const {
    dnsEntries = [],
    attached = [],
    otherIds: runningOutsideWeave = [],
    bridgeAddresses = [],
  } = containers;
  const names = findRemovedNames(context, id).map(
    (entry): AddedName => ({ ...entry, holder: entry.owner, isRemoved: true }),
  );
  for (const entry of dnsEntries) {
    const owner = attached.find((container) => container.id === entry.owner);
    if (owner && hasAddress(owner, entry.address)) {
      const isRegisteredByWeave = isSameName(entry.name, owner.hostName);
      if (!isRegisteredByWeave) names.push({ ...entry, holder: owner.id });
      continue;
    }
    const isContainerGone =
      isContainerId(entry.owner) && !owner && !runningOutsideWeave.includes(entry.owner);
    if (isContainerGone) continue;
    names.push({ ...entry, holder: holdersOf(context, entry.address)[0]?.holder ?? null });
  }
  const unmasqueraded = bridgeAddresses.filter((cidr) => isUnmasqueraded(containers, cidr));
  return { names, exposed: bridgeAddresses, ...(unmasqueraded.length > 0 && { unmasqueraded }) };
};

/** The additions from before that a host lacks now. */
type MissingAdditions = {
  /** Those that can be restored now. The name of a container has that container's present address. */
  readonly restorable: Additions;
  /** The names whose container is not on the weave network. */
  readonly waiting: readonly AddedName[];
  /** Those whose address somebody else has by now. They are never restored. */
  readonly taken: Additions;
  /** The names that somebody has given to another container or address since. They are never restored. */
  readonly moved: readonly AddedName[];
};

/** Returns the id of a host's container, or that of the running one which its unit has made in its place. */
function currentIdOf(context: CheckContext, id: HostAddress, container: string): string {
  const before = keptUnitsOn(context, id)?.containers.find((kept) => kept.id === container);
  const now = before && findSuccessor(before, containerStatesOn(context, id) ?? []);
  return now?.status === 'running' ? now.id : container;
}

/**
 * Returns a name with the id and the address that its container has now, in the same subnet. After a reboot the address
 * may be another one, and a unit makes a new container.
 */
export const followContainer = (context: CheckContext, id: HostAddress, before: AddedName): AddedName => {
  const holder = before.holder && currentIdOf(context, id, before.holder);
  const name = { ...before, owner: currentIdOf(context, id, before.owner), holder };
  if (name.owner !== holder && holder === before.holder) return name;
  const container = containersOn(context, id)?.attached.find((one) => one.id === holder);
  if (!container || hasAddress(container, name.address)) return name;
  const next = container.addresses.find((cidr) => rangesOverlap(cidr, name.address));
  return next ? { ...name, address: withoutPrefix(next) } : name;
};

/** Returns the container with this id if a unit runs it, and so will make it anew. It may be deleted already. */
export function containerOfUnit(context: CheckContext, id: HostAddress, container: string | null) {
  const known = [...(keptUnitsOn(context, id)?.containers ?? []), ...(containerStatesOn(context, id) ?? [])];
  const found = known.find((one) => one.id === container);
  return found?.unit ? { ...found, unit: found.unit } : undefined;
}

/** Compares the additions from `before` with what a host has now. Returns null if that could not be read. */
export const findMissingAdditions = (
  context: CheckContext,
  id: HostAddress,
  before: Additions,
  { isWeaveDown = false } = {},
): MissingAdditions | null => {
  const now = containersOn(context, id);
  // Unreadable DNS entries matter only if there were names before. The same goes for the bridge's addresses.
  const entries = before.names.length === 0 || isWeaveDown ? [] : now?.dnsEntries;
  const { unmasqueraded = [] } = before;
  const onBridge = before.exposed.length + unmasqueraded.length === 0 ? [] : now?.bridgeAddresses;
  if (!now || !entries || !onBridge) return null;

  const isHeldByAnother = (cidr: string) =>
    holdersOf(context, cidr).some(({ host, holder }) => host !== id || holder !== EXPOSE);
  const lostAddresses = before.exposed.filter((cidr) => !onBridge.includes(cidr));
  const toExpose = lostAddresses.filter((cidr) => !isHeldByAnother(cidr));
  const takenAddresses = lostAddresses.filter(isHeldByAnother);
  const toUnmasquerade = unmasqueraded.filter(
    (cidr) => toExpose.includes(cidr) || (onBridge.includes(cidr) && !isUnmasqueraded(now, cidr)),
  );

  const running = new Set([...now.attached.map((container) => container.id), ...now.otherIds]);
  // A unit's next container gets the name, at whichever address.
  const awaitsUnit = (holder: string | null) =>
    containerOfUnit(context, id, holder) && !now.attached.some((one) => one.id === holder);
  const classify = (entry: AddedName): keyof MissingAdditions => {
    const { owner, address, holder, wasSole } = entry;
    if (wasSole && leadsElsewhere(context, entry)) return 'moved';
    if (awaitsUnit(holder)) return 'waiting';
    const holders = holdersOf(context, address);
    const hasNewHolder = holders.some((current) => current.holder !== holder);
    if (hasNewHolder || takenAddresses.map(withoutPrefix).includes(address)) return 'taken';
    const isOwnerStopped = isContainerId(owner) && !running.has(owner);
    if (isOwnerStopped) return 'waiting';
    const willAddressExist = holders.length > 0 || toExpose.map(withoutPrefix).includes(address);
    const pointsOutsideWeave = holder === null;
    return pointsOutsideWeave || willAddressExist ? 'restorable' : 'waiting';
  };
  const keyOf = ({ name, address }: DnsEntry) => `${name.toLowerCase()} ${address}`;
  const present = new Set(entries.map(keyOf));
  const { added = [], removed = [] } = Object.groupBy(
    before.names.map((entry) => followContainer(context, id, entry)),
    ({ isRemoved }) => (isRemoved ? 'removed' : 'added'),
  );
  const lostNames = added.filter((entry) => !present.has(keyOf(entry)));
  const { restorable = [], waiting = [], taken = [], moved = [] } = Object.groupBy(lostNames, classify);
  // A container that is not back gets its host name with its link.
  const isAttached = ({ owner }: AddedName) => now.attached.some((one) => one.id === owner);
  const toRemove = removed.filter((entry) => isAttached(entry) && (isWeaveDown || present.has(keyOf(entry))));
  return {
    restorable: { names: [...toRemove, ...restorable], exposed: toExpose, unmasqueraded: toUnmasquerade },
    waiting: [...waiting, ...removed.filter((entry) => !isAttached(entry))],
    taken: { names: taken, exposed: takenAddresses },
    moved,
  };
};
