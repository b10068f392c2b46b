import { sameList } from '../../cluster/environment-edit.ts';
import { listIn } from '../../cluster/environment-file.ts';
import type { FileState } from '../../cluster/host-facts.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { lists, notInConfig } from '../../cluster/rules/lists.ts';
import { problems, sentences } from '../../cluster/rules/rule.ts';
import { names } from '../../text/words.ts';
import { type Check, check, type Issue, mandatoryCheck, unknown, type World, warn, worst } from './check.ts';
import {
  away,
  clusterOf,
  hostCheck,
  hostIn,
  hostsInList,
  onHost,
  present,
  readable,
  whyNotRead,
} from './known-hosts.ts';

/** PEERS in a host's file. Empty if it sets none, null if that is unknown. */
export const listOf = (world: World, id: PeerId): readonly string[] | null =>
  listIn(hostIn(world, id).lastFacts?.file);

/** The first PEERS that any present host has; else the hosts themselves. */
export const firstList = (world: World, ids: readonly PeerId[]): readonly string[] =>
  present(world, ids)
    .map((id) => listOf(world, id))
    .find((list) => list?.length) ?? ids;

export const listWithout = (world: World, ids: readonly PeerId[], removed: PeerId): readonly string[] => {
  const list = firstList(world, ids);
  return list.filter((_, at) => hostsInList(world, list)[at] !== removed);
};

/** `only`: asks one host. `leaving`: a host that PEERS may name or not, since it is being removed. */
export const sameLists = (
  members: readonly PeerId[],
  { only = null, leaving = null }: { readonly only?: PeerId | null; readonly leaving?: PeerId | null } = {},
): Check =>
  check(
    only === null ? 'same-lists' : 'whole-list',
    `PEERS${only === null ? '' : ` on ${only}`} names all peers`,
    (world) => {
      if (members.length === 1 && only !== null) return null;
      const cluster = clusterOf(world, leaving);
      const asked = only === null ? readable(world, members) : [only];
      const results = lists.check(cluster, members).filter(({ host }) => asked.includes(host));
      if (results.length === 0) return unknown('No other peer can tell PEERS.');
      if (problems(results).length > 0) return `${sentences(lists, results).join(' ')} ${lists.action}`;
      const open = results.filter(({ state }) => state === 'unknown').map(({ host }) => host);
      if (open.length > 0) return unknown(`PEERS on ${names(open)} is not known.`);
      const { hosts, by } = notInConfig(cluster, members);
      if (by === 'peers') return 'PEERS is set on no host. Sync the config first.';
      if (hosts.length > 0)
        return `PEERS names ${names(hosts)}, which the config here doesn't have. Add it there first.`;
      // The lists agree, but all may lack a peer that can't be read. An entry that matches no host may be that one.
      const listed = (listOf(world, asked[0] ?? '') ?? []).map((entry) => cluster.hostOf(entry));
      const lacking = members.filter((id) => id !== leaving && !asked.includes(id) && !listed.includes(id));
      return lacking.length === 0 || listed.includes(null)
        ? null
        : `PEERS on ${names(asked)} lacks ${names(lacking)}. Correct it, or start anew if that is no peer any more.`;
    },
  );

/** With no list, or only itself in it, weave has a quorum of 1 and makes a cluster of its own at once. */
export const listsOthers = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('own-list', `PEERS on ${id} names other peers`, (world) => {
    if (others.length === 0) return null;
    return onHost(world, id, ({ file }) => {
      if (file.state === 'unreadable') return unknown(`${file.path} on ${id} can't be read.`);
      const isOther = (host: string) => host !== id && !/^(?:localhost|127\.0\.0\.1)$/.test(host);
      return hostsInList(world, file.peers ?? []).some(isOther)
        ? null
        : `PEERS on ${id} names no other peer: weave would make a cluster of its own. Correct it first.`;
    });
  });

/** Why a file can't be edited; null if it can. */
export const whyNotEditable = (id: PeerId, { path, state, obstacle, writable }: FileState): Issue => {
  if (state === 'unreadable')
    return unknown(`${path} on ${id} can't be read: this account needs sudo, or it is no text file.`);
  if (obstacle !== null) return `${path} on ${id} ${obstacle}. Edit it by hand.`;
  return writable ? null : `${path} on ${id} can't be written. Is its folder there, and not read-only?`;
};

export const fileEditable = (id: PeerId): Check =>
  check(`file:${id}`, `PEERS on ${id} can be edited`, (world) => {
    const host = hostIn(world, id);
    if (host.facts === null) return `${id} can't be read: ${whyNotRead(host)} If it stays away, skip it.`;
    const { file } = host.facts;
    return file.state !== 'unreadable' && file.peers === null
      ? `${file.path} on ${id} sets no PEERS. Was weave started by hand there?`
      : whyNotEditable(id, file);
  });

/** For the pre-check. Other checks name the hosts that can't be read, or have no PEERS. */
export const filesEditable = (ids: readonly PeerId[]): Check =>
  check('files-editable', 'PEERS can be edited on all peers', (world) =>
    worst(
      present(world, ids).map((id) => {
        const file = hostIn(world, id).facts?.file;
        return file?.peers ? whyNotEditable(id, file) : null;
      }),
    ),
  );

/** The file names these peers, each once. */
export const fileLists = (id: PeerId, wanted: (world: World) => readonly string[]): Check =>
  hostCheck(id, `listed:${id}`, `PEERS on ${id} is as it should be`, ({ file: { peers } }, world) => {
    const list = wanted(world);
    return peers !== null &&
      new Set(peers).size === peers.length &&
      sameList(hostsInList(world, peers), hostsInList(world, list))
      ? null
      : `PEERS on ${id} is ${peers?.join(' ') || 'not set'}. It should be ${list.join(' ')}.`;
  });

export const fileRetired = (id: PeerId): Check =>
  hostCheck(id, 'file-retired', `${id} has no PEERS any more`, ({ file: { path, state } }) => {
    if (state === 'missing') return null;
    return state === 'unreadable'
      ? unknown(`${path} on ${id} can't be read.`)
      : `${path} on ${id} is still there.`;
  });

/** The files of absent peers have to be corrected by hand. */
export const leftToDo = (): Check =>
  check('left-to-do', 'Nothing is left to do by hand', (world) => {
    const wanted = hostsInList(world, world.notes.list ?? []);
    const open = away(world).filter((id) => !sameList(hostsInList(world, listOf(world, id) ?? []), wanted));
    return open.length === 0
      ? null
      : warn(`Correct PEERS on ${names(open)} before weave starts there again.`);
  });
