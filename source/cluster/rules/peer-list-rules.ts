import { majorityOf, mostCommon } from '../../base/majority.ts';
import { memoizeByList } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { withoutDefaultPort } from '../../host/address.ts';
import type { Host } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import { isPartialMesh } from '../partial-mesh.ts';
import { okResult, problemResult, type Rule, type RuleContext, selectHosts, unknownResult } from './rule.ts';

// The rules that all hosts have the same list of peers: both in their files (PEERS), and in their running weave.
// `ids` are the members of the cluster. `hostOf` maps a list's entry, a name or an address, to a host or to null.

/** A list of peers; null if it is not known. */
type List = readonly string[] | null;

/** Returns PEERS: the list of peers that a host launches weave with. */
const launchList = ({ facts }: Host): List => launchPeers(facts);
/**
 * Returns the peers that a running weave dials: those it was started with, as changed by `weave connect` and `forget`.
 */
const dialledList = ({ report }: Host): List => report?.targets ?? null;

const nullIfEmpty = (list: List): List => (list?.length ? list : null);

/** Says how a list of peers differs from the expected one. */
const describeDifference = (list: readonly string[], expected: readonly string[]): Message => {
  const lacking = expected.filter((peer) => !list.includes(peer));
  const extra = list.filter((peer) => peer !== '' && !expected.includes(peer));
  const differences: Message[] = [];
  if (lacking.length > 0) differences.push(msg`lacks ${listHosts(lacking)}`);
  if (extra.length > 0) differences.push(msg`has ${listHosts(extra)}, which the others don't`);
  return joinMessages(differences, ' and ');
};

/** A list of peers as sorted text, such as "h1 h2 h3", so that lists can be compared with `===`. */
type ListKey = string;

/** Returns the key of a list. Hosts that are being added or removed are left out, since lists may differ in them. */
const toKey = ({ changing }: RuleContext, peers: readonly string[]): ListKey =>
  peers
    .filter((peer) => !changing.includes(peer))
    .sort()
    .join(' ');

/** Returns a memoised function that resolves the entries of a list to hosts. Unknown entries are kept. */
const createListResolver = (cluster: RuleContext, ids: readonly HostAddress[]) => {
  const members = new Set(ids);
  return memoizeByList((list) => {
    const peers = [...new Set(list.map((entry) => cluster.hostOf(entry) ?? withoutDefaultPort(entry)))];
    const hasOnlyUnknownNames = peers.length > 0 && !peers.some((peer) => members.has(peer));
    return { peers: new Set(peers), hasOnlyUnknownNames, key: toKey(cluster, peers) };
  });
};

/**
 * Returns the `expected` list, and for each member whether its own list matches. If any host lists exactly the members,
 * that list is expected. Otherwise the most common one is, or null if no list is known.
 */
const compareLists = (cluster: RuleContext, ids: readonly HostAddress[], listOf: (host: Host) => List) => {
  const resolveList = createListResolver(cluster, ids);
  // Weave doesn't care whether a host lists itself, so "h2 h3" on h1 is compared as "h1 h2 h3".
  const keyWithOwnHost = (list: readonly string[], id: HostAddress): ListKey => {
    const { peers, hasOnlyUnknownNames, key } = resolveList(list);
    const mayListItself = peers.has(id) || hasOnlyUnknownNames;
    return mayListItself ? key : toKey(cluster, [...peers, id]);
  };
  const hosts = selectHosts(cluster, ids).map((host) => {
    const list = listOf(host);
    return { id: host.id, list, key: list && keyWithOwnHost(list, host.id) };
  });

  const keys = hosts.map(({ key }) => key);
  const completeKey = toKey(cluster, ids);
  const expectedKey = keys.includes(completeKey) ? completeKey : mostCommon(keys);
  const expected = expectedKey === null ? null : expectedKey.split(' ').filter((peer) => peer !== '');

  // If all hosts list only "h1", adding each host makes the keys differ: "h1 h2", "h1 h3". These lists pass, too.
  const lists = hosts.map(({ list }) => list).filter((list) => list !== null);
  const areEquallyIncomplete =
    expectedKey !== completeKey && new Set(lists.map((list) => resolveList(list).key)).size === 1;
  const results = hosts.map(({ id, key }) => {
    if (key === null || expected === null) return unknownResult(id);
    if (key === expectedKey || areEquallyIncomplete) return okResult(id);
    return problemResult(id, describeDifference(key.split(' '), expected));
  });
  return { expected, results };
};

/**
 * Whether PEERS is known on a majority of the hosts, and none of these lists names all running peers. Weave
 * then finds the rest by discovery, and "Sync the config" has no list to copy.
 */
export const hasNoFullList = (cluster: RuleContext, ids: readonly HostAddress[]): boolean => {
  const hostsInList = memoizeByList((list) => new Set(list.map((entry) => cluster.hostOf(entry))));
  const hostsWithList = selectHosts(cluster, ids).filter((host) => launchList(host) !== null);
  const running = selectHosts(cluster, ids)
    .filter(({ report }) => report !== null)
    .map(({ id }) => id);
  const isFull = (host: Host) => {
    const listedHosts = hostsInList(launchList(host) ?? []);
    // An entry that matches no host may be any of them.
    const hasUnmatchedEntry = listedHosts.has(null);
    if (hasUnmatchedEntry) return true;
    return running.every((id) => id === host.id || cluster.changing.includes(id) || listedHosts.has(id));
  };
  return hostsWithList.length >= majorityOf(ids.length) && !hostsWithList.some(isFull);
};

/** The rule that PEERS is the same on all hosts. Weave that starts with a wrong PEERS can create a second cluster. */
export const peerListRule: Rule = {
  id: 'lists',
  subject: 'PEERS',
  title: 'PEERS is the same on all hosts',
  from: 'host',
  action: msg`${SYNC_ADVICE}.`,
  check: (cluster, ids) => {
    // In a partial mesh, discovery is off and some hosts leave each other out, so the lists are meant to differ.
    if (isPartialMesh(cluster, ids)) return ids.map((id) => okResult(id));
    const { expected, results } = compareLists(cluster, ids, (host) => nullIfEmpty(launchList(host)));
    const findDuplicate = memoizeByList((list) =>
      list.toSorted().find((entry, at, all) => entry === all[at + 1]),
    );
    return selectHosts(cluster, ids).map((host, index) => {
      const { id } = host;
      const list = launchList(host);
      if (list === null) return unknownResult(id);
      // If no host sets PEERS, weave gets it from elsewhere.
      if (list.length === 0) return expected === null ? okResult(id) : problemResult(id, 'not set');
      const duplicate = findDuplicate(list);
      if (duplicate !== undefined) return problemResult(id, msg`names ${hostRef(duplicate)} twice`);
      // `results` has the hosts in the same order.
      return results[index] ?? unknownResult(id);
    });
  },
};

/**
 * The rule that all running peers dial the same peers.
 * Weave doesn't read its file again, so an old list stays in use.
 */
export const activePeerListRule: Rule = {
  id: 'targets',
  subject: 'Peer list in use',
  headline: 'Old peer list in use',
  title: 'All running peers connect to the same peers',
  from: 'weave',
  action: 'Weave reads PEERS again at its next start.',
  check: (cluster, ids) =>
    isPartialMesh(cluster, ids)
      ? ids.map((id) => okResult(id))
      : compareLists(cluster, ids, dialledList).results,
};

/** Finds the entries of the usual PEERS that are none of the members `ids`; null if no host's file has a list. */
export const findOtherEntries = (
  cluster: RuleContext,
  ids: readonly HostAddress[],
): readonly string[] | null => {
  const { expected } = compareLists(cluster, ids, (host) => nullIfEmpty(launchList(host)));
  const namesAnyMember = expected?.some((entry) => ids.includes(entry));
  return expected && (namesAnyMember ? expected.filter((entry) => !ids.includes(entry)) : []);
};
