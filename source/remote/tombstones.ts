import type { HostConfig } from '../host/inventory.ts';
import type { Tombstone } from '../host/tombstone.ts';
import { type Command, changes } from './command.ts';
import { EXIT_FENCED } from './lock/files.ts';
import { scripts } from './scripts.ts';
import { typedPath, typedWeave } from './typed-line.ts';
import { requireChangeId, requirePeerName, requireWeaveAddress, weaveSetupArguments } from './weave.ts';

// `weave rmpeer` takes over the addresses of a dead peer, and must run on one peer only. So a change first writes a
// tombstone: a record that names the dead peer, and the peer that runs rmpeer. `run` is the id of that change.

/** The exit codes of a script that left the tombstones unchanged, because it refused or could not write the file. */
export const tombstonesUnchangedCodes: readonly number[] = [78];

/**
 * A tombstone to write. `executor` is the address of the peer that runs rmpeer.
 * Unusual characters in `nickname` are dropped.
 */
type NewTombstone = Pick<Tombstone, 'name' | 'address' | 'nickname' | 'run'> & { readonly executor: string };

const marksFile = (peer: HostConfig): string => typedPath(peer, `${peer.stateDir}/reclaimed`);

const checkedNames = (names: readonly string[]): readonly string[] => {
  if (names.length === 0) throw new RangeError('a mark is of a peer name');
  return names.map(requirePeerName);
};

/**
 * Builds the command that writes a tombstone on `peer`: the record that this change removes a dead peer. Repeating the
 * command changes nothing. It fails if another change may have run rmpeer for the same dead peer.
 */
export const addTombstone = (peer: HostConfig, given: NewTombstone): Command<'changes'> => {
  const { name, address, run, executor } = given;
  const nickname = given.nickname.replace(/[^\w.-]/g, '').slice(0, 64) || '-';
  const fields = [
    requirePeerName(name),
    requireWeaveAddress(address),
    nickname,
    requireChangeId(run),
    requireWeaveAddress(executor),
  ];
  return changes('mark-reclaimed', scripts.tombstoneAdd, [peer.stateDir, ...fields], 20_000, {
    does: `A line about the peer ${name} is added to ${marksFile(peer)}.`,
  });
};

/**
 * Builds the command that removes the tombstones of these peer names on `peer`: their hosts were reset, and may
 * join again.
 */
export const removeTombstones = (peer: HostConfig, names: readonly string[]): Command<'changes'> =>
  changes('unmark-reclaimed', scripts.tombstoneRemove, [peer.stateDir, ...checkedNames(names)], 20_000, {
    does: `The lines about ${names.join(' and ')} are deleted from ${marksFile(peer)}.`,
  });

/** Extends a command that edits a file: if the edit succeeds, it also removes the tombstones of these peer names. */
export const thenRemoveTombstones = (
  command: Command<'changes'>,
  peer: HostConfig,
  names: readonly string[],
): Command<'changes'> => ({
  ...command,
  // `shift` drops the arguments of the edit, so that the second script finds its own from $1 on.
  script: `${command.script}shift ${command.args.length}\n${scripts.tombstoneRemove}`,
  args: [...command.args, peer.stateDir, ...checkedNames(names)],
});

/** The exit codes after which rmpeer certainly didn't run. */
export const rmpeerNotRunCodes: readonly number[] = [EXIT_FENCED, ...tombstonesUnchangedCodes];

/**
 * Builds the command that takes over the addresses of a dead peer.
 * It refuses if weave sees that peer, or without a tombstone of this change that names this host.
 */
export const weaveRmpeer = (
  peer: HostConfig,
  { name, run }: Pick<Tombstone, 'name' | 'run'>,
): Command<'changes'> => {
  const args = [
    ...weaveSetupArguments(peer),
    peer.stateDir,
    requirePeerName(name),
    requireChangeId(run),
    requireWeaveAddress(peer.address),
  ];
  return changes('weave-rmpeer', scripts.weaveRmpeer, args, 90_000, {
    says: typedWeave(peer, 'rmpeer', name),
  });
};
