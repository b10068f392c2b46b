import { groupsBy, largestFirst, majorityOf } from '../../base/majority.ts';
import { memoize, memoizeByList } from '../../base/memoize.ts';
import { isIp, withoutDefaultPort } from '../../host/address.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';
import { findFormerPeers } from './former-peers.ts';

// Reads which hosts are named in PEERS. `hostOf` maps an entry of such a list to a host of the config, or to null.

/** Returns the addresses that the running weave of a host dials. */
const targetsOf = (host: HostState): readonly string[] | null => currentReport(host)?.targets ?? null;

/** Returns PEERS of a host if it is known, or else the targets of its running weave. */
export const peerListOf = (host: HostState): readonly string[] | null =>
  launchPeers(host.lastReading?.facts) ?? targetsOf(host);

/**
 * Whether most running hosts have the same list, with or without themselves.
 * If not, weave relies on discovery: it learns of the unlisted peers from the listed ones.
 */
export const haveUniformLists = (hosts: readonly HostState[], hostOf: EntryResolver): boolean => {
  const hostsInList = memoizeByList(
    (list) => new Set(list.map((entry) => hostOf(entry) ?? withoutDefaultPort(entry))),
  );
  const textOf = memoize((ids: ReadonlySet<string>) => [...ids].sort().join(' '));
  const lists = hosts.filter(runsWeave).flatMap((host) => {
    const list = peerListOf(host);
    if (list === null) return [];
    const ids = hostsInList(list);
    const idsWithItself = ids.has(host.peer.address) ? ids : new Set(ids).add(host.peer.address);
    return textOf(idsWithItself);
  });
  const [commonest] = groupsBy(lists, (text) => text).sort(largestFirst);
  return commonest === undefined || commonest.length >= majorityOf(lists.length);
};

/** Returns each entry of these lists once. */
const distinctEntries = (lists: readonly (readonly string[])[]): readonly string[] => {
  // Most hosts have the same list. For speed, equal lists are mapped to one shared array, which a set keeps only once.
  const toSharedArray = memoizeByList((list) => list);
  const distinctLists = new Set(lists.map(toSharedArray));
  return [...new Set([...distinctLists].flat())];
};

/** Returns the hosts that these lists of peers name; null if an entry could mean any host. */
const resolveLists = (
  lists: readonly (readonly string[])[],
  hostOf: EntryResolver,
): Set<HostAddress> | null => {
  const entries = distinctEntries(lists);
  // An entry that matches no host may still be another name or address of one. It is taken for a host outside the
  // config only if it is an IP address, and the lists are seen to use the same addresses as the config.
  const usesConfigAddresses = entries.some((entry) => hostOf(entry) === entry);
  const hosts = new Set<HostAddress>();
  for (const entry of entries) {
    const id = hostOf(entry);
    if (id !== null) {
      hosts.add(id);
      continue;
    }
    const isOutsideConfig = isIp(entry) && usesConfigAddresses;
    if (!isOutsideConfig) return null;
  }
  return hosts;
};

/** The list of peers that the host `id` has. */
type HostList = { readonly id: HostAddress; readonly list: readonly string[]; readonly isRunning: boolean };

/**
 * Returns the non-empty peer lists of the `candidates`, a subset of all `hosts`. If PEERS is empty or unknown on every
 * host, the addresses that each weave dials are used instead. Otherwise they only replace an unknown PEERS.
 */
export const collectLists = (
  hosts: readonly HostState[],
  candidates: readonly HostState[],
): readonly HostList[] => {
  const hasListInAnyFile = hosts.some(({ lastReading }) => launchPeers(lastReading?.facts)?.length);
  const lists: HostList[] = [];
  for (const host of candidates) {
    const list = hasListInAnyFile ? peerListOf(host) : targetsOf(host);
    if (list?.length) lists.push({ id: host.peer.address, list, isRunning: runsWeave(host) });
  }
  return lists;
};

/** Returns the hosts that these lists name, without former peers; null if none is left, or an entry is ambiguous. */
export const hostsNamedBy = (
  lists: readonly HostList[],
  hosts: readonly HostState[],
  hostOf: EntryResolver,
): ReadonlySet<HostAddress> | null => {
  // The file of a removed host still names the host itself, so only running hosts count for themselves, unless no
  // other list could name them.
  const counted = lists.map(({ id, list, isRunning }) =>
    isRunning || lists.length === 1 ? list : list.filter((entry) => hostOf(entry) !== id),
  );
  const named = resolveLists(counted, hostOf);
  if (named === null) return null;
  for (const id of findFormerPeers(hosts, hostOf, counted)) named.delete(id);
  return named.size === 0 ? null : named;
};
