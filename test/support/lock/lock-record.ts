import type { PeerLock } from '../../../source/lock/answers.ts';
import type { LockRecord } from '../../../source/lock/record.ts';

/** A record on three peers. */
export const aRecord = (more: Partial<LockRecord> = {}): LockRecord => ({
  id: 'ab12cd-lock',
  epoch: 1,
  session: 'session-1',
  cluster: 'prod',
  who: 'anna@laptop',
  user: 'ops',
  version: '1.0.0',
  procedure: 'add-peer',
  target: '10.0.0.16',
  step: null,
  reason: 'OPS-7',
  startedAt: '2026-11-23T12:00:00Z',
  beat: 0,
  peers: ['10.0.0.11', '10.0.0.12', '10.0.0.13'],
  survivors: null,
  ...more,
});

const CLOCK = '2026-11-23T12:00:00Z';

const peerLock = (
  lease: Extract<PeerLock, { kind: 'seen' }>['lease'],
  record: Extract<PeerLock, { kind: 'seen' }>['record'],
): PeerLock => ({ kind: 'seen', lease, record, running: null, clock: CLOCK });

/** What `readLook` may return for a peer. */
export const shows = {
  free: peerLock({ kind: 'free', beatAge: null }, { kind: 'absent' }),
  left: (record: LockRecord, beatAge: number | null = 3600): PeerLock =>
    peerLock(
      { kind: 'free', beatAge },
      { kind: 'record', record, sum: `sum of ${record.session}`, age: 3600 },
    ),
  held: (record: LockRecord | null): PeerLock =>
    peerLock(
      { kind: 'busy', token: 'theirs', beat: 4, beatAge: 1 },
      record === null ? { kind: 'absent' } : { kind: 'record', record, sum: null, age: 9 },
    ),
  broken: (sum: string | null = 'sum of broken'): PeerLock =>
    peerLock({ kind: 'free', beatAge: null }, { kind: 'broken', why: 'the file is empty', sum, age: 5 }),
  unknown: { kind: 'unknown', why: 'no sudo' } as PeerLock,
  gone: { kind: 'unreachable', why: 'no route to host' } as PeerLock,
};

/** A free lock in `status --json`. */
export const freeLock = {
  state: 'free',
  who: null,
  own: null,
  procedure: null,
  target: null,
  step: null,
  why: null,
} as const;
