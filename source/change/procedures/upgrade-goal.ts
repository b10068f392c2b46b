import { majorityOf, mostCommon } from '../../base/majority.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBefore, type Release, releaseFrom } from '../../host/release.ts';
import type { UpgradeFacts } from '../../host/upgrade-facts.ts';
import type { SavedState } from '../checks/check.ts';

/** What a person asks for. Without anything, an upgrade goes on with the script that the peers have. */
export type UpgradeRequest = {
  /** A file, or a host. */
  readonly from?: string;
  readonly download?: string;
  readonly back?: boolean;
  /** With `back`: only this peer. */
  readonly only?: string;
};

/** Where an upgrade leads. All but `text` is in the lock record. */
export type UpgradeTarget = {
  readonly release: Release;
  readonly source: 'file' | 'host' | 'download';
  /** The name of the file, or the host. */
  readonly from: string;
  /** Only the console that has read the file has it. Others copy the script from a peer. */
  readonly text?: Secret;
  /** Peers that are out of service. They go first. */
  readonly down: readonly HostAddress[];
  readonly only?: HostAddress;
};

export const goalNotes = ({ release, source, from, down, only }: UpgradeTarget): SavedState => ({
  release: [release.version, release.digest, release.owner],
  source: [source, from],
  down,
  only: only === undefined ? [] : [only],
});

export const goalIn = (notes: SavedState = {}): UpgradeTarget | undefined => {
  const { release: words = [], source: [kind = '', from = ''] = [], down, only } = notes;
  const release = releaseFrom(words);
  const source = (['file', 'host', 'download'] as const).find((one) => one === kind);
  return release && source && down && only ? { release, source, from, down, only: only[0] } : undefined;
};

type Scripts = UpgradeFacts['scripts'];

/** What hosts are on their way to. A majority must have it: one peer alone doesn't choose what root runs on all. */
export const nextRelease = (hosts: readonly Scripts[]): Release | undefined => {
  const all = hosts.flatMap((one) => one.new ?? one.installed ?? []);
  const next = usual(all);
  if (!next || all.filter(({ digest }) => digest === next.digest).length < majorityOf(hosts.length))
    return undefined;
  const isWaiting = hosts.some((one) => one.new?.digest === next.digest);
  return isWaiting || !all.some(({ version }) => isBefore(next.version, version)) ? next : undefined;
};

/** What they had before. While `weave.new` waits, a host has not had its turn, and its `weave.old` is of an earlier upgrade. */
export const formerRelease = (hosts: readonly Scripts[]): Release | undefined =>
  usual(hosts.flatMap((one) => (one.new && one.installed) ?? [])) ??
  usual(hosts.flatMap((one) => one.old ?? []));

const usual = (releases: readonly Release[]): Release | undefined => {
  const digest = mostCommon(releases.map((one) => one.digest));
  return releases.find((one) => one.digest === digest);
};
