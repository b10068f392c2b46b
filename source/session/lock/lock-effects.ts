import { MAX_LOCK_BYTES } from '../../base/limits.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type PeerLock, parsePeerLock, parseSwapResult, whyNoAnswer } from '../../lock/answers.ts';
import type { LockNote } from '../../lock/note.ts';
import { type LockRecord, leaseToken, recordPrefix, serializeRecord } from '../../lock/record.ts';
import type { LockEffect, LockEvent, LockState } from '../../lock/state.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import type { LockFolders } from '../../remote/lock/files.ts';
import { leaseCommand } from '../../remote/lock/lease.ts';
import { readLockCommand } from '../../remote/lock/read.ts';
import { removeRecord } from '../../remote/lock/swap.ts';
import { type LeaseChannel, openLeaseChannel } from './lease-channel.ts';

// On each peer the cluster's lock has two parts. The lease is held by a script that runs as long as heartbeats (`beat`)
// arrive on its channel. The record is a file that describes the change. That script writes it, by compare-and-swap.

/** How long a quick peer may take to write the record. */
const WRITE_TIMEOUT: Millis = 20_000;

/** The access to one peer that locking needs: a shell to read, a shell to change, and the folders of its lock files. */
export type LockPeerPorts = {
  readonly read: RemoteShell;
  readonly change: ChangingShell;
  readonly folders: LockFolders;
  /** How many times the usual time limits the peer needs now. Default: 1. */
  readonly limitFactor?: () => number;
};

/** Looks up the `LockPeerPorts` of a peer by its address. A voter that is no known host has none. */
export type LockPorts = Pick<ReadonlyMap<HostAddress, LockPeerPorts>, 'get'>;

/**
 * The lock state of a peer that only a minority's PEERS names: unknown, since the console has no login for it.
 * Such a peer still counts when the majority is computed.
 */
export const unknownHost = { kind: 'unknown', why: 'it is no known host of the cluster' } as const;

/** Reads the lock of one peer. `token`: our own lease token, if we have one. */
export const readPeerLock = async (
  { read, folders }: Pick<LockPeerPorts, 'read' | 'folders'>,
  token = '',
  onProblem?: (why: ConnectionProblem) => void,
): Promise<PeerLock> => {
  const outcome = await read.read(readLockCommand(folders, token), { maxBytes: MAX_LOCK_BYTES });
  if ('why' in outcome) onProblem?.(outcome.why);
  return parsePeerLock(outcome);
};

/** Formats a line for `lock.log` on the peer. */
export type NoteFormatter = (did: LockNote['did'], record: LockRecord) => string;

/**
 * Runs one effect of the lock's state machine on a peer, and passes the results to `dispatch` as events. `channels`
 * holds the open lease channels by number, and is updated. Throws if `ports` lacks the peer, unless the effect only
 * reads.
 */
export const runLockEffect = (
  effect: LockEffect,
  { options, record }: LockState,
  channels: Map<number, LeaseChannel>,
  ports: LockPorts,
  clock: Clock,
  dispatch: (event: LockEvent) => void,
  formatLogNote: NoteFormatter,
): void => {
  const { peer } = effect;
  const peerPorts = ports.get(peer);
  if (peerPorts === undefined) {
    if (effect.kind !== 'ask') throw new Error(`the lock has no way to reach ${peer}`);
    queueMicrotask(() => dispatch({ kind: 'seen', peer, peerLock: unknownHost }));
    return;
  }
  const purpose = { kind: record.procedure, change: record.id, step: record.step?.id };
  switch (effect.kind) {
    case 'ask':
      void readPeerLock(peerPorts, leaseToken(record)).then((peerLock) =>
        dispatch({ kind: 'seen', peer, peerLock }),
      );
      return;
    case 'open': {
      const { channel, token } = effect;
      const command = leaseCommand(peerPorts.folders, {
        ...options.timing,
        token,
        notice: `${record.procedure} ${record.startedAt}`,
      });
      const live = openLeaseChannel(peerPorts.change, { ...command, purpose }, clock, (line) =>
        dispatch({ kind: 'line', peer, channel, line }),
      );
      channels.set(channel, live);
      void live.ended.then((outcome) => {
        channels.delete(channel);
        dispatch({ kind: 'ended', peer, channel, why: whyNoAnswer(outcome) });
      });
      return;
    }
    case 'beat':
      channels.get(effect.channel)?.beat(effect.beat);
      return;
    case 'close':
      channels.get(effect.channel)?.close();
      return;
    case 'write': {
      const { channel, revision, expected } = effect;
      // `expected` is what the swap must find on the peer. After our first write, that is our `own` record.
      const isFirstWrite = expected.kind !== 'own';
      const action = options.takeover === null ? 'taken' : 'taken over';
      const write = {
        expected,
        record: serializeRecord(effect.record),
        // Only the first write adds a line to the audit log.
        note: isFirstWrite ? formatLogNote(action, effect.record) : '',
      };
      const written = channels.get(channel)?.swap(write, WRITE_TIMEOUT * (peerPorts.limitFactor?.() ?? 1));
      void (written ?? Promise.resolve({ kind: 'unsent' } as const)).then((result) =>
        dispatch({ kind: 'wrote', peer, revision, result }),
      );
      return;
    }
    case 'remove': {
      const expected = { kind: 'own', prefix: recordPrefix(record) } as const;
      const removal = removeRecord(peerPorts.folders, { expected, note: formatLogNote('released', record) });
      // A command of its own, since a record must also go from a peer whose lease has ended.
      void peerPorts.change
        .change({ ...removal, purpose })
        .then((outcome) => dispatch({ kind: 'removed', peer, result: parseSwapResult(outcome) }));
    }
  }
};
