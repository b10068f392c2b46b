import { existsSync } from 'node:fs';
import { decodeLossless } from '../../base/text/bytes.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { wrapMessage } from '../../base/text/wrap-message.ts';
import type { Arguments, Lookups, ScriptReader, StoredParams } from '../../change/params.ts';
import { type ChangeKind, procedures } from '../../change/procedures/index.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { systemClock } from '../../disk/clock.ts';
import { expandHome } from '../../disk/files.ts';
import { passwordSource } from '../../disk/password.ts';
import { parseScriptRelease, readWeaveScript } from '../../disk/weave-script.ts';
import type { HostAddress, Inventory } from '../../host/inventory.ts';
import { fileLimits } from '../../input/limits.ts';
import type { RemoteShell } from '../../ports.ts';
import { readHostCommand } from '../../remote/read-host.ts';
import { readHostAsRoot } from '../../session/read-host.ts';
import { receiveBytes } from '../../session/transfer.ts';
import { resolveHost } from '../find/find-host.ts';

/** Reads the weave scripts that arguments name. A word without a slash is a path only if that file exists. */
export const scriptReader: ScriptReader = {
  readFile: (word) => (word.includes('/') || existsSync(word) ? readWeaveScript(expandHome(word)) : null),
  identify: parseScriptRelease,
};

type ReadableCluster = {
  readonly inventory: Inventory;
  readonly view: ClusterView;
  readonly read: (host: HostAddress) => RemoteShell;
  readonly reachHost?: Lookups['reachHost'];
};

/**
 * Turns the typed arguments of a change into its parameters; undefined if this kind of change has none. It may read
 * from the hosts, but changes nothing. Throws UsageProblem if the arguments are wrong.
 */
export const resolveParams = async (
  kind: ChangeKind,
  args: Arguments | undefined,
  cluster: ReadableCluster,
): Promise<StoredParams | undefined> => {
  try {
    return await procedures[kind].params?.resolve(args ?? {}, lookupsIn(cluster));
  } catch (error) {
    if (!(error instanceof UsageProblem)) throw error;
    // Commands that the message suggests get the options that select this cluster, such as `--cluster prod`.
    const lines = wrapMessage(error.text, { clusterOptions: cluster.view.naming }, undefined);
    throw new UsageProblem(lines.join('\n'));
  }
};

const lookupsIn = ({ inventory, view, read, reachHost }: ReadableCluster): Lookups => ({
  inventory,
  view,
  scripts: scriptReader,
  passwords: passwordSource,
  findHost: (word) => resolveHost(word, inventory, view),
  // `copy` is set if the hosts are not the real ones. No further host may be contacted then.
  reachHost: inventory.copy ? undefined : reachHost,
  readHost: (host, options) =>
    readHostAsRoot(read(host.address), host, readHostCommand(host, /* salt */ '', options), systemClock),
  fetchScript: async (host, command) => {
    let bytes = Buffer.alloc(0);
    const problem = await receiveBytes(read(host), command, (more) => {
      bytes = Buffer.concat([bytes, more]);
      return bytes.length <= fileLimits.script.bytes;
    });
    return problem === null ? { text: decodeLossless(bytes) } : { problem };
  },
});
