import { memoize } from '../../base/memoize.ts';
import { holdersOnHost } from '../../cluster/address-holders.ts';
import { rangesOverlap, withoutPrefix } from '../../host/address.ts';
import type { Container, DnsEntry, HostContainers } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isContainerId } from '../../host/unattached-containers.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';

/** The owner of a name of `weave expose -h`, and the holder of an exposed address. */
const EXPOSE = 'weave:expose';

/** A name in weaveDNS that weave doesn't register again by itself. */
export type AddedName = DnsEntry & {
  /** Who had its address: a container's id or `EXPOSE`. Null for an address outside the weave network. */
  readonly holder: string | null;
};

/** What was added to a peer while it ran. A stop of weave loses the names, and a reboot the exposed addresses, too. */
export type Additions = { readonly names: readonly AddedName[]; readonly exposed: readonly string[] };

/** The additions of a peer that has none. */
export const NO_ADDITIONS: Additions = { names: [], exposed: [] };

/** Returns the number of names and addresses. */
export const countAdditions = ({ names, exposed }: Additions): number => names.length + exposed.length;

/** Returns the containers of a host as they were read for the change, if they are known. */
export const containersOn = (context: CheckContext, id: HostAddress): HostContainers | undefined => {
  const containers = lookUpHost(context, id).facts?.containers;
  return containers?.known ? containers.value : undefined;
};

/**
 * Returns who has each address on the weave network. Of a host that both the change and polling have read,
 * the later reading counts.
 */
const holdersByAddress = memoize(({ view, readings }: CheckContext) => {
  const holders = view.peers.flatMap(({ id, host: { lastReading: polled } }) => {
    const own = readings.get(id);
    const latest = own?.kind === 'facts' && own.at >= (polled?.at ?? 0) ? own : polled;
    if (!latest?.facts.containers?.known) return [];
    return holdersOnHost(latest.facts.containers.value, id);
  });
  return Map.groupBy(holders, ({ ip }) => ip);
});

const holdersOf = (context: CheckContext, address: string) =>
  (holdersByAddress(context).get(withoutPrefix(address)) ?? []).map(({ host, container }) => ({
    host,
    holder: container?.id ?? EXPOSE,
  }));

const hasAddress = ({ addresses }: Container, address: string): boolean =>
  addresses.some((cidr) => withoutPrefix(cidr) === address);

const isSameName = (a: string, b: string | undefined): boolean => a.toLowerCase() === b?.toLowerCase();

/** Returns the additions that a host has now. At its start, weave registers only the host name of each container. */
export const findAdditions = (context: CheckContext, id: HostAddress): Additions => {
  const {
    dnsEntries = [],
    attached = [],
    otherIds = [],
    bridgeAddresses = [],
  } = containersOn(context, id) ?? {};
  const names = dnsEntries.flatMap((entry) => {
    const owner = attached.find((container) => container.id === entry.owner);
    if (owner && hasAddress(owner, entry.address))
      return isSameName(entry.name, owner.hostName) ? [] : { ...entry, holder: owner.id };
    const isOrphan = isContainerId(entry.owner) && !owner && !otherIds.includes(entry.owner);
    if (isOrphan) return [];
    return { ...entry, holder: holdersOf(context, entry.address)[0]?.holder ?? null };
  });
  return { names, exposed: bridgeAddresses };
};

/** The additions from before that a host lacks now. */
type MissingAdditions = {
  /** Those that can be restored now. The name of a container has that container's present address. */
  readonly restorable: Additions;
  /** The names whose container is not on the weave network. */
  readonly waiting: readonly AddedName[];
  /** Those whose address somebody else has by now. They are never restored. */
  readonly taken: Additions;
};

/**
 * Returns a name with the address that its container has now, in the same subnet. After a reboot that may be
 * another one.
 */
const followContainer = (name: AddedName, { attached }: HostContainers): AddedName => {
  const container = attached.find(({ id }) => id === name.owner && id === name.holder);
  if (!container || hasAddress(container, name.address)) return name;
  const next = container.addresses.find((cidr) => rangesOverlap(cidr, name.address));
  return next ? { ...name, address: withoutPrefix(next) } : name;
};

/** Compares the additions from `before` with what a host has now. Returns null if it doesn't tell. */
export const findMissingAdditions = (
  context: CheckContext,
  id: HostAddress,
  before: Additions,
): MissingAdditions | null => {
  const now = containersOn(context, id);
  const entries = before.names.length === 0 ? [] : now?.dnsEntries;
  const onBridge = before.exposed.length === 0 ? [] : now?.bridgeAddresses;
  if (!now || !entries || !onBridge) return null;

  const isTaken = (cidr: string) =>
    holdersOf(context, cidr).some(({ host, holder }) => host !== id || holder !== EXPOSE);
  const lostAddresses = before.exposed.filter((cidr) => !onBridge.includes(cidr));
  const toExpose = lostAddresses.filter((cidr) => !isTaken(cidr));
  const takenAddresses = lostAddresses.filter(isTaken);

  const running = new Set([...now.attached.map((container) => container.id), ...now.otherIds]);
  const judge = ({ owner, address, holder }: AddedName): keyof MissingAdditions => {
    const holders = holdersOf(context, address);
    if (holders.some((one) => one.holder !== holder)) return 'taken';
    if (takenAddresses.map(withoutPrefix).includes(address)) return 'taken';
    if (isContainerId(owner) && !running.has(owner)) return 'waiting';
    const isHeld = holders.length > 0 || toExpose.map(withoutPrefix).includes(address);
    return holder === null || isHeld ? 'restorable' : 'waiting';
  };
  const keyOf = ({ name, address }: DnsEntry) => `${name.toLowerCase()} ${address}`;
  const present = new Set(entries.map(keyOf));
  const lostNames = before.names
    .map((entry) => followContainer(entry, now))
    .filter((one) => !present.has(keyOf(one)));
  const { restorable = [], waiting = [], taken = [] } = Object.groupBy(lostNames, judge);
  return {
    restorable: { names: restorable, exposed: toExpose },
    waiting,
    taken: { names: taken, exposed: takenAddresses },
  };
};
