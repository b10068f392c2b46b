import type { InventoryPeer } from '../cluster/inventory.ts';
import { LOCK_BYTES } from '../cluster/limits.ts';
import { readLockCommand } from '../commands/lock/read.ts';
import type { RemoteShell } from '../ports.ts';
import { storedFacts, storedLock, storedReport } from '../snapshot/answers.ts';
import type { SnapshotHost } from '../snapshot/format.ts';
import type { RawAnswers } from './host-poller.ts';
import type { HostPoller } from './polling.ts';

/** Asks a host what `status` asks, and keeps its answers as they came. */
export const recordHost = async (
  peer: InventoryPeer,
  pollerOf: (peer: InventoryPeer, raw: RawAnswers) => HostPoller,
  read: (address: string) => RemoteShell,
): Promise<SnapshotHost> => {
  const { address, user, unit, weave, environmentFile } = peer;
  const raw = { report: '', facts: '' };
  const poller = pollerOf(peer, raw);
  const [poll, reading, lock] = await Promise.all([
    poller.poll(),
    poller.read(),
    read(address).read(readLockCommand(peer), { maxBytes: LOCK_BYTES }),
  ]);
  return {
    address,
    settings: { user, unit, weave, environmentFile },
    report: storedReport(poll, raw.report),
    facts: storedFacts(reading, raw.facts),
    lock: storedLock(lock),
  };
};
