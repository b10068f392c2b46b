import { resolve } from 'node:path';

/** What a host runs: a Debian, with its backend of iptables. */
export const systems = {
  'debian-11': { suite: 'bullseye', iptables: 'legacy', packages: [] },
  // Its iptables 1.8.7, which Ubuntu 22.04 has too, misprints the rules of weave 2.9.0.
  'debian-11-nft': { suite: 'bullseye', iptables: 'nft', packages: [] },
  'debian-12': { suite: 'bookworm', iptables: 'legacy', packages: [] },
  'debian-13': { suite: 'trixie', iptables: 'nft', packages: ['docker-cli', 'nftables'] },
} as const;

export type System = keyof typeof systems;

/**
 * The releases of weave, with their accounts on Docker Hub (`owner`) and GitHub (`maintainer`).
 * Each has a system whose Docker it runs on, and whose backend of iptables its image uses.
 */
export const releases = {
  '2.5.2': { owner: 'weaveworks', maintainer: 'weaveworks', system: 'debian-11' },
  '2.8.1': { owner: 'weaveworks', maintainer: 'weaveworks', system: 'debian-12' },
  '2.9.0': { owner: 'rajchaudhuri', maintainer: 'rajch', system: 'debian-13' },
} as const;

export type Version = keyof typeof releases;

export const versions = Object.keys(releases) as Version[];

/** The names of the images of a release. */
export const imagesOf = (version: Version) => {
  const { owner } = releases[version];
  return {
    router: `${owner}/weave:${version}`,
    exec: `${owner}/weaveexec:${version}`,
    data: `${owner}/weavedb:latest`,
  };
};

/** The files of a release, which the user provides. */
export const filesOf = (version: Version) => {
  const folder = resolve(process.env.WEAVE_RELEASES ?? '', version);
  return { script: `${folder}/weave`, images: `${folder}/images.tar` };
};

/** The folder with the disks of all labs, and the templates that they share. */
export const labHome = resolve(process.env.LAB_HOME ?? '/var/lib/weave-console-lab');

/** The images that the registries of all labs serve. */
export const registryStorage = `${labHome}/registry`;

/** A release of weave, and the system of its hosts if that is not the usual one. */
export type Platform = { readonly version: Version; readonly system?: System };

export const systemOf = ({ version, system }: Platform): System => system ?? releases[version].system;

/** What the hosts of a platform start with: their root file system, and Docker's folder with weave's images. */
export const templateOf = (platform: Platform) => {
  const folder = `${labHome}/templates/${platform.version}-${systemOf(platform)}`;
  return { root: `${folder}/root`, docker: `${folder}/docker` };
};
