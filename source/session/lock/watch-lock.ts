import type { Clock, Millis } from '../../base/time.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { PeerLock } from '../../lock/answers.ts';
import { parseNotice } from '../../lock/notice.ts';
import { LOCK_TIMING } from '../../lock/state.ts';
import type { RemoteShell } from '../../ports.ts';
import { readNoticeCommand } from '../../remote/lock/read.ts';
import { createFileWatch } from '../polling/file-watch.ts';
import { readPeerLock } from './lock-effects.ts';

/** Reads the lock of a peer to show it. Whoever takes the lock reads it afresh. */
export type LockViewer = (
  shell: RemoteShell,
  peer: HostConfig,
  onProblem?: (why: ConnectionProblem) => void,
) => Promise<PeerLock>;

/** Reads the lock of a peer once. An account that may not read it still learns of a running or unfinished change. */
export const viewPeerLock: LockViewer = async (read, peer, onProblem) => {
  let isSilent = false;
  const lock = await readPeerLock({ read, folders: peer }, '', (why) => {
    isSilent = why.kind !== 'no-shell';
    onProblem?.(why);
  });
  if (lock.kind !== 'unknown' || isSilent) return lock;
  const notice = parseNotice(await read.read(readNoticeCommand(peer, LOCK_TIMING.leaseTimeout)));
  return notice ? { ...lock, notice } : lock;
};

/** How long a free lock is believed without a look as root. */
const maxFreeAge: Millis = 600_000;

/**
 * Returns a viewer for a console that stays open. A free lock is read again only once its state folder has changed,
 * which it does when any console renames its record into place.
 */
export function watchPeerLocks(clock: Clock): LockViewer {
  const areUnchanged = createFileWatch();
  const free = new Map<HostAddress, { readonly lock: PeerLock; readonly at: Millis }>();
  return async (shell, peer, onProblem) => {
    const last = free.get(peer.address);
    const isRecent = last !== undefined && clock.now() - last.at < maxFreeAge;
    if (isRecent && (await areUnchanged(shell, peer, [peer.stateDir])) && free.has(peer.address))
      return last.lock;
    free.delete(peer.address);
    const lock = await viewPeerLock(shell, peer, onProblem);
    if (
      lock.kind === 'seen' &&
      lock.lease.kind === 'free' &&
      lock.record.kind === 'absent' &&
      lock.running === null
    )
      free.set(peer.address, { lock, at: clock.now() });
    return lock;
  };
}
