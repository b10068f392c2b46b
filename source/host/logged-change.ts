import { clean } from '../base/text/clean.ts';
import type { PeerName } from '../weave/peer-report.ts';
import { migrateKind } from './migrate-kind.ts';

export type LoggedHost = {
  /** What the console of the change called the host. */
  readonly word: string;
  /** Where the peers dialled it. */
  readonly address: string;
  /** The installation that a removal was about, if its note names one. */
  readonly peerName?: PeerName;
};

/** How a change has ended. Where the logs of two hosts differ, the earlier word here is right: the other host missed it. */
export const loggedEndings = ['finished', 'no-effect', 'given-up', 'none'] as const;

/** A change of members or files in which a host took part, according to its audit log. */
export type LoggedChange = {
  readonly id: string;
  readonly ending: (typeof loggedEndings)[number];
  readonly joining: readonly LoggedHost[];
  readonly leaving: readonly LoggedHost[];
  /** Set if its kind gives all peers a new password. */
  readonly setsPassword?: true;
  /** How the password before it compares with the one in use, if this host has a backup that tells. */
  readonly password?: 'same' | 'other';
};

/** What a change does to its target, by its stored kind. A test holds this against the procedures. */
export const targetEffects: ReadonlyMap<string, 'adds' | 'removes'> = new Map([
  ['add-peer', 'adds'],
  ['replace-reinstalled-peer', 'adds'],
  ['remove-peer', 'removes'],
  ['reclaim-peer', 'removes'],
  ['replace-peer', 'removes'],
  ['replace-dead-peer', 'removes'],
]);

/** The stored kinds of `password` and `create`. */
export const passwordKinds: readonly string[] = ['password', 'bootstrap'];

/** The stored outcomes of a change that has come to its last step. */
export const finishedOutcomes = ['finished', 'incomplete', 'traffic', 'undone', 'containers', 'untested'];

const MAX_LINE = 4_000;

const readList = (word = '-'): readonly string[] => (word === '-' ? [] : word.split(','));

function readEnding(outcome: string): LoggedChange['ending'] {
  if (finishedOutcomes.includes(outcome)) return 'finished';
  if (outcome === 'untouched' || outcome === 'rolled-back') return 'no-effect';
  return outcome === '-' ? 'none' : 'given-up';
}

/** Reads a line of `probe/changes.awk`; null if it is malformed. */
export function readLoggedChange(line: string): LoggedChange | null {
  const [id = '', kind = '', outcome = '', target, newHosts, addresses, name] = clean(line, MAX_LINE).split(
    ' ',
  );
  if (addresses === undefined) return null;
  const effect = targetEffects.get(migrateKind(kind));
  const words = effect ? [...readList(target), ...readList(newHosts)] : [];
  const hosts = words.map((word, at) => ({ word, address: readList(addresses)[at] ?? word }));
  const leavingCount = effect === 'removes' ? 1 : 0;
  return {
    id,
    ending: readEnding(outcome),
    ...(passwordKinds.includes(migrateKind(kind)) && { setsPassword: true }),
    joining: hosts.slice(leavingCount),
    leaving: hosts.slice(0, leavingCount).map((host) => ({ ...host, peerName: readList(name)[0] })),
  };
}
