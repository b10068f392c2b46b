import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { RemoteShell } from '../../ports.ts';
import { parseStamps, readStampsCommand } from '../../remote/stamps.ts';

/**
 * Returns a function that tells whether files of a host are as they were at its last call for that host. That costs one
 * `stat`, and no sudo. In doubt they count as changed. Call it before the reading that it may save: an edit in between
 * then causes one reading too many, and never one too few.
 */
export function createFileWatch() {
  const lastStamps = new Map<HostAddress, string | null>();
  return async (shell: RemoteShell, peer: HostConfig, paths: readonly string[]): Promise<boolean> => {
    const stamps = parseStamps(await shell.read(readStampsCommand(peer, paths)), paths.length);
    const areUnchanged = stamps !== null && stamps === lastStamps.get(peer.address);
    lastStamps.set(peer.address, stamps);
    return areUnchanged;
  };
}
