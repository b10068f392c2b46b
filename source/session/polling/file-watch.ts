import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { RemoteShell } from '../../ports.ts';
import { parseStamps, readStampsCommand, type Stamps } from '../../remote/stamps.ts';

/**
 * Returns a function that tells whether files of a host are as they were at its last call for that host. That costs one
 * `stat`, and no sudo. In doubt they count as changed. Call it before the reading that it may save: an edit in between
 * then causes one reading too many, and never one too few.
 */
export function createFileWatch() {
  const lastKeys = new Map<HostAddress, string | undefined>();
  /**
   * `areOld` judges at the first call, when there is nothing to compare with. `ifVisible` are further files, of which it
   * is no doubt that this account can't see them.
   */
  return async (
    shell: RemoteShell,
    peer: HostConfig,
    paths: readonly string[],
    { areOld = (_: Stamps): boolean => false, ifVisible = [] as readonly string[] } = {},
  ) => {
    const all = [...paths, ...ifVisible];
    const stamps = parseStamps(await shell.read(readStampsCommand(peer, all)), all.length, ifVisible.length);
    const isFirst = !lastKeys.has(peer.address);
    const lastKey = lastKeys.get(peer.address);
    lastKeys.set(peer.address, stamps?.key);
    return stamps !== null && (isFirst ? areOld(stamps) : stamps.key === lastKey);
  };
}
