import { sha256 } from './host-fields.ts';

/** A weave script. `digest`: its sha256. `owner`: whose images it takes without DOCKERHUB_USER. */
export type Release = { readonly version: string; readonly digest: string; readonly owner: string };

export const isVersion = (version: string | null): version is string =>
  /^\d+\.\d+\.\d+[\w.+-]{0,40}$/.test(version ?? '');
let collator: Intl.Collator | undefined;
export const byNumbers = (a: string, b: string): number => {
  // Making one takes far longer than using it.
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(a, b);
};
export const isBefore = (a: string, b: string): boolean => byNumbers(a, b) < 0;
export const isImageName = (text: string): boolean => /^[A-Za-z0-9][\w.:/-]{0,200}$/.test(text);

/** An image or its owner without `docker.io/`, which Red Hat's Docker puts in front. */
export const shortImageName = (name: string): string => name.replace(/^docker\.io\//, '');

/** From the words of a host, a file or a lock record. */
export const releaseFrom = ([version = '', digest = '', owner = '']: readonly string[]): Release | null =>
  isVersion(version) && sha256(digest) && isImageName(owner) ? { version, digest, owner } : null;

export const FORK_SINCE = '2.8.2';
/** Before this release weave speaks Docker's API 1.18. Since then 1.24, or what DOCKER_API_VERSION says. */
export const NEWER_API_SINCE = '2.8.3';

/** The newest release whose router uses legacy iptables. */
export const LAST_WITH_LEGACY = '2.8.10';

/** The iptables backend in the images of a release. No setting changes it: the router doesn't read IPTABLES_BACKEND. */
export const iptablesOf = (version: string): 'nft' | 'legacy' =>
  /^2\.8\.[23](?!\d)/.test(version) || !isBefore(version, '2.9.0') ? 'nft' : 'legacy';

export const downloadAddress = (version: string): string =>
  `https://github.com/${isBefore(version, FORK_SINCE) ? 'weaveworks' : 'rajch'}/weave/releases/download/v${version}/weave`;

/** In what releases differ, without settings. */
export const traitsOf = ({ version, owner }: Release): string =>
  `By default: Docker up to ${isBefore(version, NEWER_API_SINCE) ? 24 : 28}, iptables ${iptablesOf(version)}, images of ${owner}`;

/** Two versions are an upgrade under way; null for any other number. */
export const upgradeProgress = (peers: readonly { readonly version: string | null }[]): string | null => {
  const [, newer, ...more] = [...new Set(peers.flatMap(({ version }) => version || []))].sort(byNumbers);
  if (newer === undefined || more.length > 0) return null;
  return `${peers.filter(({ version }) => version === newer).length} of ${peers.length} peers on ${newer}`;
};
