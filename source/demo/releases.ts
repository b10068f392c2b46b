import { FORK_SINCE, isOlderVersion } from '../host/release.ts';

/** The releases of weave that the demo simulates: the last one of Weaveworks, and that of the maintained fork. */
export const releases = ['2.8.1', '2.9.0'] as const;

/** The version of a weave release that the demo simulates. */
export type Release = (typeof releases)[number];

/** Whether a version of weave is one of the maintained fork. */
export const isFork = (version: string): boolean => !isOlderVersion(version, FORK_SINCE);

/** Returns the Docker Hub account that has the images of a version. */
export const imageOwner = (version: string): string => (isFork(version) ? 'rajchaudhuri' : 'weaveworks');

/** Returns the full names of the three images of a version. */
export const releaseImages = (version: string): readonly string[] =>
  [`weaveexec:${version}`, `weave:${version}`, 'weavedb:latest'].map(
    (name) => `${imageOwner(version)}/${name}`,
  );

/** The versions of Docker and systemd on a simulated host, and the messages that differ between package versions. */
export type System = {
  readonly docker: string;
  readonly oldestDockerApi: string;
  readonly newestDockerApi: string;
  /** The text that follows an error of `docker run`. */
  readonly dockerHint: string;
  /** The error of `docker load` for an archive that is cut off. */
  readonly archiveCut: string;
  /** Whether the chain DOCKER-USER comes before weave's rules in FORWARD, so that a rule there can stop containers. */
  readonly isUserChainFirst: boolean;
  /** Docker's error for a command in a stopped container. */
  notRunning(id: string): string;
  readonly systemd: number;
  /** How journalctl writes UTC. */
  readonly utcOffset: string;
  readonly noUnitFile: string;
  /** The messages of `systemctl enable` and `disable`. */
  linkMade(link: string, to: string): string;
  linkRemoved(link: string): string;
  curlConnected(host: string, address: string, port: string): string;
  curlRefused(host: string, port: string): string;
};

/**
 * The packages of the hosts on which each release was recorded: Debian 12 with curl 7.88, and Debian 14 with curl 8.22.
 */
export const systemByRelease: Readonly<Record<Release, System>> = {
  '2.8.1': {
    docker: '20.10.24+dfsg1',
    oldestDockerApi: '1.12',
    newestDockerApi: '1.41',
    dockerHint: ".\nSee 'docker run --help'.",
    archiveCut: 'Error processing tar file(exit status 1): unexpected EOF',
    isUserChainFirst: true,
    notRunning: (id) => `Container ${id} is not running`,
    systemd: 252,
    utcOffset: '+0000',
    noUnitFile: 'Unit file weave.service does not exist.',
    linkMade: (link, to) => `Created symlink ${link} → ${to}.`,
    linkRemoved: (link) => `Removed "${link}".`,
    curlConnected: (host, address, port) => `Connected to ${host} (${address}) port ${port} (#0)`,
    curlRefused: (host, port) =>
      `Failed to connect to ${host} port ${port} after 0 ms: Couldn't connect to server`,
  },
  '2.9.0': {
    docker: '28.5.2+dfsg4',
    oldestDockerApi: '1.24',
    newestDockerApi: '1.51',
    dockerHint: "\n\nRun 'docker run --help' for more information",
    archiveCut: 'unexpected EOF',
    isUserChainFirst: false,
    notRunning: (id) => `container ${id} is not running`,
    systemd: 262,
    utcOffset: '+00:00',
    noUnitFile: 'Unit weave.service does not exist',
    linkMade: (link, to) => `Created symlink '${link}' → '${to}'.`,
    linkRemoved: (link) => `Removed '${link}'.`,
    curlConnected: (host, address, port) => `Established connection to ${host} (${address} port ${port})`,
    curlRefused: (host, port) =>
      `Failed to connect to ${host}:${port} after 0 ms: Could not connect to server`,
  },
};

/** The error of the docker command while its daemon is stopped. */
export const dockerStoppedError =
  'Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?';

/** Returns the error with which Docker 25 and later refuse the API version that weave 2.8.1 asks for. */
export const apiTooOldError = (asked: string): string =>
  `API error (400): client version ${asked} is too old. ` +
  'Minimum supported API version is 1.24, please upgrade your client to a newer version';
