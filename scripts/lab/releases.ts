import { resolve } from 'node:path';

/** The releases of weave, each with a Debian whose Docker it runs on, and the backend of iptables that its image uses. */
export const releases = {
  '2.5.2': { owner: 'weaveworks', suite: 'bullseye', iptables: 'legacy', packages: [] },
  '2.8.1': { owner: 'weaveworks', suite: 'bookworm', iptables: 'legacy', packages: [] },
  '2.9.0': { owner: 'rajchaudhuri', suite: 'trixie', iptables: 'nft', packages: ['docker-cli', 'nftables'] },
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

/** What the hosts of a release start with: their root file system, and Docker's folder with weave's images. */
export const templateOf = (version: Version) => {
  const folder = `${labHome}/templates/${version}`;
  return { root: `${folder}/root`, docker: `${folder}/docker` };
};
