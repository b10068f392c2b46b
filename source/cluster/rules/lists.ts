import { bareEntry, listIn } from '../environment-file.ts';
import type { Host } from '../host-state.ts';
import type { PeerId } from '../inventory.ts';
import { mostCommon } from '../majority.ts';
import { type Cluster, hostsOf, ok, problem, type Rule, unknown } from './rule.ts';

type List = readonly string[] | null;

/** PEERS in the file of a host. */
const fileList = ({ facts }: Host): List => listIn(facts?.file);
/** What a running peer was started with, or was told since by `weave connect` and `forget`. */
const targetList = ({ report }: Host): List => report?.targets ?? null;

/**
 * Compares lists of peers. Neither the order nor the own address matters to weave. `expected`: the peers themselves if any host
 * lists exactly these, else what most hosts list; null without any list.
 */
const compareLists = (
  { hostOf, changing }: Cluster,
  ids: readonly PeerId[],
  lists: readonly List[],
): { readonly expected: List; readonly differs: (index: number) => string | null } => {
  const members = new Set(ids);
  const keyOf = (peers: readonly string[]): string =>
    peers
      .filter((peer) => peer !== changing)
      .sort()
      .join(' ');
  const read = (list: readonly string[]) => {
    const peers = [...new Set(list.map((entry) => hostOf(entry) ?? bareEntry(entry)))];
    // Names that match no host can't be compared with an address.
    const isComparable = peers.length === 0 || peers.some((peer) => members.has(peer));
    return { peers, isComparable, key: keyOf(peers) };
  };
  // Most hosts have the same text, so each text is read once.
  const known = new Map<string, ReturnType<typeof read>>();
  const keys = lists.map((list, index) => {
    if (list === null) return null;
    const text = list.join(' ');
    const { peers, isComparable, key } = known.get(text) ?? read(list);
    known.set(text, { peers, isComparable, key });
    const own = ids[index] ?? '';
    return isComparable && !peers.includes(own) ? keyOf([...peers, own]) : key;
  });
  const all = keyOf(ids);
  const wanted = keys.includes(all) ? all : mostCommon(keys);
  const expected = wanted === null ? null : wanted.split(' ').filter((peer) => peer !== '');
  return {
    expected,
    differs: (index) => {
      const key = keys[index] ?? null;
      if (key === null || key === wanted || expected === null) return null;
      const own = key.split(' ');
      const lacks = expected.filter((peer) => !own.includes(peer));
      const extra = own.filter((peer) => peer !== '' && !expected.includes(peer));
      return [
        ...(lacks.length > 0 ? [`lacks ${lacks.join(' ')}`] : []),
        ...(extra.length > 0 ? [`has ${extra.join(' ')}, which the others don't`] : []),
      ].join(' and ');
    },
  };
};

const compareFiles = (cluster: Cluster, ids: readonly PeerId[]) => {
  const files = hostsOf(cluster, ids).map(fileList);
  const set = files.map((list) => (list?.length === 0 ? null : list));
  return { files, ...compareLists(cluster, ids, set) };
};

/** Weave that starts with a wrong PEERS can create a second cluster. */
export const lists: Rule = {
  id: 'lists',
  subject: 'PEERS',
  column: 'PEERS',
  title: 'PEERS is the same on all hosts',
  from: 'host',
  action: 'Sync the config.',
  check: (cluster, ids) => {
    const { files, expected, differs } = compareFiles(cluster, ids);
    return ids.map((id, index) => {
      const list = files[index] ?? null;
      if (list === null) return unknown(id);
      // If no host sets PEERS, weave gets it from elsewhere.
      if (list.length === 0) return expected === null ? ok(id) : problem(id, 'not set');
      const twice = list.find((entry, at) => list.indexOf(entry) !== at);
      const difference = twice === undefined ? differs(index) : `names ${twice} twice`;
      return difference === null ? ok(id) : problem(id, difference);
    });
  },
};

/** A running peer doesn't read its file again, so an old list stays in use. */
export const targets: Rule = {
  id: 'targets',
  subject: 'Peer list in use',
  headline: 'Old peer list in use',
  title: 'All running peers connect to the same peers',
  from: 'weave',
  action: 'Weave reads PEERS again at its next start.',
  check: (cluster, ids) => {
    const running = hostsOf(cluster, ids).map(targetList);
    const { differs } = compareLists(cluster, ids, running);
    return ids.map((id, index) => {
      if (running[index] == null) return unknown(id);
      const difference = differs(index);
      return difference === null ? ok(id) : problem(id, difference);
    });
  },
};

/** Peers that the files list, or else the running peers, but the config of this console doesn't have. */
export type NotInConfig = {
  readonly hosts: readonly string[];
  readonly count: number;
  readonly by: 'files' | 'peers';
};

export const notInConfig = (cluster: Cluster, ids: readonly PeerId[]): NotInConfig => {
  const files = compareFiles(cluster, ids).expected;
  const running = hostsOf(cluster, ids).map(targetList);
  const expected =
    files ??
    compareLists(
      cluster,
      ids,
      running.map((list) => (list?.length ? list : null)),
    ).expected ??
    [];
  const isComparable = expected.some((entry) => ids.includes(entry));
  return {
    hosts: isComparable ? expected.filter((entry) => !ids.includes(entry)) : [],
    // An entry that matches no host may be a member under another name.
    count: isComparable
      ? Math.max(0, expected.length - ids.filter((id) => id !== cluster.changing).length)
      : 0,
    by: files === null ? 'peers' : 'files',
  };
};
