import type { Clock, Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerLock } from '../../lock/answers.ts';
import { collectEvidence, type LockEvidence, takeoverOffer } from '../../lock/consent.ts';
import { agreedNotice, type ChangeNotice } from '../../lock/notice.ts';
import type { LockRecord, LockStep } from '../../lock/record.ts';
import { LOCK_TIMING, type LockOptions, type LockResult, type LockTiming } from '../../lock/state.ts';
import {
  decideLock,
  type LockDecision,
  mergeVoters,
  type SurvivorsConsent,
  type TakeoverConsent,
} from '../../lock/votes.ts';
import { type HeldLock, startLock } from './held-lock.ts';
import { type LockPorts, readPeerLock, unknownHost } from './lock-effects.ts';

// A takeover replaces records without a lease.

/** The lock as the peers show it: whether it could be taken, and what each peer shows. */
export type LockStatus = {
  readonly decision: LockDecision;
  readonly evidence: readonly LockEvidence[];
  /** What a person can take over; null if there is nothing. */
  readonly takeover: TakeoverConsent | null;
  /** The change of which peers tell whose lock this account may not read. */
  readonly notice?: ChangeNotice;
};

/** A request for the lock: who wants it for which change, which peers vote, and what a person consented to. */
export type LockRequest = Pick<
  LockRecord,
  | 'cluster'
  | 'who'
  | 'user'
  | 'version'
  | 'procedure'
  | 'target'
  | 'newHosts'
  | 'reason'
  | 'identities'
  | 'addresses'
  | 'peerName'
> & {
  /** The peers that vote: those from before the change, and those after it. */
  readonly peers: readonly HostAddress[];
  /** The voters that are members now, so without a host that is being added. Default: all `peers`. */
  readonly members?: readonly HostAddress[];
  /** Those of `peers` that the change works on, in its order. */
  readonly order?: readonly HostAddress[];
  /** How long this console has seen the old lease free. Used if a peer's clock is wrong. */
  readonly silentFor?: Millis;
  /** A person's consent to take over, and the step at which the change stopped. */
  readonly takeover?: { readonly consent: TakeoverConsent; readonly step: LockStep | null };
  /** A person's consent to continue without a majority. */
  readonly survivors?: SurvivorsConsent | null;
};

type Acquired =
  | { readonly ok: true; readonly lock: HeldLock }
  | { readonly ok: false; readonly result: LockResult };

type PeerLockReader = (peer: HostAddress) => Promise<PeerLock> | PeerLock;

/** Reads and takes the lock of a cluster. */
export interface LockClient {
  /** Reads the lock on these peers. Changes nothing. `read` replaces the fresh reading of a peer. */
  status(
    peers: readonly HostAddress[],
    members?: readonly HostAddress[],
    read?: PeerLockReader,
  ): Promise<LockStatus>;
  /** Tries once to take the lock. The caller decides about a retry. */
  acquire(request: LockRequest): Promise<Acquired>;
}

const buildLockOptions = (
  {
    peers: asked,
    members = asked,
    order,
    silentFor = 0,
    takeover,
    survivors = null,
    ...description
  }: LockRequest,
  newName: () => string,
  timing: LockTiming,
): LockOptions => {
  // A takeover continues the first of the unfinished changes: it keeps that lock's id, and raises its epoch.
  const continuedLock = takeover?.consent.locks[0];
  // Sorted, and without duplicates.
  const peers = mergeVoters(asked);
  return {
    record: {
      ...description,
      id: continuedLock?.id ?? newName(),
      epoch: (continuedLock?.epoch ?? 0) + 1,
      session: newName(),
      step: takeover?.step ?? null,
      // Filled in from a peer's clock once the peers were read.
      startedAt: '',
      beat: 0,
      peers,
      // The record stores the order as indexes into `peers`.
      ...(order && { order: order.map((peer) => peers.indexOf(peer)) }),
      survivors: survivors && peers.filter((peer) => !survivors.missing.includes(peer)),
    },
    members: mergeVoters(members),
    silentFor,
    takeover: takeover?.consent ?? null,
    survivors,
    timing,
  };
};

/**
 * Reads the lock state of each of `peers` with `read`, and decides from the answers whether the cluster's lock could be
 * taken. `members` are those of `peers` that belong to the cluster now. Changes nothing.
 */
export const readLockStatus = async (
  peers: readonly HostAddress[],
  members: readonly HostAddress[],
  read: PeerLockReader,
): Promise<LockStatus> => {
  const asked = mergeVoters(peers);
  const peerLocks = new Map(await Promise.all(asked.map(async (peer) => [peer, await read(peer)] as const)));
  const decision = decideLock(asked, peerLocks, {
    takeover: null,
    survivors: null,
    leaseTimeout: LOCK_TIMING.leaseTimeout,
    members: mergeVoters(members),
    silentFor: 0,
  });
  return {
    decision,
    evidence: collectEvidence(asked, peerLocks).map((shown) =>
      members.includes(shown.peer) ? shown : { ...shown, isOutsider: true },
    ),
    takeover: takeoverOffer(decision, peerLocks),
    notice: agreedNotice(
      [...peerLocks.values()].flatMap((lock) => (lock.kind === 'unknown' && lock.notice) || []),
      asked.filter((peer) => members.includes(peer)).length,
    ),
  };
};

/**
 * Creates a `LockClient`. `newName` must return unique ids of 6 to 64 letters, digits and dashes. A person types the
 * first six characters of a lock id to take it over.
 */
export const createLockClient = (
  ports: LockPorts,
  clock: Clock,
  newName: () => string,
  timing: LockTiming = LOCK_TIMING,
): LockClient => ({
  status: (peers, members, read) => {
    const readAfresh: PeerLockReader = (peer) => {
      const peerPorts = ports.get(peer);
      return peerPorts ? readPeerLock(peerPorts) : unknownHost;
    };
    return readLockStatus(peers, members ?? peers, read ?? readAfresh);
  },
  acquire: async (request) => {
    const lock = startLock(buildLockOptions(request, newName, timing), ports, clock);
    const result = await lock.taken;
    return result === 'held' ? { ok: true, lock } : { ok: false, result };
  },
});
