import { mostCommon } from '../base/majority.ts';
import { parseSha256 } from './probe-fields.ts';

/**
 * A release of weave, identified by its script: the version, the script's sha256, and the Docker Hub account (`owner`)
 * whose images it uses unless DOCKERHUB_USER is set.
 */
export type Release = { readonly version: string; readonly digest: string; readonly owner: string };

/** Whether a text is a release number such as `2.8.1`, perhaps with a suffix. */
export const isVersion = (version: string | null): version is string =>
  /^\d+\.\d+\.\d+[\w.+-]{0,40}$/.test(version ?? '');
let collator: Intl.Collator | undefined;
/** A comparator that orders the digits in texts as numbers: `2.8.9` before `2.8.10`, and `h2` before `h10`. */
export const compareNumerically = (a: string, b: string): number => {
  // Creating a collator takes far longer than using it.
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(a, b);
};
/** Whether version `a` is older than version `b`. */
export const isOlderVersion = (a: string, b: string): boolean => compareNumerically(a, b) < 0;
/** Whether a text is safe to use as the name of a Docker image or of its owner. */
export const isImageName = (text: string): boolean => /^[A-Za-z0-9][\w.:/-]{0,200}$/.test(text);

/** Returns an image name or its owner without `docker.io/`, which Red Hat's Docker puts in front. */
export const shortImageName = (name: string): string => name.replace(/^docker\.io\//, '');

/** The image of the container that only holds weave's data. All releases have this tag. */
export const DATA_IMAGE = 'weavedb:latest';
export const isDataImage = (name: string): boolean => name.endsWith(`/${DATA_IMAGE}`);

/** Returns the image `weave` of this version that has the same owner as an image of weavedb. */
export const routerImageBeside = (dataImage: string, version: string): string =>
  `${dataImage.slice(0, -DATA_IMAGE.length)}weave:${version}`;

/** Returns the names of the three Docker images of a version of weave. */
export const imageNames = (owner: string, version: string): readonly string[] =>
  [`weave:${version}`, `weaveexec:${version}`, DATA_IMAGE].map((image) =>
    shortImageName(`${owner}/${image}`),
  );

/** Makes a release of the words `VERSION DIGEST OWNER` from a host, a file or a lock record; null if one is invalid. */
export const parseRelease = ([version = '', digest = '', owner = '']: readonly string[]): Release | null =>
  isVersion(version) && parseSha256(digest) && isImageName(owner) ? { version, digest, owner } : null;

/** The first release that comes from the fork rajch/weave instead of weaveworks/weave. */
export const FORK_SINCE = '2.8.2';
/** The first release that speaks Docker's API 1.24, or what DOCKER_API_VERSION says. Earlier ones speak 1.18. */
export const NEWER_API_SINCE = '2.8.3';

/** The newest release whose router uses legacy iptables. */
export const LAST_WITH_LEGACY = '2.8.10';

/**
 * Returns the iptables backend in the images of a release.
 * No setting changes it: the router ignores IPTABLES_BACKEND.
 */
export const iptablesBackend = (version: string): 'nft' | 'legacy' =>
  /^2\.8\.[23](?!\d)/.test(version) || !isOlderVersion(version, '2.9.0') ? 'nft' : 'legacy';

/** Whether the script of a release sets CHECKPOINT_DISABLE itself, whatever the files say. */
export const disablesCheckpoint = (version: string | null): boolean =>
  isVersion(version) && !isOlderVersion(version, '2.8.6');

/** Returns the URL of the weave script of a release on GitHub. */
export const downloadUrl = (version: string): string => {
  const owner = isOlderVersion(version, FORK_SINCE) ? 'weaveworks' : 'rajch';
  return `https://github.com/${owner}/weave/releases/download/v${version}/weave`;
};

/** The newest release that is known to work. */
export const NEWEST_VERSION = '2.9.0';

/** Says in what releases differ: the newest Docker that they work with, the iptables backend and the image owner. */
export const describeReleaseDefaults = ({ version, owner }: Release): string => {
  const newestDocker = isOlderVersion(version, NEWER_API_SINCE) ? 24 : 28;
  return (
    `Weave ${version} works with Docker up to ${newestDocker}. ` +
    `It uses iptables-${iptablesBackend(version)}, and images of ${owner}.`
  );
};

/**
 * Returns the progress of an upgrade, such as `3 of 5 peers on 2.9.0`; null unless the peers run exactly two versions.
 */
export const upgradeProgress = (peers: readonly { readonly version: string | null }[]): string | null => {
  const versions = [...new Set(peers.flatMap(({ version }) => version || []))];
  if (versions.length !== 2) return null;
  const newer = versions.sort(compareNumerically).at(-1);
  return `${peers.filter(({ version }) => version === newer).length} of ${peers.length} peers on ${newer}`;
};

/** Returns the release whose digest occurs most often. */
export const mostCommonRelease = (releases: readonly Release[]): Release | undefined => {
  const digest = mostCommon(releases.map((release) => release.digest));
  return releases.find((release) => release.digest === digest);
};
