import { majorityOf } from '../../../base/majority.ts';
import { errorMessage } from '../../../base/text/formatting.ts';
import { consoleCommand, msg } from '../../../base/text/message.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { fixedPeers } from '../../../cluster/members/queries.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostState } from '../../../host/host-state.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import {
  compareNumerically,
  isOlderVersion,
  isVersion,
  mostCommonRelease,
  NEWEST_VERSION,
  parseRelease,
  type Release,
  upgradeProgress,
} from '../../../host/release.ts';
import type { UpgradeFacts } from '../../../host/upgrade-facts.ts';
import type { Arguments, Lookups, ParamsSpec, StoredParams } from '../../params.ts';
import { defineState, listField, textField } from '../../saved-state.ts';
import type { UpgradeTarget } from '../../steps/upgrade-supply.ts';
import { downloadRelease } from './download.ts';

// Turns the arguments of `upgrade` into the release to install. A release is identified by its `weave` script.
// Beside the installed script, a host may have `weave.new` (staged by an upgrade) and `weave.old` (replaced by one).

/** The fields of the saved state that hold an `UpgradeTarget`. */
const targetState = defineState({
  release: listField('release'),
  source: listField('source'),
  down: listField('down'),
  only: textField('only'),
});

export const storeUpgradeTarget = (target: UpgradeTarget): StoredParams => {
  const { release, source, from, down, only = null, text } = target;
  const words = [release.version, release.digest, release.owner];
  return { saved: targetState.write({ release: words, source: [source, from], down, only }), secret: text };
};

/** Reads an upgrade's target from its stored form. Returns undefined if that is incomplete or invalid. */
const restoreTarget = ({ saved, secret }: StoredParams): UpgradeTarget | undefined => {
  const stored = targetState.read(saved);
  const { down, only } = stored;
  const release = parseRelease(stored.release ?? []);
  const [sourceKind = '', from = ''] = stored.source ?? [];
  const source = (['file', 'host', 'download'] as const).find((valid) => valid === sourceKind);
  // `only` is null for "all peers", and undefined if the field is missing.
  if (!release || !source || !down || only === undefined) return undefined;
  return { release, source, from, down, only: only ?? undefined, text: secret };
};

/** The releases of the weave scripts on one host: the installed one, `weave.new` and `weave.old`. */
type Scripts = UpgradeFacts['scripts'];

/**
 * Returns the release that the hosts are being upgraded to, judged by each host's `weave.new` or else its installed
 * script. Undefined if there is no safe choice.
 */
export const nextRelease = (hosts: readonly Scripts[]): Release | undefined => {
  const releases = hosts.flatMap((host) => host.new ?? host.installed ?? []);
  const candidate = mostCommonRelease(releases);
  if (!candidate) return undefined;
  const hostsWithCandidate = releases.filter(({ digest }) => digest === candidate.digest).length;
  // A single peer must not be able to choose the script that root runs on all hosts.
  if (hostsWithCandidate < majorityOf(hosts.length)) return undefined;

  // Go to an older release only if somebody has staged it as `weave.new`.
  const isStaged = hosts.some((host) => host.new?.digest === candidate.digest);
  const isDowngrade = releases.some(({ version }) => isOlderVersion(candidate.version, version));
  if (isDowngrade && !isStaged) return undefined;
  return candidate;
};

/**
 * Returns the release that most hosts had before the upgrade, or undefined. If some hosts still have a `weave.new`,
 * their installed scripts decide, because their `weave.old` is from an earlier upgrade. Otherwise `weave.old` decides.
 */
export const formerRelease = (hosts: readonly Scripts[]): Release | undefined => {
  const notUpgraded = hosts.filter((host) => host.new);
  const stillInstalled = mostCommonRelease(notUpgraded.flatMap((host) => host.installed ?? []));
  return stillInstalled ?? mostCommonRelease(hosts.flatMap((host) => host.old ?? []));
};

/** An upgrade's target before the peers that are down are added. */
type ReleaseSource = Omit<UpgradeTarget, 'down'>;

const textArgument = (value: Arguments[string]): string | undefined =>
  typeof value === 'string' ? value : undefined;

/** Returns the version without a leading `v`. Throws a UsageProblem if the word is no version. */
const parseVersion = (word: string): string => {
  const version = word.replace(/^v/, '');
  if (!isVersion(version))
    throw new UsageProblem(`--download: "${word}" is not a version. Give one such as 2.9.0.`);
  return version;
};

const neitherFileNorHost = (word: string, error: unknown) =>
  new UsageProblem(`There is no file "${word}", and ${errorMessage(error)}`);

/** Resolves `--download`. */
const fromDownload = async (
  version: string,
  lookups: Lookups,
  hosts: readonly HostState[] = fixedPeers(lookups.view).map(({ host }) => host),
): Promise<ReleaseSource> => ({
  ...(await downloadRelease(version, lookups, hosts)),
  source: 'download',
  from: '',
});

/** Returns the release that `choose` picks from the scripts on these hosts, and one host that has it. */
const fromHosts = async (
  hosts: readonly HostConfig[],
  choose: typeof nextRelease,
  { readHost }: Lookups,
): Promise<ReleaseSource | undefined> => {
  const scriptsByHost = await Promise.all(
    hosts.map(async (peer): Promise<{ address: HostAddress; scripts: Scripts }> => {
      const { address } = peer;
      const reading = await readHost(peer, { upgrade: true });
      // An unreadable host is an error only if it is the only one. Otherwise it counts as having no scripts.
      if (reading.kind === 'none' && hosts.length === 1) throw new UsageProblem(reading.why.text);
      if (reading.kind !== 'facts') return { address, scripts: {} };
      return { address, scripts: knownValue(reading.facts.upgrade)?.scripts ?? {} };
    }),
  );
  const release = choose(scriptsByHost.map(({ scripts }) => scripts));
  if (!release) return undefined;
  const supplier = scriptsByHost.find(({ scripts }) => Object.values(scripts).includes(release));
  return { release, source: 'host', from: supplier?.address ?? '' };
};

/** Resolves `--from`: a script file on this machine if there is one, otherwise the script on the host of that name. */
const fromFileOrHost = async (word: string, lookups: Lookups): Promise<ReleaseSource> => {
  const file = lookups.scripts.readFile(word);
  // `copy` is set if the hosts are not the real ones, as in a rehearsal of the change.
  const isFileInRehearsal = file && lookups.inventory.copy;
  if (isFileInRehearsal)
    throw new UsageProblem(
      'In a rehearsal this script would run on this machine. Name its version: the download is simulated.',
    );
  if (file) return { release: file.release, source: 'file', from: file.path, text: file.text };
  let host: HostConfig;
  try {
    host = lookups.findHost(word);
  } catch (error) {
    throw neitherFileNorHost(word, error);
  }
  const source = await fromHosts([host], nextRelease, lookups);
  if (!source) throw new UsageProblem(`${word} has no script of a weave release at ${host.weave}.`);
  return source;
};

/** Resolves `--download` or `--from`, if one is given. One of `hosts` downloads, by default a peer. */
export const namedSource = (
  { from, download }: Arguments,
  lookups: Lookups,
  hosts?: readonly HostState[],
) => {
  if (typeof download === 'string') return fromDownload(parseVersion(download), lookups, hosts);
  return typeof from === 'string' ? fromFileOrHost(from, lookups) : undefined;
};

/** Returns the arguments for a typed version, file or host. */
export const sourceArguments = (word: string): Arguments => {
  const isIpAddress = /^\d+(?:\.\d+){3}$/.test(word);
  return isVersion(word.replace(/^v/, '')) && !isIpAddress ? { download: word } : { from: word };
};

const runningVersions = ({ peers }: ClusterView): readonly string[] => [
  ...new Set(peers.flatMap(({ version }) => version || [])),
];

/** Returns the version that all peers run, if a newer one is known. */
const outdatedVersion = (view: ClusterView): string | null => {
  const [version, ...otherVersions] = runningVersions(view);
  if (!version || otherVersions.length > 0) return null;
  return isOlderVersion(version, NEWEST_VERSION) ? version : null;
};

/**
 * Resolves `upgrade` without arguments: the release that a paused upgrade left on the peers. `orNewest` is set if the
 * operator answered the prompt with Enter alone, which falls back to the newest known release.
 */
const fromPausedUpgrade = async (lookups: Lookups, orNewest: boolean): Promise<ReleaseSource> => {
  const peers = fixedPeers(lookups.view);
  const hosts = peers.map(({ host }) => host.peer);
  const source = await fromHosts(hosts, nextRelease, lookups);
  if (source && peers.some(({ version }) => version !== source.release.version)) return source;
  if (orNewest && outdatedVersion(lookups.view) !== null) return fromDownload(NEWEST_VERSION, lookups);
  // There is nothing to install. The rest only chooses the error message.
  const newest = peers
    .map(({ version }) => version)
    .filter(isVersion)
    .sort(compareNumerically)
    .at(-1);
  if (newest && upgradeProgress(peers) !== null)
    throw new UsageProblem(
      msg`The peers have no new script. Continue with ${consoleCommand('upgrade', '--download', newest)}.`,
    );
  throw new UsageProblem(
    orNewest
      ? 'No upgrade is paused. Press U again, and type a version, file or host.'
      : 'No upgrade is paused. Say where to get the new weave: --from FILE, --from HOST or --download VERSION.',
  );
};

/** Adds the peers that are down to the source, and returns the stored form of that target. */
const storeSource = (source: ReleaseSource, { peers }: ClusterView): StoredParams => {
  // A single peer that is rolled back also counts as down if its weave runs but is not ready.
  const down = peers.filter(
    ({ id, state }) => state === 'stopped' || (id === source.only && state !== 'ready'),
  );
  return storeUpgradeTarget({ ...source, down: down.map(({ id }) => id) });
};

const usage = 'upgrade takes --from FILE, --from HOST, --download VERSION or --back [PEER].';

/** The arguments of `upgrade`. Without any, it continues with the script that waits on the peers. */
export const upgradeParams: ParamsSpec<UpgradeTarget> = {
  args: {
    from: {
      syntax: '--from <FILE|HOST>',
      description: 'upgrade to the weave script in this file, or on this host',
      conflicts: ['download'],
    },
    download: {
      syntax: '--download <VERSION>',
      description: 'upgrade to this release: one host downloads it for all',
    },
  },
  usage,
  example: { download: '2.9.0' },
  validate: ({ from, download }, scripts) => {
    if (typeof from === 'string') scripts?.readFile(from);
    if (typeof download === 'string') parseVersion(download);
  },
  checkHostNames: async ({ from }, scripts, findHost) => {
    if (typeof from === 'string' && !scripts.readFile(from))
      await findHost(from).catch((error: unknown) => Promise.reject(neitherFileNorHost(from, error)));
  },
  resolve: async (args, lookups) => {
    const source = await (namedSource(args, lookups) ?? fromPausedUpgrade(lookups, args.orNewest === true));
    return storeSource(source, lookups.view);
  },
  restore: restoreTarget,
  toArguments: (saved) => {
    const target = restoreTarget({ saved });
    return target?.source === 'download' ? { download: target.release.version } : { from: target?.from };
  },
  prompt: {
    about: (view) => {
      const progress = upgradeProgress(view.peers);
      const outdated = outdatedVersion(view);
      const running = runningVersions(view).join(' and ');
      const runningNote = running === '' ? '' : ` The peers run ${running}.`;
      const progressNote = progress === null ? '' : `: ${progress}`;
      return [
        `Upgrade to which weave?${runningNote}`,
        outdated === null
          ? `Enter alone goes on with a paused upgrade${progressNote}.`
          : `Enter alone plans the upgrade from ${outdated} to ${NEWEST_VERSION}, or goes on with a paused one.`,
        'Or type a version to download, a file on this machine, or a host that has the script.',
      ];
    },
    label: 'Version, file or host',
    toArguments: (word) => (word === '' ? { orNewest: true } : sourceArguments(word)),
  },
};

/** The arguments of `upgrade --back`. */
export const rollbackParams: ParamsSpec<UpgradeTarget> = {
  args: { peer: { syntax: '[PEER]', description: 'with --back: only this peer' } },
  usage,
  example: {},
  checkHostNames: async ({ peer }, _, findHost) => {
    if (typeof peer === 'string') await findHost(peer);
  },
  resolve: async (args, lookups) => {
    const { view, findHost } = lookups;
    const word = textArgument(args.peer);
    const only = word && findHost(word).address;
    const peers = fixedPeers(view)
      .filter(({ id }) => only === undefined || id === only)
      .map(({ host }) => host.peer);
    if (only && peers.length === 0) throw new UsageProblem(`${only} is not a peer of ${view.cluster}.`);
    const source = await fromHosts(peers, formerRelease, lookups);
    if (!source) throw new UsageProblem('There is no upgrade to roll back: no weave.old was found.');
    return storeSource({ ...source, only }, view);
  },
  restore: restoreTarget,
  toArguments: (saved) => ({ peer: restoreTarget({ saved })?.only }),
};
