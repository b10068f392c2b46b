import { existsSync, statfsSync } from 'node:fs';
import { release } from 'node:os';
import { dirname } from 'node:path';
import { filesOf, labHome, type Platform, templateOf, type Version } from './releases.ts';

/** The programs that a lab runs, with their Debian packages. */
const packages = {
  'systemd-nspawn': 'systemd-container',
  debootstrap: 'debootstrap',
  busybox: 'busybox',
  curl: 'curl',
  'docker-registry': 'docker-registry',
  ip: 'iproute2',
  nsenter: 'util-linux',
  openssl: 'openssl',
  pgrep: 'procps',
  ssh: 'openssh-client',
};

const isInstalled = (program: string): boolean =>
  (process.env.PATH ?? '').split(':').some((folder) => existsSync(`${folder}/${program}`));

const freeGigabytes = (path: string): number => {
  if (!existsSync(path)) return freeGigabytes(dirname(path));
  const { bavail, bsize } = statfsSync(path);
  return (bavail * bsize) / 1e9;
};

const missingFiles = (versions: readonly Version[]): string[] => {
  if (!process.env.WEAVE_RELEASES)
    return ["WEAVE_RELEASES must name the folder with weave's scripts and images."];
  const files = versions.flatMap((version) => Object.values(filesOf(version)));
  return files.filter((file) => !existsSync(file)).map((file) => `${file} is missing.`);
};

/** Throws with all that this machine lacks for a lab of this platform, which also uses the `others` releases. */
export const checkRequirements = (platform: Platform, others: readonly Version[] = []): void => {
  const problems = missingFiles([platform.version, ...others]);
  // Older kernels have no cgroup.kill.
  if (process.platform !== 'linux' || release().localeCompare('5.14', 'en', { numeric: true }) < 0)
    problems.push('It needs Linux 5.14 or later.');
  if (process.getuid?.() !== 0) problems.push('It needs root.');
  for (const [program, name] of Object.entries(packages))
    if (!isInstalled(program)) problems.push(`${program} is missing. Install the package ${name}.`);
  const needed = existsSync(templateOf(platform).root) ? 2 : 3;
  if (freeGigabytes(labHome) < needed)
    problems.push(`It needs ${needed} GB of free disk in ${labHome}. LAB_HOME names another folder.`);
  if (problems.length > 0)
    throw new Error(["The lab can't start. See docs/development/lab.md.", ...problems].join('\n  '));
};
