import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { textOf } from '../base/text/bytes.ts';
import { UsageProblem } from '../base/text/problem.ts';
import {
  formerRelease,
  nextRelease,
  type UpgradeRequest,
  type UpgradeTarget,
} from '../change/procedures/upgrade-goal.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { systemClock } from '../disk/clock.ts';
import { homePath } from '../disk/files.ts';
import { readScript, releaseIn, SCRIPT_BYTES } from '../disk/weave-script.ts';
import type { HostAddress, HostConfig, Inventory } from '../host/inventory.ts';
import { downloadAddress, isVersion } from '../host/release.ts';
import type { RemoteShell } from '../ports.ts';
import { readHostCommand } from '../remote/read-host.ts';
import { previewDownload } from '../remote/upgrade.ts';
import { readHostAsRoot } from '../session/read-host.ts';
import { receive } from '../session/transfer.ts';
import { withPoll } from './connect.ts';
import { findTargetForConsole, hostNamed, needsLogin } from './find-host.ts';

export const upgradeOptions = (command: Command): Command =>
  command
    .addOption(
      new Option('--from <FILE|HOST>', 'upgrade to the weave script in this file, or on this host').conflicts(
        'download',
      ),
    )
    .option('--download <VERSION>', 'upgrade to this release: each host downloads it')
    .addOption(
      new Option('--back', 'roll an upgrade back, on all peers or on one').conflicts(['from', 'download']),
    );

/** Throws UsageProblem for what is wrong without asking a host. */
export const wishFrom = (
  { from, download, back }: UpgradeRequest,
  hosts: readonly string[],
): UpgradeRequest => {
  const extra = hosts.slice(back ? 1 : 0);
  if (extra.length > 0)
    throw new UsageProblem(
      `upgrade takes --from FILE, --from HOST, --download VERSION or --back [PEER]. Leave out ${extra.join(' ')}.`,
    );
  if (from !== undefined) fileNamed(from);
  if (download !== undefined) versionNamed(download);
  return { from, download, back, only: hosts[0] };
};

export const wishWords = ({ from, download, back }: UpgradeRequest): readonly string[] => [
  ...(from === undefined ? [] : ['--from', from]),
  ...(download === undefined ? [] : ['--download', download]),
  ...(back ? ['--back'] : []),
];

/** Throws UsageProblem if it names a host that the cluster doesn't have. After a login the console checks that again. */
export const checkWish = async ({ only, from }: UpgradeRequest, inventory: Inventory): Promise<void> => {
  if (only !== undefined) await findTargetForConsole('upgrade-back', only, inventory);
  if (from !== undefined && !fileNamed(from) && !inventory.hosts.some(({ address }) => address === from))
    await withPoll(inventory, (view) => needsLogin(view) || sourceHost(from, inventory, view));
};

type Cluster = {
  readonly inventory: Inventory;
  readonly view: ClusterView;
  readonly read: (host: HostAddress) => RemoteShell;
};
type Source = Omit<UpgradeTarget, 'down'>;

/** Null if the word is no path, and so means a host. */
const fileNamed = (word: string): Source | null =>
  word.includes('/') || existsSync(word) ? readScript(homePath(word)) : null;

const versionNamed = (word: string): string => {
  const version = word.replace(/^v/, '');
  if (!isVersion(version)) throw new UsageProblem(`--download: "${word}" is no version, such as 2.9.0.`);
  return version;
};

const sourceHost = (word: string, inventory: Inventory, view: ClusterView): HostConfig => {
  try {
    return hostNamed(word, inventory, view);
  } catch (error) {
    throw new UsageProblem(`There is no file "${word}", and ${(error as Error).message}`);
  }
};

/** Releases come without a checksum. So one peer reads the script first, and all must then get the same. */
const fromDownload = async (version: string, { view, read }: Cluster): Promise<Source> => {
  const address = downloadAddress(version);
  const peer = view.peers.find(({ host }) => host.reading?.kind === 'facts') ?? view.peers[0];
  if (peer === undefined) throw new UsageProblem(`${view.cluster} has no peers.`);
  let bytes = Buffer.alloc(0);
  const problem = await receive(read(peer.id), previewDownload(address), (more) => {
    bytes = Buffer.concat([bytes, more]);
    return bytes.length <= SCRIPT_BYTES;
  });
  if (problem !== null)
    throw new UsageProblem(
      `${peer.id} can't download ${address}: ${problem} Check the version, or use a file.`,
    );
  const release = releaseIn(textOf(bytes), address);
  if (release.version !== version)
    throw new UsageProblem(`${address} has weave ${release.version}. Nothing was changed.`);
  return { release, source: 'download', from: '' };
};

const fromHosts = async (
  hosts: readonly HostConfig[],
  { back, from }: UpgradeRequest,
  { view, read }: Cluster,
): Promise<Source> => {
  const scripts = await Promise.all(
    hosts.map(async (peer) => {
      const command = readHostCommand(peer, '', { upgrade: true });
      const reading = await readHostAsRoot(read(peer.address), peer, command, systemClock);
      if (reading.kind === 'none' && hosts.length === 1) throw new UsageProblem(reading.why.text);
      return (reading.kind === 'facts' && reading.facts.upgrade?.scripts) || {};
    }),
  );
  const release = (back ? formerRelease : nextRelease)(scripts);
  if (back && !release) throw new UsageProblem('There is no upgrade to roll back: no weave.old was found.');
  if (from && !release)
    throw new UsageProblem(`${from} has no script of a weave release at ${hosts[0]?.weave}.`);
  if (!release || (!back && !from && view.peers.every(({ version }) => version === release.version)))
    throw new UsageProblem(
      'No new script waits on the peers. Name one: --from FILE, --from HOST or --download VERSION.',
    );
  const holder = scripts.findIndex((own) => Object.values(own).includes(release));
  return { release, source: 'host', from: hosts[holder]?.address ?? '' };
};

/** Changes nothing. Throws UsageProblem if there is no such script. */
export const findGoal = async (wish: UpgradeRequest, cluster: Cluster): Promise<UpgradeTarget> => {
  const { inventory, view } = cluster;
  if (inventory.copy && wish.from !== undefined && fileNamed(wish.from))
    throw new UsageProblem(
      'In a rehearsal this script would run on this machine. Name its version: the download is simulated.',
    );
  const only = wish.only && hostNamed(wish.only, inventory, view).address;
  const peers = view.peers.filter(({ id }) => id === (only ?? id)).map(({ host }) => host.peer);
  if (only && peers.length === 0) throw new UsageProblem(`${only} is not a peer of ${view.cluster}.`);
  const source =
    wish.download !== undefined
      ? await fromDownload(versionNamed(wish.download), cluster)
      : wish.from === undefined
        ? await fromHosts(peers, wish, cluster)
        : (fileNamed(wish.from) ??
          (await fromHosts([sourceHost(wish.from, inventory, view)], wish, cluster)));
  // The peer that is rolled back may run, and still be of no use.
  const down = view.peers.filter(
    ({ id, state }) => state === 'stopped' || (id === only && state !== 'ready'),
  );
  return { ...source, only, down: down.map(({ id }) => id) };
};
