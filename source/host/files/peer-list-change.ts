import {
  hasUnknownOption,
  joinArguments,
  parseLaunchOptions,
  parsePeers,
} from '../../weave/launch-arguments.ts';
import { type FilePart, isPeer } from './redaction.ts';

// Sums up an edit of a long list of peers for a diff: from PEERS="h1 h2" to PEERS="h1 h3", h2 is removed and h3 added.
// A `FilePart` is one assignment of the file, and `shown` is its text with secrets hidden.

/** An edit that only adds peers to a variable, or removes some. */
export type PeerListChange = {
  readonly variable: string;
  readonly removed: readonly string[];
  readonly added: readonly string[];
};

/** Returns the peers that come and go between two assignments; null if these would not tell all that changes. */
export const peerListChange = (before: FilePart, after: FilePart): PeerListChange | null => {
  const { launchArguments: oldList, sets: variable } = before;
  const { launchArguments: newList } = after;
  if (oldList === undefined || newList === undefined) return null;
  if (variable === null || variable !== after.sets) return null;
  const optionsOf = (list: string) => joinArguments(parseLaunchOptions(list));
  if (optionsOf(oldList) !== optionsOf(newList) || hasUnknownOption(oldList)) return null;
  const oldPeers = new Set(parsePeers(oldList));
  const newPeers = new Set(parsePeers(newList));
  // A word that is not a peer may be a secret, and so may all after it.
  if (![...oldPeers, ...newPeers].every(isPeer)) return null;
  const removed = [...oldPeers].filter((peer) => !newPeers.has(peer));
  const added = [...newPeers].filter((peer) => !oldPeers.has(peer));
  const areChangedPeersUnredacted =
    removed.every((peer) => before.shown.includes(peer)) && added.every((peer) => after.shown.includes(peer));
  return areChangedPeersUnredacted && removed.length + added.length > 0 ? { variable, removed, added } : null;
};
